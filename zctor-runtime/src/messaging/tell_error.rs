//! [`TellError`]: the error of a tell, with the message.
//!
//! It is a box, so that the `Ok` of a tell fits into a register. A refused message costs two
//! allocations, a delivered one none. The second one makes the error `Send` whatever the message
//! is: an enum with a field that is not `Send` is reported once, and not again at each `?` behind a
//! tell. It also spares the compiler the proof, in each such function, that a [`Refusal`] is `Send`.

use std::any::Any;
use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::cell::Cell;
use crate::deadlock::cycle::WaitCycle;
use crate::exit::ExitReason;
use crate::exit::brief::{Brief, HasExited};
use crate::failure::note_undelivered;
use crate::id::ActorLabel;
use crate::mailbox::refused::Refused;
use crate::mailbox::route_error::RouteError;
use crate::meter::{FailureKind, MessageEnd};
use crate::protocol::{Kind, Protocol};
use crate::system::registry::AnyActor;

/// The error of a tell that was not delivered. It contains the message, so that you can retry.
///
/// It implements `std::error::Error` for every protocol, even if the messages are neither `Debug`
/// nor `Sync`. If the actor has crashed, the error names the handler, and has the crash's message as its `source()`.
///
/// ```
/// # use zctor::prelude::*;
/// # #[actor] enum Lamp { Dim(u8) }
/// # struct LampState;
/// # #[handlers] impl LampActor for LampState { fn dim(&mut self, _value: u8) {} }
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let lamp = Lamp::spawn(&system, LampState);
/// lamp.stop();
/// let error = lamp.dim(3).unwrap_err();
/// assert_eq!(error.to_string(), "`Dim` was not delivered: the actor Lamp#1 has stopped");
/// assert!(!error.is_full());
/// let Lamp::Dim(level) = error.into_message();
/// assert_eq!(level, 3);
/// # system.shutdown().wait() }
/// ```
#[doc(alias = "SendError")]
#[doc(alias = "TrySendError")]
pub struct TellError<P>(Box<Box<dyn AnyReturned<P>>>);

trait AnyReturned<P>: Send + Sync {
    fn refusal(&self) -> &Refusal;
    fn refusal_mut(&mut self) -> &mut Refusal;
    fn into_message(self: Box<Self>) -> P;
}

/// The mutex is never locked: it makes the error `Sync` for every message.
impl<P: Send> AnyReturned<P> for (Refusal, Mutex<P>) {
    fn refusal(&self) -> &Refusal {
        &self.0
    }

    fn refusal_mut(&mut self) -> &mut Refusal {
        &mut self.0
    }

    fn into_message(self: Box<Self>) -> P {
        match self.1.into_inner() {
            Ok(message) => message,
            Err(poisoned) => poisoned.into_inner(),
        }
    }
}

/// The refusal of a message by the mailbox of an actor.
pub(crate) struct Refusal {
    pub(crate) cell: Arc<dyn AnyActor>,
    pub(crate) actor: ActorLabel,
    pub(crate) refused: Refused,
    /// How the actor had ended when it refused the message. It may end by this very error later.
    ended: Option<ExitReason>,
    /// The name of the variant. None for a value that was not made into a message.
    message: Option<&'static str>,
    /// The sender has called `or_drop`.
    is_discarded: bool,
}

/// The kind of a [`TellError`]: the reason why a tell was not delivered.
#[doc(alias = "TellErrorKind")]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Undelivered {
    /// The actor has exited, or is stopping and accepts no more messages.
    Stopped,
    /// The mailbox is full.
    Full,
    /// `.wait()` was called in a handler on a shared worker thread.
    WaitInHandler,
    /// `.wait()` was called in async code on the only thread of the tokio
    /// runtime that handlers run in: see [`WaitInHandler`](crate::WaitInHandler).
    WaitInRuntime,
    /// The rate limit of `#[limit]` is reached.
    Limited,
    /// The mailbox is full, and its actor is waiting for the sender, directly or through other
    /// actors.
    Deadlock,
    /// The actor is on another node, which has left the cluster.
    Unreachable,
    /// The actor is on another node, and earlier tells did not reach its mailbox. Only one sender
    /// gets this error, and the next tell is sent normally.
    Lost,
    /// The actor is on another node, and the message cannot be encoded or is too large.
    Encoding,
}

