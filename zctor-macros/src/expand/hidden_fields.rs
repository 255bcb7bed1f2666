//! The fields of an envelope that the runtime fills: the sender's span with the feature `tracing`,
//! the pass of a guarded message, the number and the deadline of a message to a remote actor, and the attachment of a
//! durable actor's message.

use proc_macro2::{Ident, Span, TokenStream};
use quote::quote;

use super::envelope::port_name;
use super::locals::{local, phantom_arm};
use crate::model::actor::{Actor, Variant};
use crate::tokens;

const TRACING: bool = cfg!(feature = "tracing");

fn has_deadline(actor: &Actor, variant: &Variant) -> bool {
    is_remote(actor) && variant.ask.is_some()
}

/// A message that replaces all others of its variant never piles up, so its limit needs no backlog.
fn has_pass(_: &Actor, variant: &Variant) -> bool {
    let piles_up = variant.latest.is_none() || variant.key().is_some();
    let is_paced = variant.limit.as_ref().is_some_and(|limit| limit.waits);
    variant.breaker.is_some() || is_paced && piles_up
}

fn is_remote(actor: &Actor) -> bool {
    actor.remote.is_some() && !actor.is_durable()
}

fn number(actor: &Actor) -> Option<Ident> {
    is_remote(actor).then(|| local("number"))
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
    let pass = has_pass(actor, variant)
        .then(|| local("pass"))
        .map(|name| quote!(#name: #zp::Pass,));
    let number = number(actor).map(|name| quote!(#name: #zp::u64,));
    quote!(#trace #number #deadline #attachment #pass)
}

/// Returns the fields of a new envelope, each with a comma.
pub(super) fn values(actor: &Actor, variant: &Variant) -> TokenStream {
    let (zp, trace, deadline) = (&actor.names.private, local("trace"), local("deadline"));
    let trace = TRACING.then(|| quote!(#trace: #zp::Trace::NONE,));
    let deadline = has_deadline(actor, variant).then(|| quote!(#deadline: #zp::None,));
    let attachment = attachment(actor).map(|name| quote!(#name: #zp::None,));
    let pass = has_pass(actor, variant)
        .then(|| local("pass"))
        .map(|name| quote!(#name: #zp::Pass::NONE,));
    let number = number(actor).map(|name| quote!(#name: 0,));
    quote!(#trace #number #deadline #attachment #pass)
}

/// Returns the end of a pattern that binds all other fields. The port has no comma behind it.
pub(super) fn rest(actor: &Actor, variant: &Variant) -> Option<TokenStream> {
    let comma = variant.ask.as_ref().map(|_| quote!(,));
    (TRACING || is_remote(actor) || has_pass(actor, variant) || actor.is_durable())
        .then(|| quote!(#comma ..))
}

/// Returns the methods of `impl Protocol` that find the fields.
pub(super) fn accessors(actor: &Actor) -> TokenStream {
    let trace = TRACING.then(|| accessor(actor, "trace", &quote!(Trace), |_, _| true));
    let deadline =
        is_remote(actor).then(|| accessor(actor, "deadline", &quote!(AskDeadline), has_deadline));
    let attachment =
        attachment(actor).map(|_| accessor(actor, "attachment", &quote!(Attachment), |_, _| true));
    let has_passes = actor.variants.iter().any(|it| has_pass(actor, it));
    let pass = has_passes.then(|| accessor(actor, "pass", &quote!(Pass), has_pass));
    let ports = port_accessors(actor);
    let number = is_remote(actor).then(|| {
        let (zp, accessor) = (
            &actor.names.private,
            accessor(actor, "number", &quote!(u64), |_, _| true),
        );
        quote!(const ZCTOR_NUMBERED: #zp::bool = true; #[inline] #accessor)
    });
    quote!(#trace #number #deadline #attachment #pass #ports)
}

/// Returns the methods that look at the port of an ask without opening its envelope.
fn port_accessors(actor: &Actor) -> TokenStream {
    let (zp, envelope) = (&actor.names.private, &actor.names.envelope);
    let (arguments, value, port) = (actor.generics.arguments(), local("value"), local("port"));
    let (mut callers, mut links) = (TokenStream::new(), TokenStream::new());
    for variant in &actor.variants {
        let (cfg, ident, Some(ask)) = (&variant.cfg, &variant.ident, &variant.ask) else {
            continue;
        };
        let kind = port_name(ask);
        callers.extend([
            quote!(#cfg #envelope::#ident { ref #port, .. } => #zp::#kind::terms(#port),),
        ]);
        if ask.deferred.is_some() {
            links.extend([quote!(#cfg #envelope::#ident { ref mut #port, .. } => #zp::Some(#zp::#kind::link(#port)),)]);
        }
    }

    let rest = |is_taken: fn(&Variant) -> bool| {
        let arms = tokens::each(&actor.variants, |variant| {
            let (cfg, ident) = (&variant.cfg, &variant.ident);
            (!is_taken(variant)).then(|| quote!(#cfg #envelope::#ident { .. } => #zp::None,))
        });
        let phantom = phantom_arm(actor, &quote!(#envelope));
        quote!(#arms #phantom)
    };
    let terms = (!callers.is_empty()).then(|| {
        let rest = rest(|variant| variant.ask.is_some());
        quote! {
            #[inline]
            fn terms(#value: &#envelope #arguments) -> #zp::Option<&#zp::Terms> {
                match *#value { #callers #rest }
            }
        }
    });
    let reply_link = (!links.is_empty()).then(|| {
        let rest = rest(|variant| {
            variant
                .ask
                .as_ref()
                .is_some_and(|ask| ask.deferred.is_some())
        });
        quote! {
            #[inline]
            fn reply_link(#value: &mut #envelope #arguments) -> #zp::Option<&mut #zp::ReplyLink> {
                match *#value { #links #rest }
            }
        }
    });
    quote!(#terms #reply_link)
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
