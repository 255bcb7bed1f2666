//! `enum CounterKind`: the variants without their fields.

use proc_macro2::TokenStream;
use quote::quote;

use super::locals::{library, local};
use crate::model::actor::Actor;
use crate::tokens;

pub(super) fn kind(actor: &Actor) -> TokenStream {
    let (vis, cfg, names) = (&actor.vis, &actor.cfg, &actor.names);
    let (zp, name) = (&names.private, &names.kind);
    let doc = format!("The messages of [`{}`] without their fields.", names.actor);
    let variants = tokens::each(&actor.variants, |variant| {
        let (cfg, docs, deprecated, ident) = (
            &variant.cfg,
            &variant.docs,
            &variant.deprecated,
            &variant.ident,
        );
        let doc = (!variant.documented).then(|| {
            let text = format!("{}.", super::locals::link(actor, variant));
            quote!(#[doc = #text])
        });
        quote!(#cfg #docs #doc #deprecated #ident,)
    });
    let (allow, allow_empty) = (&actor.allows, super::locals::allow_empty(actor));
    let non_exhaustive = &actor.non_exhaustive;
    quote! {
        #[doc = #doc]
        #cfg
        #non_exhaustive
        #allow
        #allow_empty
        #[derive(#zp::Clone, #zp::Copy, #zp::PartialEq, #zp::Eq, #zp::Hash)]
        #vis enum #name {
            #variants
        }
    }
}

pub(super) fn implementation(actor: &Actor) -> TokenStream {
    let names = &actor.names;
    let (zp, name) = (library(), &names.kind);
    let texts = tokens::each(&actor.variants, |variant| {
        let (cfg, ident, text) = (&variant.cfg, &variant.ident, &variant.text);
        quote!(#cfg #name::#ident => #text,)
    });
    // An enum without variants cannot be cast.
    let index = if actor.variants.is_empty() {
        quote!(match self {})
    } else {
        quote!(self as #zp::usize)
    };
    let f = local("f");
    // A derived impl would contain each variant's name once more, which the compiler reports if the
    // user has a type of this name.
    quote! {
        impl #zp::Debug for #name {
            fn fmt(&self, #f: &mut #zp::Formatter<'_>) -> #zp::fmt::Result {
                #zp::Formatter::write_str(#f, #zp::Kind::name(*self))
            }
        }
        impl #zp::Kind for #name {
            fn name(self) -> &'static #zp::str {
                match self { #texts }
            }
            fn index(self) -> #zp::usize {
                #index
            }
        }
    }
}