impl<P: Protocol> AnyReturned<Box<dyn Any + Send>> for TellError<P> {
    fn refusal(&self) -> &Refusal {
        self.0.refusal()
    }

    fn refusal_mut(&mut self) -> &mut Refusal {
        self.0.refusal_mut()
    }

    fn into_message(self: Box<Self>) -> Box<dyn Any + Send> {
        Box::new(self.0.into_message())
    }
}

impl<P: Protocol> TellError<P> {
    /// Returns the same error without the type of its message.
    pub(crate) fn erase(self) -> TellError<Box<dyn Any + Send>> {
        TellError(Box::new(Box::new(self)))
    }

    /// Counts the message as returned, and makes the error that gives it back.
    #[cold]
    #[doc(hidden)]
    pub fn new(cell: &Arc<Cell<P>>, refused: Refused, envelope: P::Envelope) -> Self {
        let name = P::kind(&envelope).name();
        let message = Mutex::new(P::open(envelope));
        let refusal = Refusal::new(Arc::clone(cell) as _, refused, Some(name));
        TellError(Box::new(Box::new((refusal, message))))
    }
}

impl<P> TellError<P> {
    /// Drops the message, and has its actor count it.
    pub(crate) fn count_as_dropped(mut self) {
        self.0.refusal_mut().discard();
    }

    /// Returns the message.
    #[must_use]
    pub fn into_message(self) -> P {
        self.0.into_message()
    }

    /// Returns the reason why the message was not delivered.
    #[must_use]
    pub fn reason(&self) -> Undelivered {
        Undelivered::from(&self.0.refusal().refused)
    }

    /// Returns false: the message is in this error, so no handler got it. After
    /// [`Undelivered::Lost`] the *earlier* tells may have been handled.
    ///
    /// Every error of a send has this method: see
    /// [`AskError::may_have_been_handled`](crate::AskError::may_have_been_handled).
    #[must_use]
    pub fn may_have_been_handled(&self) -> bool {
        false
    }

    /// Returns true if the mailbox was full, so that a later retry may succeed.
    #[must_use]
    pub fn is_full(&self) -> bool {
        self.0.refusal().refused == Refused::Full
    }

    /// Returns true if a rate limit was reached.
    #[must_use]
    pub fn is_limited(&self) -> bool {
        matches!(self.0.refusal().refused, Refused::Limited(_))
    }

    /// Returns the time until a permit may be available again, if the reason is
    /// [`Undelivered::Limited`].
    #[must_use]
    pub fn retry_after(&self) -> Option<Duration> {
        match &self.0.refusal().refused {
            Refused::Limited(limited) => Some(limited.retry_after()),
            _ => None,
        }
    }

    /// Returns the actors that wait for one another, if the reason is [`Undelivered::Deadlock`].
    #[must_use]
    pub fn cycle(&self) -> Option<&WaitCycle> {
        match &self.0.refusal().refused {
            Refused::Deadlock(cycle) => Some(cycle),
            _ => None,
        }
    }

    /// Returns the actor that the message was sent to.
    #[must_use]
    pub fn actor(&self) -> &ActorLabel {
        &self.0.refusal().actor
    }
}

impl Refusal {
    /// Counts the message as returned.
    pub(crate) fn new(
        cell: Arc<dyn AnyActor>,
        refused: Refused,
        message: Option<&'static str>,
    ) -> Refusal {
        cell.core().count_end(message, MessageEnd::Returned);
        Refusal {
            actor: cell.core().label(),
            ended: match refused {
                Refused::Closed => cell.core().end_reason(),
                _ => None,
            },
            refused,
            cell,
            message,
            is_discarded: false,
        }
    }

