//! Expansion: from the validated facts to code, with one file for each generated item.
//!
//! Begin with [`actor`], which lists the items in order. Expansion reports no errors: `validate` has
//! found them all.

mod as_written;
mod asks;
mod batches;
mod calls;
mod dispatch;
mod documented;
mod double;
mod durable;
mod durations;
mod enqueues;
mod envelope;
mod flow;
mod handle;
mod handler_match;
mod hidden_fields;
mod interface;
mod keyed;
mod kind;
mod latest;
mod locals;
mod probes;
mod protocol;
mod remote;
mod replicated;
mod seal;
mod simulated;
mod supervision;
mod supervisor;
mod tables;
mod thread_local;
mod variant_table;
mod vouch;
mod watches;
mod worker;

pub(crate) use documented::documented;
pub(crate) use locals::{GENERICS, allow_many, holds};
use proc_macro2::TokenStream;
use quote::quote;
pub(crate) use worker::{HAS_WORKERS, shared_method};

use crate::editor::rustdoc;
use crate::model::actor::Actor;

/// Returns the enum and all items that are generated from it.
pub(crate) fn actor(actor: &Actor) -> TokenStream {
    let item = &actor.item;
    let allow_empty = locals::allow_empty(actor);
    let interface = actor.has_handlers().then(|| interface::interface(actor));
    let supervisor = actor.supervisor.as_ref();
    let children = supervisor.map(|supervisor| supervision::probes(actor, supervisor));
    let probes = probes::probes(actor, children);
    let made = supervisor.map(|supervisor| supervisor::public_items(actor, supervisor));
    let supervises = supervisor.map(|supervisor| supervisor::private_items(actor, supervisor));
    let handle = handle::structure(actor);
    let kind = kind::kind(actor);
    let double = double::structure(actor);
    let vouching = &vouch::Vouching::new(actor);
    let inside = [
        vouching.impls(),
        envelope::envelope(actor),
        batches::batches(actor).unwrap_or_default(),
        latest::keys(actor, vouching).unwrap_or_default(),
        handle::methods(actor, vouching),
        batches::methods(actor).unwrap_or_default(),
        kind::implementation(actor),
        vouching.sound(),
        protocol::room(actor).unwrap_or_default(),
        flow::constants(actor),
        variant_table::table(actor),
        protocol::protocol(actor, vouching),
        dispatch::handled_by(actor, vouching),
        thread_local::items(actor, vouching).unwrap_or_default(),
        double::implementation(actor).unwrap_or_default(),
        keyed::keyed(actor, vouching).unwrap_or_default(),
        remote::remote(actor, vouching).unwrap_or_default(),
    ];
    let cfg = &actor.cfg;
    let zp = &actor.names.private;
    let documented = rustdoc::is_expanding().then(|| quote!(#[#zp::documented]));
    let allow = &actor.allows;
    let library = locals::library();
    quote! {
        #allow_empty
        #item
        #probes
        #interface
        #handle
        #kind
        #double
        #made
        #cfg
        #allow
        #documented
        const _: () = {
            use #zp as #library;
            #(#inside)*
            #supervises
        };
    }
}
