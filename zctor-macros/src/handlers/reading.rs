//! Handlers with `&self`, which may only read the state.
//!
//! The trait passes the state to each handler as `&mut self`. To let the compiler check that a
//! handler only reads, its body is put into a separate method with the user's receiver. An async
//! body is in both methods, and the separate one is never called: its future would be `Send` only
//! for a state that is `Sync`.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{ToTokens, format_ident, quote};
use syn::Token;
use syn::punctuated::Punctuated;

use super::check::conditions;
use super::model::{Handler, Handlers};
use crate::editor::rust_analyzer;
use crate::model::generics::replace_self;
use crate::syntax::{FnArg, Pat, PatType};
use crate::tokens;

/// The separate method of a read-only handler.
pub(super) struct Reading {
    /// The trait that declares the method, and its impl with the user's body.
    pub(super) items: TokenStream,
    /// The parameters of the handler, with names by which it can pass them on.
    pub(super) inputs: Punctuated<FnArg, Token![,]>,
    /// The call of the method, for a body that is not async.
    pub(super) call: TokenStream,
}

/// Returns `None` for a handler with `&mut self`. Also in rust-analyzer, which would find the
/// user's tokens in two places.
pub(super) fn reading(handlers: &Handlers, handler: &Handler) -> Option<Reading> {
    if rust_analyzer::is_expanding() {
        return None;
    }
    let sig = &handler.function.sig;
    let (of, is_unused) = (ident("__zctor_read"), sig.asyncness.is_some());
    let (items, path) = separate(handlers, handler, &of, &TokenStream::new(), is_unused)?;
    let (mut inputs, mut values) = (Punctuated::new(), TokenStream::new());
    for (at, input) in sig.inputs.iter().enumerate() {
        let typed = match input {
            FnArg::Receiver(receiver) => {
                inputs.push(FnArg::Receiver(receiver.clone()));
                continue;
            }
            FnArg::Typed(typed) => typed,
        };
        let (cfg, handed) = (conditions(&typed.attrs), handed_on(typed, at));
        values.extend(quote!(#cfg #handed,));
        inputs.push(FnArg::Typed(Box::new(PatType {
            attrs: typed.attrs.clone(),
            pat: Pat::from(handed),
            colon_token: typed.colon_token,
            ty: typed.ty.clone(),
        })));
    }
    Some(Reading {
        items,
        inputs,
        call: quote!(#path(self, #values)),
    })
}

/// Returns a trait whose one method `of` has the handler's receiver and body, and the path of that method.
pub(super) fn separate(
    handlers: &Handlers,
    handler: &Handler,
    of: &Ident,
    attrs: &TokenStream,
    is_unused: bool,
) -> Option<(TokenStream, TokenStream)> {
    let receiver = handler.reads.as_ref()?;
    let (function, state) = (&handler.function, &handlers.head.self_ty);
    let name = ident("__ZctorReads");
    let sig = &function.sig;
    let mut types = sig.output.to_token_stream();
    for typed in sig.typed() {
        typed.ty.to_tokens(&mut types);
    }
    // A type `_` would be reported in both methods.
    if tokens::contain_any(types, &[ident("_")]) {
        return None;
    }
    let (mut declared, mut defined) = (TokenStream::new(), TokenStream::new());
    for typed in sig.typed() {
        let (cfg, ty) = (conditions(&typed.attrs), replace_self(&typed.ty, state));
        declared.extend(quote!(#cfg _: #ty,));
        defined.extend(quote!(#typed,));
    }
    let generics = &handlers.head.generics;
    let (parameters, arguments, clause) = generics.split_for_impl();
    let asyncness = &sig.asyncness;
    let mut lifetimes = sig.generics.clone();
    if is_unused {
        // A generic function that is never called is not compiled to machine code.
        lifetimes.params.push(syn::parse_quote!(__ZctorNobody));
    }
    let (own, _, own_clause) = lifetimes.split_for_impl();
    let output = &sig.output;
    let mut promised = sig.output.clone();
    if let syn::ReturnType::Type(_, ty) = &mut promised {
        **ty = replace_self(ty, state);
    }
    let body = &function.body;
    // As many as the user's handler has, or one more.
    let allow = (sig.inputs.len() > 5).then(|| quote!(#[allow(clippy::too_many_arguments)]));
    let items = quote! {
        trait #name #parameters #clause {
            #allow
            #asyncness fn #of #own (#receiver, #declared) #promised #own_clause;
        }
        impl #parameters #name #arguments for #state #clause {
            #attrs #asyncness fn #of #own (#receiver, #defined) #output #own_clause #body
        }
    };
    Some((items, quote!(<#state as #name #arguments>::#of)))
}

/// Returns the name by which a parameter is passed on: its own, if it has one.
fn handed_on(typed: &PatType, at: usize) -> Ident {
    match &typed.pat {
        Pat::Ident(name) if name.subpat.is_empty() => name.ident.clone(),
        _ => format_ident!("__zctor_{}", at, span = Span::mixed_site()),
    }
}

fn ident(name: &str) -> Ident {
    Ident::new(name, Span::mixed_site())
}
