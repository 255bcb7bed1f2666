//! Messages that are addressed by their type: to one actor of their protocol, or to all.

use std::any::TypeId;
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use crate::cell::Cell;
use crate::failure::{RefusedByStop, note_undelivered};
use crate::id::ActorId;
use crate::mailbox::refused::Refused;
use crate::messaging::broadcast::Broadcast;
use crate::messaging::handle::Handle;
use crate::meter::FailureKind;
use crate::protocol::{Kind, Protocol};
use crate::system::System;
use crate::system::inner::SystemInner;
use crate::system::registry::AnyActor;

impl System {
    /// Sends a message to any one actor of its protocol, without waiting, and returns the ID of
    /// that actor. The live actors take turns, in the order in which they were spawned. An actor is
    /// skipped if it refuses the message, because it is stopping or its mailbox is full. If the
    /// message is an ask, its reply is discarded.
    ///
    /// Supervised children and the workers of pools can receive the message
    /// too. This method keeps no actor alive.
    ///
    /// For a service that the whole program uses, a name ([`whereis`](System::whereis)) or a pool
    /// is often better, because a handle is faster and identifies the receiver. The first call
    /// builds an index of the actors by protocol, so a program that never sends this way pays
    /// nothing.
    ///
    /// # Errors
    /// If there is no such actor, or all refuse the message. The error contains the message.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Counter { Add { by: i64 }, #[reply(i64)] Get }
    /// struct CounterState(i64);
    /// #[handlers] impl CounterActor for CounterState {
    ///     fn add(&mut self, by: i64) { self.0 += by }
    ///     fn get(&self) -> i64 { self.0 }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// let counter = Counter::spawn(&system, CounterState(0));
    /// let to = system.send(Counter::Add { by: 1 })?;
    /// assert_eq!(to, counter.id());
    /// assert_eq!(counter.get().wait()?, 1);
    /// # system.shutdown().wait() }
    /// ```
    pub fn send<P: Protocol>(&self, message: P) -> Result<ActorId, SendError<P>> {
        let registry = &self.inner().registry;
        let protocol = TypeId::of::<P>();
        let mut envelope = message.seal();
        let mut why = NotSent::NoActor;
        let mut tried: Option<(ActorId, ActorId)> = None;
        let mut next = registry.turn(protocol);
        while let Some(actor) = next {
            let id = actor.id();
            if let Some((first, last)) = tried
                && was_tried(first, last, id)
            {
                break;
            }
            if let Some(cell) = cell_of::<P>(actor) {
                envelope = match cell.deliver(envelope) {
                    Ok(()) => {
                        if let Some((first, _)) = tried {
                            registry.had_turn_of(protocol, first, id);
                        }
                        return Ok(id);
                    }
                    Err((Refused::Full, envelope)) => {
                        why = NotSent::Full;
                        envelope
                    }
                    Err((_, envelope)) => envelope,
                };
            }
            tried = Some((tried.map_or(id, |(first, _)| first), id));
            next = registry.after(protocol, id);
        }
        Err(SendError::new(self.inner(), envelope, why))
    }

    /// Sends a clone of a message to each actor of its protocol that is alive,
    /// without waiting.
    ///
    /// # Errors
    /// If there is no such actor. The error contains the message. Refusals by individual actors are
    /// reported in the [`Broadcast`].
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// #[derive(Clone)]
    /// enum Lamp { Dim(u8), #[reply(u8)] Level }
    /// struct LampState(u8);
    /// #[handlers] impl LampActor for LampState {
    ///     fn dim(&mut self, value: u8) { self.0 = value }
    ///     fn level(&self) -> u8 { self.0 }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// let (hall, attic) = (Lamp::spawn(&system, LampState(1)), Lamp::spawn(&system, LampState(2)));
    /// let report = system.broadcast(Lamp::Dim(9))?;
    /// assert_eq!(report.delivered(), 2);
    /// assert_eq!((hall.level().wait()?, attic.level().wait()?), (9, 9));
    /// # system.shutdown().wait() }
    /// ```
    pub fn broadcast<P: Protocol + Clone>(&self, message: P) -> Result<Broadcast<P>, SendError<P>> {
        let actors = self.inner().registry.of(TypeId::of::<P>());
        let cells = actors.into_iter().filter_map(cell_of::<P>);
        let handles: Vec<_> = cells.map(|cell| Handle::new(&cell)).collect();
        if handles.is_empty() {
            let envelope = message.seal();
            return Err(SendError::new(self.inner(), envelope, NotSent::NoActor));
        }
        Ok(Broadcast::to(&handles, message))
    }
}

fn cell_of<P: Protocol>(actor: Arc<dyn AnyActor>) -> Option<Arc<Cell<P>>> {
    actor.into_any().downcast().ok()
}

