//! [`AskError`]: the error of an ask.

mod conversions;
pub(super) mod count;
pub(super) mod details;
pub(crate) mod name;
pub(crate) mod passing_on;
mod routed;
mod text;
mod variants;

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use crate::deadlock::cycle::WaitCycle;
use crate::exit::{Crash, ExitReason};
use crate::id::ActorLabel;
use crate::messaging::ask_error::details::Details;

/// The error of an ask. Either no reply arrived, or the handler returned the error `E` that the
/// variant declares with `#[reply(T, error = E)]`.
///
/// If the actor has [forwarded](crate::Ask::forward) the ask, the error has the variant with which the forwarded ask has failed. So
/// [`may_have_been_handled`](AskError::may_have_been_handled) can be true for a variant that otherwise sends nothing.
///
/// It implements `std::error::Error` whenever `E` is `Debug`.
///
/// Its `Display` leaves out the message of a panic or of an undeclared error, because that message can quote a
/// password or the input of another caller. `source()` has that message, and `{:?}` shows everything.
///
/// ```
/// use zctor::prelude::*;
///
/// #[derive(Debug, PartialEq)]
/// struct Overdrawn;
///
/// #[actor]
/// enum Account {
///     #[reply(u32, error = Overdrawn)]
///     Withdraw(u32),
/// }
/// struct AccountState(u32);
/// #[handlers]
/// impl AccountActor for AccountState {
///     fn withdraw(&mut self, amount: u32) -> Result<u32, Overdrawn> {
///         self.0 = self.0.checked_sub(amount).ok_or(Overdrawn)?;
///         Ok(self.0)
///     }
/// }
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let account = Account::spawn(&system, AccountState(10));
/// assert_eq!(account.withdraw(4).wait()?, 6);
/// match account.withdraw(7).wait() {
///     Err(AskError::Failed(error)) => assert_eq!(error, Overdrawn),
///     other => panic!("{other:?}"),
/// }
/// let error = account.withdraw(7).wait().unwrap_err();
/// assert_eq!(error.to_string(), "Overdrawn");
/// # system.shutdown().wait() }
/// ```
#[non_exhaustive]
// The message of `Failed` needs the `TypeId` of `E`. With the bound here, and not on `Display`, a function
// `fn status<E: Debug>(error: AskError<E>)` implies it.
pub enum AskError<E: 'static = Infallible> {
    /// The handler returned its declared error, and this variant has that error's `Display` and `source()`.
    ///
    /// An error without `Display` is displayed as the name of its variant or type, without its fields. So is an `E`
    /// whose `Display` no `#[reply]` can see: a type parameter without that bound, or a type that only
    /// [`map_err`](AskError::map_err) makes, other than a string or a [`Failure`](crate::Failure).
    Failed(E),
    /// The timeout expired before the reply was sent. The message may still be handled.
    #[non_exhaustive]
    Timeout {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The timeout.
        limit: Duration,
        #[doc(hidden)]
        details: Details,
    },
    /// The actor had already stopped, or stopped before it replied.
    #[non_exhaustive]
    Stopped {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The actor's exit reason, if it is known yet. It is also `None` if a supervisor is
        /// restarting the actor.
        reason: Option<ExitReason>,
        #[doc(hidden)]
        details: Details,
    },
    /// The actor crashed while it handled the message.
    #[non_exhaustive]
    Crashed {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The crash, or `None` if it is not known, for example because a panic outside any actor
        /// dropped the reply.
        crash: Option<Crash>,
        #[doc(hidden)]
        details: Details,
    },
    /// The mailbox was full, or became full and its overflow policy dropped the message.
    #[non_exhaustive]
    Full {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        #[doc(hidden)]
        details: Details,
    },
    /// The actor is alive, but dropped the message without replying. Or it is on another node, and has
    /// [forwarded](crate::Ask::forward) an ask that failed, whose message is the `source()`.
    #[non_exhaustive]
    NoReply {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        #[doc(hidden)]
        details: Details,
    },
    /// The actor that was asked is waiting for the caller, directly or through other actors, so it
    /// can never reply.
    ///
    /// zctor detects a cycle if all its actors wait in handlers or hooks, and none can continue. An
    /// actor may be waiting for a reply, for a free slot in a mailbox, for the start or exit of an
    /// actor, or for a supervisor to start, restart or stop a child.
    ///
    /// A cycle of several actors must stand for a second, so that a short timeout can end it. If asks on the cycle
    /// have their own timeouts, the one that would expire first gets this error.
    ///
    /// An ask counts as waiting even if it is raced against another future. An
    /// ask with a deferred reply counts only until its handler has received the
    /// [`Reply`](crate::Reply), because from then on the reply can come from anywhere. The other
    /// kinds of wait do not count if they are raced against a zctor
    /// [`timeout`](crate::Context::timeout) or sleep, because they then end by themselves.
    ///
    /// Detection also works for asks that are awaited together, for example with `join!` or
    /// `FuturesUnordered`. With more than 64 concurrent asks, a cycle is detected once fewer
    /// remain.
    ///
    /// A cycle is not detected if it leads through a wait that zctor does not see: a channel, a
    /// lock, a blocked thread, or a task of another runtime, such as one in a `JoinSet`.
    #[non_exhaustive]
    Deadlock {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The actors that wait for one another.
        cycle: WaitCycle,
        #[doc(hidden)]
        details: Details,
    },
    /// The circuit breaker of `#[breaker]` is open: too many asks of this variant have failed.
    /// Nothing was sent.
    #[non_exhaustive]
    CircuitOpen {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// How much longer the breaker stays open, or `None` if that is not known.
        retry_after: Option<Duration>,
        #[doc(hidden)]
        details: Details,
    },
    /// The rate limit of `#[limit]` is reached. Nothing was sent.
    #[non_exhaustive]
    Limited {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The minimum time until a permit may be available again.
        retry_after: Duration,
        #[doc(hidden)]
        details: Details,
    },
    /// `.wait()` was called in a handler on a shared worker thread. Use `.await` there.
    #[non_exhaustive]
    WaitInHandler {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        #[doc(hidden)]
        details: Details,
    },
    /// `.wait()` was called in async code on the only thread of the tokio
    /// runtime that handlers run in: see [`WaitInHandler`](crate::WaitInHandler).
    #[non_exhaustive]
    WaitInRuntime {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        #[doc(hidden)]
        details: Details,
    },
    /// The actor is on another node, which has left the cluster. The message was never sent, so it
    /// is safe to look the actor up again and retry.
    #[non_exhaustive]
    Unreachable {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The name of the node.
        node: Arc<str>,
        #[doc(hidden)]
        details: Details,
    },
    /// The actor is on another node, which left after the message was sent. The message may or may
    /// not have been handled.
    #[non_exhaustive]
    NodeLeft {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The name of the node.
        node: Arc<str>,
        #[doc(hidden)]
        details: Details,
    },
    /// The actor is remote, replicated or durable, and the message or its reply could not be encoded
    /// or decoded, or is too large. If the problem was the reply, the message has been handled:
    /// [`may_have_been_handled`](AskError::may_have_been_handled) tells the two cases apart.
    #[non_exhaustive]
    Encoding {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The description of the failure.
        problem: Arc<str>,
        #[doc(hidden)]
        details: Details,
    },
    /// The message was not applied and never will be, so it is safe to retry. A replicated actor has
    /// no leader, the store of a durable actor fails, or too many keyed actors wait to start.
    #[non_exhaustive]
    Unavailable {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The description of the failure.
        reason: Arc<str>,
        #[doc(hidden)]
        details: Details,
    },
    /// The actor is replicated or durable, and the command may be stored. The command is applied at
    /// most once, but a retry is a new command, so both could be applied. A durable actor recognizes
    /// a retry by its `.id(…)`.
    #[non_exhaustive]
    OutcomeUnknown {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The description of the failure.
        reason: Arc<str>,
        #[doc(hidden)]
        details: Details,
    },
    /// The actor is replicated, and its handler returned an error that `#[reply]` does not declare,
    /// or the handler of a query panicked. Unlike a local actor, the actor does not crash, and
    /// keeps its state.
    ///
    /// Or the actor is durable, and has rolled the message back or refused its request ID.
    #[non_exhaustive]
    Rejected {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The description of the failure. If a handler has failed, `Display` leaves it to `source()`.
        reason: Arc<str>,
        #[doc(hidden)]
        details: Details,
    },
    /// The handler has `on_error = resume`, and returned an error that `#[reply]` does not declare. The actor
    /// continues, and keeps what the handler has changed in its state.
    #[non_exhaustive]
    HandlerFailed {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The message of the error, with its causes. The middle of a long message is left out. `Display` leaves
        /// it to `source()`.
        cause: Arc<str>,
        #[doc(hidden)]
        details: Details,
    },
}

