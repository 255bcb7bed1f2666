//! The two ends of a reply channel, for code that stands between a caller and a handler.

use std::fmt;
use std::pin::Pin;
use std::sync::{Arc, PoisonError};
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use zctor_executor::deadline::Deadline;
use zctor_executor::util::platform::Instant;
use zctor_runtime::internals::{
    AnyPort, AwaitedReply, ExitReport, Fault, NoReply, Port, Refused, RouteError, TypedPort,
    Unanswered, WithoutCaller, crash_reason_limit, open, truncate,
};
use zctor_runtime::{ActorLabel, AskError, Crash, ExitReason};

use crate::remote::actor::Actor;

/// The result of an ask: the reply or the declared error, or the reason why there is neither.
pub type Outcome<T, E> = Result<Result<T, E>, Unanswered>;

/// Returns a port whose reply is discarded, for a message that has no caller, such as one that is
/// replayed from a log.
pub fn no_caller<T: TypedPort>() -> T {
    T::new(Port::without_caller())
}

/// Returns `Some(true)` if the caller waits, `Some(false)` if the caller has stopped waiting, and
/// `None` if the message never had a caller.
pub fn is_awaited<T: TypedPort>(port: &T) -> Option<bool> {
    Some(!port.port().terms()?.is_closed())
}

/// Answers an ask in place of its handler, and wakes the caller. The outcome is dropped if no
/// caller waits.
pub fn settle<T: TypedPort>(port: T, outcome: Outcome<T::Reply, T::Error>) {
    match outcome {
        Ok(reply) => port.into_port().settle(reply.map_err(NoReply::Failed)),
        Err(why) => port.refuse_remote(why),
    }
}

/// Like [`settle`] with an error, and a `code` by which the route's crate tells its causes apart.
#[doc(hidden)]
pub fn refuse<T: TypedPort>(port: T, why: Unanswered, code: u8) {
    let why = NoReply::Remote(Box::new((why, code)));
    port.into_port().settle(Err(why));
}

/// Returns the code that [`refuse`] has given an error, or 0.
#[doc(hidden)]
pub fn error_code<E>(error: &AskError<E>) -> u8 {
    error.code()
}

/// Returns true if the actor has forwarded the ask, so that the source of `error` is the error of the forwarded ask.
#[doc(hidden)]
pub fn is_forwarded<E>(error: &AskError<E>) -> bool {
    error.is_forwarded()
}

/// Tells the deadlock detector that the caller now waits for `actor`, instead of the actor or proxy
/// that it has asked. `None` means that no actor of this process holds the ask up.
///
/// Name an actor only while the ask cannot be answered before that actor has finished its current
/// message. The ask must have a timeout, because the first poll of an ask without one does not look
/// for the name. Each ask to a durable actor has a timeout.
#[doc(hidden)]
pub fn waits_for<T: TypedPort>(port: &T, actor: Option<&Actor>) {
    if let Some(sender) = port.port().sender() {
        sender.pass_to(actor.map(|actor| Arc::downgrade(&actor.0) as _));
    }
}

/// Returns the error that an ask would get for `error`, for a request that has no port.
#[doc(hidden)]
#[must_use]
pub fn ask_error<E>(error: RouteError, actor: ActorLabel, message: &'static str) -> AskError<E> {
    let was_sent = !matches!(error, RouteError::MessageEncoding(_));
    let error = AskError::of_route(error, actor, message);
    if was_sent {
        error
    } else {
        error.handled(false)
    }
}

/// Returns the error that an ask would get after its timeout, for a request that has no port.
#[doc(hidden)]
#[must_use]
pub fn timeout_error<E>(actor: ActorLabel, message: &'static str, limit: Duration) -> AskError<E> {
    AskError::timeout(actor, message, limit)
}

/// The receiving end of a reply channel, which holds a handler's reply back from the caller.
///
/// Give the handler the port from [`open`](PendingReply::open) instead of the caller's. Then
/// [`poll`](PendingReply::poll) for the reply, and encode it or pass it to [`settle`], for example
/// after a commit. Dropping this withdraws the ask.
///
/// The deadlock detector does not see this wait, so it can be polled inside the poll of any actor.
pub struct PendingReply<T, E> {
    actor: Actor,
    awaited: AwaitedReply<T, E>,
    /// Set when the handler has crashed or dropped the reply, until the reason is known.
    crash: Option<oneshot::AsyncReceiver<Crash>>,
    has_crashed: bool,
    timer: Option<Deadline>,
}

