//! [`Admission`]: the state of one message at its guards, which its sender and its actor share.

use std::ptr::NonNull;
use std::sync::Arc;
use std::task::Waker;
use std::time::Duration;

use zctor_executor::Executor;
use zctor_executor::timer_queue::TimerId;
use zctor_executor::util::lock::{SpinMutex, spin_lock};
use zctor_executor::util::platform::Instant;
use zctor_runtime::CircuitOpen;
use zctor_runtime::internals::Passage;

use crate::breaker::machine::{Admitted, LastRuns, Outcome, Queue};
use crate::breaker::{CircuitBreaker, OpenWatch};
use crate::guards::group::Member;
use crate::limiter::LimitSlot;

/// The breaker of one variant, as one actor uses it.
#[repr(C)]
#[allow(missing_debug_implementations)]
pub struct ActorBreaker {
    /// These two keep `member` out of the cache line of the `Arc`'s count, which each ask writes.
    pub(crate) _gap: u64,
    pub(crate) last_runs: SpinMutex<LastRuns>,
    pub member: Member<CircuitBreaker>,
}

impl ActorBreaker {
    fn queue(&self) -> Queue {
        NonNull::from(self).addr()
    }

    /// Returns true if the breaker would let a call into this actor's mailbox now.
    pub(crate) fn would_admit(&self) -> bool {
        let breaker = &self.member.guard;
        breaker.is_closed()
            || breaker.step(|machine, now| machine.would_admit(Some(self.queue()), now))
    }
}

/// The state of one message at its guards.
pub(crate) struct Admission {
    breaker: Option<Arc<ActorBreaker>>,
    /// No step of the breaker begins under this lock, because a step may call the breaker's listeners.
    state: SpinMutex<State>,
}

#[derive(Default)]
struct State {
    /// The breaker's admission, until an outcome is counted.
    call: Option<Admitted>,
    sent: Sent,
    has_started: bool,
    has_caller_left: bool,
    /// The run of a handler whose outcome the call shares with others.
    run: Option<u64>,
    slot: Option<LimitSlot>,
    /// Boxed, because each further cache line of a call moves between the cores of its sender and its actor.
    rare: Option<Box<Rare>>,
}

#[derive(Default)]
struct Rare {
    /// The time of a call that waits on another node. It is not in `call` meanwhile, so that the call cannot be slow.
    behind_since: Option<Instant>,
    /// The breaker's answer, if it has refused the ask in the queue.
    refusal: Option<CircuitOpen>,
    /// The timer that judges a running call whose caller no longer waits.
    alarm: Option<(TimerId, Arc<dyn Executor>)>,
}

/// The facts about an ask before it was queued.
#[derive(Clone, Copy, Default)]
pub(crate) struct Sent {
    /// The ask's timeout, and the time at which its caller stops waiting.
    pub(crate) timeout: Option<(Duration, Instant)>,
    /// The breaker's [`answers`](CircuitBreaker::answers) at the ask's first poll.
    pub(crate) answers: u64,
}

/// The verdict on a call that has no result.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Silence {
    /// The ask has timed out, and the service is to blame.
    TimedOut,
    Other(Outcome),
}

impl Admission {
    #[inline]
    pub(crate) fn new(breaker: Option<&Arc<ActorBreaker>>) -> Admission {
        let (breaker, state) = (breaker.cloned(), SpinMutex::default());
        Admission { breaker, state }
    }

    #[inline]
    pub(crate) fn breaker(&self) -> Option<&CircuitBreaker> {
        Some(&self.breaker.as_ref()?.member.guard)
    }

    /// Fails if the breaker is open, and does not begin the call.
    #[inline]
    pub(crate) fn check_breaker(&self) -> Result<(), CircuitOpen> {
        let checked = self
            .breaker()
            .map_or(Ok(()), CircuitBreaker::refuse_if_open);
        // The call is counted as refused, even if the breaker had admitted it.
        checked.inspect_err(|_| spin_lock(&self.state).call = None)
    }

    /// Registers `waker` to be woken when the breaker opens. Fails if the breaker is already open.
    #[cold]
    pub(crate) fn watch_breaker(
        &self,
        watch: &mut Option<Box<OpenWatch>>,
        waker: &Waker,
    ) -> Result<(), CircuitOpen> {
        if let Some(breaker) = self.breaker() {
            watch
                .get_or_insert_with(|| Box::new(OpenWatch::new(breaker)))
                .register(waker);
        }
        self.check_breaker()
    }

