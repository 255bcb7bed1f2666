//! Handlers whose body is in a separate method: those with `&self`, and those with an attribute macro.
//!
//! The trait passes the state to each handler as `&mut self`. To let the compiler check that a
//! handler only reads, its body is put into a separate method with the user's receiver.
//!
//! An async body is in both methods, and the separate one is never called. One copy cannot do both:
//! with `&self` its future is `Send` only for a state that is `Sync`, which a macro cannot know, and
//! with `&mut self` the compiler accepts a write. The hidden method of a worker has a copy with
//! `&self` too, which then serves as the check.
//!
//! In the trait, each handler has a context parameter, and one without `async` returns a future too. An attribute
//! macro such as `#[instrument(ret)]` would see both, so it goes to a separate method with the user's signature.
//! Only an async handler has `&mut self` there in place of `&self`, so that its future stays `Send`.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{ToTokens, format_ident, quote};
use syn::punctuated::Punctuated;
use syn::{Attribute, FnArg, Meta, PatType, ReturnType, Signature, Token, parse_quote};

use super::model::{Handler, Handlers, conditions};
use crate::editor::rust_analyzer;
use crate::expand::allow_many;
use crate::model::generics::replace_self;
use crate::parse::list::pieces;
use crate::syntax::{Function, bound_name};
use crate::tokens;

/// The parts of the trait's method that depend on separate methods.
pub(super) struct Reading {
    pub(super) attrs: TokenStream,
    /// The traits that declare separate methods, and their impls with the user's body.
    pub(super) items: TokenStream,
    /// The parameters with names by which they are passed on, and the call that replaces the body.
    pub(super) call: Option<(Punctuated<FnArg, Token![,]>, TokenStream)>,
}

/// Returns true if an attribute is certainly no macro.
pub(super) fn is_inert(attr: &Attribute) -> bool {
    const NAMES: [&str; 11] = [
        "allow",
        "cfg",
        "cold",
        "deny",
        "deprecated",
        "doc",
        "expect",
        "forbid",
        "inline",
        "must_use",
        "warn",
    ];
    let is_known = |name: &Ident| NAMES.iter().any(|known| name == known);
    match &attr.meta {
        Meta::List(list) if list.path.is_ident("cfg_attr") => {
            let mut applied = pieces(list.tokens.clone()).into_iter().skip(1);
            applied.all(|it| it.key.as_ref().is_some_and(is_known))
        }
        other => other.path().get_ident().is_some_and(is_known),
    }
}

