//! Calls by which the trace of a simulation follows a message to another node. Outside of a
//! simulation each one does nothing.

use std::fmt;

use zctor_runtime::internals::{Core, Parcel, Replicated, Shown, Simulator, SystemInner};
use zctor_runtime::{Kind, Protocol, System};

use crate::envelope::Envelope;
use crate::remote::actor::WeakActor;

/// The identity of a message within its session, which both nodes know.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Serial {
    /// The number of earlier tells.
    Tell(u64),
    /// The number of the request.
    Ask(u64),
}

/// The guard that [`trace_arrival`] returns. Dropping it ends the arrival.
pub struct Arriving<'a>(&'a dyn Simulator);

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
fn tracer(system: &SystemInner) -> Option<&dyn Simulator> {
    system.simulator.as_deref().filter(|it| it.is_traced())
}

/// Records in the trace of a simulation that the running actor, on `node`, sends a message to the
/// remote actor with the number `to`.
#[inline]
pub fn trace_departure(system: &System, node: &str, to: u64, serial: Serial) {
    if let Some(simulator) = tracer(system.inner()) {
        simulator.on_departure(parcel(node, to, serial));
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
    let simulator = tracer(system.inner())?;
    simulator.on_arrival(Some(parcel(node, to, serial)));
    Some(Arriving(simulator))
}

/// Records in the trace of a simulation that a message is sent to a replicated actor, through the
/// proxy `to`.
#[inline]
pub fn trace_request<P: Protocol>(to: &WeakActor, envelope: &Envelope<P>) {
    if const { P::TAP.is_some() }
        && let Some(to) = to.upgrade()
    {
        trace_replicated::<P>(to.0.core(), envelope, Replicated::Sent);
    }
}

/// Returns true for the protocol behind leases and singletons.
pub(crate) fn is_internal<P>() -> bool {
    std::any::type_name::<P>().starts_with("zctor_raft::")
}

#[inline]
pub(crate) fn trace_replicated<P: Protocol>(actor: &Core, envelope: &P::Envelope, at: Replicated) {
    if let Some(tap) = P::TAP
        && let Some(simulator) = tracer(&actor.system)
    {
        let message = Shown {
            actor: actor.label(),
            message: P::kind(envelope).name(),
            content: tap.text(envelope),
            is_internal: is_internal::<P>(),
        };
        simulator.on_replicated(message, at);
    }
}
