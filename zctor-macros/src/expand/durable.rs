//! `impl DurableActor for Wallet`, and the checks that its key, fields and replies can be stored.
//!
//! The compiler checks a bound with `for<'a>` where the impl is used, and takes it for granted inside.
//! So a type without serde is reported in the words of that bound, and not in those of serde or of
//! the codec, which speaks of other nodes.

use proc_macro2::TokenStream;
use quote::{ToTokens, quote};
use syn::Type;

use super::asks::{Request, asks};
use super::tables;
use super::vouch::{and, names_any};
use super::watches::watches;
use crate::model::actor::{Actor, Remote};

pub(super) fn durable(actor: &Actor, remote: &Remote, clause: &TokenStream) -> Option<TokenStream> {
    let keyed = actor.keyed.as_ref().filter(|_| remote.durable)?;
    let (zp, generics) = (&actor.names.private, &actor.generics);
    let (parameters, protocol) = (generics.parameters(), &generics.actor);
    let (durable, kind, key, path) = (&remote.codec, &remote.tag, &keyed.key, &keyed.path);
    // A generic enum is durable for those arguments that make a valid key.
    let (bound, check) = match names_any(key, &generics.names) {
        true => (quote!(#key: #path::Key + #durable::DurableKey,), None),
        false => (
            quote!(for<'__zctor> #key: #durable::DurableKey,),
            Some(quote!(const _: () = __zctor_cluster::assert_key::<#key>();)),
        ),
    };
    let handle = unstorable_handle(actor, clause);
    let clause = and(clause.clone(), bound);
    let (asks, items) = asks(actor, &clause, Request::Ask);
    let (watches, watch_items) = watches(actor, &clause);
    let (markers, tables) = (tables::markers(actor), tables::list(actor, key));
    let keeps = (remote.keeps_unknown_fields)
        .then(|| quote!(const ZCTOR_KEEPS_UNKNOWN_FIELDS: #zp::bool = true;));
    let has_tag = (remote.has_tag).then(|| quote!(const ZCTOR_HAS_TAG: #zp::bool = true;));
    Some(quote! {
        #check
        #handle
        #asks
        #watches
        #markers
        impl #parameters __zctor_cluster::Askable for #protocol #clause {
            const ENCODE_KEY: __zctor_cluster::EncodeKey<Self> = __zctor_cluster::key_of_ask::<Self>;
            #items
            #watch_items
        }
        impl #parameters #durable::DurableActor for #protocol #clause {
            const KIND: &'static #zp::str = #kind;
            #has_tag
            #keeps
            #tables
        }
    })
}

/// Returns an `impl Deserialize` whose bound never holds, so that a handle in a state is reported with a
/// remedy. Users can still write that impl themselves. A second `impl Serialize` would be ambiguous,
/// because that trait has no parameter. Rustdoc does not get the impl, because its check of coherence,
/// unlike the compiler's, finds a conflict with the user's.
fn unstorable_handle(actor: &Actor, clause: &TokenStream) -> TokenStream {
    let (zp, handle, protocol) = (
        &actor.names.private,
        &actor.names.handle,
        &actor.generics.actor,
    );
    let (parameters, arguments) = (&actor.generics.bounded, actor.generics.arguments());
    let never = quote!(for<'__zctor> #protocol: __zctor_cluster::StoresHandles<'__zctor_de, Stored = Self>,);
    let clause = and(clause.clone(), never);
    quote! {
        #[cfg(not(doc))]
        #[doc(hidden)]
        impl<'__zctor_de, #(#parameters),*> __zctor_cluster::Deserialize<'__zctor_de> for #handle #arguments #clause {
            fn deserialize<__ZctorFrom: __zctor_cluster::Deserializer<'__zctor_de>>(_: __ZctorFrom)
                -> #zp::Result<Self, __ZctorFrom::Error>
            {
                __zctor_cluster::never_called()
            }
        }
    }
}

/// Returns the bounds of `impl Remote`, which `impl DurableActor` has to prove. Generic types are left
/// to the codec, and so are conditional ones, since a bound cannot have a `#[cfg]`.
pub(super) fn stored(actor: &Actor, remote: &Remote) -> TokenStream {
    let (mut bounds, mut seen) = (TokenStream::new(), Vec::new());
    if !remote.durable || remote.has_references {
        return bounds;
    }
    let mut add = |ty: &Type, bound: TokenStream| {
        let text = ty.to_token_stream().to_string();
        if !names_any(ty, &actor.generics.names) && !seen.contains(&text) {
            bounds.extend(quote!(for<'__zctor> #ty: __zctor_cluster::#bound,));
            seen.push(text);
        }
    };
    for variant in actor.variants.iter().filter(|it| it.cfg.is_empty()) {
        for field in variant.fields.iter().filter(|it| it.cfg.is_empty()) {
            add(&field.ty, quote!(StoredField));
        }
        for ty in variant.answers() {
            add(ty, quote!(StoredReply));
        }
    }
    bounds
}