impl<T, E> PendingReply<T, E> {
    /// Opens the reply channel of an ask to `actor`, whose state explains a dropped port.
    /// [`TypedPort::new`] converts the port for an envelope.
    pub fn open(actor: Actor) -> (Port<T, E>, PendingReply<T, E>)
    where
        T: 'static,
        E: 'static,
    {
        let (port, awaited) = open();
        let pending = PendingReply {
            actor,
            awaited,
            crash: None,
            has_crashed: false,
            timer: None,
        };
        (port, pending)
    }

    /// Wakes `waker` at the time `at`, unless this is dropped or called again before. Returns false
    /// if the time has passed.
    pub fn wake_at(&mut self, at: Instant, waker: &Waker) -> bool {
        let timer = Deadline::new(Arc::clone(self.actor.0.executor()), Some(at));
        let cx = &mut Context::from_waker(waker);
        self.timer.insert(timer).poll_passed(cx).is_pending()
    }

    /// Returns how long to wait for the reason of a crash, if a poll has found that the handler has
    /// crashed. After that time, report [`Unanswered::Crashed`] without a reason.
    pub fn crash_limit(&self) -> Option<Duration> {
        self.has_crashed.then(|| crash_reason_limit(&*self.actor.0))
    }

    /// Polls for the outcome. Do not poll again after it is ready.
    pub fn poll(&mut self, cx: &mut Context<'_>) -> Poll<Outcome<T, E>> {
        let actor = self.actor.0.core();
        let stopped = || Unanswered::refused(Refused::Closed, actor);
        let dropped = || {
            if actor.is_ending() {
                stopped()
            } else {
                Unanswered::NoReply
            }
        };
        if let Some(crash) = &mut self.crash {
            let crash = ready!(Pin::new(crash).poll(cx)).ok();
            return Poll::Ready(Err(
                match crash.map(|it| ExitReport::of(&ExitReason::Crashed(it))) {
                    None if !self.has_crashed => dropped(),
                    report => Unanswered::Crashed(report),
                },
            ));
        }
        let outcome = ready!(self.awaited.reply.poll(None, cx));
        self.has_crashed = matches!(outcome, Some(Err(NoReply::Crashed(_))));
        Poll::Ready(match outcome {
            Some(Ok(reply)) => Ok(Ok(reply)),
            Some(Err(NoReply::Failed(error))) => Ok(Err(error)),
            Some(Err(NoReply::Crashed(crash) | NoReply::Dropped(crash))) => {
                self.crash = Some(crash.into_inner().unwrap_or_else(PoisonError::into_inner));
                return self.poll(cx);
            }
            Some(Err(NoReply::Remote(why))) => Err(why.0),
            // An ask with this port has passed no breaker.
            Some(Err(NoReply::Fault(Fault::Full | Fault::CircuitOpen))) => Err(Unanswered::Full),
            Some(Err(NoReply::Fault(Fault::Crashed))) => Err(Unanswered::Crashed(None)),
            Some(Err(NoReply::Fault(Fault::Stopped))) => Err(stopped()),
            Some(Err(NoReply::Forwarded(failed))) => Err(match failed.fault {
                Some(Fault::Full | Fault::CircuitOpen) => Unanswered::Full,
                Some(Fault::Crashed) => Unanswered::Crashed(None),
                Some(Fault::Stopped) => stopped(),
                None if actor.is_ending() => stopped(),
                None => Unanswered::ForwardFailed(truncate(&failed.error)),
            }),
            Some(Err(NoReply::NotStarted(reason))) => {
                Err(Unanswered::Stopped(Some(ExitReport::of(&reason))))
            }
            Some(Err(NoReply::EndedWith(ended))) if ended.actor == actor.id => {
                Err(match ended.failure {
                    Some(failure) => Unanswered::Stopped(Some(ExitReport::of(&failure))),
                    None => stopped(),
                })
            }
            Some(Err(NoReply::GivenUp)) => Err(Unanswered::NoReply),
            Some(Err(NoReply::EndedWith(_))) | None => Err(dropped()),
        })
    }
}

impl<T, E> Drop for PendingReply<T, E> {
    fn drop(&mut self) {
        if !self.awaited.reply.is_done() {
            self.awaited.reply.close();
            self.actor.0.caller_left();
        }
    }
}

impl<T, E> fmt::Debug for PendingReply<T, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PendingReply({})", self.actor.label())
    }
}
