//! The keys of messages with `#[latest]`: a message replaces a queued one with the same key.

use proc_macro2::{Ident, Span, TokenStream};
use quote::quote;

use super::locals::local;
use super::vouch::{Bound, Vouching};
use crate::model::actor::{Actor, Field, Variant};
use crate::tokens;

fn name() -> Ident {
    Ident::new("__ZctorLatest", Span::call_site())
}

fn latest(actor: &Actor) -> Vec<&Variant> {
    let mut all = Vec::new();
    for variant in &actor.variants {
        if variant.latest.is_some() {
            all.push(variant);
        }
    }
    all
}

/// Returns the enum of all keys. Its impls are written out: derived ones would demand `Eq` and
/// `Hash` of type parameters that are in no key.
pub(super) fn keys(actor: &Actor, vouching: &Vouching<'_>) -> Option<TokenStream> {
    let all = latest(actor);
    if all.is_empty() {
        return None;
    }
    let vis = &actor.vis;
    let zp = &actor.names.private;
    let name = name();
    let (parameters, arguments, clause) = actor.generics.split();
    let [other, state] = ["other", "state"].map(local);
    let rest = super::batches::phantom_variant(actor);
    let phantom = super::batches::phantom_variant_arm(actor, &quote!(Self));
    let variants = tokens::each(&all, |variant| {
        let Variant { cfg, ident, .. } = variant;
        let ty = variant.key().map(|Field { ty, .. }| quote!((#ty)));
        quote!(#cfg #ident #ty,)
    });
    let equal = tokens::each(&all, |variant| {
        comparison(variant, &all, &phantom, vouching)
    });
    let hashes = hashes(zp, &all, vouching);
    Some(quote! {
        #[doc(hidden)]
        #vis enum #name #parameters #clause {
            #variants
            #rest
        }
        impl #parameters #zp::PartialEq for #name #arguments #clause {
            fn eq(&self, #other: &Self) -> #zp::bool {
                match *self {
                    #equal
                    #phantom
                }
            }
        }
        impl #parameters #zp::Eq for #name #arguments #clause {}
        impl #parameters #zp::Hash for #name #arguments #clause {
            fn hash<__ZctorHasher: #zp::Hasher>(&self, #state: &mut __ZctorHasher) {
                match *self {
                    #hashes
                    #phantom
                }
            }
        }
    })
}

/// Returns the match arm of `eq` for the key of a variant.
fn comparison(
    variant: &Variant,
    all: &[&Variant],
    phantom: &Option<TokenStream>,
    vouching: &Vouching<'_>,
) -> TokenStream {
    let Variant { cfg, ident, .. } = variant;
    let [one, two, other] = ["one", "two", "other"].map(local);
    let [this, that] = [&one, &two].map(|name| variant.key().map(|_| quote!((ref #name))));
    let equal = variant.key().map_or(quote!(true), |field| {
        let same = vouching.function(field, Bound::Key, "same_key");
        quote!(#same(#one, #two))
    });
    let others = tokens::each(all, |other| {
        let Variant {
            cfg, ident: name, ..
        } = other;
        let fields = other.key().map(|_| quote!((..)));
        (name != ident).then(|| quote!(#cfg Self::#name #fields => false,))
    });
    quote! {
        #cfg Self::#ident #this => match *#other {
            Self::#ident #that => #equal,
            #others
            #phantom
        },
    }
}

/// Returns the match arms of `hash`.
fn hashes(zp: &TokenStream, all: &[&Variant], vouching: &Vouching<'_>) -> TokenStream {
    let [one, state] = ["one", "state"].map(local);
    let mut arms = TokenStream::new();
    for (number, variant) in all.iter().enumerate() {
        let Variant { cfg, ident, .. } = variant;
        let of_variant = quote!(#zp::Hash::hash(&#number, #state));
        arms.extend(match variant.key() {
            Some(field) => {
                let hash = vouching.function(field, Bound::Key, "hash_key");
                quote!(#cfg Self::#ident(ref #one) => { #of_variant; #hash(#one, #state); })
            }
            None => quote!(#cfg Self::#ident => #of_variant,),
        });
    }
    arms
}

/// Returns the items of `impl Protocol` for keys.
pub(super) fn key(actor: &Actor, vouching: &Vouching<'_>) -> TokenStream {
    let zp = &actor.names.private;
    let name = name();
    if latest(actor).is_empty() {
        return quote!(type Latest = #zp::NoLatest;);
    }
    let arguments = actor.generics.arguments();
    let envelope = &actor.names.envelope;
    let message = local("message");
    let phantom = super::locals::phantom_arm(actor, &quote!(#envelope));
    let arms = tokens::each(&actor.variants, |variant| {
        let Variant { cfg, ident, .. } = variant;
        match (&variant.latest, variant.key()) {
            (None, _) => quote!(#cfg #envelope::#ident { .. } => #zp::None,),
            (Some(_), Some(field)) => {
                let slot = &field.slot;
                let clone = vouching.function(field, Bound::Key, "key");
                quote! {
                    #cfg #envelope::#ident { ref #slot, .. } => {
                        #zp::Some(#name::#ident(#clone(#slot)))
                    }
                }
            }
            (Some(_), None) => {
                quote!(#cfg #envelope::#ident { .. } => #zp::Some(#name::#ident),)
            }
        }
    });
    quote! {
        type Latest = #name #arguments;
        fn latest(#message: &#envelope #arguments) -> #zp::Option<#name #arguments> {
            match *#message {
                #arms
                #phantom
            }
        }
    }
}
