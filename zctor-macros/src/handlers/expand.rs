//! Expansion of validated handlers to the methods of the actor's trait.

use proc_macro2::{Span, TokenStream};
use quote::{ToTokens, quote, quote_spanned};
use syn::ImplItem;
use syn::spanned::Spanned;

use super::hooks::is_hook;
use super::method::method;
use super::model::{Broken, Handler, Handlers, Item, conditions};
use super::panics::panic;
use super::{inspect, names, refusals, sharing};
use crate::editor::rust_analyzer;
use crate::expand::holds;
use crate::model::names::{call_site_at, unraw};
use crate::syntax::Function;
use crate::tokens;
use crate::wording::handlers as say;

/// Returns the impl, and the constants that check it.
pub(crate) fn expand(handlers: &Handlers) -> TokenStream {
    // These checks must precede the impl: the compiler reports their errors first.
    let state = state_check(handlers);
    let first = each_handler(handlers, reply_check);
    let imports = imports(handlers);
    let mut checks = each_handler(handlers, handler_checks);
    let mut refusals = refusals::check(handlers);
    if let Some(check) = refusals.take_if(|_| handlers.is_concrete()) {
        let cfg = conditions(&handlers.head.attrs);
        checks.extend(quote!(#cfg const _: () = #check;));
    }
    let shared = sharing::shared(handlers);
    let items = tokens::each(&handlers.items, |item| match item {
        Item::Handler(handler) => method(handlers, handler, shared.is_some()),
        Item::Ready(function) => function.to_token_stream(),
        Item::Broken(broken) => stub(handlers, broken),
        Item::Other(item) => item.to_token_stream(),
    });
    let constant = constant(handlers, refusals);
    let mut whole = handlers.head.clone();
    whole.items = vec![ImplItem::Verbatim(quote!(#items #constant #shared))];
    let inherent = inherent_impl(handlers);
    quote!(#state #first #whole #imports #checks #inherent)
}

fn each_handler(
    handlers: &Handlers,
    make: fn(&Handlers, &Handler) -> Option<TokenStream>,
) -> TokenStream {
    tokens::each(&handlers.items, |item| match item {
        Item::Handler(handler) => make(handlers, handler),
        _ => None,
    })
}

/// Returns an item whose error names `thread = local` if the state is not `Send`. A bound on the actor's trait
/// cannot do that, because of two bounds that fail for one field, the compiler reports only `Send`.
fn state_check(handlers: &Handlers) -> Option<TokenStream> {
    if !handlers.is_concrete() || rust_analyzer::is_expanding() {
        return None;
    }
    let zp = &handlers.private;
    let protocol = &handlers.protocol;
    let state = &handlers.head.self_ty;
    let cfg = conditions(&handlers.head.attrs);
    let at = call_site_at(state.span());
    let path = tokens::located_at(zp.clone(), at);
    let checked = quote_spanned!(at=> #path::StateOf<#state, { <#protocol as #zp::Table>::LOCAL }>);
    Some(quote!(#cfg const _: () = { struct __ZctorState(#checked); };))
}

/// Returns the handlers' uses of the name `Context`, up to the first without a `#[cfg]`.
fn imports(handlers: &Handlers) -> TokenStream {
    let mut imports = TokenStream::new();
    for item in &handlers.items {
        if let Item::Handler(handler) = item
            && let Some(import) = &handler.import
        {
            let cfg = conditions_of(handlers, handler);
            imports.extend(quote!(#cfg const _: () = { #import };));
            if cfg.is_empty() {
                break;
            }
        }
    }
    imports
}

/// Returns an inherent impl with the functions that were reported as no handlers, so that their
/// callers still compile.
fn inherent_impl(handlers: &Handlers) -> Option<TokenStream> {
    let functions = &handlers.inherent;
    let state = &handlers.head.self_ty;
    let (parameters, _, clause) = handlers.head.generics.split_for_impl();
    (!functions.is_empty())
        .then(|| quote!(#[allow(dead_code)] impl #parameters #state #clause { #(#functions)* }))
}

/// Sets the trait's constant to "never holds messages" if there is no hook `ready`, so that the
/// actor need not call it. A macro call among the items may expand to one. The constant also has
/// the function of `inspect`, the handlers that can await, and the `check` of a generic impl.
fn constant(handlers: &Handlers, check: Option<TokenStream>) -> TokenStream {
    let zp = &handlers.private;
    let has_macro = handlers.items.iter().any(|item| item.opaque().is_some());
    let may_hold = has_macro || handlers.items.iter().any(|it| matches!(it, Item::Ready(_)));
    let base = if may_hold {
        quote!(MAYBE)
    } else {
        quote!(NEVER)
    };
    let inspect = handlers
        .inspect
        .as_ref()
        .map(|how| inspect::expand(how, zp));
    // A macro call may expand to handlers that await, so then the plain ones are listed.
    let names = handler_names(handlers, !has_macro);
    let list = if has_macro {
        quote!(Except)
    } else {
        quote!(Only)
    };
    let awaiting =
        (may_hold || !names.is_empty()).then(|| quote!(.awaiting(#zp::Awaiting::#list(&[#names]))));
    let mut value = quote!(#zp::Holds::<Self>::#base #inspect #awaiting);
    if let Some(check) = check {
        value = quote!({ #check; #value });
    }
    let holds = holds();
    quote!(const #holds: #zp::Holds<Self> = #value;)
}

/// Returns the names of the async handlers, or of the plain ones, each with a comma.
fn handler_names(handlers: &Handlers, is_async: bool) -> TokenStream {
    tokens::each(&handlers.items, |item| {
        let Item::Handler(handler) = item else {
            return None;
        };
        let Function { attrs, sig, .. } = &handler.function;
        let cfg = conditions(attrs);
        let name = unraw(&sig.ident);
        (sig.asyncness.is_some() == is_async && !is_hook(&sig.ident)).then(|| quote!(#cfg #name,))
    })
}

/// Returns constants that compare the names of the parameters, and that panic for an async handler
/// of a supervisor. Only the compiler can evaluate if the actor is one.
fn handler_checks(handlers: &Handlers, handler: &Handler) -> Option<TokenStream> {
    if !handlers.is_concrete() {
        return None;
    }
    let cfg = conditions_of(handlers, handler);
    let mut checks = TokenStream::new();
    if let Some(parameters) = &handler.parameters
        && !names::is_in_signature(handlers, handler)
    {
        let check = names::check(handlers, handler, parameters);
        checks.extend(quote!(#cfg const _: () = { #check; };));
    }
    let sig = &handler.function.sig;
    if let Some(word) = sig.asyncness.filter(|_| !is_hook(&sig.ident)) {
        let zp = &handlers.private;
        let protocol = &handlers.protocol;
        let message = crate::wording::supervisor::async_handler().to_string();
        let panic = check_panic(handlers, quote!(#message), word.span);
        checks.extend(
            quote!(#cfg const _: () = if <#protocol as #zp::Table>::SUPERVISES { #panic };),
        );
    }
    Some(checks)
}

/// Returns a constant that reports a `Reply` parameter at its type, if the reply of the variant is
/// not deferred.
fn reply_check(handlers: &Handlers, handler: &Handler) -> Option<TokenStream> {
    let reply = handler.reply.as_ref().filter(|_| handlers.is_concrete())?;
    let zp = &handlers.private;
    let protocol = &handlers.protocol;
    let name = unraw(&handler.function.sig.ident);
    let of_an_ask = say::reply_without_deferred(&name, &reply.types).to_string();
    let of_a_tell = say::reply_of_a_tell(&name, &reply.types).to_string();
    // Parameters may be conditional, so the compiler counts them.
    let parameters = tokens::with_commas(&reply.parameters, |cfg| quote!(#cfg ()));
    let number = quote!(<[()]>::len(&[#parameters]));
    let place = handler.place;
    let wrong =
        quote!(#zp::replies_itself::<#protocol>(#place, #name, #number, #of_an_ask, #of_a_tell));
    let panic = check_panic(handlers, quote!("{}", __zctor_wrong), reply.at);
    let cfg = conditions_of(handlers, handler);
    let own = reply.parameters.last();
    // The compiler evaluates the length in a type before other constants.
    Some(quote! {
        #cfg #own
        const _: [(); if let #zp::Some(__zctor_wrong) = #wrong { #panic } else { 0 }] = [];
    })
}

/// Returns the conditions of the handler and of the impl.
fn conditions_of(handlers: &Handlers, handler: &Handler) -> TokenStream {
    let own = conditions(&handler.function.attrs);
    let common = conditions(&handlers.head.attrs);
    quote!(#own #common)
}

/// Returns a panic for a check that only the compiler can evaluate.
fn check_panic(handlers: &Handlers, says: TokenStream, at: Span) -> TokenStream {
    let at = call_site_at(at);
    panic(handlers, at, tokens::with_span(says, at), at)
}

/// Returns a method that fits any declaration with the same number of parameters.
fn stub(handlers: &Handlers, broken: &Broken) -> TokenStream {
    let zp = &handlers.private;
    let protocol = &handlers.protocol;
    let Broken { function, says, .. } = broken;
    let name = &function.sig.ident;
    let cfg = conditions(&function.attrs);
    let receiver = function.sig.receiver().map(|it| it.self_token);
    let fields = std::iter::repeat_n(quote!(_: #says), broken.fields);
    quote! {
        #cfg
        fn #name(&mut #receiver, #(#fields,)* _: &mut #zp::Context<#protocol>) -> #says { loop {} }
    }
}
