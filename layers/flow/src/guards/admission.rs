//! [`Admission`]: the state of a tell at its guards, or of an ask that has met a failure, a timeout or a wait. Its sender and
//! its actor share it.

use std::sync::Arc;
use std::time::Duration;

use zctor_executor::Executor;
use zctor_executor::ticker::Mark;
use zctor_executor::timer_queue::TimerId;
use zctor_executor::util::lock::{SpinMutex, spin_lock};
use zctor_executor::util::platform::Instant;
use zctor_runtime::CircuitOpen;

use crate::breaker::CircuitBreaker;
use crate::breaker::machine::{Admitted, Outcome};
use crate::guards::of_actor::Row;

/// All that is known of an ask without an [`Admission`].
#[derive(Clone, Copy)]
#[repr(C)]
pub(crate) struct Facts {
    /// The term in which a closed breaker has admitted the call.
    pub(crate) term: u64,
    pub(crate) has_started: bool,
    /// The message has a slot in its actor's lane at the limit.
    pub(crate) has_slot: bool,
    /// A mark of `began`. While it is recent, the call may keep that time when it starts.
    pub(crate) mark: Option<Mark>,
    /// See [`Admitted::began`].
    pub(crate) began: Option<Instant>,
    sent: Sent,
}

impl Facts {
    #[inline]
    pub(crate) fn new(sent: Sent, has_slot: bool, mark: Option<Mark>) -> Facts {
        Facts {
            term: 0,
            has_started: false,
            has_slot,
            mark,
            began: None,
            sent,
        }
    }
}

pub(crate) struct Admission {
    pub(super) row: Arc<Row>,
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
    /// The breaker's term in which the call was counted as bad. An ask whose caller has left may still run after that.
    was_bad_in: Option<u64>,
    /// The run of a handler whose outcome the call shares with others.
    run: Option<u64>,
    has_slot: bool,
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
    pub(crate) fn new(row: Arc<Row>, facts: Facts) -> Arc<Admission> {
        let state = SpinMutex::new(State {
            call: row
                .breaker()
                .map(|_| Admitted::new(facts.term, facts.began)),
            sent: facts.sent,
            has_started: facts.has_started,
            has_slot: facts.has_slot,
            ..State::default()
        });
        Arc::new(Admission { row, state })
    }

    /// Returns the admission of a message without a reply. Its breaker refuses it while open, but never counts it as a call.
    pub(crate) fn of_tell(row: Arc<Row>) -> Arc<Admission> {
        let state = SpinMutex::default();
        Arc::new(Admission { row, state })
    }

    pub(crate) fn breaker(&self) -> Option<&CircuitBreaker> {
        self.row.breaker()
    }

    pub(crate) fn set_call(&self, call: Admitted) {
        spin_lock(&self.state).call = Some(call);
    }

    /// Drops a call that the breaker has counted as refused.
    pub(crate) fn forget_call(&self) {
        spin_lock(&self.state).call = None;
    }

    pub(crate) fn enter_backlog(&self, has_slot: bool) {
        spin_lock(&self.state).has_slot = has_slot;
    }

    pub(crate) fn has_started(&self) -> bool {
        spin_lock(&self.state).has_started
    }

    pub(crate) fn refusal(&self) -> Option<CircuitOpen> {
        spin_lock(&self.state).refusal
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
        spin_lock(&self.state).alarm = Some((timer, Arc::clone(executor)));
    }

