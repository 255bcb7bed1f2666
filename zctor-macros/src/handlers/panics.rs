//! Panics in constants: the compiler reports them as errors.

use proc_macro2::{Delimiter, Group, Span, TokenStream};
use quote::quote;

use super::model::Handlers;
use crate::tokens;

/// Returns a panic whose span reaches from `first` to `last`.
pub(super) fn panic(
    handlers: &Handlers,
    first: Span,
    says: TokenStream,
    last: Span,
) -> TokenStream {
    let zp = &handlers.private;
    let path = tokens::located_at(quote!(#zp::panic!), first);
    let mut arguments = Group::new(Delimiter::Parenthesis, says);
    arguments.set_span(last);
    quote!(#path #arguments)
}

/// Returns a call of a `#[track_caller]` function of the library, whose panic is reported from `first`
/// to `last`. This compiles faster than a condition with a `panic!`.
pub(super) fn call(
    handlers: &Handlers,
    first: Span,
    function: &TokenStream,
    arguments: TokenStream,
    last: Span,
) -> TokenStream {
    let zp = tokens::located_at(handlers.private.clone(), first);
    let mut arguments = Group::new(Delimiter::Parenthesis, arguments);
    arguments.set_span(last);
    quote!(#zp::#function #arguments)
}
