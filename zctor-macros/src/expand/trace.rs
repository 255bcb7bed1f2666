//! The field of an envelope for its sender's span. Without the feature `tracing`, all of these
//! fragments are empty.

use proc_macro2::TokenStream;
use quote::quote;

use super::locals::{local, phantom_arm};
use crate::model::actor::{Actor, Variant};
use crate::tokens;

const ENABLED: bool = cfg!(feature = "tracing");

/// Returns the declaration of the field, with a comma.
pub(super) fn field(actor: &Actor) -> Option<TokenStream> {
    let (zp, trace) = (&actor.names.private, local("trace"));
    ENABLED.then(|| quote!(#trace: #zp::Trace,))
}

/// Returns the field of a new envelope, with a comma. The runtime fills it at the delivery.
pub(super) fn value(actor: &Actor) -> Option<TokenStream> {
    let (zp, trace) = (&actor.names.private, local("trace"));
    ENABLED.then(|| quote!(#trace: #zp::Trace::NONE,))
}

/// Returns the end of a pattern that binds all other fields. The port has no comma behind it.
pub(super) fn rest(variant: &Variant) -> Option<TokenStream> {
    let comma = variant.ask.as_ref().map(|_| quote!(,));
    ENABLED.then(|| quote!(#comma ..))
}

/// Returns the method of `impl Protocol` that finds the field.
pub(super) fn accessor(actor: &Actor) -> Option<TokenStream> {
    if !ENABLED {
        return None;
    }
    let (zp, envelope) = (&actor.names.private, &actor.names.envelope);
    let (arguments, value, trace) = (actor.generics.arguments(), local("value"), local("trace"));
    let arms = tokens::each(&actor.variants, |variant| {
        let (cfg, ident) = (&variant.cfg, &variant.ident);
        quote!(#cfg #envelope::#ident { ref mut #trace, .. } => #zp::Some(#trace),)
    });
    let phantom = phantom_arm(actor, &quote!(#envelope));
    Some(quote! {
        fn trace(#value: &mut #envelope #arguments) -> #zp::Option<&mut #zp::Trace> {
            match *#value { #arms #phantom }
        }
    })
}
