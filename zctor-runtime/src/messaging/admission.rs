//! The rate limit and the circuit breaker that an ask passes before it is queued, and the outcome that the
//! breaker gets.
//!
//! The side that knows the outcome first counts it. That is the actor for a reply, because it would otherwise
//! start further asks before a caller has read the failure that opens the breaker. It is the caller for a
//! timeout, and for errors that only the caller can build for the predicate `ignore`.
//!
//! A circuit breaker ignores results that say nothing about the health of the actor: it has stopped,
//! its mailbox is full, or the caller has gone. `NoReply` is a failure, since a deferred or batched
//! ask ends with it when its handler fails.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, ready};
use std::time::Instant;

use crate::cell::guards::Gate;
use crate::executor::deadline::Deadline;
use crate::mailbox::refused::Refused;
use crate::messaging::ask_error::AskError;
use crate::messaging::reply_channel::{self, NoReply};
use crate::messaging::reply_future::Answer;
use crate::messaging::reply_slot::Inspector;
use crate::messaging::send::AnyDelivery;
use crate::messaging::throttle::Throttle;
use crate::protocol::Fault;
use crate::resilience::breaker::machine::Outcome;
use crate::resilience::pass::{Admission, HasAdmission, Pass};
use crate::system::registry::AnyActor;
use crate::util::catch_panic;

/// Returns true for errors that do not count as failures.
pub(crate) type Ignores<E> = Option<fn(&AskError<E>) -> bool>;

/// The circuit breaker and the rate limit of one ask.
pub(crate) struct Guard<E> {
    call: Call,
    ignores: Ignores<E>,
}

/// The part of a [`Guard`] that is compiled once.
pub(crate) struct Call {
    /// None if the actor needs to know nothing of the guards, as with a limit that does not wait.
    judge: Option<Arc<dyn AnyJudge>>,
    throttle: Option<Throttle>,
    has_passed: bool,
    /// The caller has its result, so the drop has nothing to report.
    has_ended: bool,
}

/// The admission of an ask, with all that counts its outcome on the actor's side. The caller, the message and the
/// reply channel share it.
struct Judge<E> {
    admission: Admission,
    actor: Weak<dyn AnyActor>,
    ignores: Ignores<E>,
}

trait AnyJudge: HasAdmission {
    fn actor(&self) -> Option<Arc<dyn AnyActor>>;
}

impl<E> HasAdmission for Judge<E> {
    fn admission(&self) -> &Admission {
        &self.admission
    }
}

impl<E> AnyJudge for Judge<E> {
    fn actor(&self) -> Option<Arc<dyn AnyActor>> {
        self.actor.upgrade()
    }
}

impl<T, E> Inspector<reply_channel::Outcome<T, E>> for Judge<E> {
    fn inspect(
        &self,
        reply: Option<reply_channel::Outcome<T, E>>,
        has_left: bool,
    ) -> Option<reply_channel::Outcome<T, E>> {
        let (admission, ignores) = (&self.admission, self.ignores);
        if matches!(reply, Some(Ok(_))) && admission.settle_plain_success() {
            return reply;
        }
        let actor = self.actor.upgrade();
        if let Some(actor) = actor.as_ref().filter(|actor| actor.is_current()) {
            admission.share(actor.handled.load(Relaxed));
        }
        let deadline = admission.deadline().zip(actor.as_ref());
        let is_late = deadline.is_some_and(|(at, actor)| at <= actor.executor().now());
        let is_running = actor.is_some_and(|actor| !actor.is_ending());
        let is_failure = match reply {
            // The caller gets `Timeout`, even if its timer has not fired yet.
            Some(Ok(_) | Err(NoReply::Failed(_))) if is_late => true,
            Some(Ok(_)) => {
                admission.settle(|| Outcome::Success);
                return reply;
            }
            Some(Err(NoReply::Failed(error))) => {
                let error = AskError::Failed(error);
                admission.settle(|| outcome_of(&error, ignores));
                return error
                    .into_failed()
                    .ok()
                    .map(|error| Err(NoReply::Failed(error)));
            }
            Some(Err(NoReply::Crashed(_) | NoReply::Fault(Fault::Crashed))) => true,
            Some(Err(NoReply::Forwarded(_))) => is_running,
            // A handler may drop the reply of a caller who has left, as the dispatch does.
            None => is_running && !has_left,
            Some(Err(_)) => false,
        };
        if is_failure && ignores.is_none() && admission.has_started() {
            admission.settle(|| Outcome::Failure);
        }
        reply
    }
}

impl<E> Guard<E> {
    /// Returns the guard of an ask that is not queued yet, and fills the ask's pass if it has one.
    pub(crate) fn new<T>(
        gate: Gate<'_>,
        pass: Option<(&mut Pass, Weak<dyn AnyActor>)>,
        answer: &Answer<T, E>,
        ignores: Ignores<E>,
    ) -> Box<Guard<E>>
    where
        E: 'static,
    {
        let judge = pass.map(|(pass, actor)| {
            let admission = Admission::new(gate.breaker);
            let judge = Arc::new(Judge {
                admission,
                actor,
                ignores,
            });
            pass.0 = Some(Arc::clone(&judge) as _);
            if gate.breaker.is_some() {
                answer.inspect_with(Arc::clone(&judge) as _);
            }
            judge as Arc<dyn AnyJudge>
        });
        let admission = || judge.clone().map(|judge| judge as _);
        let call = Call {
            throttle: Throttle::new(&gate, admission),
            judge,
            has_passed: false,
            has_ended: false,
        };
        Box::new(Guard { call, ignores })
    }

