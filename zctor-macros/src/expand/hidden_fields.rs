//! The fields of an envelope that the runtime fills: the sender's span with the feature `tracing`,
//! the deadline of an ask to a remote actor, and the attachment of a durable actor's message.

use proc_macro2::{Ident, Span, TokenStream};
use quote::quote;

use super::locals::{local, phantom_arm};
use crate::model::actor::{Actor, Variant};
use crate::tokens;

const TRACING: bool = cfg!(feature = "tracing");

fn has_deadline(actor: &Actor, variant: &Variant) -> bool {
    is_remote(actor) && variant.ask.is_some()
}

fn is_remote(actor: &Actor) -> bool {
    actor.remote.is_some() && !actor.is_durable()
}

fn attachment(actor: &Actor) -> Option<Ident> {
    actor.is_durable().then(|| local("attachment"))
}

/// Returns the declarations of the fields, each with a comma.
pub(super) fn declarations(actor: &Actor, variant: &Variant) -> TokenStream {
    let (zp, trace, deadline) = (&actor.names.private, local("trace"), local("deadline"));
    let trace = TRACING.then(|| quote!(#trace: #zp::Trace,));
    let deadline = has_deadline(actor, variant).then(|| quote!(#deadline: #zp::AskDeadline,));
    let attachment = attachment(actor).map(|name| quote!(#name: #zp::Attachment,));
    quote!(#trace #deadline #attachment)
}

/// Returns the fields of a new envelope, each with a comma.
pub(super) fn values(actor: &Actor, variant: &Variant) -> TokenStream {
    let (zp, trace, deadline) = (&actor.names.private, local("trace"), local("deadline"));
    let trace = TRACING.then(|| quote!(#trace: #zp::Trace::NONE,));
    let deadline = has_deadline(actor, variant).then(|| quote!(#deadline: #zp::None,));
    let attachment = attachment(actor).map(|name| quote!(#name: #zp::None,));
    quote!(#trace #deadline #attachment)
}

/// Returns the end of a pattern that binds all other fields. The port has no comma behind it.
pub(super) fn rest(actor: &Actor, variant: &Variant) -> Option<TokenStream> {
    let comma = variant.ask.as_ref().map(|_| quote!(,));
    (TRACING || has_deadline(actor, variant) || actor.is_durable()).then(|| quote!(#comma ..))
}

/// Returns the methods of `impl Protocol` that find the fields.
pub(super) fn accessors(actor: &Actor) -> TokenStream {
    let trace = TRACING.then(|| accessor(actor, "trace", &quote!(Trace), |_, _| true));
    let deadline =
        is_remote(actor).then(|| accessor(actor, "deadline", &quote!(AskDeadline), has_deadline));
    let attachment =
        attachment(actor).map(|_| accessor(actor, "attachment", &quote!(Attachment), |_, _| true));
    quote!(#trace #deadline #attachment)
}

fn accessor(
    actor: &Actor,
    name: &str,
    ty: &TokenStream,
    has_field: fn(&Actor, &Variant) -> bool,
) -> TokenStream {
    let (zp, envelope) = (&actor.names.private, &actor.names.envelope);
    let (arguments, value, field) = (actor.generics.arguments(), local("value"), local(name));
    let arms = tokens::each(&actor.variants, |variant| {
        let (cfg, ident) = (&variant.cfg, &variant.ident);
        match has_field(actor, variant) {
            true => quote!(#cfg #envelope::#ident { ref mut #field, .. } => #zp::Some(#field),),
            false => quote!(#cfg #envelope::#ident { .. } => #zp::None,),
        }
    });
    let (method, phantom) = (
        Ident::new(name, Span::call_site()),
        phantom_arm(actor, &quote!(#envelope)),
    );
    quote! {
        fn #method(#value: &mut #envelope #arguments) -> #zp::Option<&mut #zp::#ty> {
            match *#value { #arms #phantom }
        }
    }
}
