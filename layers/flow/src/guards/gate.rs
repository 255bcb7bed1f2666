//! The rate limit and the circuit breaker that a message passes before it is queued.

use std::any::Any;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use zctor_executor::util::cold_option::ColdOption;
use zctor_executor::util::platform::Instant;
use zctor_runtime::internals::{
    AnyActor, AnyDelivery, Asking, Cell, Gate, Pass, Passage, Refused, Terms,
};
use zctor_runtime::{AskError, CircuitOpen, Kind, Protocol};

use crate::breaker::machine::Outcome;
use crate::breaker::{CircuitBreaker, OpenWatch};
use crate::guards::admission::{Admission, Facts, Sent};
use crate::guards::call::SharedCall;
use crate::guards::judge::caller_failed;
use crate::guards::of_actor::{Row, made_row, row, row_of};
use crate::guards::throttle::{Throttle, would_drop};

/// The passage of one message through its circuit breaker and its rate limit.
#[allow(missing_debug_implementations)]
pub struct Guard {
    /// The index of the variant. The actor has its guards, which saves a count of references for each message.
    variant: usize,
    /// False if the actor needs to know nothing of the guards, as with a limit that does not wait.
    has_pass: bool,
    throttle: Throttle,
    /// The breaker's [`answers`](Sent::answers) at the first poll.
    answers: Option<u64>,
    /// Set for a tell with a pass, and for an ask that the breaker has let through and the mailbox has not.
    admission: ColdOption<Arc<Admission>>,
    /// Set while the message waits to be queued.
    watch: ColdOption<Box<OpenWatch>>,
}

impl Guard {
    #[inline]
    pub(super) fn new<P: Protocol>(kind: P::Kind, has_pass: bool) -> Guard {
        Guard {
            variant: kind.index(),
            has_pass,
            throttle: Throttle::new(P::VARIANTS[kind.index()].waits_for_permit),
            answers: None,
            admission: ColdOption::NONE,
            watch: ColdOption::NONE,
        }
    }

    /// Fails if the breaker is open, and does not begin the call.
    #[inline]
    fn check_breaker(&self, breaker: Option<&CircuitBreaker>) -> Result<(), CircuitOpen> {
        let checked = breaker.map_or(Ok(()), CircuitBreaker::refuse_if_open);
        // The call is counted as refused, even if the breaker had admitted it.
        checked.inspect_err(|_| self.admission.iter().for_each(|it| it.forget_call()))
    }

    /// Has a sender that waits fail as soon as its breaker opens.
    #[cold]
    fn watch_breaker(&mut self, row: &Row, waker: Option<&Waker>) -> Result<(), Refused> {
        let Some((breaker, waker)) = row.breaker().zip(waker) else {
            return Ok(());
        };
        let watch = || Box::new(OpenWatch::new(breaker));
        self.watch.get_or_insert_with(watch).register(waker);
        let checked = self.check_breaker(Some(breaker));
        checked.map_err(Refused::CircuitOpen)
    }

    /// Returns the permit and the slot of a message that the mailbox has not taken. A sender that waits for the mailbox
    /// has a `waker`.
    #[cold]
    fn bounce(
        &mut self,
        actor: &dyn AnyActor,
        terms: Option<&Terms>,
        waker: Option<&Waker>,
    ) -> Result<(), Refused> {
        let Some(row) = made_row(actor, self.variant) else {
            return Ok(());
        };
        if let Some(terms) = terms.filter(|_| self.has_pass) {
            *self.admission = SharedCall::of(terms).admission();
        }
        if let Some(limit) = &row.limit {
            self.throttle.put_back(limit, waker);
        }
        self.admission.iter().for_each(|it| it.leave_backlog());
        self.watch_breaker(row, waker)
    }

    /// Begins the call of an ask that has its permit. `now` is None if the time of the call does not matter. A call that
    /// `is_remote` has no start on this node, so it is a running trial from now on.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn begin(
        row: &Arc<Row>,
        terms: &Terms,
        mut facts: Facts,
        now: Option<Instant>,
        is_remote: bool,
    ) -> Result<(), CircuitOpen> {
        let mut trial = None;
        if let Some(breaker) = row.breaker() {
            let call = breaker.admit_to(|| (!is_remote).then(|| row.queue()), now)?;
            (facts.term, facts.began) = (call.term, call.began);
            trial = call.is_trial().then_some(call);
        }
        SharedCall::begin(terms, row, facts);
        if let Some(trial) = trial {
            let admission = SharedCall::of(terms).admission();
            admission.inspect(|it| it.set_call(trial));
        }
        Ok(())
    }
}