    /// Begins the call at the breaker, with its `slot` at the limit. `now` is None if the time of the call does not
    /// matter. A call that `is_remote` has no start on this node, so it is a running trial from now on.
    #[inline]
    pub(crate) fn begin(
        &self,
        now: Option<Instant>,
        sent: Sent,
        slot: Option<LimitSlot>,
        is_remote: impl FnOnce() -> bool,
    ) -> Result<(), CircuitOpen> {
        let admit = |breaker: &Arc<ActorBreaker>| {
            let queue = || (!is_remote()).then(|| breaker.queue());
            breaker.member.guard.admit_to(queue, now)
        };
        let call = self.breaker.as_ref().map(admit).transpose()?;
        let mut state = spin_lock(&self.state);
        (state.call, state.sent, state.slot) = (call, sent, slot);
        Ok(())
    }

    pub(crate) fn enter_backlog(&self, slot: Option<LimitSlot>) {
        spin_lock(&self.state).slot = slot;
    }

    pub(crate) fn has_started(&self) -> bool {
        spin_lock(&self.state).has_started
    }

    pub(crate) fn refusal(&self) -> Option<CircuitOpen> {
        spin_lock(&self.state).rare.as_ref()?.refusal
    }

    pub(crate) fn timeout(&self) -> Option<Duration> {
        spin_lock(&self.state)
            .sent
            .timeout
            .map(|(timeout, _)| timeout)
    }

    /// Notes the run of the handler that has replied, unless the call has the run of its batch.
    pub(crate) fn share(&self, run: u64) {
        spin_lock(&self.state).run.get_or_insert(run);
    }

    pub(crate) fn note_caller_left(&self) {
        spin_lock(&self.state).has_caller_left = true;
    }

    /// Tells the breaker that the caller of a started call has left.
    pub(crate) fn abandon(&self) {
        if let Some(breaker) = self.breaker() {
            // Under the breaker's lock, so that the actor does not count the call as well.
            breaker.step_without_clock(|machine| {
                let call = &mut spin_lock(&self.state).call;
                *call = call.map(|call| machine.abandon(call));
            });
        }
    }

    /// Returns the time at which a running call has itself lasted for its ask's timeout.
    pub(crate) fn overdue_at(&self) -> Option<Instant> {
        spin_lock(&self.state).overdue_at()
    }

    /// Returns the time at which the call becomes slow, if it is still open.
    pub(crate) fn slow_at(&self) -> Option<Instant> {
        let call = spin_lock(&self.state).call?;
        self.breaker()?
            .step_without_clock(|machine| machine.slow_at(call))
    }

    /// Keeps a timer until the call has ended.
    pub(crate) fn set_alarm(&self, timer: TimerId, executor: &Arc<dyn Executor>) {
        spin_lock(&self.state).rare().alarm = Some((timer, Arc::clone(executor)));
    }

    /// Judges a call whose caller has stopped waiting, and that will have no result: it was still queued, or its
    /// handler has dropped the reply. Its time says something of the service only if that has answered no call since.
    pub(crate) fn judge_silence(&self, now: Instant) -> Silence {
        let state = spin_lock(&self.state);
        // Under overload each ask gets its permit or its turn just before its timeout, and the service has no time to
        // answer. So a call is not to blame if it has had less of the timeout than the wait before it.
        let behind_since = state.rare.as_ref().and_then(|it| it.behind_since);
        let began = state.call.and_then(|it| it.began).or(behind_since);
        let is_cut_short =
            began
                .zip(state.sent.timeout)
                .is_some_and(|(began, (timeout, deadline))| {
                    deadline.saturating_duration_since(began) < timeout / 2
                });
        let is_silent = !is_cut_short
            && self
                .breaker()
                .is_some_and(|it| it.answers() == state.sent.answers);
        let has_timed_out = state
            .sent
            .timeout
            .is_some_and(|(_, deadline)| deadline <= now);
        match (is_silent, has_timed_out) {
            (true, true) => Silence::TimedOut,
            (false, _) if !state.has_started => Silence::Other(Outcome::Ignored),
            _ => Silence::Other(Outcome::Abandoned),
        }
    }

