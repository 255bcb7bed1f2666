//! The results of a handler that a test has called directly.

use std::any::{Any, type_name};
use std::fmt;
use std::time::Duration;

use zctor_runtime::internals::{AnswerSlot, AnyAnswer, Fault, Received};
use zctor_runtime::{Failure, Kind, Protocol, TimerName};

/// The results of a handler that a test has called directly, with
/// [`Direct::handle`](crate::test_kit::Direct::handle).
///
/// ```
/// use std::time::Duration;
/// use zctor::prelude::*;
/// use zctor::test::Direct;
///
/// #[derive(Debug, PartialEq)]
/// #[actor]
/// enum Egg { #[reply(u32)] Boil { minutes: u64 }, #[internal] Done }
/// #[derive(Default)] struct EggState { boiled: u32 }
/// #[handlers]
/// impl EggActor for EggState {
///     fn boil(&mut self, minutes: u64, ctx: &mut Context<Egg>) -> Result<u32, Failure> {
///         if minutes == 0 { return Err(Failure::msg("it stays raw")) }
///         ctx.send_after(Duration::from_secs(60 * minutes), Egg::Done);
///         Ok(self.boiled)
///     }
///     fn done(&mut self, ctx: &mut Context<Egg>) { self.boiled += 1; ctx.stop() }
/// }
///
/// let mut state = EggState::default();
/// let mut handled = Egg::handle(&mut state, Egg::Boil { minutes: 4 });
/// assert_eq!(handled.reply::<u32>(), 0);
/// assert_eq!(handled.timers()[0].after(), Duration::from_secs(240));
/// assert_eq!(handled.timers()[0].message(), &Egg::Done);
/// assert!(!handled.is_stopping());
///
/// let failed = Egg::handle(&mut state, Egg::Boil { minutes: 0 });
/// assert_eq!(failed.failure().unwrap().to_string(), "it stays raw");
///
/// assert!(Egg::handle(&mut state, Egg::Done).is_stopping());
/// assert_eq!(state.boiled, 1);
/// ```
#[must_use = "it says what the handler has done"]
pub struct Handled<P: Protocol> {
    pub(crate) kind: P::Kind,
    pub(crate) answered: Answered,
    pub(crate) failure: Option<Failure>,
    pub(crate) sent: Vec<P>,
    pub(crate) timers: Vec<SetTimer<P>>,
    pub(crate) stopping: bool,
    pub(crate) call: std::sync::Arc<zctor_runtime::internals::DirectCall>,
}

#[doc(hidden)]
impl<P: Protocol> AsRef<zctor_runtime::internals::DirectCall> for Handled<P> {
    fn as_ref(&self) -> &zctor_runtime::internals::DirectCall {
        &self.call
    }
}

impl<P: Protocol> Handled<P> {
    /// Returns the kind of the message.
    #[must_use]
    pub fn kind(&self) -> P::Kind {
        self.kind
    }

    /// Takes the reply. A deferred reply may have been sent since the call.
    ///
    /// # Panics
    /// If there is no reply yet, or the reply is not a `T`. The panic message says why.
    #[track_caller]
    pub fn reply<T: Any>(&mut self) -> T {
        self.answered.expect(Part::Reply)
    }

    /// Takes the error of `#[reply(T, error = E)]` that the ask was answered
    /// with.
    ///
    /// # Panics
    /// If the ask was not answered with an error, or the error is not an `E`.
    #[track_caller]
    pub fn error<E: Any>(&mut self) -> E {
        self.answered.expect(Part::Error)
    }

    /// Returns the failure with which the actor would have crashed: the error that the handler has
    /// returned, or passed to [`Context::fail`](zctor_runtime::Context::fail). If the handler panics, the
    /// test panics.
    #[must_use]
    pub fn failure(&self) -> Option<&Failure> {
        self.failure.as_ref()
    }

    /// Returns the messages that the state has sent to itself: first the messages of
    /// [`Context::send`](zctor_runtime::Context::send), then the messages sent through a handle. Asks among
    /// them fail with `NoReply`.
    #[must_use]
    pub fn sent(&self) -> &[P] {
        &self.sent
    }

    /// Takes the messages that the state has sent to itself, for example to handle
    /// them next.
    pub fn take_sent(&mut self) -> Vec<P> {
        std::mem::take(&mut self.sent)
    }

    /// Returns the timers that were set and not cancelled, in the order in which they fire. The
    /// list is always empty for a replayed message of a recording, because the replay's context
    /// keeps the timers.
    #[must_use]
    pub fn timers(&self) -> &[SetTimer<P>] {
        &self.timers
    }

    /// Takes the [timers](Handled::timers), for example to handle their messages next.
    pub fn take_timers(&mut self) -> Vec<SetTimer<P>> {
        std::mem::take(&mut self.timers)
    }

    /// Returns true if the actor would stop now.
    #[must_use]
    pub fn is_stopping(&self) -> bool {
        self.stopping
    }
}

impl<P: Protocol> fmt::Debug for Handled<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Handled")
            .field("message", &self.kind)
            .field("failure", &self.failure)
            .field("sent", &self.sent.len())
            .field("timers", &self.timers.len())
            .field("stopping", &self.stopping)
            .finish_non_exhaustive()
    }
}

