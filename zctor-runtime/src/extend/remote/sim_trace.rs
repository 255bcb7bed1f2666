//! Calls by which the trace of a simulation follows a message to another node. Outside of a
//! simulation each one only reads a thread-local flag, and without the feature `test` it does nothing.

#![cfg_attr(not(feature = "test"), allow(unused_variables))]

use std::fmt;

#[cfg(feature = "test")]
use crate::cell::Core;
use crate::extend::envelope::Envelope;
use crate::extend::remote::actor::WeakActor;
use crate::protocol::Protocol;
#[cfg(feature = "test")]
use crate::protocol::{Kind, content};
use crate::system::System;
#[cfg(feature = "test")]
use crate::tasks::message_hooks::{self, MessageHooks, Parcel, Replicated, Shown};

/// The identity of a message within its session, which both nodes know.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Serial {
    /// The number of earlier tells.
    Tell(u64),
    /// The number of the request.
    Ask(u64),
}

/// The guard that [`trace_arrival`] returns. Dropping it ends the arrival.
pub struct Arriving<'a>(#[cfg_attr(not(feature = "test"), expect(dead_code))] &'a System);

impl Drop for Arriving<'_> {
    fn drop(&mut self) {
        #[cfg(feature = "test")]
        self.0.inner().hooks.on_arrival(None);
    }
}

impl fmt::Debug for Arriving<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Arriving")
    }
}

#[cfg(feature = "test")]
fn parcel(node: &str, to: u64, serial: Serial) -> Parcel {
    let (is_ask, number) = match serial {
        Serial::Tell(number) => (false, number),
        Serial::Ask(number) => (true, number),
    };
    Parcel {
        node: node.to_owned(),
        to,
        is_ask,
        number,
    }
}

#[cfg(feature = "test")]
#[inline]
fn tracer(system: &System) -> Option<&dyn MessageHooks> {
    let hooks = message_hooks::is_on().then(|| &*system.inner().hooks);
    hooks.filter(|it| it.is_traced())
}

/// Records in the trace of a simulation that the running actor, on `node`, sends a message to the
/// remote actor with the number `to`.
#[inline]
pub fn trace_departure(system: &System, node: &str, to: u64, serial: Serial) {
    #[cfg(feature = "test")]
    if let Some(hooks) = tracer(system) {
        hooks.on_departure(parcel(node, to, serial));
    }
}

/// Attributes the messages that are delivered until the result is dropped to the sender of the
/// matching [`trace_departure`]. Returns `None` outside of a traced simulation.
#[inline]
pub fn trace_arrival<'a>(
    system: &'a System,
    node: &str,
    to: u64,
    serial: Serial,
) -> Option<Arriving<'a>> {
    #[cfg(feature = "test")]
    if let Some(hooks) = tracer(system) {
        hooks.on_arrival(Some(parcel(node, to, serial)));
        return Some(Arriving(system));
    }
    None
}

/// Records in the trace of a simulation that a message is sent to a replicated actor, through the
/// proxy `to`.
#[inline]
pub fn trace_request<P: Protocol>(to: &WeakActor, envelope: &Envelope<P>) {
    #[cfg(feature = "test")]
    if message_hooks::is_on()
        && let Some(to) = to.upgrade()
    {
        trace_replicated::<P>(to.0.core(), envelope, Replicated::Sent);
    }
}

/// Returns true for the protocol behind leases and singletons.
pub(in crate::extend) fn is_internal<P>() -> bool {
    std::any::type_name::<P>().starts_with("zctor_raft::")
}

#[cfg(feature = "test")]
#[cold]
pub(in crate::extend) fn trace_replicated<P: Protocol>(
    actor: &Core,
    envelope: &P::Envelope,
    at: Replicated,
) {
    if actor.hooks().is_traced() {
        let message = Shown {
            actor: actor.label(),
            message: P::kind(envelope).name(),
            content: content::text::<P>(envelope),
            is_internal: is_internal::<P>(),
        };
        actor.hooks().on_replicated(message, at);
    }
}
