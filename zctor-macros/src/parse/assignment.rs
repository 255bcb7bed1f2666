//! Reads an option of the form `name = value`.

use proc_macro2::{Ident, TokenStream};

use super::list::{Form, report_duplicate};
use super::value;
use crate::diag::Report;
use crate::model::declared::Given;
use crate::tokens;
use crate::wording::options as say;

/// Returns the tokens after the `=` of an option. Reports any other form.
pub(super) fn assigned(
    key: &Ident,
    form: Form,
    whole: TokenStream,
    report: &mut Report,
) -> Option<TokenStream> {
    let name = key.to_string();
    match form {
        Form::Value(tokens) => Some(tokens),
        Form::Word | Form::Missing => {
            report.at(key.span(), say::missing_value(&name));
            None
        }
        Form::List(inner) => {
            report.on(whole, say::in_parentheses(&name, &value::compact(&inner)));
            None
        }
        Form::Other => {
            let value = after_key(whole);
            report.at(
                key.span(),
                say::missing_equals(&name, &value::compact(&value)),
            );
            None
        }
    }
}

/// Reads the value of an option into its place. Reports an option that is given twice.
pub(crate) fn set<T>(
    place: &mut Option<Given<T>>,
    key: &Ident,
    tokens: Option<TokenStream>,
    report: &mut Report,
    read: impl FnOnce(&TokenStream, &mut Report) -> Option<T>,
) {
    let at = key.span();
    if place.is_some() {
        return report_duplicate(at, &key.to_string(), report);
    }
    let value = match tokens {
        Some(tokens) => read(&tokens, report),
        None => None,
    };
    *place = Some(Given { at, value });
}

/// Returns the tokens after the name of an option that has no `=`.
pub(super) fn after_key(whole: TokenStream) -> TokenStream {
    let mut trees = whole.into_iter();
    trees.next();
    tokens::concat(trees)
}
