//! The rate limit and the circuit breaker that a message passes before it is queued. `judge.rs` decides how the breaker
//! counts an ask.

use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use zctor_executor::util::cold_option::ColdOption;
use zctor_executor::util::platform::Instant;
use zctor_runtime::internals::{
    AnyActor, AnyDelivery, AwaitedReply, Cell, Gate, Pass, Passage, Refused,
};
use zctor_runtime::{AskError, Protocol};

use crate::breaker::OpenWatch;
use crate::breaker::machine::Outcome;
use crate::guards::admission::{Admission, Sent};
use crate::guards::judge::{
    AnyJudge, Ignores, Judge, caller_left, caller_timed_out, ignores_of, outcome_of,
};
use crate::guards::of_actor::{OfMessage, of_message};
use crate::guards::throttle::Throttle;

/// The passage of one message through its circuit breaker and its rate limit.
#[allow(missing_debug_implementations)]
pub struct Guard {
    shared: Shared,
    throttle: Option<Throttle>,
    /// Set while the message waits to be queued.
    watch: ColdOption<Box<OpenWatch>>,
    stage: AskStep,
}

/// The part of a call that its sender shares with the actor.
enum Shared {
    /// The actor needs to know nothing of the guards, as with a limit that does not wait.
    Nothing,
    /// There is no outcome to judge, because the message has no breaker or no reply.
    Admission(Arc<Admission>),
    Judge(Arc<dyn AnyJudge>),
}

impl Shared {
    #[inline]
    fn unjudged(guards: &OfMessage<'_>, pass: Option<&mut Pass>) -> Shared {
        pass.map_or(Shared::Nothing, |pass| {
            let admission = Arc::new(Admission::new(guards.breaker));
            pass.0 = Some(Arc::clone(&admission) as _);
            Shared::Admission(admission)
        })
    }

    #[inline]
    fn admission(&self) -> Option<&Admission> {
        match self {
            Shared::Nothing => None,
            Shared::Admission(admission) => Some(admission),
            Shared::Judge(judge) => Some(judge.admission()),
        }
    }
}

#[derive(Clone, Copy)]
enum AskStep {
    /// The message has no reply. Its breaker refuses it while open, but never counts it as a call.
    Told,
    Unpolled,
    /// The ask waits for its permit. It has the breaker's [`answers`](Sent::answers) at its first poll.
    Sent {
        answers: u64,
    },
    /// The breaker has let it through.
    Admitted,
    /// The caller has its result, so the drop has nothing to report.
    Ended,
}

impl Guard {
    /// Returns the guard of an ask that is not queued yet, and fills the ask's pass if it has one.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn of_ask<T, E: 'static>(
        guards: OfMessage<'_>,
        pass: Option<(&mut Pass, impl FnOnce() -> Weak<dyn AnyActor>)>,
        awaited: &AwaitedReply<T, E>,
        message: &'static str,
        ignores: Ignores<E>,
    ) -> Guard {
        let shared = match pass {
            Some((pass, actor)) if guards.breaker.is_some() => {
                let judge = Arc::new(Judge {
                    admission: Admission::new(guards.breaker),
                    actor: actor(),
                    message,
                    ignores,
                });
                pass.0 = Some(Arc::clone(&judge) as _);
                awaited.reply.inspect_with(Arc::clone(&judge) as _);
                Shared::Judge(judge)
            }
            pass => Shared::unjudged(&guards, pass.map(|(pass, _)| pass)),
        };
        Guard {
            throttle: Throttle::new(&guards),
            shared,
            watch: ColdOption::NONE,
            stage: AskStep::Unpolled,
        }
    }

    /// Returns the permit. A sender that waits for the mailbox has a `waker`.
    #[cold]
    fn bounce(&mut self, actor: &dyn AnyActor, waker: Option<&Waker>) -> Result<(), Refused> {
        if let Some(throttle) = &mut self.throttle {
            throttle.bounce(self.shared.admission(), actor, waker);
        }
        self.watch_breaker(waker)
    }

    /// Has a sender that waits fail as soon as its breaker opens.
    #[cold]
    fn watch_breaker(&mut self, waker: Option<&Waker>) -> Result<(), Refused> {
        let Some((admission, waker)) = self.shared.admission().zip(waker) else {
            return Ok(());
        };
        let watched = admission.watch_breaker(&mut self.watch, waker);
        watched.map_err(Refused::CircuitOpen)
    }

    /// Ends the wait for a permit or for the breaker, because the caller waits no longer. Returns the judge.
    fn end_waits(&mut self) -> Option<&Arc<dyn AnyJudge>> {
        self.watch.clear();
        let waited_for_permit = self.throttle.take().is_some_and(|it| it.is_waiting());
        let Shared::Judge(judge) = &self.shared else {
            return None;
        };
        if waited_for_permit {
            // The breaker may have admitted it before, when it found the mailbox full.
            judge.admission().settle(|| Outcome::Ignored);
        }
        Some(judge)
    }
}

