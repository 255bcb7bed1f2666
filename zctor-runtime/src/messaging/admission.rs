//! The rate limit and the circuit breaker that a message passes before it is queued. `judge.rs` decides how the breaker
//! counts an ask.

use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use crate::cell::options::guards::Gate;
use crate::mailbox::refused::Refused;
use crate::messaging::ask_error::AskError;
use crate::messaging::judge::{
    AnyJudge, Ignores, Judge, caller_left, caller_timed_out, outcome_of,
};
use crate::messaging::reply_channel::AwaitedReply;
use crate::messaging::send::AnyDelivery;
use crate::messaging::throttle::Throttle;
use crate::protocol::Protocol;
use crate::protocol::variant::used_options;
use crate::resilience::breaker::OpenWatch;
use crate::resilience::breaker::machine::Outcome;
use crate::resilience::pass::{Admission, Pass, Sent};
use crate::system::registry::AnyActor;
use crate::util::cold_option::ColdOption;
use crate::util::platform::Instant;

/// Lets the compiler leave out the code for guards.
pub(crate) const fn has_guards<P: Protocol>() -> bool {
    used_options(P::VARIANTS).limit || used_options(P::VARIANTS).breaker
}

/// The circuit breaker and the rate limit of one ask.
pub(crate) struct Guard<E: 'static> {
    call: Call,
    ignores: Ignores<E>,
}

/// The passage of one message through its guards. A tell needs no more than this.
pub(crate) struct Call {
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
    fn unjudged(gate: &Gate<'_>, pass: Option<&mut Pass>) -> Shared {
        pass.map_or(Shared::Nothing, |pass| {
            let admission = Arc::new(Admission::new(gate.breaker));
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

impl<E> Guard<E> {
    /// Returns the guard of an ask that is not queued yet, and fills the ask's pass if it has one.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn new<T>(
        gate: Gate<'_>,
        pass: Option<(&mut Pass, impl FnOnce() -> Weak<dyn AnyActor>)>,
        awaited: &AwaitedReply<T, E>,
        message: &'static str,
        ignores: Ignores<E>,
    ) -> Guard<E>
    where
        E: 'static,
    {
        let shared = match pass {
            Some((pass, actor)) if gate.breaker.is_some() => {
                let judge = Arc::new(Judge {
                    admission: Admission::new(gate.breaker),
                    actor: actor(),
                    message,
                    ignores,
                });
                pass.0 = Some(Arc::clone(&judge) as _);
                awaited.reply.inspect_with(Arc::clone(&judge) as _);
                Shared::Judge(judge)
            }
            pass => Shared::unjudged(&gate, pass.map(|(pass, _)| pass)),
        };
        let call = Call {
            throttle: Throttle::new(&gate),
            shared,
            watch: ColdOption::NONE,
            stage: AskStep::Unpolled,
        };
        Guard { call, ignores }
    }

    /// Ends an ask that has its reply. The actor has counted the success when it sent the reply, and the message has
    /// freed its slot at the rate limit.
    #[inline]
    pub(crate) fn succeed(&mut self) {
        self.call.stage = AskStep::Ended;
    }

    /// Reports the error of the ask to the circuit breaker, unless the actor has done so.
    pub(crate) fn fail(&mut self, error: &mut AskError<E>) {
        self.call.stage = AskStep::Ended;
        // The ask is withdrawn. One whose caller merely leaves still runs, and so keeps its slot.
        if let Some(admission) = self.call.shared.admission() {
            admission.leave_backlog();
        }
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

    pub(crate) fn waits_for_permit(&self) -> bool {
        self.call.waits_for_permit()
    }

    /// Returns true if the ask may wait for a permit.
    pub(crate) fn may_wait(&self) -> bool {
        self.call.throttle.as_ref().is_some_and(Throttle::may_wait)
    }
}

impl Call {
    /// Returns the call of a message without a reply, and fills the message's pass if it has one.
    pub(crate) fn of_tell(gate: &Gate<'_>, pass: Option<&mut Pass>) -> Call {
        Call {
            shared: Shared::unjudged(gate, pass),
            throttle: Throttle::new(gate),
            watch: ColdOption::NONE,
            stage: AskStep::Told,
        }
    }

    /// Returns true while the message waits for a permit.
    pub(crate) fn waits_for_permit(&self) -> bool {
        self.throttle.as_ref().is_some_and(Throttle::is_waiting)
    }

    /// Returns true if the guards need the time, even if the ask has no timeout.
    #[inline]
    pub(crate) fn needs_clock(&self) -> bool {
        self.throttle.is_some()
            || self
                .shared
                .admission()
                .and_then(Admission::breaker)
                .is_some_and(|it| it.times_calls())
    }

    /// Lets the message pass, which must then be offered to its mailbox in the same poll: see [`offered`](Call::offered).
    /// Without `cx` it does not wait for a permit. `now` is None only without a timeout, and unless [`needs_clock`](Call::needs_clock).
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn poll(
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

    /// Takes the mailbox's answer to a message that has passed. Unless the message is queued, its permit is returned.
    #[inline]
    pub(crate) fn offered<E>(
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

impl Drop for Call {
    #[inline]
    fn drop(&mut self) {
        if !matches!(self.stage, AskStep::Ended | AskStep::Told) {
            self.end_waits().into_iter().for_each(caller_left);
        }
    }
}
