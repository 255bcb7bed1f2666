//! The outcome of an ask, as its circuit breaker counts it. A breaker judges calls, and not queues.
//!
//! A call that has started counts once, by its own result and its own duration, whether or not its caller still waits.
//! The actor counts it when it sends the reply, because it would otherwise start further asks before a caller has read
//! the failure that opens the breaker. If the caller stops waiting, a timer counts a call that does not end in time.
//! An ask that has not started counts only if the service has been silent: see [`Admission::judge_silence`]. If it runs
//! after its caller has left, its result moves the breaker too, so that a backlog of such asks can open it. But no ask
//! is two of the failures that open it.
//!
//! A breaker ignores results that say nothing about the health of the service: the actor has stopped, or its mailbox
//! is full. A dropped reply is a failure, and so is any error of a forwarded ask.

use std::any::Any;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Weak};

use zctor_executor::timer_queue::{TimerAction, TimerId, TimerTarget};
use zctor_executor::util::catch_panic;
use zctor_executor::util::platform::Instant;
use zctor_runtime::internals::{AnyActor, Fault, NoReply, Passage, Terms, reply_channel};
use zctor_runtime::{ActorLabel, AskError, CircuitOpen};

use crate::breaker::machine::Outcome;
use crate::guards::admission::{Admission, Silence};
use crate::guards::call::SharedCall;
use crate::guards::of_actor::{Failed, Ignores};

type Reply<T, E> = Option<reply_channel::Outcome<T, E>>;

/// Returns true for errors that do not count as failures.
pub(super) struct Predicate<E: 'static>(pub(super) fn(&AskError<E>) -> bool);

impl<E> Ignores for Predicate<E> {
    fn outcome_of(&self, failed: Failed, actor: ActorLabel, message: &'static str) -> Outcome {
        let error = match failed {
            Failed::Timeout(limit) => AskError::timeout(actor, message, limit),
            Failed::Crashed => AskError::of_crash(None, actor, message),
            Failed::Resumed => AskError::handler_failed(actor, message, ""),
            Failed::NoReply => AskError::no_reply(actor, message),
        };
        outcome_of(&error, Some(self))
    }
}

impl Passage for Admission {
    fn start(&self, batch: Option<u64>) -> Result<(), CircuitOpen> {
        Admission::start(self, batch)
    }

    fn leave_backlog(&self) {
        Admission::leave_backlog(self);
    }

    fn wait_elsewhere(&self) {
        Admission::wait_elsewhere(self);
    }

    fn start_elsewhere(&self, begins_now: bool) {
        Admission::start_elsewhere(self, begins_now);
    }

    fn refuse(&self) {
        Admission::refuse(self);
    }

    fn caller_left(self: Arc<Self>) {
        self.note_caller_left();
        if !self.has_started() {
            return settle(&self, None);
        }
        self.abandon();
        set_alarm(&self, first_late_at(&self));
    }
}

impl Admission {
    fn actor(&self) -> Option<Arc<dyn AnyActor>> {
        self.row.actor.upgrade()
    }

    /// Returns the predicate of an ask that declares the error `E`.
    fn predicate<E>(&self) -> Option<&Predicate<E>> {
        let predicate: &dyn Any = &**self.row.ignores.get()?;
        Some(
            predicate
                .downcast_ref()
                .expect("a variant has one type of error"),
        )
    }

    fn timed_out(&self) -> Failed {
        Failed::Timeout(self.timeout().unwrap_or_default())
    }
}

/// Counts a call on the thread that sends its reply.
pub(super) fn inspect<T, E: 'static>(terms: &Terms, reply: &mut Reply<T, E>, is_late: bool) {
    let call = SharedCall::of(terms);
    let admission = match reply {
        Some(Ok(_)) if !is_late => call.succeed(),
        _ => call.admission(),
    };
    if let Some(admission) = admission {
        *reply = judge(&admission, reply.take(), terms.is_closed(), is_late);
    }
}

/// Returns the reply for the caller.
#[cold]
fn judge<T, E: 'static>(
    admission: &Admission,
    reply: Reply<T, E>,
    has_left: bool,
    is_late: bool,
) -> Reply<T, E> {
    // The message may have been dropped in its queue.
    admission.leave_backlog();
    let (is_running, predicate) = (before_reply(admission, is_late), admission.predicate());
    let failed = match reply {
        Some(Ok(_)) => {
            answered(admission, || Outcome::Success);
            return reply;
        }
        Some(Err(NoReply::Failed(error))) => {
            let error = AskError::Failed(error);
            answered(admission, || outcome_of(&error, predicate));
            return Some(Err(NoReply::Failed(error.into_failed().ok()?)));
        }
        Some(Err(NoReply::Crashed(_))) if resumes(admission) => Some(Failed::Resumed),
        Some(Err(NoReply::Crashed(_) | NoReply::Fault(Fault::Crashed))) => Some(Failed::Crashed),
        Some(Err(NoReply::Forwarded(failed))) if is_running && has_left => {
            let error = AskError::of_forward(*failed, &*admission.actor()?, admission.row.message);
            admission.settle(|| outcome_of(&error.widen(), predicate));
            return None;
        }
        Some(Err(NoReply::Forwarded(_))) if is_running => Some(Failed::NoReply),
        // A handler may drop the reply of a caller who has left.
        None | Some(Err(NoReply::Dropped(_))) if is_running && has_left => None,
        None | Some(Err(NoReply::Dropped(_))) if is_running => Some(Failed::NoReply),
        _ => return reply,
    };
    // Only the caller can give `ignore` the whole error, with its cause.
    if admission.has_started() && (predicate.is_none() || has_left) {
        settle(admission, failed);
    }
    reply
}