    /// Judges a call whose caller has stopped waiting, and that will have no result: it was still queued, or its
    /// handler has dropped the reply. Its time says something of the service only if that has answered no call since.
    pub(crate) fn judge_silence(&self, now: Instant) -> Silence {
        let state = spin_lock(&self.state);
        // Under overload each ask gets its permit or its turn just before its timeout, and the service has no time to
        // answer. So a call is not to blame if it has had less of the timeout than the wait before it.
        let began = state.call.and_then(|it| it.began).or(state.behind_since);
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

    /// Counts the result of `outcome`, unless the call was counted before.
    pub(crate) fn settle(&self, outcome: impl FnOnce() -> Outcome) {
        let mut state = spin_lock(&self.state);
        let (call, run) = (state.call.take(), state.run);
        drop(state);
        if let Some((breaker, call)) = self.breaker().zip(call) {
            let outcome = outcome();
            breaker.step(|machine, now| {
                let is_repeated = machine.is_bad(call, outcome, now)
                    && spin_lock(&self.state).was_bad_in.replace(call.term) == Some(call.term);
                let outcome = if is_repeated {
                    Outcome::Ignored
                } else {
                    outcome
                };
                let last = &mut spin_lock(&self.row.last_runs);
                let in_run = run.map(|run| machine.outcome_in_run(call, outcome, run, last, now));
                machine.settle(call, in_run.unwrap_or(outcome), now);
            });
        }
    }

    /// Frees the message's slot at its limit.
    pub(crate) fn leave_backlog(&self) {
        let had_slot = std::mem::take(&mut spin_lock(&self.state).has_slot);
        if had_slot {
            self.row.free_slot();
        }
    }

    /// Times the call from now. The message frees its slot at its limit, even if the breaker
    /// refuses it.
    pub(crate) fn start(&self, batch: Option<u64>) -> Result<(), CircuitOpen> {
        self.leave_backlog();
        let mut state = spin_lock(&self.state);
        if let Some(breaker) = self.breaker() {
            if !state
                .call
                .is_some_and(|call| breaker.is_closed_in(call.term))
            {
                drop(state);
                breaker.step(|machine, now| {
                    let state = &mut *spin_lock(&self.state);
                    let confirmed = match state.call {
                        Some(call) => machine.confirm(call, self.row.queue(), now).map(Some),
                        None if state.has_caller_left => machine.admit_abandoned(now).map(Some),
                        // A message that was sent without a reply has no outcome, and so is no call.
                        None => machine.refuse_if_open(now).map(|()| None),
                    };
                    (state.call, state.refusal) = (confirmed.ok().flatten(), confirmed.err());
                    confirmed
                })?;
                state = spin_lock(&self.state);
            }
            state.time_from_now(breaker);
        }
        (state.has_started, state.run) = (true, batch);
        Ok(())
    }

    pub(crate) fn wait_elsewhere(&self) {
        let state = &mut *spin_lock(&self.state);
        if std::mem::take(&mut state.has_started) {
            state.behind_since = state.call.as_mut().and_then(|call| call.began.take());
        }
    }

    pub(crate) fn start_elsewhere(&self, begins_now: bool) {
        let mut state = spin_lock(&self.state);
        if let Some(breaker) = self.breaker()
            && (!std::mem::replace(&mut state.has_started, true) || begins_now)
        {
            state.time_from_now(breaker);
        }
    }

    pub(crate) fn refuse(&self) {
        let refusal = self.breaker().and_then(|it| it.refuse_if_open().err());
        let mut state = spin_lock(&self.state);
        (state.call, state.refusal) = (None, refusal);
    }
}

impl State {
    /// Restarts the time of a call that is timed.
    #[inline]
    fn time_from_now(&mut self, breaker: &CircuitBreaker) {
        if let Some(call) = &mut self.call {
            let was_timed = call.began.or(self.behind_since.take());
            call.began = was_timed.map(|_| breaker.now());
        }
    }

    fn overdue_at(&self) -> Option<Instant> {
        let (began, (timeout, _)) = self.call?.began.zip(self.sent.timeout)?;
        began.checked_add(timeout).filter(|_| self.has_started)
    }
}

impl Drop for Admission {
    fn drop(&mut self) {
        self.leave_backlog();
        if let Some((timer, executor)) = self.state.get_mut().alarm.take() {
            executor.cancel_timer(timer);
        }
        if self.state.get_mut().call.is_some() {
            self.settle(|| Outcome::Abandoned);
        }
    }
}
