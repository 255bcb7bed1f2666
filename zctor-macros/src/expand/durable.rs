//! `impl DurableActor for Wallet`.

use proc_macro2::TokenStream;
use quote::quote;

use super::vouch::{and, names_any};
use crate::model::actor::{Actor, Remote};

pub(super) fn durable(actor: &Actor, remote: &Remote, clause: &TokenStream) -> Option<TokenStream> {
    let keyed = actor.keyed.as_ref().filter(|_| remote.durable)?;
    let (zp, generics) = (&actor.names.private, &actor.generics);
    let (parameters, protocol) = (generics.parameters(), &generics.actor);
    let (durable, kind, key, path) = (&remote.codec, &remote.tag, &keyed.key, &keyed.path);
    // A generic enum is durable for those arguments that make a valid key.
    let clause = match names_any(key, &generics.names) {
        true => and(
            clause.clone(),
            quote!(#key: #path::Key + #durable::DurableKey,),
        ),
        false => clause.clone(),
    };
    Some(quote! {
        impl #parameters #durable::DurableActor for #protocol #clause {
            const KIND: &'static #zp::str = #kind;
        }
    })
}
