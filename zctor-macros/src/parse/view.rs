//! The attribute `#[view]`.

use proc_macro2::TokenStream;
use quote::quote;
use syn::{Attribute, LitInt, Meta, Path, parse_quote};

use super::list::{Entry, pieces};
use super::remote::take;
use crate::diag::Report;
use crate::model::declared::{Given, Options};
use crate::tokens::compact;
use crate::wording::tables as say;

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
    let has_reply = attrs.iter().any(|attr| attr.path().is_ident("reply"));
    let given = attrs.iter().find(|attr| attr.path().is_ident("view"));
    // With the reply that was meant, the handler and the reads cause no further errors.
    if let Some(reply) = given.and_then(meant_reply).filter(|_| !has_reply) {
        attrs.push(parse_quote!(#[reply(#reply)]));
    }
    let read = |attr: &Attribute, report: &mut Report| {
        let version = version(&attr.meta);
        if let Some(reply) = meant_reply(attr) {
            report.on(&attr.meta, say::view_with_type(&compact(&reply)));
        } else if version.is_none() {
            report.on(&attr.meta, say::malformed_view());
        }
        version
    };
    take(attrs, "view", read, report)
}

/// Returns the reply for `#[view(OrderRow)]` or `#[view(Vec<OrderRow>)]`.
fn meant_reply(attr: &Attribute) -> Option<TokenStream> {
    let path: Path = attr.parse_args().ok()?;
    let last = path.segments.last()?;
    if !last.ident.to_string().starts_with(char::is_uppercase) {
        None
    } else if last.arguments.is_none() {
        Some(quote!(Option<#path>))
    } else {
        Some(quote!(#path))
    }
}

pub(super) fn may_have_helpers(attr: &Attribute) -> bool {
    let is_standard = |derive: &Entry| {
        matches!(
            &*derive.tokens.to_string(),
            "Clone" | "Copy" | "Debug" | "Eq" | "PartialEq"
        )
    };
    match &attr.meta {
        Meta::List(list) if list.path.is_ident("derive") => {
            !pieces(list.tokens.clone()).iter().all(is_standard)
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
    let options = pieces(meta.require_list().ok()?.tokens.clone());
    let [only] = options.as_slice() else {
        return None;
    };
    let number: LitInt = syn::parse2(only.value_of("version")?.clone()).ok()?;
    number.base10_parse().ok().filter(|number| *number > 0)
}
