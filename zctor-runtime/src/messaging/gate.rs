//! [`Gate`]: the seam for what a message passes before its mailbox. `layers/flow/` implements it.
//!
//! A *guard* is a circuit breaker or a rate limit, and belongs to an actor. A *gate* belongs to one message, and takes it
//! through the guards of its variant.

use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use crate::cell::Cell;
use crate::gate::pass::Pass;
use crate::mailbox::refused::Refused;
use crate::messaging::ask_error::AskError;
use crate::messaging::send::AnyDelivery;
use crate::protocol::Protocol;
use crate::protocol::variant::used_options;
use crate::system::registry::AnyActor;
use crate::util::platform::Instant;

/// The passage of one message. It is a field of the message's future, and its drop means that the sender has left.
pub trait Gate: Send + Sync + Sized + 'static {
    /// Returns the gate of a message without a reply, and fills the message's pass if it has one.
    fn of_tell<P: Protocol>(
        cell: &Arc<Cell<P>>,
        kind: P::Kind,
        pass: Option<&mut Pass>,
    ) -> Option<Self>;

    /// Returns true if [`poll`](Gate::poll) needs the time, even without a timeout.
    fn needs_clock(&self) -> bool;
    /// Returns true if the message may wait for a permit.
    fn may_wait(&self) -> bool;
    /// Returns true while the message waits for a permit.
    fn waits_for_permit(&self) -> bool;

    /// Lets the message pass, which must then be offered to its mailbox in the same poll. Without `cx` it does not
    /// wait. `timeout` is the ask's timeout and its deadline. `now` is None only if neither that nor the gate needs it.
    fn poll(
        &mut self,
        now: Option<Instant>,
        timeout: Option<(Duration, Instant)>,
        delivery: &mut dyn AnyDelivery,
        cx: Option<&Context<'_>>,
    ) -> Poll<Result<(), Refused>>;

    /// Takes the mailbox's answer to that offer. Fails if the sender must stop waiting, because its breaker has opened.
    fn offered<E>(
        &mut self,
        queued: &Poll<Result<(), E>>,
        actor: &dyn AnyActor,
        waker: &Waker,
    ) -> Result<(), Refused>;

    /// Ends an ask that has its reply.
    fn succeed(&mut self);
    /// Ends an ask that has failed, and may add to its error.
    fn fail<E: 'static>(&mut self, error: &mut AskError<E>);
}

/// Lets the compiler leave out the code for a gate.
pub(super) const fn has_gate<P: Protocol>() -> bool {
    used_options(P::VARIANTS).limit || used_options(P::VARIANTS).breaker
}

/// The end of a gate, for futures that do not know their protocol.
pub(super) trait Ending<E>: Send + Sync {
    fn end(&mut self, error: Option<&mut AskError<E>>);
}

impl<G: Gate, E: 'static> Ending<E> for G {
    #[inline]
    fn end(&mut self, error: Option<&mut AskError<E>>) {
        match error {
            Some(error) => self.fail(error),
            None => self.succeed(),
        }
    }
}

/// The gate of a protocol without guards. An `Option` of it has no size.
#[derive(Debug)]
pub enum NoGate {}

impl Gate for NoGate {
    fn of_tell<P: Protocol>(_: &Arc<Cell<P>>, _: P::Kind, _: Option<&mut Pass>) -> Option<NoGate> {
        None
    }

    fn needs_clock(&self) -> bool {
        match *self {}
    }

    fn may_wait(&self) -> bool {
        match *self {}
    }

    fn waits_for_permit(&self) -> bool {
        match *self {}
    }

    fn poll(
        &mut self,
        _: Option<Instant>,
        _: Option<(Duration, Instant)>,
        _: &mut dyn AnyDelivery,
        _: Option<&Context<'_>>,
    ) -> Poll<Result<(), Refused>> {
        match *self {}
    }

    fn offered<E>(
        &mut self,
        _: &Poll<Result<(), E>>,
        _: &dyn AnyActor,
        _: &Waker,
    ) -> Result<(), Refused> {
        match *self {}
    }

    fn succeed(&mut self) {
        match *self {}
    }

    fn fail<E>(&mut self, _: &mut AskError<E>) {
        match *self {}
    }
}
