//! `impl DurableWorker for Payments`, and the calls of its handlers through a shared reference.
//!
//! `actor/kinds/shared_call.rs` in the runtime explains why those calls go through one hidden method.

use proc_macro2::{Ident, Span, TokenStream};
use quote::quote;

use super::asks::{Request, asks};
use super::enqueues::enqueues;
use super::hidden_fields;
use super::locals::{bindings, library, local, phantom_arm};
use super::vouch::and;
use crate::model::actor::{Actor, Remote, Variant};
use crate::model::names::unraw;
use crate::tokens;

/// True if the program may have workers. Otherwise no trait has the hidden method.
pub(crate) const HAS_WORKERS: bool = crate::features::DURABLE.is_built;

/// Returns the hidden method. Its `body` has the names `__zctor_method`, `__zctor_arguments` and
/// `__zctor_ctx`. With the unused lifetime, a state that is not `Sync` can implement the method too.
pub(crate) fn shared_method(
    zp: &TokenStream,
    protocol: &TokenStream,
    body: &TokenStream,
) -> TokenStream {
    quote! {
        fn __zctor_shared<'__zctor_call>(
            &'__zctor_call self,
            __zctor_method: &#zp::str,
            __zctor_arguments: &mut #zp::SharedArguments,
            __zctor_ctx: &'__zctor_call mut #zp::Context<#protocol>,
        ) -> #zp::SharedHandler<'__zctor_call>
        where
            for<'__zctor_any> Self: #zp::Sync,
        {
            #body
        }
    }
}

/// Returns the hidden method for the trait of any actor.
pub(super) fn declaration(actor: &Actor) -> Option<TokenStream> {
    let (zp, protocol) = (&actor.names.private, &actor.generics.actor);
    let method = HAS_WORKERS.then(|| shared_method(zp, &quote!(#protocol), &quote!(#zp::None)))?;
    Some(quote!(#[doc(hidden)] #method))
}

pub(super) fn worker(actor: &Actor, remote: &Remote, clause: &TokenStream) -> Option<TokenStream> {
    if !remote.worker {
        return None;
    }
    let (zp, generics, names) = (library(), &actor.generics, &actor.names);
    let (parameters, protocol, bounded) =
        (generics.parameters(), &generics.actor, &generics.bounded);
    let (durable, kind, interface) = (&remote.codec, &remote.tag, &names.interface);
    let (name, arguments) = (&names.envelope, generics.arguments());
    let (state, envelope, context) = (local("state"), local("envelope"), local("ctx"));
    let (jobs, items) = asks(actor, clause, Request::Job);
    let (enqueues, enqueue_items) = enqueues(actor, clause);
    let arms = tokens::each(&actor.variants, |variant| arm(actor, variant));
    let phantom = phantom_arm(actor, &quote!(#name));
    // The impls below require `Stored`, so a type without serde is reported only once, at `impl Stored`. That bound
    // hides the impl of `Protocol` from the compiler, so the bound has to name the envelope again.
    let stored = quote! {
        for<'__zctor> #protocol: __zctor_cluster::Stored + #zp::Protocol<Envelope = #name #arguments>,
    };
    let stored = and(clause.clone(), stored);
    Some(quote! {
        #jobs
        #enqueues
        impl #parameters #durable::DurableWorker for #protocol #stored {
            const KIND: &'static #zp::str = #kind;
            #items
            #enqueue_items
        }
        impl #parameters __zctor_cluster::Stored for #protocol #clause {}
        impl<#(#bounded,)* __ZctorState: #interface #arguments>
            __zctor_cluster::RunBy<__ZctorState> for #protocol #stored
        {
            fn run<'__zctor_call>(
                #state: &'__zctor_call __ZctorState,
                #envelope: #name #arguments,
                #context: &'__zctor_call mut #zp::Context<Self>,
            ) -> __zctor_cluster::RunningJob<'__zctor_call>
            where
                __ZctorState: #zp::Sync,
            {
                match #envelope { #arms #phantom }
            }
        }
    })
}

fn arm(actor: &Actor, variant: &Variant) -> TokenStream {
    let (zp, cfg, name, ident) = (
        library(),
        &variant.cfg,
        &actor.names.envelope,
        &variant.ident,
    );
    // `#[batch]` and `deferred` were reported.
    let Some(ask) = variant.ask.as_ref().filter(|ask| ask.deferred.is_none()) else {
        return quote!(#cfg #name::#ident { .. } => loop {},);
    };
    let (state, context, port) = (local("state"), local("ctx"), local("port"));
    let (fields, rest) = (bindings(variant), hidden_fields::rest(actor, variant));
    let boxed = tokens::each(&variant.fields, |field| {
        let (cfg, slot) = (&field.cfg, &field.slot);
        quote!(#cfg #zp::Box::new(#slot),)
    });
    let answer = match ask.error {
        Some(_) => Ident::new("answer_or_fail", Span::call_site()),
        None => Ident::new("answer", Span::call_site()),
    };
    let (method, interface) = (unraw(&variant.method), actor.trait_of(variant));
    let arguments = actor.generics.arguments();
    quote! {
        #cfg #name::#ident { #fields #port #rest } => __zctor_cluster::#answer(
            #port,
            <__ZctorState as #interface #arguments>::__zctor_shared(#state, #method, &mut __zctor_cluster::arguments([#boxed]), #context),
        ),
    }
}