/// Returns true if `next` had its turn already. The turns began with `first`, and the last one was
/// that of `last`.
fn was_tried(first: ActorId, last: ActorId, next: ActorId) -> bool {
    if last < first {
        // The turns have continued at the lowest number after the highest.
        next >= first || next <= last
    } else {
        next <= last && next >= first
    }
}

/// The error of [`System::send`](crate::System::send): no actor of the protocol accepted the
/// message. The error contains the message.
///
/// A tell through a handle fails with [`TellError`](crate::TellError) instead.
///
/// It implements [`Error`](std::error::Error) for every protocol: messages need to be
/// neither `Debug` nor `Sync`.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::NotSent;
///
/// #[actor] enum Lamp { Dim(u8) }
/// # fn main() -> zctor::Result<()> {
/// let system = System::builder().name("house").build()?;
/// let error = system.send(Lamp::Dim(3)).unwrap_err();
/// assert_eq!(error.to_string(), "`Dim` was not sent: there is no actor of `Lamp` in the system `house`");
/// assert_eq!(error.reason(), NotSent::NoActor);
/// let Lamp::Dim(level) = error.into_message();
/// assert_eq!(level, 3);
/// # system.shutdown().wait() }
/// ```
#[doc(alias = "RoutingError")]
pub struct SendError<P>(Box<Inner<P>>);

struct Inner<P> {
    system: Arc<SystemInner>,
    protocol: &'static str,
    kind: &'static str,
    reason: NotSent,
    /// Never locked. The mutex makes the error `Sync` for every message.
    message: Mutex<P>,
}

/// The kind of a [`SendError`]: the reason why no actor accepted a message.
#[doc(alias = "SendErrorKind")]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum NotSent {
    /// There is no actor of that protocol, or none that accepts messages.
    NoActor,
    /// The mailboxes are full, so a later retry may succeed.
    Full,
}

impl<P: Protocol> SendError<P> {
    #[cold]
    pub(crate) fn new(
        system: &Arc<SystemInner>,
        envelope: P::Envelope,
        reason: NotSent,
    ) -> SendError<P> {
        let error = SendError(Box::new(Inner {
            system: Arc::clone(system),
            protocol: P::NAME,
            kind: P::kind(&envelope).name(),
            reason,
            message: Mutex::new(P::open(envelope)),
        }));
        count(system, TypeId::of::<P>(), error.0.kind, &error);
        error
    }
}

/// Counts a message that no actor took as refused, if its protocol has ever had an actor.
fn count(system: &SystemInner, protocol: TypeId, message: &str, error: &dyn fmt::Display) {
    let Some(observer) = &system.observer else {
        return;
    };
    if let Some(actor) = system.registry.after(protocol, ActorId::new(0)) {
        actor.count_failures(Some(message), FailureKind::Refused, 1, error);
    } else {
        observer.refused(protocol, message);
    }
}

impl<P> SendError<P> {
    /// Returns the message.
    #[must_use]
    pub fn into_message(self) -> P {
        let message = self.0.message;
        message.into_inner().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the reason.
    #[must_use]
    pub fn reason(&self) -> NotSent {
        self.0.reason
    }

    /// Returns false: the message is in this error, so no handler got it.
    ///
    /// Every error of a send has this method: see
    /// [`AskError::may_have_been_handled`](crate::AskError::may_have_been_handled).
    #[must_use]
    pub fn may_have_been_handled(&self) -> bool {
        false
    }
}

impl<P> fmt::Display for SendError<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        note_undelivered();
        let (system, protocol, kind) = (&self.0.system.name, self.0.protocol, self.0.kind);
        write!(f, "`{kind}` was not sent: ")?;
        match self.0.reason {
            NotSent::NoActor => write!(
                f,
                "there is no actor of `{protocol}` in the system `{system}`"
            ),
            NotSent::Full => write!(
                f,
                "the mailboxes of all `{protocol}` in the system `{system}` are full"
            ),
        }
    }
}

impl<P> fmt::Debug for SendError<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SendError")
            .field("protocol", &self.0.protocol)
            .field("message", &self.0.kind)
            .field("reason", &self.0.reason)
            .finish()
    }
}

impl<P> std::error::Error for SendError<P> {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        // An actor that has exited has left no trace, so the two cases of `NoActor` cannot be told apart.
        (self.0.reason == NotSent::NoActor).then_some(&RefusedByStop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn round_ends_at_its_first_actor() {
        let round = |first, last, next| {
            let [first, last, next] = [first, last, next].map(ActorId::new);
            was_tried(first, last, next)
        };
        assert!(!round(3, 3, 4) && !round(3, 5, 9));
        assert!(!round(3, 9, 1) && !round(3, 1, 2));
        assert!(round(3, 3, 3) && round(3, 2, 3) && round(3, 2, 7));
        // The first actor has ended meanwhile.
        assert!(round(3, 1, 4) && round(3, 1, 1));
    }
}
