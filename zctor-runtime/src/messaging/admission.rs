//! The rate limit and the circuit breaker that an ask passes before it is queued. `judge.rs` has the outcome that the
//! breaker gets.

use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use crate::cell::options::guards::Gate;
use crate::mailbox::refused::Refused;
use crate::messaging::ask_error::AskError;
use crate::messaging::judge::{
    AnyJudge, Ignores, Judge, caller_left, caller_timed_out, outcome_of,
};
use crate::messaging::reply_future::Answer;
use crate::messaging::send::AnyDelivery;
use crate::messaging::throttle::Throttle;
use crate::resilience::breaker::OpenWatch;
use crate::resilience::breaker::machine::Outcome;
use crate::resilience::pass::{Admission, HasAdmission, Pass, Sent};
use crate::system::registry::AnyActor;
use crate::util::platform::Instant;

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
    /// Set while the ask waits to be queued.
    watch: Option<OpenWatch>,
    stage: AskStep,
}

#[derive(Clone, Copy)]
enum AskStep {
    Unpolled,
    /// The ask waits for its permit.
    Sent(Sent),
    /// The breaker has let it through.
    Admitted,
    /// The caller has its result, so the drop has nothing to report.
    Ended,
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
            let judge = Arc::new(Judge {
                admission: Admission::new(gate.breaker),
                actor,
                message: answer.message,
                ignores,
            });
            pass.0 = Some(Arc::clone(&judge) as _);
            if gate.breaker.is_some() {
                answer.inspect_with(Arc::clone(&judge) as _);
            }
            judge as Arc<dyn AnyJudge>
        });
        let call = Call {
            throttle: Throttle::new(&gate),
            judge,
            watch: None,
            stage: AskStep::Unpolled,
        };
        Box::new(Guard { call, ignores })
    }

    /// Reports the result of the ask to the circuit breaker, unless the actor has done so.
    pub(crate) fn report<T>(&mut self, result: &mut Result<T, AskError<E>>) {
        self.call.stage = AskStep::Ended;
        // A success needs no report: the actor has counted it when it sent the reply, and the message has freed its
        // slot at the rate limit.
        let Err(error) = result else { return };
        let Some(judge) = self.call.end_waits() else {
            return;
        };
        let admission = judge.admission();
        match error {
            _ if error.is_forwarded() => {}
            AskError::Timeout { .. } => return caller_timed_out(judge),
            AskError::CircuitOpen { retry_after, .. } => {
                *retry_after = admission
                    .refusal()
                    .map_or(*retry_after, |open| open.retry_after());
            }
            _ => {}
        }
        admission.settle(|| outcome_of(error, self.ignores));
    }

    pub(crate) fn call(&mut self) -> &mut Call {
        &mut self.call
    }

    pub(crate) fn throttle(&self) -> Option<&Throttle> {
        self.call.throttle.as_ref()
    }
}

impl Call {
    fn admission(&self) -> Option<&Admission> {
        self.judge.as_deref().map(HasAdmission::admission)
    }

    /// Returns true if the guards need the time, even if the ask has no timeout.
    #[inline]
    pub(crate) fn needs_clock(&self) -> bool {
        self.throttle.is_some()
            || self
                .admission()
                .and_then(Admission::breaker)
                .is_some_and(|it| it.times_calls())
    }

    /// Lets the message pass, which must then be queued or [put back](Call::put_back) in the same poll. Without `cx`
    /// it does not wait for a permit. `now` is None only without a timeout, and unless [`needs_clock`](Call::needs_clock).
    pub(crate) fn poll(
        &mut self,
        now: Option<Instant>,
        timeout: Option<(Duration, Instant)>,
        delivery: &mut dyn AnyDelivery,
        cx: Option<&Context<'_>>,
    ) -> Poll<Result<(), Refused>> {
        let admission = self.judge.as_deref().map(HasAdmission::admission);
        if let AskStep::Unpolled = self.stage {
            // Only a call that is timed needs the count, whose cache line the actor writes.
            let breaker = admission.and_then(Admission::breaker);
            let breaker = breaker.filter(|it| timeout.is_some() || it.times_calls());
            let answers = breaker.map_or(0, |it| it.answers());
            self.stage = AskStep::Sent(Sent { timeout, answers });
        }
        if let Some((throttle, now)) = self.throttle.as_mut().zip(now) {
            ready!(throttle.poll(now, admission, delivery, cx))?;
        }
        if let (AskStep::Sent(sent), Some(admission)) = (self.stage, admission) {
            let now = now.filter(|_| {
                timeout.is_some() || admission.breaker().is_some_and(|it| it.times_calls())
            });
            if let Err(open) = admission.begin(now, sent, || delivery.actor().is_proxy()) {
                self.throttle
                    .iter()
                    .for_each(|it| it.put_back(delivery.actor()));
                return Poll::Ready(Err(Refused::CircuitOpen(open)));
            }
        }
        self.stage = AskStep::Admitted;
        if let Some(throttle) = &mut self.throttle {
            throttle.drop_if_full(admission, delivery);
        }
        Poll::Ready(Ok(()))
    }

    #[inline]
    pub(crate) fn stop_watching(&mut self) {
        self.watch = None;
    }

    /// Called after each failed attempt to queue the message. While the ask `waits`, it fails as soon as its breaker opens.
    #[cold]
    pub(crate) fn watch_breaker(&mut self, waits: bool, waker: &Waker) -> Result<(), Refused> {
        match self.judge.as_deref().filter(|_| waits) {
            Some(judge) => judge
                .admission()
                .watch_breaker(&mut self.watch, waker)
                .map_err(Refused::CircuitOpen),
            None => {
                self.stop_watching();
                Ok(())
            }
        }
    }

    /// Returns the permit of a message that the mailbox has not taken. An ask that waits for it has a `waker`.
    #[cold]
    pub(crate) fn put_back(&mut self, actor: &dyn AnyActor, waker: Option<&Waker>) {
        let admission = self.judge.as_deref().map(HasAdmission::admission);
        self.throttle
            .iter_mut()
            .for_each(|it| it.bounce(admission, actor, waker));
    }

    /// Frees all that the ask has at the rate limit, because its caller waits no longer. Returns the judge.
    fn end_waits(&mut self) -> Option<&Arc<dyn AnyJudge>> {
        self.watch = None;
        let waited_for_permit = self.throttle.take().is_some_and(|it| it.is_waiting());
        let judge = self.judge.as_ref()?;
        judge.admission().leave_backlog();
        if waited_for_permit {
            // The breaker may have admitted it before, when it found the mailbox full.
            judge.admission().settle(|| Outcome::Ignored);
        }
        Some(judge)
    }
}

impl Drop for Call {
    #[inline]
    fn drop(&mut self) {
        if !matches!(self.stage, AskStep::Ended) {
            self.end_waits().into_iter().for_each(caller_left);
        }
    }
}
