//! Handlers whose body is in a separate method: those with `&self`, and those with an attribute macro.
//!
//! The trait passes the state to each handler as `&mut self`. To let the compiler check that a
//! handler only reads, its body is put into a separate method with the user's receiver. An async
//! body is in both methods, and the separate one is never called: its future would be `Send` only
//! for a state that is `Sync`.
//!
//! In the trait, each handler has a context parameter, and one without `async` returns a future too. An attribute
//! macro such as `#[instrument(ret)]` would see both, so it goes to a separate method with the user's signature.
//! Only an async handler has `&mut self` there in place of `&self`, so that its future stays `Send`.

use proc_macro2::{Ident, Span, TokenStream, TokenTree};
use quote::{ToTokens, format_ident, quote};
use syn::punctuated::Punctuated;
use syn::{Attribute, Meta, Token};

use super::check::conditions;
use super::model::{Handler, Handlers};
use crate::editor::rust_analyzer;
use crate::expand::allow_many;
use crate::model::generics::replace_self;
use crate::syntax::{FnArg, Pat, PatType};
use crate::tokens;

/// The separate method of a read-only handler.
pub(super) struct Reading {
    /// The trait that declares the method, and its impl with the user's body.
    pub(super) items: TokenStream,
    /// The parameters of the handler, with names by which it can pass them on.
    pub(super) inputs: Punctuated<FnArg, Token![,]>,
    /// The call of the method, unless the method is only there to be checked.
    pub(super) call: Option<TokenStream>,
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
    let Meta::List(list) = &attr.meta else {
        return NAMES.iter().any(|name| attr.path().is_ident(name));
    };
    if !list.path.is_ident("cfg_attr") {
        return NAMES.iter().any(|name| list.path.is_ident(name));
    }
    // Each attribute begins after a comma.
    let trees = Vec::from_iter(list.tokens.clone());
    trees.windows(2).all(|pair| match pair {
        [TokenTree::Punct(mark), first] if mark.as_char() == ',' => {
            NAMES.contains(&&*first.to_string())
        }
        _ => true,
    })
}

/// Returns the attributes of the trait's method, and the separate method if the handler needs one. In
/// rust-analyzer it has none, because the user's tokens would be found in two places.
pub(super) fn reading(handlers: &Handlers, handler: &Handler) -> (TokenStream, Option<Reading>) {
    let attrs = &handler.function.attrs;
    let (mut kept, mut macros) = (TokenStream::new(), TokenStream::new());
    for attr in attrs {
        attr.to_tokens(if is_inert(attr) {
            &mut kept
        } else {
            &mut macros
        });
    }
    let is_needed =
        (handler.reads.is_some() || !macros.is_empty()) && !rust_analyzer::is_expanding();
    match is_needed
        .then(|| separated(handlers, handler, &macros))
        .flatten()
    {
        Some(reading) => (kept, Some(reading)),
        None => (tokens::concat(attrs), None),
    }
}

fn separated(handlers: &Handlers, handler: &Handler, macros: &TokenStream) -> Option<Reading> {
    let sig = &handler.function.sig;
    let (is_async, plain_name) = (sig.asyncness.is_some(), ident("__zctor_read"));
    let only_checks = is_async && macros.is_empty();
    // A macro such as `instrument` shows the name.
    let of = if macros.is_empty() {
        &plain_name
    } else {
        &sig.ident
    };
    let role = match is_async {
        true if only_checks => Role::Checked,
        true => Role::CalledMutably,
        false => Role::Called,
    };
    let (mut items, path) = separate(handlers, handler, of, macros, role)?;
    if role == Role::CalledMutably && handler.reads.is_some() {
        let (checked, _) = separate(
            handlers,
            handler,
            &plain_name,
            &TokenStream::new(),
            Role::Checked,
        )?;
        // In a block, because both traits have one name.
        items = quote!(const _: () = { #checked }; #items);
    }
    let (mut inputs, mut values) = (Punctuated::new(), TokenStream::new());
    for (at, input) in sig.inputs.iter().enumerate() {
        let typed = match input {
            FnArg::Receiver(receiver) => {
                // The user's token, because `self` is hygienic.
                let this = receiver.self_token;
                values.extend(quote!(#this,));
                inputs.push(FnArg::Receiver(receiver.clone()));
                continue;
            }
            FnArg::Typed(typed) => typed,
        };
        let (cfg, handed) = (conditions(&typed.attrs), handed_on(typed, at));
        values.extend(quote!(#cfg #handed,));
        inputs.push(FnArg::Typed(Box::new(PatType {
            // Its lint attributes are about the body, which is in the separate method.
            attrs: cfg.0,
            pat: Pat::from(handed),
            colon_token: typed.colon_token,
            ty: typed.ty.clone(),
        })));
    }
    Some(Reading {
        items,
        inputs,
        call: (!only_checks).then(|| quote!(#path(#values))),
    })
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

/// Returns a trait whose one method `of` has the handler's receiver and body, and the path of that method.
pub(super) fn separate(
    handlers: &Handlers,
    handler: &Handler,
    of: &Ident,
    attrs: &TokenStream,
    role: Role,
) -> Option<(TokenStream, TokenStream)> {
    let (function, state) = (&handler.function, &handlers.head.self_ty);
    let reads = handler
        .reads
        .as_ref()
        .filter(|_| role != Role::CalledMutably);
    let receiver = match (reads, function.sig.inputs.first()) {
        (Some(receiver), _) | (None, Some(FnArg::Receiver(receiver))) => receiver,
        _ => return None,
    };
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
    if role == Role::Checked {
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
    let allow = allow_many(sig.inputs.len());
    // Clippy would report that the future of this copy is not `Send`, and an `allow` fails where the lint is forbidden.
    let cfg = (role == Role::Checked).then(|| quote!(#[cfg(not(clippy))]));
    let items = quote! {
        #cfg
        trait #name #parameters #clause {
            #allow
            #asyncness fn #of #own (#receiver, #declared) #promised #own_clause;
        }
        #cfg
        impl #parameters #name #arguments for #state #clause {
            #attrs #asyncness fn #of #own (#receiver, #defined) #output #own_clause #body
        }
    };
    Some((items, quote!(<#state as #name #arguments>::#of)))
}

/// Returns the name by which a parameter is passed on: its own, unless that says that it is unused.
fn handed_on(typed: &PatType, at: usize) -> Ident {
    match &typed.pat {
        Pat::Ident(name) if name.subpat.is_empty() && !name.ident.to_string().starts_with('_') => {
            name.ident.clone()
        }
        _ => format_ident!("__zctor_{}", at, span = Span::mixed_site()),
    }
}

fn ident(name: &str) -> Ident {
    Ident::new(name, Span::mixed_site())
}
