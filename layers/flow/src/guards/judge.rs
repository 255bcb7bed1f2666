//! The outcome of an ask, as its circuit breaker counts it. A breaker judges calls, and not queues.
//!
//! A call that has started counts once, by its own result and its own duration, whether or not its caller still waits.
//! The actor counts it when it sends the reply, because it would otherwise start further asks before a caller has read
//! the failure that opens the breaker. If the caller stops waiting, a timer counts a call that does not end in time.
//! An ask that has not started counts only if the service has been silent: see [`Admission::judge_silence`]. If it runs
//! after its caller has left, its result moves the breaker too, so that a backlog of such asks can open it.
//!
//! A breaker ignores results that say nothing about the health of the service: the actor has stopped, or its mailbox
//! is full. A dropped reply is a failure, and so is any error of a forwarded ask.

use std::any::Any;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Weak};

use zctor_executor::timer_queue::{TimerAction, TimerId, TimerTarget};
use zctor_executor::util::catch_panic;
use zctor_executor::util::platform::Instant;
use zctor_runtime::internals::{AnyActor, Fault, Inspector, NoReply, Passage, reply_channel};
use zctor_runtime::{ActorLabel, AskError, CircuitOpen};

use crate::breaker::machine::Outcome;
use crate::guards::admission::{Admission, Silence};

/// Returns true for errors that do not count as failures.
pub(crate) type Ignores<E> = Option<fn(&AskError<E>) -> bool>;

/// The admission of an ask, with all that counts its outcome. The caller, the message and the reply channel share it.
pub(super) struct Judge<E: 'static> {
    pub(super) admission: Admission,
    pub(super) actor: Weak<dyn AnyActor>,
    pub(super) message: &'static str,
    pub(super) ignores: Ignores<E>,
}

pub(super) trait AnyJudge: Any + Send + Sync {
    fn admission(&self) -> &Admission;
    fn actor(&self) -> Option<Arc<dyn AnyActor>>;
    /// Returns the outcome of a call that has failed in this way, unless the predicate `ignore` accepts the error.
    fn outcome_of(&self, failed: Failed, actor: ActorLabel) -> Outcome;
}

/// The errors for which no caller may be left to build the value that `ignore` gets.
#[derive(Clone, Copy)]
pub(super) enum Failed {
    Timeout,
    Crashed,
    Resumed,
    NoReply,
}

impl<E> Passage for Judge<E> {
    fn start(&self, batch: Option<u64>) -> Result<(), CircuitOpen> {
        self.admission.start(batch)
    }

    fn leave_backlog(&self) {
        self.admission.leave_backlog();
    }

    fn wait_elsewhere(&self) {
        self.admission.wait_elsewhere();
    }

    fn start_elsewhere(&self, begins_now: bool) {
        self.admission.start_elsewhere(begins_now);
    }

    fn refuse(&self) {
        self.admission.refuse();
    }
}

impl<E> AnyJudge for Judge<E> {
    fn admission(&self) -> &Admission {
        &self.admission
    }

    fn actor(&self) -> Option<Arc<dyn AnyActor>> {
        self.actor.upgrade()
    }

    fn outcome_of(&self, failed: Failed, actor: ActorLabel) -> Outcome {
        let (message, limit) = (self.message, self.admission.timeout().unwrap_or_default());
        let error = match failed {
            Failed::Timeout => AskError::timeout(actor, message, limit),
            Failed::Crashed => AskError::of_crash(None, actor, message),
            Failed::Resumed => AskError::handler_failed(actor, message, ""),
            Failed::NoReply => AskError::no_reply(actor, message),
        };
        outcome_of(&error, self.ignores)
    }
}

impl<T, E> Inspector<reply_channel::Outcome<T, E>> for Judge<E> {
    fn inspect(
        &self,
        reply: Option<reply_channel::Outcome<T, E>>,
        has_left: bool,
        is_late: bool,
    ) -> Option<reply_channel::Outcome<T, E>> {
        if matches!(reply, Some(Ok(_))) && !is_late && self.admission.settle_plain_success() {
            return reply;
        }
        let is_running = before_reply(self, is_late);
        let failed = match reply {
            Some(Ok(_)) => {
                answered(&self.admission, || Outcome::Success);
                return reply;
            }
            Some(Err(NoReply::Failed(error))) => {
                let error = AskError::Failed(error);
                answered(&self.admission, || outcome_of(&error, self.ignores));
                return error
                    .into_failed()
                    .ok()
                    .map(|error| Err(NoReply::Failed(error)));
            }
            Some(Err(NoReply::Crashed(_))) if resumes(self) => Some(Failed::Resumed),
            Some(Err(NoReply::Crashed(_) | NoReply::Fault(Fault::Crashed))) => {
                Some(Failed::Crashed)
            }
            Some(Err(NoReply::Forwarded(failed))) if is_running && has_left => {
                if let Some(actor) = self.actor.upgrade() {
                    let error = AskError::of_forward(*failed, &*actor, self.message).widen();
                    self.admission.settle(|| outcome_of(&error, self.ignores));
                }
                return None;
            }
            Some(Err(NoReply::Forwarded(_))) if is_running => Some(Failed::NoReply),
            // A handler may drop the reply of a caller who has left.
            None | Some(Err(NoReply::Dropped(_))) if is_running && has_left => None,
            None | Some(Err(NoReply::Dropped(_))) if is_running => Some(Failed::NoReply),
            _ => return reply,
        };
        // Only the caller can give `ignore` the whole error, with its cause.
        if self.admission.has_started() && (self.ignores.is_none() || has_left) {
            settle(self, failed);
        }
        reply
    }
}

