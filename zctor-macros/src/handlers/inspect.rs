//! The argument `inspect`, which lets tools read the state as text.

use proc_macro2::{Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::{ExprPath, LitStr};

use crate::diag::Report;
use crate::model::names::call_site_at;
use crate::parse::list::{Form, Named};
use crate::tokens::compact;
use crate::wording::handlers as say;

/// The function that writes the state.
pub(super) enum Inspect {
    /// `inspect`, at this span.
    Debug(Span),
    /// `inspect = path`.
    With(ExprPath),
}

pub(super) fn parse(entry: Named<'_>, report: &mut Report) -> Option<Inspect> {
    let (Form::Value(value) | Form::List(value)) = entry.form else {
        if matches!(entry.form, Form::Word) {
            return Some(Inspect::Debug(entry.key.span()));
        }
        report.on(entry.tokens, say::inspect_without_function(None));
        return None;
    };
    let quoted = syn::parse2::<LitStr>(value.clone()).ok();
    let text = quoted.map_or_else(|| compact(value), |text| text.value());
    let message = match (text.as_str(), entry.form, syn::parse2(value.clone())) {
        ("Debug" | "true" | "", ..) => say::inspect_by_debug(),
        ("Serialize" | "serde::Serialize" | "serde", ..) => say::inspect_by_serde(),
        (_, Form::Value(_), Ok(path)) => return Some(Inspect::With(path)),
        (text, ..) => {
            let is_path = syn::parse_str::<ExprPath>(text).is_ok();
            say::inspect_without_function(is_path.then_some(text))
        }
    };
    report.on(entry.tokens, message);
    None
}

/// Returns the call that stores the function in the constant of the trait.
pub(super) fn expand(inspect: &Inspect, private: &TokenStream) -> TokenStream {
    match inspect {
        Inspect::With(path) => quote!(.inspect(#path)),
        Inspect::Debug(at) => {
            // The error for a state without `Debug` points at the argument.
            let at = call_site_at(*at);
            let function = quote_spanned!(at=> inspect_by_debug::<Self>);
            quote!(.inspect(#private::#function))
        }
    }
}
