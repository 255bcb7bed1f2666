//! `#[part(…)]` and `on_error`: where the handler of a message is, and what its error does.

use proc_macro2::{Ident, TokenStream};
use syn::Attribute;

use super::argument::argument;
use super::marks::set;
use super::value;
use super::view::may_have_helpers;
use crate::diag::Report;
use crate::model::declared::{Marks, OnError};
use crate::tokens::compact;
use crate::wording::handling as say;

/// Reads both attributes of a variant, and removes them. Beside another macro on the enum, an attribute stays unless it
/// has our exact form, because that macro may have one of the same name.
pub(super) fn marks(
    attrs: &mut Vec<Attribute>,
    of_enum: &[Attribute],
    marks: &mut Marks,
    report: &mut Report,
) {
    let is_ours = |attr: &Attribute, name: &str, fits: fn(&str) -> bool| {
        let word = || attr.parse_args::<Ident>().map(|word| word.to_string());
        attr.path().is_ident(name)
            && (!of_enum.iter().any(may_have_helpers) || word().is_ok_and(|word| fits(&word)))
    };
    attrs.retain(|attr| {
        if is_ours(attr, "part", |word| word.starts_with(char::is_uppercase)) {
            set(&mut marks.part, attr, report, |attr, report| {
                let paste = |name: &str| format!("#[part({name})]");
                value::name(&argument(attr, &paste("Name"), report)?, &paste, report)
            });
        } else if is_ours(attr, "on_error", |word| say::EFFECTS.contains(&word)) {
            set(&mut marks.on_error, attr, report, |attr, report| {
                on_error(&argument(attr, "#[on_error(resume)]", report)?, report)
            });
        } else {
            return true;
        }
        false
    });
}

pub(super) fn on_error(tokens: &TokenStream, report: &mut Report) -> Option<OnError> {
    match compact(tokens).as_str() {
        "crash" => Some(OnError::Crash),
        "resume" => Some(OnError::Resume),
        other => {
            report.on(tokens, say::unknown_effect(other));
            None
        }
    }
}
