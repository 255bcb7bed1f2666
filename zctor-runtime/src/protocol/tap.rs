//! [`Tap`]: the seam by which a simulation sees, delays and loses the messages of a protocol.

use std::collections::VecDeque;

use crate::mailbox::refused::Refused;
use crate::protocol::{Fault, Protocol};
use crate::system::registry::AnyActor;

/// The typed side of a `Simulator`. It is called only in a simulated system, but on any thread that sends to one.
///
/// Generated code names a tap only with zctor's feature `test`. In other programs the branches that call one are
/// not compiled.
pub trait Tap<P: Protocol>: Sync {
    /// Queues a message in place of its sender, unless the simulation loses or delays it.
    fn deliver(
        &self,
        actor: &dyn AnyActor,
        envelope: P::Envelope,
    ) -> Result<(), (Refused, P::Envelope)>;

    /// A message has its slot already. Returns it if the sender is to queue it now.
    fn made(&self, actor: &dyn AnyActor, envelope: P::Envelope) -> Option<P::Envelope>;

    /// A queued message is dropped unhandled.
    fn dropped(&self, actor: &dyn AnyActor, envelope: &P::Envelope, fault: Fault);

    /// Returns the number by which the simulation knows the key of a `#[latest]` message.
    fn key(&self, key: &P::Latest) -> u64;

    /// A newer message has replaced the one with this key.
    fn replaced(&self, actor: &dyn AnyActor, kind: P::Kind, key: u64);

    /// The actor begins to handle a message, which does not come from the mailbox if `own` is true. This may panic, to
    /// inject a crash.
    fn begins(&self, actor: &dyn AnyActor, envelope: &P::Envelope, own: bool);

    /// These messages are the next batch.
    fn gathers(&self, actor: &dyn AnyActor, items: &VecDeque<P::Envelope>);

    /// The actor begins to handle that batch, or drops it since it skips all of its messages.
    fn begins_batch(&self, actor: &dyn AnyActor, kind: P::Kind, all: u64, skipped: u64);

    /// Returns the fields of a message, as a trace shows them.
    fn text(&self, envelope: &P::Envelope) -> String;
}