impl<E> AskError<E> {
    /// Returns the declared error that the handler returned.
    ///
    /// # Errors
    /// Returns `self` for every variant other than `Failed`.
    pub fn into_failed(self) -> Result<E, Self> {
        match self {
            AskError::Failed(error) => Ok(error),
            other => Err(other),
        }
    }

    /// Returns false if the message was certainly not handled and never will be, so that it is
    /// safe to send it again.
    ///
    /// True does not promise that a handler ran. After a `Timeout`, for example, the message may be
    /// handled, in progress, or skipped.
    ///
    /// The result depends on more than the variant. `Stopped` is false if the actor had exited
    /// before the ask, and true if it was killed in the handler. The error of a retried ask covers all
    /// attempts. The guide has a
    /// [table](https://docs.rs/zctor/latest/zctor/guide/errors/index.html#is-it-safe-to-retry-a-message).
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Counter { #[reply(u32)] Next }
    /// # struct CounterState(u32);
    /// # #[handlers] impl CounterActor for CounterState {
    /// #     fn next(&mut self) -> u32 { self.0 += 1; self.0 }
    /// # }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let counter = Counter::spawn(&system, CounterState(0));
    /// counter.stop();
    /// counter.stopped().wait()?;
    /// assert!(!counter.next().wait().unwrap_err().may_have_been_handled());
    /// # system.shutdown().wait() }
    /// ```
    #[must_use]
    pub fn may_have_been_handled(&self) -> bool {
        self.noted_as_handled().unwrap_or(!matches!(
            self,
            AskError::Full { .. }
                | AskError::CircuitOpen { .. }
                | AskError::Limited { .. }
                | AskError::Unreachable { .. }
                | AskError::Unavailable { .. }
        ))
    }

    /// Returns true if the timeout expired.
    #[must_use]
    pub fn is_timeout(&self) -> bool {
        matches!(self, AskError::Timeout { .. })
    }

    /// Returns true if the actor had stopped.
    #[must_use]
    pub fn is_stopped(&self) -> bool {
        matches!(self, AskError::Stopped { .. })
    }

    /// Returns true if the ask would have deadlocked, because the actor is waiting for the caller.
    #[must_use]
    pub fn is_deadlock(&self) -> bool {
        matches!(self, AskError::Deadlock { .. })
    }

    /// Returns true if a circuit breaker was open.
    #[must_use]
    pub fn is_circuit_open(&self) -> bool {
        matches!(self, AskError::CircuitOpen { .. })
    }

    /// Returns true if a rate limit was reached.
    #[must_use]
    pub fn is_limited(&self) -> bool {
        matches!(self, AskError::Limited { .. })
    }

    /// Returns how long to wait before a retry may succeed, if an open circuit breaker or a rate
    /// limit provides that time.
    #[must_use]
    pub fn retry_after(&self) -> Option<Duration> {
        match self {
            AskError::CircuitOpen { retry_after, .. } => *retry_after,
            AskError::Limited { retry_after, .. } => Some(*retry_after),
            _ => None,
        }
    }
}