/// Returns true if the handler that fails now has returned an error, and has `on_error = resume`.
fn resumes(judge: &dyn AnyJudge) -> bool {
    let variant = judge.actor().and_then(|actor| actor.variant_in_hand());
    variant.is_some_and(|it| it.resumes) && !std::thread::panicking()
}

/// Counts a call that is overdue, whatever its reply is. Returns false if its actor is exiting.
///
/// Only a reply that `is_late` for its caller can be overdue. The clock may have moved since that was decided, and the
/// breaker must not count a timeout for a reply that the caller gets.
fn before_reply(judge: &dyn AnyJudge, is_late: bool) -> bool {
    let (Some(actor), admission) = (judge.actor(), judge.admission()) else {
        return false;
    };
    if actor.is_current() {
        admission.share(actor.handled.load(Relaxed));
    }
    let has_passed = |at| at <= actor.executor().now();
    if is_late && admission.overdue_at().is_some_and(has_passed) {
        settle(judge, Some(Failed::Timeout));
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
fn settle(judge: &dyn AnyJudge, failed: Option<Failed>) {
    let admission = judge.admission();
    let Some(actor) = judge.actor() else {
        return admission.settle(|| Outcome::Ignored);
    };
    let silence = || admission.judge_silence(actor.executor().now());
    let failed = match failed.ok_or_else(silence) {
        Ok(failed) => failed,
        Err(Silence::TimedOut) => Failed::Timeout,
        Err(Silence::Other(outcome)) => return admission.settle(|| outcome),
    };
    admission.settle(|| judge.outcome_of(failed, actor.label()));
}

/// Returns the predicate of a judge whose ask declares the error `E`.
pub(super) fn ignores_of<E: 'static>(judge: &dyn AnyJudge) -> Ignores<E> {
    let judge = (judge as &dyn Any).downcast_ref::<Judge<E>>();
    judge
        .expect("an ask and its judge have one type of error")
        .ignores
}

pub(super) fn outcome_of<E>(error: &AskError<E>, ignores: Ignores<E>) -> Outcome {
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
    let is_ignored =
        |ignores: fn(&_) -> bool| catch_panic::catch(|| ignores(error)).unwrap_or(false);
    match is_failure && !ignores.is_some_and(is_ignored) {
        true => Outcome::Failure,
        false => Outcome::Ignored,
    }
}

#[cold]
pub(super) fn caller_timed_out(judge: &Arc<dyn AnyJudge>) {
    match judge.admission().has_started() {
        true => set_alarm(judge, judge.admission().overdue_at()),
        false => settle(&**judge, None),
    }
}

#[cold]
pub(super) fn caller_left(judge: &Arc<dyn AnyJudge>) {
    let admission = judge.admission();
    admission.note_caller_left();
    if !admission.has_started() {
        return settle(&**judge, None);
    }
    admission.abandon();
    set_alarm(judge, first_late_at(admission));
}

/// Returns the time at which a running call becomes overdue or slow.
fn first_late_at(admission: &Admission) -> Option<Instant> {
    let overdue_at = admission.overdue_at();
    overdue_at.into_iter().chain(admission.slow_at()).min()
}

/// Counts a running call at this time, unless its handler replies before.
fn set_alarm(judge: &Arc<dyn AnyJudge>, at: Option<Instant>) {
    let Some((at, actor)) = at.zip(judge.actor()) else {
        return;
    };
    let executor = actor.executor();
    if at <= executor.now() {
        return count_late(&**judge, at);
    }
    let alarm = Arc::new(Alarm(Arc::downgrade(judge)));
    let timer = executor.set_timer(at, TimerAction::Notify(alarm));
    judge.admission().set_alarm(timer, executor);
}

/// Counts a running call that has become overdue or slow at this time.
fn count_late(judge: &dyn AnyJudge, at: Instant) {
    match judge.admission().overdue_at() == Some(at) {
        true => settle(judge, Some(Failed::Timeout)),
        false => judge.admission().settle(|| Outcome::Abandoned),
    }
}

struct Alarm(Weak<dyn AnyJudge>);

impl TimerTarget for Alarm {
    fn timer_fired(&self, timer: TimerId) {
        // A shutdown fires all timers early.
        let is_due = |judge: &Arc<dyn AnyJudge>| {
            judge
                .actor()
                .is_some_and(|it| !it.executor().is_terminated())
        };
        if let Some(judge) = self.0.upgrade().filter(is_due) {
            match first_late_at(judge.admission()).filter(|at| *at > timer.at) {
                // Another node has reported a later start meanwhile.
                Some(at) => set_alarm(&judge, Some(at)),
                None => count_late(&*judge, timer.at),
            }
        }
    }
}