    /// Counts the message as dropped on purpose, and so not as a failed request.
    pub(crate) fn discard(&mut self) {
        self.is_discarded = true;
        self.cell.count_returned_as_dropped();
    }

    /// Returns the `source()` of the error that holds this refusal.
    pub(crate) fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match &self.refused {
            Refused::Closed => Some(ExitReason::as_cause_of_refusal(self.ended.as_ref())),
            Refused::Limited(limited) => Some(limited),
            Refused::CircuitOpen(open) => Some(open),
            Refused::WaitInHandler(refused) => Some(refused),
            Refused::Full | Refused::Deadlock(_) => None,
            Refused::Remote(problem) => Some(&**problem),
        }
    }

    fn message_name(&self) -> &'static str {
        self.message.unwrap_or_default()
    }

    fn fmt_tell(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` was not delivered: {self}", self.message_name())
    }

    fn debug_tell(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TellError")
            .field("actor", &self.actor)
            .field("message", &self.message_name())
            .field("reason", &Undelivered::from(&self.refused))
            .finish()
    }
}

impl<P> TellError<P> {
    /// Drops the error without counting a failed request.
    #[doc(hidden)]
    pub fn excuse(mut self) {
        self.0.refusal_mut().is_discarded = true;
    }
}

// The failure is counted this late because `or_drop` comes after the refusal, and a counter that
// Prometheus reads must never go down.
impl Drop for Refusal {
    fn drop(&mut self) {
        if !self.is_discarded {
            let kind = FailureKind::of_refusal(&self.refused, self.ended.as_ref());
            let message = self.message.unwrap_or_default();
            self.cell.count_failures(
                self.message,
                kind,
                1,
                &format_args!("`{message}` was not delivered: {self}"),
            );
        }
    }
}

impl From<&Refused> for Undelivered {
    fn from(refused: &Refused) -> Undelivered {
        match refused {
            Refused::Full => Undelivered::Full,
            Refused::Closed => Undelivered::Stopped,
            Refused::Deadlock(_) => Undelivered::Deadlock,
            // Only asks have a circuit breaker.
            Refused::Limited(_) | Refused::CircuitOpen(_) => Undelivered::Limited,
            Refused::WaitInHandler(refused) if refused.is_in_runtime() => {
                Undelivered::WaitInRuntime
            }
            Refused::WaitInHandler(_) => Undelivered::WaitInHandler,
            Refused::Remote(problem) => match **problem {
                RouteError::Unreachable(_)
                | RouteError::NodeLeft(_)
                | RouteError::Unavailable(_)
                | RouteError::OutcomeUnknown(_) => Undelivered::Unreachable,
                RouteError::Lost { .. } | RouteError::Rejected(_) => Undelivered::Lost,
                RouteError::Encoding(_) | RouteError::MessageEncoding(_) => Undelivered::Encoding,
            },
        }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        note_undelivered();
        let actor = &self.actor;
        match &self.refused {
            Refused::Full => write!(f, "the mailbox of {actor} is full"),
            Refused::Closed => HasExited(actor, self.ended.as_ref()).fmt(f),
            Refused::Deadlock(cycle) => write!(f, "deadlock: {cycle}"),
            Refused::Limited(limited) => limited.fmt(f),
            Refused::CircuitOpen(open) => open.fmt(f),
            Refused::WaitInHandler(refused) => refused.fmt(f),
            Refused::Remote(problem) => write!(f, "{actor}: {}", Brief(problem)),
        }
    }
}

impl<P> fmt::Display for TellError<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.refusal().fmt_tell(f)
    }
}

impl<P> fmt::Debug for TellError<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.refusal().debug_tell(f)
    }
}

impl<P> std::error::Error for TellError<P> {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        self.0.refusal().source()
    }
}
