//! The argument of an attribute that takes a single value: `#[timeout("5s")]`.

use proc_macro2::TokenStream;
use quote::ToTokens;
use syn::spanned::Spanned;
use syn::{Attribute, Meta};

use super::list::ungrouped;
use crate::diag::Report;
use crate::tokens::compact;
use crate::wording::marks as say;

/// Returns the tokens in the parentheses of an attribute that takes one value. `paste` is an
/// example of the whole attribute, for the error.
pub(super) fn argument(attr: &Attribute, paste: &str, report: &mut Report) -> Option<TokenStream> {
    let name = attr.path().to_token_stream().to_string();
    match &attr.meta {
        Meta::List(list) if !list.tokens.is_empty() => Some(ungrouped(list.tokens.clone())),
        Meta::List(_) | Meta::Path(_) => {
            report.at(attr.path().span(), say::missing_argument(&name, paste));
            None
        }
        Meta::NameValue(pair) => {
            report.on(
                &pair.value,
                say::argument_with_equals(&name, &compact(&pair.value)),
            );
            None
        }
    }
}
