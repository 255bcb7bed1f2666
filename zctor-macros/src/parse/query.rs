//! The attribute `#[query]` of a replicated or durable actor's variants.

use syn::{Attribute, Meta};

use super::remote::take;
use crate::diag::Report;
use crate::model::declared::{Given, Options, Query};
use crate::wording::replicated as say;

/// Reads the attribute, and removes it. In other actors it stays, and is reported as unknown.
pub(super) fn query(
    attrs: &mut Vec<Attribute>,
    options: &Options,
    report: &mut Report,
) -> Option<Given<Query>> {
    // An unknown option may be a misspelled `replicated`.
    if options.replicated.is_none() && options.durable.is_none() && !options.uncertain {
        return None;
    }
    take(attrs, "query", consistency, report)
}

fn consistency(attr: &Attribute, report: &mut Report) -> Option<Query> {
    match &attr.meta {
        Meta::Path(_) => Some(Query::Linearizable),
        Meta::List(list) if list.tokens.to_string() == "stale" => Some(Query::Stale),
        other => {
            report.on(other, say::query_with_value());
            None
        }
    }
}
