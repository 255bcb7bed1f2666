//! `impl Protocol for Counter`: names, options, and the conversions between message and envelope.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::LitInt;
use syn::spanned::Spanned;

use super::durations::duration;
use super::envelope::port_by;
use super::locals::{bindings, flag, library, local, message, phantom_arm};
use super::seal::seal;
use super::vouch::Vouching;
use crate::model::actor::{Actor, Names, Variant};
use crate::model::declared::{Overflow, Thread};
use crate::model::names::call_site_at;
use crate::tokens;
use crate::wording::options as say;

pub(super) fn protocol(actor: &Actor, vouching: &Vouching<'_>) -> TokenStream {
    let Names {
        text,
        handle,
        kind,
        envelope,
        ..
    } = &actor.names;
    let zp = library();
    let protocol = &actor.generics.actor;
    let (parameters, arguments, _) = actor.generics.split();
    let clause = vouching.clause();
    let options = options(actor);
    let queue = if actor.mailbox.lock_free {
        quote!(LockFree)
    } else {
        quote!(Locked)
    };
    let gather = super::batches::gather(actor);
    let latest = super::latest::key(actor, vouching);
    let gate = super::flow::gate(actor);
    let conversions = conversions(actor);
    let for_simulations = super::simulated::for_simulations(actor);
    let hidden = super::hidden_fields::accessors(actor);
    quote! {
        impl #parameters #zp::Protocol for #protocol #clause {
            const NAME: &'static #zp::str = #text;
            const VARIANTS: &'static [#zp::Variant] = #zp::rows::<Self>();
            #options
            type Envelope = #envelope #arguments;
            type Queue = #zp::#queue;
            #gather
            #latest
            type Gate = #zp::#gate;
            type Kind = #kind;
            type Handle = #handle #arguments;
            #conversions
            #for_simulations
            #hidden
        }
    }
}

