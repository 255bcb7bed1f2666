//! Compares the names of a handler's parameters with those of the message's fields. The macro does
//! not see the enum, so the compiler evaluates this in a constant.
//!
//! With several parameters, the check is a part of the context's type: see [`is_in_signature`]. A
//! separate constant would be evaluated after the compiler has proposed to swap the types.

use proc_macro2::{Span, TokenStream};
use quote::{ToTokens, quote, quote_spanned};
use syn::spanned::Spanned;
use syn::{FnArg, Type};

use super::model::{Handler, Handlers, Parameters};
use super::panics::call;
use crate::editor::{rust_analyzer, rustdoc};
use crate::model::fingerprint::fingerprint;
use crate::model::names::{call_site_at, unraw};
use crate::tokens;

/// Returns true if the check is a part of the context's type.
///
/// If it fails there, the compiler does not report other errors of the signature. For parameters in
/// the wrong order it would propose to swap their types. A single parameter has no order. Editors
/// and rustdoc would show the check.
pub(super) fn is_in_signature(handlers: &Handlers, handler: &Handler) -> bool {
    let names = handler.parameters.as_ref().map(|all| all.names.len());
    handlers.is_concrete()
        && names.is_some_and(|names| names > 1)
        && !rust_analyzer::is_expanding()
        && !rustdoc::is_expanding()
}

/// Returns the context parameter with the check in its type, if it belongs there. `last` is the
/// user's parameter, if the handler has one.
pub(super) fn checked_context(
    handlers: &Handlers,
    handler: &Handler,
    last: Option<&FnArg>,
) -> Option<TokenStream> {
    let parameters = handler
        .parameters
        .as_ref()
        .filter(|_| is_in_signature(handlers, handler))?;
    let zp = &handlers.private;
    let check = check(handlers, handler, parameters);
    let checked = match last {
        Some(FnArg::Typed(typed)) => {
            let attrs = tokens::concat(&typed.attrs);
            let pat = &typed.pat;
            let mut ty = typed.ty.clone();
            let inner = referent(&mut ty);
            let at = call_site_at(inner.span());
            *inner = Type::Verbatim(quote_spanned!(at=> #zp::Checked<#inner, { #check }>));
            quote!(#attrs #pat: #ty)
        }
        _ => {
            let at = Span::call_site();
            let protocol = &handlers.protocol;
            quote_spanned!(at=> _: &mut #zp::Checked<#zp::Context<#protocol>, { #check }>)
        }
    };
    Some(checked)
}

fn referent(ty: &mut Type) -> &mut Type {
    match ty {
        Type::Paren(paren) => referent(&mut paren.elem),
        Type::Reference(reference) => &mut reference.elem,
        other => other,
    }
}

/// Returns a call that gives 0, or panics. The compiler reports the panic at the parameters.
pub(super) fn check(
    handlers: &Handlers,
    handler: &Handler,
    parameters: &Parameters,
) -> TokenStream {
    let protocol = &handlers.protocol;
    let names = &parameters.names;
    let place = handler.place;
    let method = unraw(&handler.function.sig.ident);
    let context = context_name(handler);
    let has_fingerprint = names.len() <= MOST_NAMES
        && names
            .iter()
            .all(|(cfg, name)| cfg.is_empty() && name != "_");
    let (function, arguments) = if has_fingerprint {
        let mut words = format!("{method}\0{context}\0");
        let mut plain = Vec::new();
        for (_, name) in names {
            words.push_str(name);
            words.push('\0');
            plain.push(name.strip_prefix('_').unwrap_or(name));
        }
        let fingerprint = fingerprint(&method, &plain);
        (
            quote!(check_names::<#protocol>),
            quote!(#place, #fingerprint, #words),
        )
    } else {
        let names = tokens::with_commas(names, |(cfg, name)| quote!(#cfg #name));
        (
            quote!(compare_names::<#protocol>),
            quote!(#place, #method, #context, &[#names]),
        )
    };
    let first = call_site_at(parameters.first);
    let last = call_site_at(parameters.last);
    call(handlers, first, &function, arguments, last)
}

/// The most parameters that `check_names` of the runtime takes.
const MOST_NAMES: usize = 16;

/// Returns the name of the context parameter, or an empty string without one.
fn context_name(handler: &Handler) -> String {
    let last = handler
        .function
        .typed()
        .pop()
        .filter(|_| handler.takes_context);
    last.map(|it| &it.pat).to_token_stream().to_string()
}
