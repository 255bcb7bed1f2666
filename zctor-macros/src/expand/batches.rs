//! Batches: their types, the code that builds them from messages, and the methods `flush_…` and
//! `configure_…` of the handle.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{ToTokens, format_ident, quote};

use super::calls::{bind_state, call_handler, state_type};
use super::locals::{local, section, slots};
use crate::model::actor::{Actor, Field, Variant};
use crate::tokens;

fn name() -> Ident {
    Ident::new("__ZctorBatches", Span::call_site())
}

fn has_some(actor: &Actor) -> bool {
    actor.variants.iter().any(is_batched)
}

fn is_batched(variant: &Variant) -> bool {
    variant.batch.is_some()
}

/// Maps the variants that have `#[batch]`.
fn each_batched(actor: &Actor, mut make: impl FnMut(&Variant) -> TokenStream) -> TokenStream {
    tokens::each(&actor.variants, |variant| {
        is_batched(variant).then(|| make(variant))
    })
}

/// Returns `Batch<Item>`. The item is the field, or a tuple of the fields; for an ask, a pair of
/// this and the `Reply`.
pub(super) fn ty(actor: &Actor, variant: &Variant) -> TokenStream {
    ty_by(&actor.names.private, variant)
}

/// Like [`ty`], with the path `zp` to the library.
pub(super) fn ty_by(zp: &TokenStream, variant: &Variant) -> TokenStream {
    let item = one_or_all(&variant.fields, |field| field.ty.to_token_stream());
    let item = match &variant.ask {
        Some(ask) => {
            let (answer, error) = (&ask.answer, ask.error.iter());
            quote!((#item, #zp::Reply<#answer #(, #error)*>))
        }
        None => item,
    };
    quote!(#zp::Batch<#item>)
}

/// Maps the only field, or all fields to a tuple.
fn one_or_all(fields: &[Field], make: fn(&Field) -> TokenStream) -> TokenStream {
    let all = tokens::with_commas(fields, make);
    match fields {
        [_] => all,
        _ => quote!((#all)),
    }
}

/// Returns an `Option` of the item, for an envelope whose fields are bound. It is `None` if the
/// caller of an ask is gone.
pub(super) fn item(actor: &Actor, variant: &Variant) -> TokenStream {
    let zp = &actor.names.private;
    let item = one_or_all(&variant.fields, |field| field.slot.to_token_stream());
    match &variant.ask {
        Some(_) => {
            let (port, reply) = (local("port"), local("reply"));
            quote!(#zp::Option::map(#zp::DeferredPort::claim_reply(#port), |#reply| (#item, #reply)))
        }
        None => quote!(#zp::Some(#item)),
    }
}

/// Returns the pattern that binds the fields of an envelope.
pub(super) fn pattern(actor: &Actor, variant: &Variant) -> TokenStream {
    let (envelope, ident) = (&actor.names.envelope, &variant.ident);
    let fields = slots(&variant.fields, |field| &field.slot);
    let port = variant.ask.as_ref().map(|_| local("port"));
    let rest = super::hidden_fields::rest(actor, variant);
    quote!(#envelope::#ident { #fields #port #rest })
}

/// Returns the enum of all batches, with a variant for each kind of message.
pub(super) fn batches(actor: &Actor) -> Option<TokenStream> {
    if !has_some(actor) {
        return None;
    }
    let (vis, name) = (&actor.vis, name());
    let (parameters, clause) = (actor.generics.parameters(), actor.generics.clause());
    let variants = each_batched(actor, |variant| {
        let (cfg, ident, ty) = (&variant.cfg, &variant.ident, ty(actor, variant));
        quote!(#cfg #ident(#ty),)
    });
    let rest = phantom_variant(actor);
    Some(quote! {
        #[doc(hidden)]
        #vis enum #name #parameters #clause {
            #variants
            #rest
        }
    })
}

/// Returns a hidden variant that uses all type parameters, since a parameter may occur in no batch
/// or key.
pub(super) fn phantom_variant(actor: &Actor) -> Option<TokenStream> {
    let mut types = actor.item.generics.type_params();
    types.next()?;
    let (zp, protocol) = (&actor.names.private, &actor.generics.actor);
    let phantom = Ident::new(super::locals::GENERICS, Span::call_site());
    Some(quote! {
        #phantom(#zp::Infallible, #zp::PhantomData<fn() -> #protocol>),
    })
}

/// Returns the match arm of that variant.
pub(super) fn phantom_variant_arm(actor: &Actor, of: &TokenStream) -> Option<TokenStream> {
    phantom_variant(actor)?;
    let phantom = Ident::new(super::locals::GENERICS, Span::call_site());
    let never = local("never");
    Some(quote!(#of::#phantom(#never, _) => match #never {},))
}

/// Returns the items of `impl Protocol` for batches.
pub(super) fn gather(actor: &Actor) -> TokenStream {
    let (zp, name) = (&actor.names.private, name());
    if !has_some(actor) {
        return quote!(type Batch = #zp::NoBatch;);
    }
    let (arguments, envelope, kind) = (
        actor.generics.arguments(),
        &actor.names.envelope,
        &actor.names.kind,
    );
    let (of, messages, message) = (local("kind"), local("messages"), local("message"));
    let phantom = super::locals::phantom_arm(actor, &quote!(#envelope));
    let arms = tokens::each(&actor.variants, |variant| {
        let (cfg, ident) = (&variant.cfg, &variant.ident);
        if !is_batched(variant) {
            return quote!(#cfg #kind::#ident => #zp::None,);
        }
        let (pattern, item) = (pattern(actor, variant), item(actor, variant));
        let others = other_arms(actor, variant);
        quote! {
            #cfg #kind::#ident => #zp::Option::map(
                #zp::Gathered::batch(#messages, |#message| match #message {
                    #pattern => #item,
                    #others
                    #phantom
                }),
                #name::#ident,
            ),
        }
    });
    quote! {
        type Batch = #name #arguments;
        fn gather(
            #of: #kind,
            #messages: &mut #zp::Gathered<'_, #envelope #arguments>,
        ) -> #zp::Option<#name #arguments> {
            match #of { #arms }
        }
    }
}

/// Returns match arms for all other messages, which are not in this batch.
fn other_arms(actor: &Actor, this: &Variant) -> TokenStream {
    let (zp, envelope) = (&actor.names.private, &actor.names.envelope);
    tokens::each(&actor.variants, |variant| {
        let (cfg, ident) = (&variant.cfg, &variant.ident);
        (*ident != this.ident).then(|| quote!(#cfg #envelope::#ident { .. } => #zp::None,))
    })
}

/// Returns the function of `impl HandledBy` that dispatches a batch.
pub(super) fn dispatch(actor: &Actor) -> Option<TokenStream> {
    if !has_some(actor) {
        return None;
    }
    let (zp, name, bind_state) = (&actor.names.private, name(), bind_state(actor));
    let arguments = actor.generics.arguments();
    let (state, context, batch) = (local("state"), local("ctx"), local("batch"));
    let arms = each_batched(actor, |variant| {
        let (cfg, ident) = (&variant.cfg, &variant.ident);
        let call = call_handler(actor, variant, &quote!(#batch, #context));
        quote! {
            #cfg #name::#ident(#batch) => #zp::Output::<()>::into_result(
                #call.await,
            ),
        }
    });
    let phantom = phantom_variant_arm(actor, &quote!(#name));
    let state_type = state_type(actor);
    Some(quote! {
        fn dispatch_batch<'a>(
            #state: &'a mut #state_type,
            #batch: #name #arguments,
            #context: &'a mut #zp::Context<Self>,
        ) -> impl #zp::Future<Output = #zp::Result<(), #zp::Failure>> + #zp::Send + 'a {
            #bind_state
            async move {
                match #batch {
                    #arms
                    #phantom
                }
            }
        }
    })
}

/// Returns the methods of the handle for batches.
pub(super) fn methods(actor: &Actor) -> Option<TokenStream> {
    let methods = each_batched(actor, |variant| match variant.on_handle {
        true => methods_of(actor, variant),
        false => TokenStream::new(),
    });
    if methods.is_empty() {
        return None;
    }
    let (parameters, arguments, clause) = actor.generics.split();
    let handle = &actor.names.handle;
    let named = |name: &str| Ident::new(name, Span::call_site());
    let shadowable = super::locals::shadowable(&[named("max"), named("within")]);
    Some(quote! {
        const _: () = {
            #shadowable
            impl #parameters #handle #arguments #clause {
                #methods
            }
        };
    })
}

fn methods_of(actor: &Actor, variant: &Variant) -> TokenStream {
    let (vis, zp, kind) = (&actor.vis, &actor.names.private, &actor.names.kind);
    let (cfg, ident, deprecated) = (&variant.cfg, &variant.ident, &variant.deprecated);
    let plain = crate::model::names::unraw(&variant.method);
    let flush = format_ident!("flush_{}", plain, span = variant.method.span());
    let configure = format_ident!("configure_{}", plain, span = variant.method.span());
    let of = super::locals::link(actor, variant);
    let docs = super::locals::docs(variant);
    let flushes = format!(
        "Hands over the batch of {of} with all messages that were sent before, without waiting for more. Returns at once, also if the mailbox is full."
    );
    let configures = format!(
        "Changes the batches of {of}: a batch is handled when it has `max` messages, and at the latest `within` after the first one was received. This also applies to the batch that is being collected."
    );
    let ended = section("# Errors", "If the actor has ended.");
    let zero = section("# Errors", "If one of the two is zero.");
    quote! {
        #cfg
        #[doc = #flushes]
        #docs
        #ended
        #deprecated
        #vis fn #flush(&self) -> #zp::Result<(), #zp::FlushError> {
            #zp::flush(&self.actor, #kind::#ident)
        }
        #cfg
        #[doc = #configures]
        #docs
        #zero
        #deprecated
        #vis fn #configure(
            &self,
            max: #zp::usize,
            within: #zp::Duration,
        ) -> #zp::Result<(), #zp::InvalidBatch> {
            #zp::configure(&self.actor, #kind::#ident, max, within)
        }
    }
}
