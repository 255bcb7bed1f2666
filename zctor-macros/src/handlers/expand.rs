//! Expansion of validated handlers to the methods of the actor's trait.

use proc_macro2::{Delimiter, Group, Ident, Span, TokenStream, TokenTree};
use quote::{ToTokens, quote, quote_spanned};
use syn::punctuated::Punctuated;
use syn::spanned::Spanned;
use syn::{ReturnType, Token, Type};

use super::check::conditions;
use super::hooks::HOOKS;
use super::inspect;
use super::model::{Broken, Handler, Handlers, Item};
use super::names;
use super::panics::panic;
use super::reading::reading;
use crate::editor::rust_analyzer;
use crate::expand::holds;
use crate::model::names::{call_site_at, diagnostic_span, unraw};
use crate::model::plain_types::is_plain;
use crate::parse::value::compact;
use crate::syntax::{FnArg, ImplItem, ImplItemFn, Pat};
use crate::tokens;
use crate::wording::handlers as say;

/// Returns the impl, and the constants that check it.
pub(crate) fn expand(handlers: &Handlers) -> TokenStream {
    // These checks must precede the impl: the compiler reports their errors first.
    let state = state_check(handlers);
    let first = tokens::each(&handlers.items, |item| reply_check(handlers, item));
    let mut checks = imports(handlers);
    let items = tokens::each(&handlers.items, |item| match item {
        Item::Handler(handler) => method(handlers, handler, &mut checks),
        Item::Ready(function) => function.to_token_stream(),
        Item::Broken(broken) => stub(handlers, broken),
        Item::Other(item) => item.to_token_stream(),
    });
    let mut refusals = super::refusals::check(handlers);
    if let Some(check) = refusals.take_if(|_| handlers.concrete) {
        let cfg = conditions(&handlers.head.attrs);
        checks.extend(quote!(#cfg const _: () = #check;));
    }
    let constant = constant(handlers, refusals);
    let shared = super::sharing::shared(handlers);
    let head = handlers.head.head();
    let mut body = Group::new(Delimiter::Brace, quote!(#items #constant #shared));
    body.set_span(handlers.head.brace_token.span.join());
    let inherent = inherent_impl(handlers);
    quote!(#state #first #head #body #checks #inherent)
}

/// Returns an item whose error names `thread = local` if the state is not `Send`. A bound on the actor's trait
/// cannot do that, because of two bounds that fail for one field, the compiler reports only `Send`.
fn state_check(handlers: &Handlers) -> Option<TokenStream> {
    let (zp, protocol, state) = (
        &handlers.private,
        &handlers.protocol,
        &handlers.head.self_ty,
    );
    (handlers.concrete && !rust_analyzer::is_expanding()).then(|| {
        let (cfg, at) = (conditions(&handlers.head.attrs), call_site_at(state.span()));
        let path = tokens::located_at(zp.clone(), at);
        let checked =
            quote_spanned!(at=> #path::StateOf<#state, { <#protocol as #zp::Table>::LOCAL }>);
        quote!(#cfg const _: () = { struct __ZctorState(#checked); };)
    })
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
    let (functions, state) = (&handlers.inherent, &handlers.head.self_ty);
    let (parameters, _, clause) = handlers.head.generics.split_for_impl();
    (!functions.is_empty())
        .then(|| quote!(#[allow(dead_code)] impl #parameters #state #clause { #(#functions)* }))
}

/// Sets the trait's constant to "never holds messages" if there is no hook `ready`, so that the
/// actor need not call it. A macro call among the items may expand to one. The constant also has
/// the function of `inspect`, the handlers that can await, and the `check` of a generic impl.
fn constant(handlers: &Handlers, check: Option<TokenStream>) -> TokenStream {
    let items = || handlers.items.iter();
    let has_macro = items().any(|item| matches!(item, Item::Other(ImplItem::Verbatim(_))));
    let may_hold = has_macro || items().any(|item| matches!(item, Item::Ready(_)));
    let (zp, holds) = (&handlers.private, holds());
    let inspect = handlers
        .inspect
        .as_ref()
        .map(|how| inspect::expand(how, zp));
    let base = if may_hold {
        quote!(MAYBE)
    } else {
        quote!(NEVER)
    };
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
    quote!(const #holds: #zp::Holds<Self> = #value;)
}

/// Returns the names of the async handlers, or of the plain ones, each with a comma.
fn handler_names(handlers: &Handlers, is_async: bool) -> TokenStream {
    tokens::each(&handlers.items, |item| {
        let Item::Handler(handler) = item else {
            return None;
        };
        let ImplItemFn { attrs, sig, .. } = &handler.function;
        if sig.asyncness.is_some() != is_async {
            return None;
        }
        let (cfg, name) = (conditions(attrs), unraw(&sig.ident));
        (!HOOKS.contains(&name.as_str())).then(|| quote!(#cfg #name,))
    })
}

fn method(handlers: &Handlers, handler: &Handler, checks: &mut TokenStream) -> TokenStream {
    let zp = &handlers.private;
    let function = &handler.function;
    let sig = &function.sig;
    let at = call_site_at(sig.fn_token.span);
    let vis = &function.vis;
    let (attrs, reading) = reading(handlers, handler);
    let handed_on = match &reading {
        Some(reading) if reading.call.is_some() => &reading.inputs,
        _ => &sig.inputs,
    };
    let inputs = inputs(handlers, handler, handed_on);
    let mut inputs = Group::new(Delimiter::Parenthesis, inputs);
    inputs.set_span(sig.paren_token.span.join());
    let (name, fn_token, body) = (&sig.ident, sig.fn_token, &function.body);
    let (lifetimes, clause) = (&sig.generics, &sig.generics.where_clause);
    let mut inside = TokenStream::new();
    if let Some(reading) = &reading {
        inside.extend([reading.items.clone()]);
    }
    if let Some(parameters) = &handler.parameters
        && !names::is_in_signature(handlers, handler)
    {
        let check = names::check(handlers, handler, parameters);
        if handlers.concrete {
            let cfg = conditions_of(handlers, handler);
            checks.extend(quote!(#cfg const _: () = { #check; };));
        } else if !matches!(handlers.protocol, Type::Verbatim(_)) {
            inside.extend(quote!(const { #check; };));
        }
    }
    if let Some(asyncness) = &sig.asyncness {
        if handlers.concrete && !HOOKS.contains(&unraw(name).as_str()) {
            checks.extend(async_check(handlers, handler, asyncness.span));
        }
        let output = &sig.output;
        let body = match reading.and_then(|reading| reading.call) {
            Some(call) => quote_spanned!(at=> { #inside #call.await }),
            None => prepend(inside, body).into(),
        };
        // The method promises more than the trait, which the compiler would report in the user's
        // code.
        // This is a lint group. A crate with async handlers can deny it, but not forbid it: the
        // compiler warns about an `allow` in a forbidden group, and one of its lints becomes an
        // error.
        let allow = quote!(#[allow(refining_impl_trait)]);
        return quote!(#attrs #allow #vis #asyncness #fn_token #name #lifetimes #inputs #output #clause #body);
    }
    // Errors about the output type get its span.
    let (output, spot) = match &sig.output {
        ReturnType::Default => (quote_spanned!(at=> ()), at),
        ReturnType::Type(_, ty) => (ty.to_token_stream(), call_site_at(ty.span())),
    };
    let future = ready_future(zp, &output, spot);
    let ready = match reading.and_then(|reading| reading.call) {
        Some(call) => quote_spanned!(at=> { #inside #zp::ready(#call) }),
        // The condition keeps the call of `ready` reachable after a body that diverges.
        None if !needs_closure(function) => {
            quote_spanned!(at=> { #inside if true #body #zp::ready(()) })
        }
        None => {
            let body = closure_body(function, at);
            let closure = quote_spanned!(diagnostic_span(sig.fn_token.span)=> move ||);
            quote_spanned!(at=> { #inside #zp::ready_with(#closure -> #output #body) })
        }
    };
    quote!(#attrs #vis #fn_token #name #lifetimes #inputs -> #future #clause #ready)
}

/// Returns true if the body of a handler needs a closure, which doubles the time to check a short one.
fn needs_closure(function: &ImplItemFn) -> bool {
    let sig = &function.sig;
    let mut dropped = sig.typed();
    dropped.retain(|it| !matches!(it.ty, Type::Reference(_)) && !is_plain(&it.ty));
    // The compiler explains a value of a wrong type by the closure's return type. A closure drops
    // parameters in another order than a function, and that order must not depend on the body.
    !matches!(sig.output, ReturnType::Default)
        || dropped.len() > 1
        || may_return(function.body.stream())
}

/// Returns true if a body may be left before its end, also by a macro or an attribute.
fn may_return(body: TokenStream) -> bool {
    let mut after_bang = false;
    for tree in body {
        let returns = match &tree {
            TokenTree::Group(group) => after_bang || may_return(group.stream()),
            TokenTree::Punct(mark) => matches!(mark.as_char(), '?' | '#'),
            TokenTree::Ident(word) => word == "return" || word == "await",
            TokenTree::Literal(_) => false,
        };
        if returns {
            return true;
        }
        after_bang = matches!(&tree, TokenTree::Punct(mark) if mark.as_char() == '!');
    }
    false
}

/// Returns the body as one of a closure that captures its parameters whole.
///
/// A closure captures only the fields that its body names, and a field that is `Copy` would be
/// changed in the copy.
fn closure_body(function: &ImplItemFn, at: Span) -> TokenTree {
    let (mut fields, mut kept) = (Vec::new(), TokenStream::new());
    fields_of(function.body.stream(), &mut fields);
    for typed in function.sig.typed() {
        if let Pat::Ident(pattern) = &typed.pat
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
fn prepend(mut statements: TokenStream, body: &Group) -> TokenTree {
    if statements.is_empty() {
        return TokenTree::Group(body.clone());
    }
    // Extend the original stream: the compiler respects only invisible groups that are unchanged.
    statements.extend([body.stream()]);
    tokens::replace_contents(body, statements)
}

/// Collects the names that are followed by a dot.
fn fields_of(tokens: TokenStream, names: &mut Vec<Ident>) {
    let mut before = None;
    for tree in tokens {
        match &tree {
            TokenTree::Group(group) => fields_of(group.stream(), names),
            TokenTree::Punct(dot) if dot.as_char() == '.' => names.extend(before.take()),
            _ => {}
        }
        before = match tree {
            TokenTree::Ident(name) => Some(name),
            _ => None,
        };
    }
}

/// Returns a constant that panics for an async handler of a supervisor. Only the compiler can
/// evaluate if the actor is one.
fn async_check(handlers: &Handlers, handler: &Handler, at: Span) -> TokenStream {
    let (zp, protocol) = (&handlers.private, &handlers.protocol);
    let message = crate::wording::supervisor::async_handler();
    let when = quote!(<#protocol as #zp::Table>::SUPERVISES);
    let message = message.to_string();
    let panic = check_panic(handlers, quote!(#message), at);
    let cfg = conditions_of(handlers, handler);
    quote!(#cfg const _: () = if #when { #panic };)
}

/// Returns a constant that reports a `Reply` parameter at its type, if the reply of the variant is
/// not deferred.
fn reply_check(handlers: &Handlers, item: &Item) -> Option<TokenStream> {
    let Item::Handler(handler) = item else {
        return None;
    };
    let reply = handler.reply.as_ref().filter(|_| handlers.concrete)?;
    let (zp, protocol) = (&handlers.private, &handlers.protocol);
    let name = unraw(&handler.function.sig.ident);
    let mut types = Vec::new();
    for ty in &reply.types {
        types.push(compact(&ty.to_token_stream()));
    }
    let of_an_ask = say::reply_without_deferred(&name, &types).to_string();
    let of_a_tell = say::reply_of_a_tell(&name, &types).to_string();
    // Parameters may be conditional, so the compiler counts them.
    let parameters = tokens::with_commas(&reply.parameters, |cfg| quote!(#cfg ()));
    let number = quote!(<[()]>::len(&[#parameters]));
    let place = handler.place;
    let wrong =
        quote!(#zp::replies_itself::<#protocol>(#place, #name, #number, #of_an_ask, #of_a_tell));
    let panic = check_panic(handlers, quote!("{}", __zctor_wrong), reply.at.span());
    let (cfg, own) = (conditions_of(handlers, handler), reply.parameters.last());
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

/// Returns the parameters, and a context even if the user's handler has none.
fn inputs(
    handlers: &Handlers,
    handler: &Handler,
    inputs: &Punctuated<FnArg, Token![,]>,
) -> TokenStream {
    let (zp, protocol) = (&handlers.private, &handlers.protocol);
    let mut inputs = inputs.iter();
    let last = match handler.takes_context {
        true => inputs.next_back(),
        false => None,
    };
    // The span is that of the closing parenthesis, so that the compiler shows all parameters when
    // their number is wrong.
    let end = call_site_at(handler.function.sig.paren_token.span.close());
    let context = names::checked_context(handlers, handler, last).unwrap_or_else(|| match last {
        Some(last) => last.to_token_stream(),
        None => quote_spanned!(end=> _: &mut #zp::Context<#protocol>),
    });
    quote!(#(#inputs,)* #context)
}

/// Returns a method that fits any declaration with the same number of parameters.
fn stub(handlers: &Handlers, broken: &Broken) -> TokenStream {
    let (zp, protocol, says) = (&handlers.private, &handlers.protocol, &broken.says);
    let sig = &broken.function.sig;
    let name = &sig.ident;
    let cfg = conditions(&broken.function.attrs);
    let receiver = sig.inputs.iter().find_map(|input| match input {
        FnArg::Receiver(receiver) => Some(receiver.self_token),
        FnArg::Typed(_) => None,
    });
    let fields = std::iter::repeat_n(quote!(_: #says), broken.fields);
    quote! {
        #cfg
        fn #name(&mut #receiver, #(#fields,)* _: &mut #zp::Context<#protocol>) -> #says { loop {} }
    }
}
