//! The envelope: the message as it is stored in the mailbox, with the reply channel (the port) of
//! an ask.

use proc_macro2::{Ident, Span, TokenStream};
use quote::quote;

use super::locals::local;
use crate::model::actor::{Actor, Ask, Variant};
use crate::tokens;

pub(super) fn envelope(actor: &Actor) -> TokenStream {
    let (vis, names) = (&actor.vis, &actor.names);
    let (zp, name) = (&names.private, &names.envelope);
    let (parameters, arguments, clause) = (
        actor.generics.parameters(),
        actor.generics.arguments(),
        actor.generics.clause(),
    );
    let variants = tokens::each(&actor.variants, |variant| {
        let (cfg, ident) = (&variant.cfg, &variant.ident);
        let fields = tokens::each(&variant.fields, |field| {
            let (cfg, slot, ty) = (&field.cfg, &field.slot, &field.ty);
            quote!(#cfg #slot: #ty,)
        });
        let port = port(actor, variant).map(|ty| {
            let port = local("port");
            quote!(#port: #ty,)
        });
        let hidden = super::hidden_fields::declarations(actor, variant);
        quote!(#cfg #ident { #hidden #fields #port },)
    });
    // `Debug` is only for the lint `missing_debug_implementations`.
    let text = &names.text;
    let phantom = actor.phantom.as_ref().map(|fields| {
        let variant = Ident::new(super::locals::GENERICS, Span::call_site());
        quote!(#variant #fields)
    });
    quote! {
        #[doc(hidden)]
        #vis enum #name #parameters #clause {
            #variants
            #phantom
        }

        impl #parameters #zp::Debug for #name #arguments #clause {
            fn fmt(&self, f: &mut #zp::Formatter<'_>) -> #zp::fmt::Result {
                #zp::Formatter::write_str(f, #text)
            }
        }
    }
}

/// Returns the type of an ask's port.
pub(super) fn port(actor: &Actor, variant: &Variant) -> Option<TokenStream> {
    let zp = &actor.names.private;
    let ask = variant.ask.as_ref()?;
    let (port, arguments) = (port_name(ask), answer(ask));
    Some(quote!(#zp::#port<#arguments>))
}

/// Returns the name of that type.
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
