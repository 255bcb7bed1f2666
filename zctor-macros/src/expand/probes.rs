//! Probes: checks that each type which crosses between actors is `Send`, reported where the user
//! wrote the type.
//!
//! The compiler checks the where clauses of items before it checks bodies, in the order of the
//! items. So for an enum without type parameters, the probes are where clauses, and precede all
//! other generated items: their errors come first. A where clause with a type parameter would be
//! assumed instead of checked, so for a generic enum the probes are calls in a body.

use proc_macro2::{Ident, TokenStream};
use quote::{format_ident, quote, quote_spanned};
use syn::Type;
use syn::spanned::Spanned;

use super::vouch::vouches;
use crate::model::actor::Actor;
use crate::model::names::diagnostic_span;
use crate::tokens;

/// Returns a function with all probes, if there are any. `children` are those of a supervisor's start
/// arguments.
pub(super) fn probes(actor: &Actor, children: Option<TokenStream>) -> TokenStream {
    let (parameters, clause) = (actor.generics.parameters(), actor.generics.clause());
    let generic = !parameters.is_empty();
    let probe = |ty: &Type, what: &str| probe(&actor.names.private, ty, what, generic);
    let probes = tokens::each(&actor.variants, |variant| {
        let cfg = &variant.cfg;
        let fields = tokens::each(&variant.fields, |field| {
            if vouches(actor, variant, Some(field), &field.ty) {
                return TokenStream::new();
            }
            let (cfg, payload) = (&field.cfg, probe(&field.ty, "Payload"));
            quote!(#cfg { #payload })
        });
        let answers = tokens::each(&variant.answers(), |ty| {
            if vouches(actor, variant, None, ty) {
                return TokenStream::new();
            }
            let probe = probe(ty, "Answer");
            quote!({ #probe })
        });
        (!fields.is_empty() || !answers.is_empty()).then(|| quote!(#cfg { #fields #answers }))
    });
    if probes.is_empty() && children.is_none() {
        return TokenStream::new();
    }
    let (cfg, allow) = (&actor.cfg, &actor.allows);
    quote! {
        #cfg
        #allow
        const _: () = {
            fn __zctor_probes #parameters() #clause {
                #probes
                #children
            }
        };
    }
}

pub(super) fn probe(zp: &TokenStream, ty: &Type, what: &str, generic: bool) -> TokenStream {
    if generic {
        let check = format_ident!("assert_{}", what.to_lowercase());
        return quote_spanned!(diagnostic_span(ty.span())=> #zp::#check::<#ty>(););
    }
    // The compiler reports the bound, so the whole bound has the span of the user's type.
    let span = diagnostic_span(ty.span());
    let (zp, what) = (tokens::with_span(zp.clone(), span), Ident::new(what, span));
    quote_spanned! {span=>
        #[allow(trivial_bounds)]
        trait __ZctorProbe where #ty: #zp::#what {}
    }
}
