//! `impl Protocol for Counter`: names, the table of variants, and the conversions between message
//! and envelope.

use proc_macro2::{Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::Path;
use syn::spanned::Spanned;

use super::durations::duration;
use super::envelope::port_by;
use super::locals::{bindings, library, local, message};
use super::seal::seal;
use super::vouch::Vouching;
use crate::model::actor::{Actor, Style, Variant};
use crate::model::declared::{Overflow, Query, Thread};
use crate::model::fingerprint::{ANY_NAMES, fingerprint};
use crate::model::names::{call_site_at, unraw};
use crate::tokens;
use crate::wording::options as say;

pub(super) fn protocol(actor: &Actor, vouching: &Vouching<'_>) -> TokenStream {
    let names = &actor.names;
    let (zp, text, handle, kind, envelope) = (
        library(),
        &names.text,
        &names.handle,
        &names.kind,
        &names.envelope,
    );
    let (parameters, arguments, clause) = (
        actor.generics.parameters(),
        actor.generics.arguments(),
        vouching.clause(),
    );
    let protocol = &actor.generics.actor;
    let plain = actor.generics.clause();
    let is_supervisor = actor
        .supervisor
        .is_some()
        .then(|| quote!(const SUPERVISES: #zp::bool = true;));
    let mailbox = (actor.mailbox.capacity.is_some() || actor.mailbox.lock_free).then(|| {
        let mailbox = mailbox(actor);
        quote!(const MAILBOX: #zp::Mailbox = #mailbox;)
    });
    let local_thread = actor
        .is_local()
        .then(|| quote!(const ZCTOR_LOCAL: #zp::bool = true;));
    let is_local = actor
        .is_local()
        .then(|| quote!(const LOCAL: #zp::bool = true;));
    let parts = actor.parts.iter().map(unraw);
    let parts = (!actor.parts.is_empty())
        .then(|| quote!(const PARTS: &'static [&'static #zp::str] = &[#(#parts),*];));
    let room = room(actor);
    let queue = if actor.mailbox.lock_free {
        quote!(LockFree)
    } else {
        quote!(Locked)
    };
    // rustdoc shows the path of a constant, but not the call of a function.
    let thread = match actor.thread {
        Thread::Shared => None,
        Thread::Dedicated | Thread::Local => {
            Some(quote!(const THREAD: #zp::Thread = #zp::dedicated();))
        }
    };
    let mut table = Vec::new();
    for (number, variant) in actor.variants.iter().enumerate() {
        table.push(row(actor, number, variant));
    }
    let fingerprints = tokens::with_commas(&actor.variants, |variant| {
        let (cfg, fingerprint) = (&variant.cfg, fingerprint_of(variant));
        quote!(#cfg #fingerprint)
    });
    let seal = tokens::each(&actor.variants, |variant| seal(actor, variant));
    let left_out = tokens::each(&actor.left_out, |(ident, cfg)| {
        let name = &names.actor;
        quote!(#cfg #name::#ident { .. } => loop {},)
    });
    // The compiler reports two variants with the same name; no second error should follow.
    let twins = actor.left_out.iter().any(|(ident, _)| {
        let mut variants = actor.variants.iter();
        variants.any(|variant| variant.ident == *ident)
    });
    let twins = twins.then(|| quote!(#[allow(unreachable_patterns)] _ => loop {},));
    let (ports, value) = (local("ports"), local("value"));
    let open = tokens::each(&actor.variants, |variant| {
        let (cfg, ident, message) = (&variant.cfg, &variant.ident, message(actor, variant));
        let fields = bindings(variant);
        let port = variant.ask.as_ref().map(|_| local("port"));
        let rest = super::hidden_fields::rest(actor, variant);
        let opened = match (&port, port_by(variant)) {
            (None, _) => message,
            (Some(port), Some(by)) => quote!({ #by.zctor_take(#port, #ports); #message }),
            (Some(port), None) => quote!({ __ZctorPorts::take(#ports, #port); #message }),
        };
        quote!(#cfg #envelope::#ident { #fields #port #rest } => #opened,)
    });
    let kinds = tokens::each(&actor.variants, |variant| {
        let (cfg, ident) = (&variant.cfg, &variant.ident);
        quote!(#cfg #envelope::#ident { .. } => #kind::#ident,)
    });
    let unproven = actor.variants.iter().any(|it| port_by(it).is_some());
    let by_port = unproven.then(|| quote!(use #zp::{SoundPort as _, UnsoundPort as _};));
    let phantom = super::locals::phantom_arm(actor, &quote!(#envelope));
    let supervises = actor.supervisor.as_ref().map(|supervisor| {
        let time = super::supervisor::stop_time(actor, supervisor);
        quote! {
            const SUPERVISES: #zp::Option<&'static dyn #zp::Supervises> =
                #zp::Some(&<Self as #zp::Supervisor>::SUPERVISION);
            const STOP_TIME: #zp::StopTime = #time;
        }
    });
    let ticks = ticks(actor);
    let gate = super::flow::gate(actor);
    let latest = super::latest::key(actor, vouching);
    let gather = super::batches::gather(actor);
    let constants = super::flow::constants(actor);
    let durations = super::durations::checks(actor);
    let hidden = super::hidden_fields::accessors(actor);
    let for_simulations = super::simulated::for_simulations(actor);
    let raft = actor.remote.as_ref().and_then(|it| it.raft.as_ref());
    let replicated_table = raft.map(|_| quote!(const REPLICATED: #zp::bool = true;));
    let replicated = raft.map(|_| quote!(const ZCTOR_REPLICATED: #zp::bool = true;));
    let worker = actor
        .is_worker()
        .then(|| quote!(const WORKER: #zp::bool = true;));
    let durable_table = actor
        .is_durable()
        .then(|| quote!(const DURABLE: #zp::bool = true; #worker));
    let durable = actor
        .is_durable()
        .then(|| quote!(const ZCTOR_DURABLE: #zp::bool = true;));
    quote! {
        #room
        #constants
        #[doc(hidden)]
        impl #parameters #zp::Table for #protocol #plain {
            const ROWS: &'static [#zp::Variant] = { #durations &[#(#table),*] };
            const FINGERPRINTS: &'static [#zp::u64] = &[#fingerprints];
            #is_supervisor
            #is_local
            #parts
            #replicated_table
            #durable_table
        }
        impl #parameters #zp::Protocol for #protocol #clause {
            const NAME: &'static #zp::str = #text;
            const VARIANTS: &'static [#zp::Variant] = #zp::rows::<Self>();
            #mailbox
            #thread
            #replicated
            #durable
            #local_thread
            #ticks
            #supervises
            type Envelope = #envelope #arguments;
            type Queue = #zp::#queue;
            #gather
            #latest
            type Gate = #zp::#gate;
            type Kind = #kind;
            type Handle = #handle #arguments;
            fn seal_with<__ZctorPorts: #zp::PortMaker>(self, #ports: &mut __ZctorPorts) -> #envelope #arguments {
                #by_port
                match self { #seal #left_out #twins }
            }
            fn open_with<__ZctorPorts: #zp::PortTaker>(#value: #envelope #arguments, #ports: &mut __ZctorPorts) -> Self {
                #by_port
                match #value { #open #phantom }
            }
            fn kind(#value: &#envelope #arguments) -> #kind {
                match *#value { #kinds #phantom }
            }
            #for_simulations
            #hidden
        }
    }
}

/// Returns the table of messages with `#[every]`, which the actor sends to itself.
fn ticks(actor: &Actor) -> Option<TokenStream> {
    let zp = &actor.names.private;
    let mut ticking = Vec::new();
    for variant in &actor.variants {
        if let Some(period) = &variant.every {
            ticking.push((variant, period));
        }
    }
    if ticking.is_empty() {
        return None;
    }
    let rows = tokens::with_commas(&ticking, |(variant, period)| {
        let (cfg, period) = (&variant.cfg, duration(zp, period));
        let message = message(actor, variant);
        quote!(#cfg #zp::Every::new(#period, || #message))
    });
    Some(quote! {
        const EVERY: &'static [#zp::Every<Self>] = &[#rows];
    })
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
fn room(actor: &Actor) -> Option<TokenStream> {
    let capacity = actor.mailbox.capacity.as_ref()?;
    let path = syn::parse2::<Path>(capacity.clone()).ok()?;
    let parameter = path
        .get_ident()
        .is_some_and(|name| actor.generics.names.contains(name));
    if parameter {
        return None;
    }
    let (zp, at) = (&actor.names.private, call_site_at(path.span()));
    let message = say::zero_capacity(actor.mailbox.lock_free).to_string();
    let panic = super::locals::panic_at(zp, &message, at);
    Some(quote! {
        const _: () = if #capacity == 0 { #panic };
    })
}

/// Returns the fingerprint of a handler whose parameters are named after the fields.
fn fingerprint_of(variant: &Variant) -> u64 {
    let method = unraw(&variant.method);
    if variant.style != Style::Struct || variant.batch.is_some() {
        return fingerprint(&method, &[]) | ANY_NAMES;
    }
    let mut names = Vec::new();
    for field in &variant.fields {
        // Only the compiler knows if a conditional field exists, so no parameter matches it.
        names.push(if field.cfg.is_empty() {
            &field.text
        } else {
            "#[cfg] field"
        });
    }
    let reply = variant.ask.as_ref().and_then(|ask| ask.deferred.as_ref());
    names.extend(reply.map(|_| "reply"));
    fingerprint(&method, &names)
}

fn row(actor: &Actor, number: usize, variant: &Variant) -> TokenStream {
    let zp = library();
    let (cfg, text, method) = (&variant.cfg, &variant.text, unraw(&variant.method));
    let fields = tokens::with_commas(&variant.fields, |field| {
        let (cfg, text) = (&field.cfg, &field.text);
        quote!(#cfg #text)
    });
    let style = match variant.style {
        Style::Unit => quote!(Unit),
        Style::Tuple => quote!(Tuple),
        Style::Struct => quote!(Struct),
    };
    let ask = variant.ask.is_some();
    let row = quote!(#zp::Variant::new(#text, #method, &[#fields], #zp::Style::#style, #ask));
    let row = if variant.high {
        quote!(#zp::Variant::high(#row))
    } else {
        row
    };
    let deferred = variant
        .ask
        .as_ref()
        .is_some_and(|ask| ask.deferred.is_some());
    let row = match deferred {
        true => quote!(#zp::Variant::deferred(#row)),
        false => row,
    };
    // Only this code can see whether the error has `Display` and `Error`.
    let row = match variant.ask.as_ref().and_then(|ask| ask.error.as_ref()) {
        Some(error) => {
            let given = local("error");
            quote!(#zp::Variant::fails(#row, |#given| {
                use #zp::{NoText as _, TextByBox as _, TextByDebug as _, TextByDisplay as _, TextByError as _};
                (&&&&&#zp::ErrorOf::<#error>::NEW).text(#given)
            }))
        }
        None => row,
    };
    let row = match &variant.latest {
        Some(_) => quote!(#zp::Variant::latest(#row)),
        None => row,
    };
    let row = match variant.idempotent {
        true => quote!(#zp::Variant::idempotent(#row)),
        false => row,
    };
    let row = match variant.query.map(|query| query == Query::Stale) {
        Some(stale) => quote!(#zp::Variant::query(#row, #stale)),
        None => row,
    };
    let row = match variant.is_view {
        true => quote!(#zp::Variant::view(#row)),
        false => row,
    };
    let row = match variant.resumes {
        true => quote!(#zp::Variant::resuming(#row)),
        false => row,
    };
    let row = super::flow::row(&actor.names.private, number, variant, row);
    quote!(#cfg #row)
}