impl Gate for Guard {
    fn of_tell<P: Protocol>(
        cell: &Arc<Cell<P>>,
        kind: P::Kind,
        pass: Option<&mut Pass>,
    ) -> Option<Guard> {
        let mut guard = Guard::new::<P>(kind, pass.is_some());
        if let Some(pass) = pass {
            let admission = Admission::of_tell(Arc::clone(row_of(cell, kind)));
            pass.0 = Some(Arc::clone(&admission) as _);
            *guard.admission = Some(admission);
        }
        Some(guard)
    }

    fn may_wait(&self) -> bool {
        self.throttle.may_wait()
    }

    #[inline]
    fn waits_for_permit(&self) -> bool {
        self.throttle.is_waiting()
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn poll(
        &mut self,
        ask: Asking<'_>,
        delivery: &mut dyn AnyDelivery,
        cx: Option<&Context<'_>>,
    ) -> Poll<Result<(), Refused>> {
        let actor = delivery.actor();
        let row = row(actor, self.variant, &|| delivery.shared());
        let (breaker, mut now, mut has_slot) = (row.breaker(), ask.now, false);
        let timed = breaker.filter(|it| ask.timeout.is_some() || it.times_calls());
        // Only a call that is timed needs the count, whose cache line the actor writes.
        let answers = *(self.answers).get_or_insert_with(|| timed.map_or(0, |it| it.answers()));
        if now.is_none() && (row.limit.is_some() || timed.is_some()) {
            now = Some(actor.executor().now());
        }
        // A message neither takes nor awaits a permit while its breaker is open.
        if (row.limit.is_some() || ask.terms.is_none())
            && let Err(open) = self.check_breaker(breaker)
        {
            self.throttle.leave();
            return Poll::Ready(Err(Refused::CircuitOpen(open)));
        }
        if let Some((limit, now)) = row.limit.as_ref().zip(now) {
            let (throttle, takes_slot) = (&mut self.throttle, self.has_pass);
            match throttle.poll(limit, row.message, takes_slot, now, delivery, cx)? {
                Poll::Ready(took_slot) => has_slot = took_slot,
                Poll::Pending => {
                    let watched = self.watch_breaker(row, cx.map(Context::waker));
                    // It may have been woken for a slot of the mailbox, which it cannot use now.
                    delivery.stop_waiting();
                    return watched.map_or_else(|it| Poll::Ready(Err(it)), |()| Poll::Pending);
                }
            }
        }
        let mut is_remote = false;
        if let Some(admission) = &*self.admission {
            admission.enter_backlog(has_slot);
        } else if let Some(terms) = ask.terms.filter(|_| self.has_pass) {
            let timeout = ask.timeout;
            // The time from which a call is slow may be as short as a tick.
            let mark = ask
                .mark
                .filter(|_| !timed.is_some_and(|it| it.times_calls()));
            let facts = Facts::new(Sent { timeout, answers }, has_slot, mark);
            is_remote = actor.is_proxy();
            let now = now.filter(|_| timed.is_some());
            if let Err(open) = Guard::begin(row, terms, facts, now, is_remote) {
                row.put_back(has_slot);
                return Poll::Ready(Err(Refused::CircuitOpen(open)));
            }
        }
        if row.limit.is_some() && would_drop(actor, self.variant) {
            // The mailbox would not tell the sender that it has dropped the message.
            self.bounce(actor, ask.terms, None)?;
            delivery.drop_as_newest();
        } else if is_remote {
            // The slot at the limit is free as soon as the route has dropped the message.
            delivery.fill_pass();
        }
        Poll::Ready(Ok(()))
    }

    /// Unless the message is queued, its permit is returned.
    #[inline]
    fn offered<E>(
        &mut self,
        answer: &Poll<Result<(), E>>,
        delivery: &dyn AnyDelivery,
        terms: Option<&Terms>,
        waker: &Waker,
    ) -> Result<(), Refused> {
        if answer.is_ready() {
            self.watch.clear();
        }
        match answer {
            Poll::Ready(Ok(())) => Ok(()),
            _ => self.bounce(
                delivery.actor(),
                terms,
                answer.is_pending().then_some(waker),
            ),
        }
    }

    fn leave(&mut self) {
        self.watch.clear();
        let waited_for_permit = self.throttle.is_waiting();
        self.throttle.leave();
        if let Some(admission) = self.admission.take().filter(|_| waited_for_permit) {
            // The breaker has admitted it before, when it found the mailbox full.
            admission.settle(|| Outcome::Ignored);
        }
    }

    fn fail<E: 'static>(passage: Arc<dyn Passage>, error: &mut AskError<E>) {
        let admission = (passage as Arc<dyn Any + Send + Sync>).downcast();
        caller_failed(&admission.expect("only this layer makes passages"), error);
    }
}
