//! Calls by which the trace of a simulation follows a message to another node. Outside of a
//! simulation each one only reads a thread-local flag.

use std::fmt;

use crate::cell::Core;
use crate::executor::message_hooks::{self, MessageHooks, Parcel, Replicated, Shown};
use crate::extend::envelope::Envelope;
use crate::extend::remote::actor::WeakActor;
use crate::protocol::{Kind, Protocol};
use crate::system::System;

/// The identity of a message within its session, which both nodes know.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Serial {
    /// The number of earlier tells.
    Tell(u64),
    /// The number of the request.
    Ask(u64),
}

/// The guard that [`trace_arrival`] returns. Dropping it ends the arrival.
pub struct Arriving<'a>(&'a dyn MessageHooks);

impl Drop for Arriving<'_> {
    fn drop(&mut self) {
        self.0.on_arrival(None);
    }
}

impl fmt::Debug for Arriving<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Arriving")
    }
}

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

#[inline]
fn tracer(system: &System) -> Option<&dyn MessageHooks> {
    let hooks = message_hooks::is_on().then(|| system.inner().executor.hooks());
    hooks.filter(|it| it.is_traced())
}

/// Records in the trace of a simulation that the running actor, on `node`, sends a message to the
/// remote actor with the number `to`.
#[inline]
pub fn trace_departure(system: &System, node: &str, to: u64, serial: Serial) {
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
    let hooks = tracer(system)?;
    hooks.on_arrival(Some(parcel(node, to, serial)));
    Some(Arriving(hooks))
}

/// Records in the trace of a simulation that a message is sent to a replicated actor, through the
/// proxy `to`.
#[inline]
pub fn trace_request<P: Protocol>(to: &WeakActor, envelope: &Envelope<P>) {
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
            content: content::<P>(envelope),
            is_internal: is_internal::<P>(),
        };
        actor.hooks().on_replicated(message, at);
    }
}

#[cfg(feature = "test")]
use crate::protocol::content::text as content;

#[cfg(not(feature = "test"))]
fn content<P: Protocol>(_: &P::Envelope) -> String {
    String::new()
}
