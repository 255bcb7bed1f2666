//! [`AskError`]: the error of an ask.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use crate::deadlock::cycle::WaitCycle;
use crate::exit::{Crash, ExitReason};
use crate::id::ActorLabel;

/// Error of an ask: it was not answered, or answered with the error `E` of its
/// `#[reply(T, error = E)]`.
///
/// It is an error whenever `E` is `Debug`.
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
/// struct Purse(u32);
/// #[handlers]
/// impl AccountActor for Purse {
///     fn withdraw(&mut self, amount: u32) -> Result<u32, Overdrawn> {
///         self.0 = self.0.checked_sub(amount).ok_or(Overdrawn)?;
///         Ok(self.0)
///     }
/// }
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let account = Account::spawn(&system, Purse(10));
/// assert_eq!(account.withdraw(4).wait()?, 6);
/// match account.withdraw(7).wait() {
///     Err(AskError::Failed(error)) => assert_eq!(error, Overdrawn),
///     other => panic!("{other:?}"),
/// }
/// let error = account.withdraw(7).wait().unwrap_err();
/// assert_eq!(error.to_string(), "the handler answered with an error: Overdrawn");
/// # system.shutdown().wait() }
/// ```
#[non_exhaustive]
pub enum AskError<E = Infallible> {
    /// The handler answered with an error. It is shown by its `Debug`.
    Failed(E),
    /// The time limit was over before there was an answer.
    Timeout {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The time limit.
        limit: Duration,
    },
    /// The actor has stopped, or stopped before it came to the message.
    Stopped {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// How it has ended, or is about to, where that is known by now. None
        /// as well if its supervisor restarts it.
        reason: Option<ExitReason>,
    },
    /// The actor crashed while it handled the message.
    Crashed {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The reason. None if that is not known, as when the reply was lost to a
        /// panic outside of actors.
        crash: Option<Crash>,
    },
    /// The mailbox was full, or became full and its policy dropped the message.
    Full {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
    },
    /// The actor lives, but dropped the message without an answer, or
    /// [forwarded](crate::Ask::forward) it and got none. In the second case `source()`
    /// is the error of the forwarded ask.
    NoReply {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
    },
    /// The actor that was asked waits for the one that asks, directly or not,
    /// so it will never answer.
    ///
    /// It is found where all of them wait in handlers or hooks, and none of them can
    /// go on: for an answer, for room in a mailbox, for the start or the
    /// end of an actor, or for a supervisor to start, restart or stop a child. An
    /// ask counts although it has a time limit, or is raced against something
    /// else; one with a deferred reply counts until its handler has got the
    /// [`Reply`](crate::Reply), since that may be answered from anywhere. The other
    /// waits do not count beside a [`timeout`](crate::Context::timeout) or a sleep of
    /// zctor's: they end by themselves. Several
    /// asks may be awaited together, as by `join!` or `FuturesUnordered`; beyond 64
    /// at a time a cycle is found when fewer are left.
    ///
    /// A cycle is not found if it leads through a wait that zctor does not see: a channel, a lock,
    /// a blocked thread, or a task of another runtime, such as in a `JoinSet`.
    Deadlock {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The actors that wait for one another.
        cycle: WaitCycle,
    },
    /// The circuit breaker of `#[breaker]` is open: too many such asks have
    /// failed. Nothing was sent.
    CircuitOpen {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// How long it stays open from now. None if that is not known.
        retry_after: Option<Duration>,
    },
    /// The rate limit of `#[limit]` is reached. Nothing was sent.
    Limited {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// When there may be a permit again, at the earliest.
        retry_after: Duration,
    },
    /// `.wait()` was called in a handler on a shared worker thread.
    WaitInHandler {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
    },
    /// `.wait()` was called in async code on the only thread of the tokio
    /// runtime that handlers run in: see [`WaitInHandler`](crate::WaitInHandler).
    WaitInRuntime {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
    },
    /// The actor is on another node, which has left. The message was never sent, so it is safe to
    /// look the actor up again and repeat it.
    #[non_exhaustive]
    Unreachable {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The name of the node.
        node: Arc<str>,
    },
    /// The actor is on another node, which left after the message was sent. The message may have
    /// been handled or not.
    #[non_exhaustive]
    NodeLeft {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The name of the node.
        node: Arc<str>,
    },
    /// The actor is on another node, and the message or its reply could not be encoded or decoded,
    /// or is too large. If it was the reply, the message has been handled:
    /// [`may_have_been_handled`](AskError::may_have_been_handled) tells the two cases apart.
    #[non_exhaustive]
    Encoding {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The description of the failure.
        problem: Arc<str>,
    },
    /// The actor is replicated, and has no leader that takes the message. It was not applied and
    /// never will be, so it is safe to repeat it.
    #[non_exhaustive]
    Unavailable {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The description of the failure.
        reason: Arc<str>,
    },
    /// The actor is replicated, and the command may be in its log. It is applied once or never, but
    /// a repetition would be another command.
    #[non_exhaustive]
    OutcomeUnknown {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The description of the failure.
        reason: Arc<str>,
    },
    /// The actor is replicated, and its handler returned an error that `#[reply]` does not declare,
    /// or the handler of a query panicked. Unlike a local actor, it goes on with its state.
    #[non_exhaustive]
    Rejected {
        /// The actor that was asked.
        actor: ActorLabel,
        /// The name of the message's variant.
        message: &'static str,
        /// The description of the failure.
        reason: Arc<str>,
    },
}

impl<E> AskError<E> {
    /// Returns the error that the handler answered with.
    ///
    /// # Errors
    /// Gives every other error back.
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
    /// before the ask, and true if it was killed in the handler. The error of a
    /// [retried](crate::IdempotentAsk::retry) ask answers for all tries. `docs/errors.md` has a
    /// table.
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

    /// Returns true if the time limit was over.
    #[must_use]
    pub fn is_timeout(&self) -> bool {
        matches!(self, AskError::Timeout { .. })
    }

    /// Returns true if the actor had stopped.
    #[must_use]
    pub fn is_stopped(&self) -> bool {
        matches!(self, AskError::Stopped { .. })
    }

    /// Returns true if the actor that was asked waits for the one that asks.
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

    /// Returns the time until another try may succeed, where an open circuit
    /// breaker or a rate limit tells it.
    #[must_use]
    pub fn retry_after(&self) -> Option<Duration> {
        match self {
            AskError::CircuitOpen { retry_after, .. } => *retry_after,
            AskError::Limited { retry_after, .. } => Some(*retry_after),
            _ => None,
        }
    }
}