impl Gate for Guard {
    /// The actor has counted the success when it sent the reply, and the message has
    /// freed its slot at the rate limit.
    #[inline]
    fn succeed(&mut self) {
        self.stage = AskStep::Ended;
    }

    /// Reports the error of the ask to the circuit breaker, unless the actor has done so.
    fn fail<E: 'static>(&mut self, error: &mut AskError<E>) {
        self.stage = AskStep::Ended;
        // The ask is withdrawn. One whose caller merely leaves still runs, and so keeps its slot.
        if let Some(admission) = self.shared.admission() {
            admission.leave_backlog();
        }
        let Some(judge) = self.end_waits() else {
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
        admission.settle(|| outcome_of(error, ignores_of(&**judge)));
    }

    fn may_wait(&self) -> bool {
        self.throttle.as_ref().is_some_and(Throttle::may_wait)
    }

    fn of_tell<P: Protocol>(
        cell: &Arc<Cell<P>>,
        kind: P::Kind,
        pass: Option<&mut Pass>,
    ) -> Option<Guard> {
        let guards = &of_message(cell, kind);
        Some(Guard {
            shared: Shared::unjudged(guards, pass),
            throttle: Throttle::new(guards),
            watch: ColdOption::NONE,
            stage: AskStep::Told,
        })
    }

    #[inline]
    fn waits_for_permit(&self) -> bool {
        self.throttle.as_ref().is_some_and(Throttle::is_waiting)
    }

    #[inline]
    fn needs_clock(&self) -> bool {
        self.throttle.is_some()
            || self
                .shared
                .admission()
                .and_then(Admission::breaker)
                .is_some_and(|it| it.times_calls())
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn poll(
        &mut self,
        now: Option<Instant>,
        timeout: Option<(Duration, Instant)>,
        delivery: &mut dyn AnyDelivery,
        cx: Option<&Context<'_>>,
    ) -> Poll<Result<(), Refused>> {
        let admission = self.shared.admission();
        let breaker = admission.and_then(Admission::breaker);
        let is_timed = breaker.is_some_and(|it| timeout.is_some() || it.times_calls());
        if let AskStep::Unpolled = self.stage {
            // Only a call that is timed needs the count, whose cache line the actor writes.
            let answers = breaker.filter(|_| is_timed).map_or(0, |it| it.answers());
            self.stage = AskStep::Sent { answers };
        }
        let slot = match (self.throttle.as_mut().zip(now), self.stage) {
            (Some((throttle, now)), _) => match throttle.poll(now, admission, delivery, cx)? {
                Poll::Ready(slot) => slot,
                Poll::Pending => {
                    self.watch_breaker(cx.map(Context::waker))?;
                    return Poll::Pending;
                }
            },
            (None, AskStep::Told) => {
                let checked = admission.map_or(Ok(()), Admission::check_breaker);
                checked.map_err(Refused::CircuitOpen)?;
                None
            }
            (None, _) => None,
        };
        match (admission, self.stage) {
            (Some(admission), AskStep::Sent { answers }) => {
                let (now, sent) = (now.filter(|_| is_timed), Sent { timeout, answers });
                if let Err(open) = admission.begin(now, sent, slot, || delivery.actor().is_proxy())
                {
                    self.throttle
                        .iter()
                        .for_each(|it| it.put_back(delivery.actor()));
                    return Poll::Ready(Err(Refused::CircuitOpen(open)));
                }
                self.stage = AskStep::Admitted;
            }
            (Some(admission), _) => admission.enter_backlog(slot),
            (None, _) => {}
        }
        if let Some(throttle) = &mut self.throttle {
            throttle.drop_if_full(admission, delivery);
        }
        Poll::Ready(Ok(()))
    }

    /// Unless the message is queued, its permit is returned.
    #[inline]
    fn offered<E>(
        &mut self,
        answer: &Poll<Result<(), E>>,
        actor: &dyn AnyActor,
        waker: &Waker,
    ) -> Result<(), Refused> {
        if answer.is_ready() {
            self.watch.clear();
        }
        match answer {
            Poll::Ready(Ok(())) => Ok(()),
            _ => self.bounce(actor, answer.is_pending().then_some(waker)),
        }
    }
}

impl Drop for Guard {
    #[inline]
    fn drop(&mut self) {
        if !matches!(self.stage, AskStep::Ended | AskStep::Told) {
            self.end_waits().into_iter().for_each(caller_left);
        }
    }
}