/// A timer that a handler has set: see [`Handled::timers`].
///
/// ```
/// use std::time::Duration;
/// use zctor::prelude::*;
/// use zctor::test::Direct;
///
/// #[derive(Debug, PartialEq)]
/// #[actor] enum Clock { Wind, #[internal] Tick }
/// struct ClockState;
/// #[handlers]
/// impl ClockActor for ClockState {
///     fn wind(&mut self, ctx: &mut Context<Clock>) {
///         ctx.timer("tick").every(Duration::from_secs(1), || Clock::Tick);
///     }
///     fn tick(&mut self) {}
/// }
///
/// let mut handled = Clock::handle(&mut ClockState, Clock::Wind);
/// let tick = handled.take_timers().remove(0);
/// assert_eq!(tick.every(), Some(Duration::from_secs(1)));
/// assert_eq!(tick.name(), Some("tick".into()));
/// let _ = Clock::handle(&mut ClockState, tick.into_message());
/// ```
#[derive(Debug)]
pub struct SetTimer<P> {
    pub(crate) after: Duration,
    pub(crate) every: Option<Duration>,
    pub(crate) name: Option<TimerName>,
    pub(crate) message: P,
}

impl<P> SetTimer<P> {
    /// Returns the time from the call of the handler until the timer fires.
    #[must_use]
    pub fn after(&self) -> Duration {
        self.after
    }

    /// Returns the period, or `None` if the timer fires only once.
    #[must_use]
    pub fn every(&self) -> Option<Duration> {
        self.every
    }

    /// Returns the name that the timer was given with [`Context::timer`](zctor_runtime::Context::timer).
    #[must_use]
    pub fn name(&self) -> Option<TimerName> {
        self.name
    }

    /// Returns the message that the timer sends.
    #[must_use]
    pub fn message(&self) -> &P {
        &self.message
    }

    /// Takes the message that the timer sends.
    #[must_use]
    pub fn into_message(self) -> P {
        self.message
    }
}

/// The answer to a message that a test has sent.
pub(crate) struct Answered {
    /// The message, for errors.
    pub(crate) message: String,
    /// The reason for a missing answer while the reply channel is open.
    open: &'static str,
    /// None if the message is no ask.
    receiver: Option<Box<dyn AnyAnswer>>,
    /// The answer, once it has come. [`Received::Nothing`] after it was taken.
    pub(crate) received: Option<Received>,
}

/// The parts of an answer that can be taken.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Part {
    Reply,
    Error,
}

impl Part {
    fn name(self) -> &'static str {
        match self {
            Part::Reply => "reply",
            Part::Error => "error",
        }
    }
}

impl Answered {
    pub(crate) fn new<P: Protocol>(
        kind: P::Kind,
        slot: AnswerSlot,
        open: &'static str,
    ) -> Answered {
        Answered {
            message: format!("`{}::{}`", P::NAME, kind.name()),
            open,
            receiver: slot.0,
            received: None,
        }
    }

    /// Returns the answer if it has come, and was not taken.
    pub(crate) fn look(&mut self) -> Option<&Received> {
        if let (None, Some(receiver)) = (&self.received, &mut self.receiver) {
            self.received = match receiver.look() {
                Received::Nothing => None,
                received => Some(received),
            };
        }
        self.received.as_ref()
    }

    /// Returns true for an ask that has no answer yet.
    #[cfg(feature = "proptest")]
    pub(crate) fn is_open(&mut self) -> bool {
        self.receiver.is_some() && self.look().is_none()
    }

    /// Takes the reply or the declared error.
    ///
    /// # Panics
    /// If the reply is not a `T`.
    #[track_caller]
    pub(crate) fn take<T: Any>(&mut self, part: Part) -> Option<T> {
        let (value, wanted) = match (part, self.look()?) {
            (Part::Reply, Received::Reply(value, name))
            | (Part::Error, Received::Failed(value, name)) => (value, *name),
            _ => return None,
        };
        assert!(
            value.is::<T>(),
            "the {} of {} was taken as a `{}`, and it is a `{wanted}`",
            part.name(),
            self.message,
            type_name::<T>()
        );
        match self.received.replace(Received::Nothing) {
            Some(Received::Reply(value, _) | Received::Failed(value, _)) => {
                Some(*value.downcast().ok()?)
            }
            _ => None,
        }
    }

    /// Like [`take`](Answered::take), but panics if there is none.
    #[track_caller]
    pub(crate) fn expect<T: Any>(&mut self, part: Part) -> T {
        if let Some(value) = self.take(part) {
            return value;
        }
        let why = match &self.received {
            _ if self.receiver.is_none() => "it is no ask",
            None => self.open,
            Some(Received::Nothing) => "it was taken",
            Some(Received::Reply(..)) => "it was answered with a reply, which `reply()` takes",
            Some(Received::Failed(..)) => "it was answered with its error, which `error()` takes",
            Some(Received::Fault(Fault::Crashed)) => {
                "its handler has failed, which `failure()` tells"
            }
            Some(Received::Fault(_)) => "its actor has stopped, or had no room",
            Some(Received::Never) => "it was dropped without an answer",
        };
        panic!("{} has no {}: {why}", self.message, part.name())
    }
}
