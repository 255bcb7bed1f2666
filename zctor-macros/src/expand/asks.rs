//! The value that `ctx.ask::<Event>(key)` and `ctx.job::<Payments>()` return, with a method for each
//! message.

use proc_macro2::{Ident, Span, TokenStream};
use quote::quote;

use super::locals::{allow_many, library, list, local, message, parameters};
use crate::model::actor::{Actor, Variant};
use crate::tokens;

#[derive(Clone, Copy)]
pub(super) enum Request {
    Ask,
    Job,
}

/// Returns the struct with its methods, and the items by which a trait impl names and makes it.
pub(super) fn asks(
    actor: &Actor,
    clause: &TokenStream,
    request: Request,
) -> (TokenStream, TokenStream) {
    let (zp, generics, to) = (library(), &actor.generics, local("to"));
    let (bounded, names, protocol) = (&generics.bounded, &generics.names, &generics.actor);
    let name = match request {
        Request::Ask => Ident::new("__ZctorAsks", Span::call_site()),
        Request::Job => Ident::new("__ZctorJobs", Span::call_site()),
    };
    // With the span of the user's `pub`, lints such as `missing_debug_implementations` would apply.
    let vis = &actor.vis;
    let hidden = tokens::with_span(quote!(#vis), Span::call_site());
    let declared = quote!(<'__zctor_ctx, __ZctorSender: #zp::Protocol, #(#bounded),*>);
    let ty = quote!(#name<'__zctor_ctx, __ZctorSender, #(#names),*>);
    let receiver = quote!(__zctor_cluster::Receiver<'__zctor_ctx, __ZctorSender>);
    let methods = tokens::each(&actor.variants, |variant| method(actor, variant, request));
    let own_clause = generics.clause();
    let structure = quote! {
        #[doc(hidden)]
        #[must_use = "call the method of a message on it"]
        #hidden struct #name #declared(#receiver, #zp::PhantomData<fn() -> #protocol>) #own_clause;
        impl #declared #ty #clause {
            #methods
        }
    };
    let items = quote! {
        type Methods<'__zctor_ctx, __ZctorSender: #zp::Protocol> = #ty;
        fn methods<'__zctor_ctx, __ZctorSender: #zp::Protocol>(#to: #receiver) -> #ty {
            #name(#to, #zp::PhantomData)
        }
    };
    (structure, items)
}

fn method(actor: &Actor, variant: &Variant, request: Request) -> Option<TokenStream> {
    let ask = variant.ask.as_ref().filter(|_| variant.on_handle)?;
    let (protocol, answer, error) = (&actor.generics.actor, &ask.answer, ask.error.iter());
    let (ty, make) = match request {
        Request::Ask => (quote!(StoredAsk), quote!(ask)),
        Request::Job => (quote!(Job), quote!(job)),
    };
    let (signature, message) = signature_and_message(actor, variant);
    Some(quote! {
        #signature -> __zctor_cluster::#ty<'__zctor_ctx, __ZctorSender, #answer #(, #error)*> {
            self.0.#make::<#protocol, _, _>(#message)
        }
    })
}

/// Returns the method of a variant up to its return type, and an expression that makes its message.
pub(super) fn signature_and_message(
    actor: &Actor,
    variant: &Variant,
) -> (TokenStream, TokenStream) {
    let (vis, cfg, docs, deprecated) =
        (&actor.vis, &variant.cfg, &variant.docs, &variant.deprecated);
    let slots = tokens::each(&variant.fields, |field| {
        let (cfg, slot, parameter) = (&field.cfg, &field.slot, &field.parameter);
        quote!(#cfg let #slot = #parameter;)
    });
    let (parameters, message) = (parameters(variant), message(actor, variant));
    let (method, list) = (&variant.method, list(variant));
    let allow = allow_many(variant.fields.len() + 1);
    let signature = quote!(#cfg #docs #list #deprecated #allow #vis fn #method(self, #parameters));
    (signature, quote!({ #slots #message }))
}
