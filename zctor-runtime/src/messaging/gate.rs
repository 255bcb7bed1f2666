//! [`Gate`]: the seam for what a message passes before its mailbox. `layers/flow/` implements it.
//!
//! A *guard* is a circuit breaker or a rate limit, and belongs to an actor. A *gate* belongs to one message, and takes it
//! through the guards of its variant.

use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use zctor_executor::ticker::Mark;

use crate::cell::Cell;
use crate::gate::pass::{Pass, Passage};
use crate::mailbox::refused::Refused;
use crate::messaging::ask_error::AskError;
use crate::messaging::send::AnyDelivery;
use crate::protocol::Protocol;
use crate::protocol::terms::Terms;
use crate::protocol::variant::used_options;
use crate::util::platform::Instant;

/// The facts about an ask that a gate needs. The default is for a message without a reply.
#[derive(Clone, Copy, Debug, Default)]
pub struct Asking<'a> {
    pub terms: Option<&'a Terms>,
    /// The ask's timeout, and its deadline.
    pub timeout: Option<(Duration, Instant)>,
    /// The time, if the ask has just read it.
    pub now: Option<Instant>,
    /// A mark of that time, if a tick is nothing beside the timeout.
    pub mark: Option<Mark>,
}

/// The way of one message into its mailbox. It is a field of the message's future.
pub trait Gate: Send + Sync + Sized + 'static {
    /// Returns the gate of a message without a reply, and fills the message's pass if it has one.
    fn of_tell<P: Protocol>(
        cell: &Arc<Cell<P>>,
        kind: P::Kind,
        pass: Option<&mut Pass>,
    ) -> Option<Self>;

    /// Returns true if the message may wait for a permit.
    fn may_wait(&self) -> bool;
    /// Returns true while the message waits for a permit.
    fn waits_for_permit(&self) -> bool;

    /// Lets the message pass, which must then be offered to its mailbox in the same poll. Without `cx` it does not
    /// wait.
    fn poll(
        &mut self,
        ask: Asking<'_>,
        delivery: &mut dyn AnyDelivery,
        cx: Option<&Context<'_>>,
    ) -> Poll<Result<(), Refused>>;

    /// Takes the mailbox's answer to that offer. Fails if the sender must stop waiting, because its breaker has opened.
    fn offered<E>(
        &mut self,
        queued: &Poll<Result<(), E>>,
        delivery: &dyn AnyDelivery,
        terms: Option<&Terms>,
        waker: &Waker,
    ) -> Result<(), Refused>;

    /// Ends the waits of an ask that has failed, or whose caller has left.
    fn leave(&mut self);

    /// Reports the error of an ask, and may add to it.
    fn fail<E: 'static>(passage: Arc<dyn Passage>, error: &mut AskError<E>);
}

/// Lets the compiler leave out the code for a gate.
pub(super) const fn has_gate<P: Protocol>() -> bool {
    used_options(P::VARIANTS).limit || used_options(P::VARIANTS).breaker
}

/// The gate of a protocol without guards. An `Option` of it has no size.
#[derive(Debug)]
pub enum NoGate {}

impl Gate for NoGate {
    fn of_tell<P: Protocol>(_: &Arc<Cell<P>>, _: P::Kind, _: Option<&mut Pass>) -> Option<NoGate> {
        None
    }

    fn may_wait(&self) -> bool {
        match *self {}
    }

    fn waits_for_permit(&self) -> bool {
        match *self {}
    }

    fn poll(
        &mut self,
        _: Asking<'_>,
        _: &mut dyn AnyDelivery,
        _: Option<&Context<'_>>,
    ) -> Poll<Result<(), Refused>> {
        match *self {}
    }

    fn offered<E>(
        &mut self,
        _: &Poll<Result<(), E>>,
        _: &dyn AnyDelivery,
        _: Option<&Terms>,
        _: &Waker,
    ) -> Result<(), Refused> {
        match *self {}
    }

    fn leave(&mut self) {
        match *self {}
    }

    fn fail<E>(_: Arc<dyn Passage>, _: &mut AskError<E>) {}
}
