//! The envelope: the message as it is stored in the mailbox, with the reply channel (the port) of
//! an ask.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{ToTokens, quote};

use super::locals::{library, local};
use crate::model::actor::{Actor, Ask, Variant};
use crate::model::plain_types::is_plain;
use crate::tokens;

pub(super) fn envelope(actor: &Actor) -> TokenStream {
    let (vis, names) = (&actor.vis, &actor.names);
    let (name, parameters, clause) = (
        &names.envelope,
        actor.generics.parameters(),
        actor.generics.clause(),
    );
    let variants = tokens::each(&actor.variants, |variant| {
        let (cfg, ident) = (&variant.cfg, &variant.ident);
        let fields = tokens::each(&variant.fields, |field| {
            let (cfg, slot, ty) = (&field.cfg, &field.slot, &field.ty);
            quote!(#cfg #slot: #ty,)
        });
        let port = port(variant).map(|ty| {
            let port = local("port");
            quote!(#port: #ty,)
        });
        let hidden = super::hidden_fields::declarations(actor, variant);
        quote!(#cfg #ident { #hidden #fields #port },)
    });
    // With the span of the user's `pub`, lints such as `missing_debug_implementations` would apply.
    let vis = tokens::with_span(vis.to_token_stream(), Span::call_site());
    let phantom = actor.phantom.as_ref().map(|fields| {
        let variant = Ident::new(super::locals::GENERICS, Span::call_site());
        quote!(#variant #fields)
    });
    let allow_empty = super::locals::allow_empty(actor);
    quote! {
        #[doc(hidden)]
        #allow_empty
        #vis enum #name #parameters #clause {
            #variants
            #phantom
        }
    }
}

/// Returns the type of an ask's port.
pub(super) fn port(variant: &Variant) -> Option<TokenStream> {
    let zp = library();
    let ask = variant.ask.as_ref()?;
    let (port, arguments) = (port_name(ask), answer(ask));
    Some(quote!(#zp::#port<#arguments>))
}

/// Returns the receiver of the methods that make and take a port, if its reply may not be `Send`: see
/// `PortBy` in the runtime.
pub(super) fn port_by(variant: &Variant) -> Option<TokenStream> {
    if variant.answers().into_iter().all(is_plain) {
        return None;
    }
    let (zp, ty) = (library(), port(variant));
    Some(quote!((&&#zp::PortBy::<#ty>::new())))
}

/// Returns the name of the type of a port.
pub(super) fn port_name(ask: &Ask) -> Ident {
    let name = if ask.deferred.is_some() {
        "DeferredPort"
    } else {
        "Port"
    };
    Ident::new(name, Span::call_site())
}

/// Returns the generic arguments of a port and of an `Ask`: `T`, or `T, E`.
pub(super) fn answer(ask: &Ask) -> TokenStream {
    match (&ask.answer, &ask.error) {
        (answer, None) => quote!(#answer),
        (answer, Some(error)) => quote!(#answer, #error),
    }
}
