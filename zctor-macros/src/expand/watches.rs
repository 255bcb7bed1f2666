//! The value that `orders.watch(key)` returns, with a method for each message.

use proc_macro2::{Span, TokenStream};
use quote::quote;

use super::asks::signature_and_message;
use super::locals::{library, local};
use super::vouch::and;
use crate::model::actor::{Actor, Variant};
use crate::tokens;

/// Returns the struct with its methods, and the items by which a trait impl names and makes it.
pub(super) fn watches(actor: &Actor, clause: &TokenStream) -> (TokenStream, TokenStream) {
    let (zp, generics, key) = (library(), &actor.generics, local("key"));
    let (parameters, arguments) = (generics.parameters(), generics.arguments());
    let (vis, protocol, own_clause) = (&actor.vis, &generics.actor, generics.clause());
    let hidden = tokens::with_span(quote!(#vis), Span::call_site());
    let methods = tokens::each(&actor.variants, |variant| method(actor, variant));
    let without_query = without_query(actor);
    let structure = quote! {
        #[doc(hidden)]
        #[must_use = "call the method of a query on it"]
        #hidden struct __ZctorWatches #parameters(__zctor_cluster::WatchedKey, #zp::PhantomData<fn() -> #protocol>) #own_clause;
        impl #parameters __ZctorWatches #arguments #clause {
            #methods
        }
        #without_query
    };
    let items = quote! {
        type Watches = __ZctorWatches #arguments;
        fn watches(#key: __zctor_cluster::WatchedKey) -> __ZctorWatches #arguments {
            __ZctorWatches(#key, #zp::PhantomData)
        }
    };
    (structure, items)
}

/// Returns the impls that report `watch(key).until(…)` and `watch(key).await`. Rustdoc does not get the
/// future, because it reports the bound that never holds when it resolves the output.
fn without_query(actor: &Actor) -> TokenStream {
    let zp = library();
    let generics = &actor.generics;
    let (parameters, arguments, clause) = (
        generics.parameters(),
        generics.arguments(),
        generics.clause(),
    );
    let protocol = &generics.actor;
    let never = and(
        clause.clone(),
        quote!(for<'__zctor> #protocol: __zctor_cluster::NamesQuery,),
    );
    quote! {
        impl #parameters __zctor_cluster::Deref for __ZctorWatches #arguments #clause {
            type Target = __zctor_cluster::WithoutQuery<#protocol>;
            #[inline]
            fn deref(&self) -> &Self::Target {
                &__zctor_cluster::WithoutQuery(#zp::PhantomData)
            }
        }
        #[cfg(not(doc))]
        impl #parameters #zp::Future for __ZctorWatches #arguments #never {
            type Output = <#protocol as __zctor_cluster::NamesQuery>::Unknown;
            #[inline]
            fn poll(self: __zctor_cluster::Pin<&mut Self>, _: &mut __zctor_cluster::task::Context<'_>)
                -> __zctor_cluster::task::Poll<Self::Output>
            {
                __zctor_cluster::never_called()
            }
        }
    }
}

/// A command has a method too, whose bound never holds. Otherwise the compiler would name the hidden type.
fn method(actor: &Actor, variant: &Variant) -> Option<TokenStream> {
    let ask = variant.ask.as_ref().filter(|_| variant.on_handle)?;
    let (protocol, answer, error) = (&actor.generics.actor, &ask.answer, ask.error.iter());
    let (signature, message) = signature_and_message(actor, variant);
    let never = quote!(where for<'__zctor> #protocol: __zctor_cluster::WatchesCommands<'__zctor>);
    let never = variant.query.is_none().then_some(never);
    Some(quote! {
        #[inline]
        #signature -> __zctor_cluster::Watch<#answer #(, #error)*> #never {
            self.0.watch::<#protocol, _, _>(#message)
        }
    })
}