/// Returns the separate methods that the handler needs. In rust-analyzer it has none, because the
/// user's tokens would be found in two places.
pub(super) fn reading(handlers: &Handlers, handler: &Handler, is_shared: bool) -> Reading {
    let Function { attrs, sig, .. } = &handler.function;
    let mut reading = Reading {
        attrs: tokens::concat(attrs),
        items: TokenStream::new(),
        call: None,
    };
    let macros = tokens::each(attrs, |attr| (!is_inert(attr)).then_some(attr));
    let is_needed = handler.reads.is_some() || !macros.is_empty();
    if !is_needed || rust_analyzer::is_expanding() || !can_be_separate(&handler.function) {
        return reading;
    }
    let is_async = sig.asyncness.is_some();
    if is_async && handler.reads.is_some() && !is_shared {
        let (checked, _) = separate(handlers, handler, &TokenStream::new(), Role::Checked);
        // In a block, because the trait of another separate method has the same name.
        reading.items = quote!(const _: () = { #checked };);
    }
    if is_async && macros.is_empty() {
        return reading;
    }
    let role = if is_async {
        Role::CalledMutably
    } else {
        Role::Called
    };
    let (items, path) = separate(handlers, handler, &macros, role);
    reading.attrs = tokens::each(attrs, |attr| is_inert(attr).then_some(attr));
    reading.items.extend([items]);
    reading.call = Some(call(sig, &path));
    reading
}

/// Returns the parameters under names that can be passed on, and the call of `path` with them.
fn call(sig: &Signature, path: &TokenStream) -> (Punctuated<FnArg, Token![,]>, TokenStream) {
    let mut inputs = sig.inputs.clone();
    let mut values = TokenStream::new();
    for (at, input) in inputs.iter_mut().enumerate() {
        match input {
            // The user's token, because `self` is hygienic.
            FnArg::Receiver(receiver) => receiver.self_token.to_tokens(&mut values),
            FnArg::Typed(typed) => {
                let cfg = conditions(&typed.attrs);
                let name = passed_name(typed, at);
                values.extend(quote!(#cfg #name));
                // Its lint attributes are about the body, which is in the separate method.
                typed.attrs = cfg.0;
                *typed.pat = parse_quote!(#name);
            }
        }
        values.extend(quote!(,));
    }
    (inputs, quote!(#path(#values)))
}

/// Returns false if the signature has a type `_`, which would be reported in both methods.
pub(super) fn can_be_separate(function: &Function) -> bool {
    let mut types = function.sig.output.to_token_stream();
    for typed in function.typed() {
        typed.ty.to_tokens(&mut types);
    }
    !tokens::contain_any(types, &[ident("_")])
}

/// The use of a separate method.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Called,
    /// It takes `&mut self`, even if the handler takes `&self`.
    CalledMutably,
    /// It is never called.
    Checked,
}

/// Returns a trait whose one method has the handler's body and `attrs`, and the path of that method.
pub(super) fn separate(
    handlers: &Handlers,
    handler: &Handler,
    attrs: &TokenStream,
    role: Role,
) -> (TokenStream, TokenStream) {
    let Function { sig, body, .. } = &handler.function;
    let Signature {
        asyncness, output, ..
    } = sig;
    let state = &handlers.head.self_ty;
    let reads = handler
        .reads
        .as_ref()
        .filter(|_| role != Role::CalledMutably);
    let receiver = reads.or(sig.receiver());
    // A macro such as `instrument` shows the name. Without one, the name would only hide methods of
    // other traits from the body.
    let is_shown = role != Role::Checked && !handler.function.attrs.iter().all(is_inert);
    let of = if is_shown {
        sig.ident.clone()
    } else {
        ident("__zctor_read")
    };
    let defined = handler.function.typed();
    let declared = tokens::each(&defined, |typed| {
        let cfg = conditions(&typed.attrs);
        let ty = replace_self(&typed.ty, state);
        quote!(#cfg _: #ty,)
    });
    let mut promised = output.clone();
    if let ReturnType::Type(_, ty) = &mut promised {
        **ty = replace_self(ty, state);
    }
    let mut generics = sig.generics.clone();
    let mut cfg = None;
    if role == Role::Checked {
        // A generic function that is never called is not compiled to machine code.
        generics.params.push(parse_quote!(__ZctorNobody));
        // Clippy would report that its future is not `Send`, and an `allow` fails where the lint is forbidden.
        cfg = Some(quote!(#[cfg(not(clippy))]));
    }
    let (own, _, own_clause) = generics.split_for_impl();
    let (parameters, arguments, clause) = handlers.head.generics.split_for_impl();
    let name = ident("__ZctorReads");
    let allow = allow_many(sig.inputs.len());
    let items = quote! {
        #cfg
        trait #name #parameters #clause {
            #allow
            #asyncness fn #of #own (#receiver, #declared) #promised #own_clause;
        }
        #cfg
        impl #parameters #name #arguments for #state #clause {
            #attrs #asyncness fn #of #own (#receiver, #(#defined,)*) #output #own_clause #body
        }
    };
    (items, quote!(<#state as #name #arguments>::#of))
}

/// Returns the name by which a parameter is passed on: its own, unless that says that it is unused.
fn passed_name(typed: &PatType, at: usize) -> Ident {
    match bound_name(typed) {
        Some(name) if !name.to_string().starts_with('_') => name.clone(),
        _ => format_ident!("__zctor_{}", at, span = Span::mixed_site()),
    }
}

fn ident(name: &str) -> Ident {
    Ident::new(name, Span::mixed_site())
}
