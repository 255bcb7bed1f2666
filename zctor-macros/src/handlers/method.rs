//! A handler as the method of the actor's trait, which takes `&mut self` and a context, and returns a future.

use proc_macro2::{Delimiter, Group, Span, TokenStream, TokenTree};
use quote::{ToTokens, quote, quote_spanned};
use syn::punctuated::Punctuated;
use syn::spanned::Spanned;
use syn::{FnArg, Pat, ReturnType, Signature, Token, Type};

use super::bodies::{may_return, names_before_dots};
use super::model::{Handler, Handlers};
use super::names;
use super::reading::{Reading, reading};
use crate::model::names::{call_site_at, diagnostic_span};
use crate::model::plain_types::is_plain;
use crate::syntax::Function;
use crate::tokens;

/// `is_shared` tells that the impl has the hidden method of a worker.
pub(super) fn method(handlers: &Handlers, handler: &Handler, is_shared: bool) -> TokenStream {
    let Function { vis, sig, .. } = &handler.function;
    let Signature {
        asyncness,
        fn_token,
        ident,
        generics,
        ..
    } = sig;
    let Reading {
        attrs,
        mut items,
        call,
    } = reading(handlers, handler, is_shared);
    let (passed, call) = call.unzip();
    let inputs = inputs(handlers, handler, passed.as_ref().unwrap_or(&sig.inputs));
    // A constant beside a generic impl could not name its parameters.
    if let Some(parameters) = &handler.parameters
        && !handlers.is_concrete()
        && handlers.has_protocol()
    {
        let check = names::check(handlers, handler, parameters);
        items.extend(quote!(const { #check; };));
    }
    let head = quote!(#vis #asyncness #fn_token #ident #generics #inputs);
    if asyncness.is_some() {
        // The method promises more than the trait, which the compiler would report in the user's code.
        // A crate with async handlers can deny this lint group, but not forbid it: the compiler warns
        // about an `allow` in a forbidden group, and one of its lints becomes an error.
        let rest = when_async(&handler.function, items, call);
        return quote!(#attrs #[allow(refining_impl_trait)] #head #rest);
    }
    let rest = when_plain(&handlers.private, &handler.function, &items, call);
    quote!(#attrs #head #rest)
}

/// Returns what follows the parameters of an async handler. `call` replaces the body, after `items`.
fn when_async(function: &Function, items: TokenStream, call: Option<TokenStream>) -> TokenStream {
    let output = &function.sig.output;
    let clause = &function.sig.generics.where_clause;
    let at = call_site_at(function.sig.fn_token.span);
    let body = match call {
        Some(call) => quote_spanned!(at=> { #items #call.await }),
        None => prepend(items, &function.body).to_token_stream(),
    };
    quote!(#output #clause #body)
}

/// Like [`when_async`], for a handler that runs when it is called, and returns a finished future.
fn when_plain(
    zp: &TokenStream,
    function: &Function,
    items: &TokenStream,
    call: Option<TokenStream>,
) -> TokenStream {
    let Function { sig, body, .. } = function;
    let at = call_site_at(sig.fn_token.span);
    // Errors about the output type get its span.
    let (output, spot) = match &sig.output {
        ReturnType::Default => (quote_spanned!(at=> ()), at),
        ReturnType::Type(_, ty) => (ty.to_token_stream(), call_site_at(ty.span())),
    };
    let ready = match call {
        Some(call) => quote_spanned!(at=> { #items #zp::ready(#call) }),
        // The condition keeps the call of `ready` reachable after a body that diverges.
        None if !needs_closure(function) => {
            quote_spanned!(at=> { #items if true #body #zp::ready(()) })
        }
        None => {
            let body = closure_body(function, at);
            let closure = quote_spanned!(diagnostic_span(sig.fn_token.span)=> move ||);
            quote_spanned!(at=> { #items #zp::ready_with(#closure -> #output #body) })
        }
    };
    let future = ready_future(zp, &output, spot);
    let clause = &sig.generics.where_clause;
    quote!(-> #future #clause #ready)
}

/// Returns true if the body of a handler needs a closure, which doubles the time to check a short one.
fn needs_closure(function: &Function) -> bool {
    let mut dropped = function.typed();
    dropped.retain(|it| !matches!(*it.ty, Type::Reference(_)) && !is_plain(&it.ty));
    // The compiler explains a value of a wrong type by the closure's return type. A closure drops
    // parameters in another order than a function, and that order must not depend on the body.
    !matches!(function.sig.output, ReturnType::Default)
        || dropped.len() > 1
        || may_return(function.body.stream())
}

/// Returns the body as one of a closure that captures its parameters whole.
///
/// A closure captures only the fields that its body names, and a field that is `Copy` would be
/// changed in the copy.
fn closure_body(function: &Function, at: Span) -> Group {
    let mut fields = Vec::new();
    let mut kept = TokenStream::new();
    names_before_dots(function.body.stream(), &mut fields);
    for typed in function.typed() {
        if let Pat::Ident(pattern) = &*typed.pat
            && fields.contains(&pattern.ident)
        {
            let name = &pattern.ident;
            kept.extend(quote_spanned!(at=> let _ = &#name;));
        }
    }
    prepend(kept, &function.body)
}

/// Returns the return type of a handler without `async`. It must have the macro's own span `at`, or the
/// compiler reports that it refines the trait. `CalledHandler` is faster to check than an opaque type, but a
/// path that may begin with `$crate` has to keep its span.
fn ready_future(zp: &TokenStream, output: &TokenStream, at: Span) -> TokenStream {
    if matches!(zp.clone().into_iter().next(), Some(TokenTree::Punct(_))) {
        let zp = tokens::with_span(zp.clone(), at);
        return quote_spanned!(at=> #zp::CalledHandler<#output>);
    }
    quote_spanned!(at=> impl #zp::Future<Output = #output> + #zp::Send)
}

/// Prepends statements to a body.
fn prepend(mut statements: TokenStream, body: &Group) -> Group {
    if statements.is_empty() {
        return body.clone();
    }
    // Extend the original stream: the compiler respects only invisible groups that are unchanged.
    statements.extend([body.stream()]);
    tokens::with_contents(body, statements)
}

/// Returns the parameters, and a context even if the user's handler has none.
fn inputs(handlers: &Handlers, handler: &Handler, inputs: &Punctuated<FnArg, Token![,]>) -> Group {
    let zp = &handlers.private;
    let protocol = &handlers.protocol;
    let parentheses = handler.function.sig.paren_token.span;
    let mut inputs = inputs.iter();
    let last = handler.takes_context.then(|| inputs.next_back()).flatten();
    // The span is that of the closing parenthesis, so that the compiler shows all parameters when
    // their number is wrong.
    let end = call_site_at(parentheses.close());
    let context = names::checked_context(handlers, handler, last).unwrap_or_else(|| match last {
        Some(last) => last.to_token_stream(),
        None => quote_spanned!(end=> _: &mut #zp::Context<#protocol>),
    });
    let mut all = Group::new(Delimiter::Parenthesis, quote!(#(#inputs,)* #context));
    all.set_span(parentheses.join());
    all
}