/// Returns the constants that differ from the trait's defaults.
fn options(actor: &Actor) -> TokenStream {
    let zp = library();
    let mailbox = (actor.mailbox.capacity.is_some() || actor.mailbox.lock_free).then(|| {
        let mailbox = mailbox(actor);
        quote!(const MAILBOX: #zp::Mailbox = #mailbox;)
    });
    // rustdoc shows the path of a constant, but not the call of a function.
    let thread = (actor.thread != Thread::Shared)
        .then(|| quote!(const THREAD: #zp::Thread = #zp::dedicated();));
    let supervises = actor.supervisor.as_ref().map(|supervisor| {
        let time = super::supervision::stop_time(actor, supervisor);
        quote! {
            const SUPERVISES: #zp::Option<&'static dyn #zp::Supervises> =
                #zp::Some(&<Self as #zp::Supervisor>::SUPERVISION);
            const STOP_TIME: #zp::StopTime = #time;
        }
    });
    tokens::concat([
        mailbox,
        thread,
        flag("ZCTOR_REPLICATED", actor.is_replicated()),
        flag("ZCTOR_DURABLE", actor.is_durable()),
        flag("ZCTOR_LOCAL", actor.is_local()),
        ticks(actor),
        supervises,
    ])
}

/// Returns the functions that make an envelope, open it, and tell its kind.
fn conversions(actor: &Actor) -> TokenStream {
    let Names { kind, envelope, .. } = &actor.names;
    let zp = library();
    let arguments = actor.generics.arguments();
    let [ports, value] = ["ports", "value"].map(local);
    let seal = tokens::each(&actor.variants, |variant| seal(actor, variant));
    let left_out = left_out_arms(actor);
    let open = tokens::each(&actor.variants, |variant| open(actor, variant));
    let kinds = tokens::each(
        &actor.variants,
        |Variant { cfg, ident, .. }| quote!(#cfg #envelope::#ident { .. } => #kind::#ident,),
    );
    let unproven = actor.variants.iter().any(|it| port_by(it).is_some());
    let by_port = unproven.then(|| quote!(use #zp::{SoundPort as _, UnsoundPort as _};));
    let phantom = phantom_arm(actor, &quote!(#envelope));
    quote! {
        fn seal_with<__ZctorPorts: #zp::PortMaker>(self, #ports: &mut __ZctorPorts) -> #envelope #arguments {
            #by_port
            match self { #seal #left_out }
        }
        fn open_with<__ZctorPorts: #zp::PortTaker>(#value: #envelope #arguments, #ports: &mut __ZctorPorts) -> Self {
            #by_port
            match #value { #open #phantom }
        }
        fn kind(#value: &#envelope #arguments) -> #kind {
            match *#value { #kinds #phantom }
        }
    }
}

/// Returns the match arms of the variants that are no messages.
fn left_out_arms(actor: &Actor) -> TokenStream {
    let name = &actor.names.actor;
    let arms = tokens::each(
        &actor.left_out,
        |(ident, cfg)| quote!(#cfg #name::#ident { .. } => loop {},),
    );
    // The compiler reports two variants with the same name; no second error should follow.
    let has_twin = |(ident, _): &(Ident, _)| actor.variants.iter().any(|it| it.ident == *ident);
    let twins = actor.left_out.iter().any(has_twin);
    let twins = twins.then(|| quote!(#[allow(unreachable_patterns)] _ => loop {},));
    quote!(#arms #twins)
}

/// Returns the match arm that turns an envelope into its message.
fn open(actor: &Actor, variant: &Variant) -> TokenStream {
    let Variant { cfg, ident, .. } = variant;
    let envelope = &actor.names.envelope;
    let message = message(actor, variant);
    let fields = bindings(variant);
    let ports = local("ports");
    let port = variant.ask.as_ref().map(|_| local("port"));
    let rest = super::hidden_fields::rest(actor, variant);
    let opened = match (&port, port_by(variant)) {
        (None, _) => message,
        (Some(port), Some(by)) => quote!({ #by.zctor_take(#port, #ports); #message }),
        (Some(port), None) => quote!({ __ZctorPorts::take(#ports, #port); #message }),
    };
    quote!(#cfg #envelope::#ident { #fields #port #rest } => #opened,)
}

/// Returns the table of messages with `#[every]`, which the actor sends to itself.
fn ticks(actor: &Actor) -> Option<TokenStream> {
    let zp = &actor.names.private;
    let rows = tokens::each(&actor.variants, |variant| {
        let period = duration(zp, variant.every.as_ref()?);
        let cfg = &variant.cfg;
        let message = message(actor, variant);
        Some(quote!(#cfg #zp::Every::new(#period, || #message),))
    });
    (!rows.is_empty()).then(|| quote!(const EVERY: &'static [#zp::Every<Self>] = &[#rows];))
}

fn mailbox(actor: &Actor) -> TokenStream {
    let zp = &actor.names.private;
    let mailbox = match &actor.mailbox.capacity {
        None => quote!(#zp::Mailbox::unbounded()),
        Some(capacity) => {
            let overflow = match actor.overflow {
                Overflow::Wait => quote!(Wait),
                Overflow::Reject => quote!(Reject),
                Overflow::DropNewest => quote!(DropNewest),
                Overflow::DropOldest => quote!(DropOldest),
            };
            let at = capacity.clone().into_iter().next();
            let at = call_site_at(at.map_or_else(Span::call_site, |token| token.span()));
            quote_spanned!(at=> #zp::Mailbox::bounded(#capacity, #zp::Overflow::#overflow))
        }
    };
    if actor.mailbox.lock_free {
        quote!(#zp::Mailbox::lock_free(#mailbox))
    } else {
        mailbox
    }
}

/// Returns a check that a capacity given as a constant is not zero. A generic parameter is only
/// known when the actor is spawned.
pub(super) fn room(actor: &Actor) -> Option<TokenStream> {
    let capacity = actor.mailbox.capacity.as_ref()?;
    if syn::parse2::<LitInt>(capacity.clone()).is_ok() || actor.generics.occur_in(capacity) {
        return None;
    }
    let zp = &actor.names.private;
    let at = call_site_at(capacity.span());
    let message = say::zero_capacity(actor.mailbox.lock_free).to_string();
    let panic = super::locals::panic_at(zp, &message, at);
    Some(quote! {
        const _: () = if #capacity == 0 { #panic };
    })
}