    /// Counts a reply that has reached its caller in time as a success. Returns true if the call is not slow, and the
    /// breaker has been closed since it admitted the call. The run of its handler does not matter then. Otherwise
    /// returns false, and counts nothing.
    pub(crate) fn settle_plain_success(&self) -> bool {
        let Some(breaker) = self.breaker() else {
            return true;
        };
        let is_counted = breaker.step_without_clock(|machine| {
            let counts = |call: &mut Admitted| {
                // The clock of an executor can be read under these locks.
                machine.slow_at(*call).is_none_or(|it| breaker.now() < it)
                    && machine.settle_timely_success(*call, || breaker.now())
            };
            spin_lock(&self.state).call.take_if(counts).is_some()
        });
        if is_counted {
            breaker.note_answer();
        }
        is_counted
    }

    /// Counts the result of `outcome`, unless the call was counted before.
    pub(crate) fn settle(&self, outcome: impl FnOnce() -> Outcome) {
        let mut state = spin_lock(&self.state);
        let (call, run) = (state.call.take(), state.run);
        drop(state);
        if let Some((breaker, call)) = self.breaker.as_ref().zip(call) {
            let outcome = outcome();
            breaker.member.guard.step(|machine, now| {
                let last = &mut spin_lock(&breaker.last_runs);
                let in_run = run.map(|run| machine.outcome_in_run(call, outcome, run, last, now));
                machine.settle(call, in_run.unwrap_or(outcome), now);
            });
        }
    }
}

impl Passage for Admission {
    fn leave_backlog(&self) {
        let slot = spin_lock(&self.state).slot.take();
        drop(slot);
    }

    /// Times the call from now. The message frees its slot at its limit, even if the breaker
    /// refuses it.
    #[inline]
    fn start(&self, batch: Option<u64>) -> Result<(), CircuitOpen> {
        // Declared before the lock's guard, so that its drop wakes senders without the lock.
        let _slot;
        let mut state = spin_lock(&self.state);
        _slot = state.slot.take();
        if let Some(own) = &self.breaker {
            let breaker = &own.member.guard;
            if !state.call.is_some_and(|call| breaker.is_closed_since(call)) {
                drop(state);
                breaker.step(|machine, now| {
                    let state = &mut *spin_lock(&self.state);
                    let confirmed = match state.call {
                        Some(call) => machine.confirm(call, own.queue(), now).map(Some),
                        None if state.has_caller_left => machine.admit_abandoned(now).map(Some),
                        // A message that was sent without a reply has no outcome, and so is no call.
                        None => machine.refuse_if_open(now).map(|()| None),
                    };
                    (state.call, state.rare().refusal) =
                        (confirmed.ok().flatten(), confirmed.err());
                    confirmed
                })?;
                state = spin_lock(&self.state);
            }
            state.time_from_now(breaker);
        }
        (state.has_started, state.run) = (true, batch);
        Ok(())
    }

    fn wait_elsewhere(&self) {
        let state = &mut *spin_lock(&self.state);
        if std::mem::take(&mut state.has_started) {
            state.rare().behind_since = state.call.as_mut().and_then(|call| call.began.take());
        }
    }

    fn start_elsewhere(&self, begins_now: bool) {
        let mut state = spin_lock(&self.state);
        if let Some(breaker) = self.breaker()
            && (!std::mem::replace(&mut state.has_started, true) || begins_now)
        {
            state.time_from_now(breaker);
        }
    }

    fn refuse(&self) {
        let refusal = self.breaker().and_then(|it| it.refuse_if_open().err());
        let mut state = spin_lock(&self.state);
        (state.call, state.rare().refusal) = (None, refusal);
    }
}

impl State {
    fn rare(&mut self) -> &mut Rare {
        self.rare.get_or_insert_default()
    }

    /// Restarts the time of a call that is timed.
    #[inline]
    fn time_from_now(&mut self, breaker: &CircuitBreaker) {
        if let Some(call) = &mut self.call {
            let behind_since = self.rare.as_mut().and_then(|it| it.behind_since.take());
            let was_timed = call.began.or(behind_since);
            call.began = was_timed.map(|_| breaker.now());
        }
    }

    fn overdue_at(&self) -> Option<Instant> {
        let (began, (timeout, _)) = self.call?.began.zip(self.sent.timeout)?;
        began.checked_add(timeout).filter(|_| self.has_started)
    }
}

impl Drop for Admission {
    #[inline]
    fn drop(&mut self) {
        if let Some(rare) = &mut self.state.get_mut().rare
            && let Some((timer, executor)) = rare.alarm.take()
        {
            executor.cancel_timer(timer);
        }
        if self.state.get_mut().call.is_some() {
            self.settle(|| Outcome::Abandoned);
        }
    }
}