/// Reports the error of an ask to the circuit breaker, unless the actor has done so.
pub(super) fn caller_failed<E: 'static>(admission: &Arc<Admission>, error: &mut AskError<E>) {
    // The ask is withdrawn. One whose caller merely leaves still runs, and so keeps its slot.
    admission.leave_backlog();
    match error {
        _ if error.is_forwarded() => {}
        AskError::Timeout { .. } if admission.has_started() => {
            return set_alarm(admission, admission.overdue_at());
        }
        AskError::Timeout { .. } => return settle(admission, None),
        AskError::CircuitOpen { retry_after, .. } => {
            let refusal = admission.refusal();
            *retry_after = refusal.map_or(*retry_after, |open| open.retry_after());
        }
        _ => {}
    }
    admission.settle(|| outcome_of(error, admission.predicate()));
}

/// Returns true if the handler that fails now has returned an error, and has `on_error = resume`.
fn resumes(admission: &Admission) -> bool {
    let variant = admission.actor().and_then(|actor| actor.variant_in_hand());
    variant.is_some_and(|it| it.resumes) && !std::thread::panicking()
}

/// Counts a call that is overdue, whatever its reply is. Returns false if its actor is exiting.
///
/// Only a reply that `is_late` for its caller can be overdue. The clock may have moved since that was decided, and the
/// breaker must not count a timeout for a reply that the caller gets.
fn before_reply(admission: &Admission, is_late: bool) -> bool {
    let Some(actor) = admission.actor() else {
        return false;
    };
    if actor.is_current() {
        admission.share(actor.handled.load(Relaxed));
    }
    let has_passed = |at| at <= actor.executor().now();
    if is_late && admission.overdue_at().is_some_and(has_passed) {
        settle(admission, Some(admission.timed_out()));
    }
    !actor.is_ending()
}

/// Counts a call that the service has answered in time.
fn answered(admission: &Admission, outcome: impl FnOnce() -> Outcome) {
    admission.settle(|| {
        let outcome = outcome();
        if let Some(breaker) = admission.breaker().filter(|_| outcome != Outcome::Failure) {
            breaker.note_answer();
        }
        outcome
    });
}

/// Counts a call that has `failed`, or else that has no result.
fn settle(admission: &Admission, failed: Option<Failed>) {
    let Some(actor) = admission.actor() else {
        return admission.settle(|| Outcome::Ignored);
    };
    let silence = || admission.judge_silence(actor.executor().now());
    let failed = match failed.ok_or_else(silence) {
        Ok(failed) => failed,
        Err(Silence::TimedOut) => admission.timed_out(),
        Err(Silence::Other(outcome)) => return admission.settle(|| outcome),
    };
    admission.settle(|| match admission.row.ignores.get() {
        Some(ignores) => ignores.outcome_of(failed, actor.label(), admission.row.message),
        None => Outcome::Failure,
    });
}

fn outcome_of<E>(error: &AskError<E>, predicate: Option<&Predicate<E>>) -> Outcome {
    let is_failure = error.is_forwarded()
        || matches!(
            error,
            AskError::Failed(_)
                | AskError::Crashed { .. }
                | AskError::Timeout { .. }
                | AskError::Unavailable { .. }
                | AskError::OutcomeUnknown { .. }
                | AskError::Rejected { .. }
                | AskError::HandlerFailed { .. }
                | AskError::NoReply { .. }
        );
    // The predicate is the user's code. If it panics, the error counts.
    let is_ignored = |it: &Predicate<E>| catch_panic::catch(|| it.0(error)).unwrap_or(false);
    match is_failure && !predicate.is_some_and(is_ignored) {
        true => Outcome::Failure,
        false => Outcome::Ignored,
    }
}

/// Returns the time at which a running call becomes overdue or slow.
fn first_late_at(admission: &Admission) -> Option<Instant> {
    let overdue_at = admission.overdue_at();
    overdue_at.into_iter().chain(admission.slow_at()).min()
}

/// Counts a running call at this time, unless its handler replies before.
fn set_alarm(admission: &Arc<Admission>, at: Option<Instant>) {
    let Some((at, actor)) = at.zip(admission.actor()) else {
        return;
    };
    let executor = actor.executor();
    if at <= executor.now() {
        return count_late(admission, at);
    }
    let alarm = Arc::new(Alarm(Arc::downgrade(admission)));
    let timer = executor.set_timer(at, TimerAction::Notify(alarm));
    admission.set_alarm(timer, executor);
}

/// Counts a running call that has become overdue or slow at this time.
fn count_late(admission: &Admission, at: Instant) {
    match admission.overdue_at() == Some(at) {
        true => settle(admission, Some(admission.timed_out())),
        false => admission.settle(|| Outcome::Abandoned),
    }
}

struct Alarm(Weak<Admission>);

impl TimerTarget for Alarm {
    fn timer_fired(&self, timer: TimerId) {
        // A shutdown fires all timers early.
        let is_due = |admission: &Arc<Admission>| {
            admission
                .actor()
                .is_some_and(|it| !it.executor().is_terminated())
        };
        if let Some(admission) = self.0.upgrade().filter(is_due) {
            match first_late_at(&admission).filter(|at| *at > timer.at) {
                // Another node has reported a later start meanwhile.
                Some(at) => set_alarm(&admission, Some(at)),
                None => count_late(&admission, timer.at),
            }
        }
    }
}
