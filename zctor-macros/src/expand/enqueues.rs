//! The value that `store.job::<Payments>()` returns, with a method for each message.

use proc_macro2::{Span, TokenStream};
use quote::quote;

use super::asks::signature_and_message;
use super::locals::{library, local};
use crate::model::actor::{Actor, Variant};
use crate::tokens;

/// Returns the struct with its methods, and the items by which a trait impl names and makes it.
pub(super) fn enqueues(actor: &Actor, clause: &TokenStream) -> (TokenStream, TokenStream) {
    let (zp, generics, to) = (library(), &actor.generics, local("to"));
    let (parameters, arguments) = (generics.parameters(), generics.arguments());
    let (vis, protocol, own_clause) = (&actor.vis, &generics.actor, generics.clause());
    let hidden = tokens::with_span(quote!(#vis), Span::call_site());
    let methods = tokens::each(&actor.variants, |variant| method(actor, variant));
    let structure = quote! {
        #[doc(hidden)]
        #[must_use = "call the method of a message on it"]
        #hidden struct __ZctorEnqueues #parameters(__zctor_cluster::JobStore, #zp::PhantomData<fn() -> #protocol>) #own_clause;
        impl #parameters __ZctorEnqueues #arguments #clause {
            #methods
        }
    };
    let items = quote! {
        type ZctorEnqueues = __ZctorEnqueues #arguments;
        fn zctor_enqueues(#to: __zctor_cluster::JobStore) -> __ZctorEnqueues #arguments {
            __ZctorEnqueues(#to, #zp::PhantomData)
        }
    };
    (structure, items)
}

fn method(actor: &Actor, variant: &Variant) -> Option<TokenStream> {
    variant.ask.as_ref().filter(|_| variant.on_handle)?;
    let protocol = &actor.generics.actor;
    let (signature, message) = signature_and_message(actor, variant);
    Some(quote! {
        #[inline]
        #signature -> __zctor_cluster::Enqueue<#protocol> {
            self.0.job::<#protocol>(#message)
        }
    })
}