    /// Reports the result of the ask to the circuit breaker, unless the actor has done so.
    pub(crate) fn report<T>(&mut self, result: &mut Result<T, AskError<E>>) {
        self.call.has_ended = true;
        // A success needs no report: the actor has counted it when it sent the reply, and the message has left the
        // rate limit's backlog.
        let Err(error) = result else { return };
        self.call.end_waits();
        self.refund(error);
        let Some(admission) = self.call.admission() else {
            return;
        };
        if let AskError::CircuitOpen { retry_after, .. } = error
            && let Some(open) = admission.refusal()
        {
            *retry_after = open.retry_after();
        }
        admission.settle(|| outcome_of(error, self.ignores));
    }

    /// Returns the shared permit of an ask that has failed before any handler got it.
    #[cold]
    pub(crate) fn refund(&mut self, error: &AskError<E>) {
        if !error.may_have_been_handled() {
            self.call.undelivered();
        }
    }

    pub(crate) fn call(&mut self) -> &mut Call {
        &mut self.call
    }

    pub(crate) fn throttle(&self) -> Option<&Throttle> {
        self.call.throttle.as_ref()
    }
}

fn outcome_of<E>(error: &AskError<E>, ignores: Ignores<E>) -> Outcome {
    let is_failure = matches!(
        error,
        AskError::Failed(_)
            | AskError::Crashed { .. }
            | AskError::Timeout { .. }
            | AskError::Unavailable { .. }
            | AskError::OutcomeUnknown { .. }
            | AskError::Rejected { .. }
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

impl Call {
    fn admission(&self) -> Option<&Admission> {
        self.judge.as_deref().map(HasAdmission::admission)
    }

    /// Lets the message pass now or not at all.
    pub(crate) fn try_now(
        &mut self,
        now: Instant,
        deadline: Option<Instant>,
    ) -> Result<(), Refused> {
        if self.has_passed {
            return Ok(());
        }
        if let Some(throttle) = self.throttle_behind_breaker()? {
            throttle.try_at(now).map_err(Refused::Limited)?;
        }
        self.begin(now, deadline)
    }

    /// Lets the message pass, and waits for a permit if that is the option.
    pub(crate) fn poll(
        &mut self,
        now: Instant,
        deadline: Option<Instant>,
        delivery: &dyn AnyDelivery,
        cx: &mut Context<'_>,
    ) -> Poll<Result<(), Refused>> {
        if self.has_passed {
            return Poll::Ready(Ok(()));
        }
        if let Some(throttle) = self.throttle_behind_breaker()? {
            ready!(throttle.poll(now, delivery, cx)).map_err(Refused::Limited)?;
        }
        Poll::Ready(self.begin(now, deadline))
    }

    /// Returns the rate limit, or fails if the breaker is open: no message takes or awaits a permit then.
    fn throttle_behind_breaker(&mut self) -> Result<Option<&mut Throttle>, Refused> {
        if let Some(admission) = self.throttle.as_ref().and_then(|_| self.admission()) {
            admission.check_breaker().map_err(Refused::CircuitOpen)?;
        }
        Ok(self.throttle.as_mut())
    }

    /// Ends all waits of an ask that no handler will get, and returns its shared permit.
    pub(crate) fn undelivered(&mut self) {
        self.throttle.iter_mut().for_each(Throttle::undelivered);
        self.end_waits();
    }

    fn begin(&mut self, now: Instant, deadline: Option<Instant>) -> Result<(), Refused> {
        if let Some(admission) = self.admission() {
            admission
                .begin(now, deadline)
                .map_err(Refused::CircuitOpen)?;
        }
        self.has_passed = true;
        Ok(())
    }

    /// Frees the ask's places at the rate limit, because its caller waits no longer.
    fn end_waits(&mut self) {
        self.throttle.iter_mut().for_each(Throttle::give_up);
        self.admission()
            .into_iter()
            .for_each(Admission::leave_backlog);
    }

    #[cold]
    fn abandon(&mut self) {
        self.end_waits();
        let Some(judge) = &self.judge else { return };
        let admission = judge.admission();
        if !admission.has_started() {
            return admission.settle(|| Outcome::Abandoned);
        }
        // The handler continues without its caller, and its reply is the outcome.
        admission.abandon();
        if let Some((at, actor)) = admission.slow_at().zip(judge.actor()) {
            match at <= actor.executor().now() {
                true => admission.settle(|| Outcome::Abandoned),
                false => watch(Arc::downgrade(judge), &*actor, at),
            }
        }
    }
}

/// Counts a call as slow at `at`, unless its handler replies before.
fn watch(judge: Weak<dyn AnyJudge>, actor: &dyn AnyActor, at: Instant) {
    let executor = actor.executor();
    let slow = Deadline::new(Arc::clone(executor), Some(at));
    let watch = async move {
        slow.await;
        if let Some(judge) = judge.upgrade() {
            judge.admission().settle(|| Outcome::Abandoned);
        }
    };
    actor
        .system
        .tasks
        .spawn(Arc::clone(executor), Box::pin(watch));
}

impl Drop for Call {
    #[inline]
    fn drop(&mut self) {
        if !self.has_ended {
            self.abandon();
        }
    }
}
