//! The option `appends(…)` and the attribute `#[view]`.

use proc_macro2::TokenStream;
use syn::{Attribute, LitInt, Meta, Type};

use super::list::{Entry, Form, entries, ungrouped};
use super::remote::take;
use super::value;
use crate::diag::Report;
use crate::model::declared::{Given, Options};
use crate::wording::tables as say;

pub(super) fn appends(form: Form, whole: &TokenStream, report: &mut Report) -> Option<Vec<Type>> {
    let list = match form {
        Form::List(list) if !list.is_empty() => list,
        other => {
            report.on(whole, say::malformed_appends());
            // `appends = Step` declares the table, so that its uses cause no further errors.
            let Form::Value(row) = other else { return None };
            return syn::parse2(row).ok().map(|row| vec![Type::Path(row)]);
        }
    };
    let mut rows = Vec::new();
    for entry in entries(list) {
        rows.extend(value::ty(
            &ungrouped(entry.tokens),
            &|row| format!("appends({row})"),
            report,
        ));
    }
    Some(rows)
}

/// Reads the version of a view, and removes the attribute. In an actor that is not durable, it stays if it
/// may belong to another macro.
pub(super) fn view(
    attrs: &mut Vec<Attribute>,
    of_enum: &[Attribute],
    options: &Options,
    report: &mut Report,
) -> Option<Given<u32>> {
    if options.durable.is_none() && !options.uncertain && of_enum.iter().any(may_have_helpers) {
        return None;
    }
    let read = |attr: &Attribute, report: &mut Report| {
        let version = version(&attr.meta);
        if version.is_none() {
            report.on(&attr.meta, say::malformed_view());
        }
        version
    };
    take(attrs, "view", read, report)
}

fn may_have_helpers(attr: &Attribute) -> bool {
    let is_standard = |derive: &Entry| {
        matches!(
            &*derive.tokens.to_string(),
            "Clone" | "Copy" | "Debug" | "Eq" | "PartialEq"
        )
    };
    match &attr.meta {
        Meta::List(list) if list.path.is_ident("derive") => {
            !entries(list.tokens.clone()).iter().all(is_standard)
        }
        other => !["allow", "doc", "non_exhaustive", "tag"]
            .iter()
            .any(|name| other.path().is_ident(name)),
    }
}

fn version(meta: &Meta) -> Option<u32> {
    if let Meta::Path(_) = meta {
        return Some(1);
    }
    let options = entries(meta.require_list().ok()?.tokens.clone());
    let [
        Entry {
            key: Some(key),
            form: Form::Value(number),
            ..
        },
    ] = options.as_slice()
    else {
        return None;
    };
    let number = syn::parse2::<LitInt>(number.clone())
        .ok()?
        .base10_parse()
        .ok()?;
    (key == "version" && number > 0).then_some(number)
}
