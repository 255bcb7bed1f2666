//! The state machine of a circuit breaker. It is pure: callers pass the time.
//!
//! ```text
//!            too many failures                 recovery is over, a call comes
//! closed ─────────────────────────▶ open ─────────────────────────────────▶ half-open
//!    ▲                               ▲  one of the calls that are tried fails   │  │
//!    │                               └──────────────────────────────────────────┘  │
//!    └───────────────────── enough of them have succeeded ─────────────────────────┘
//! ```
//!
//! Each change of state begins a new *term*. The outcome of a call counts only in the term in which
//! the call was let through: the failures of calls that were running when the breaker opened do not
//! open it again after its recovery.
//!
//! A trial (a call let through in the half-open state) may never end, if its caller hangs or forgets
//! it. So it holds its slot for the recovery time at most, and then another call is tried beside
//! it. Its own outcome still counts, however late: otherwise calls that always take longer than the
//! recovery time would never close the breaker.

use std::num::NonZeroUsize;
use std::time::Duration;

use zctor_executor::util::platform::Instant;
use zctor_runtime::internals::Window;
use zctor_runtime::{BreakerSettings, CircuitChange, CircuitOpen, CircuitState};

use crate::breaker::state::BreakerMetrics;
use crate::breaker::window::{CallWindow, Tally};

/// The outcome of a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outcome {
    Success,
    Failure,
    /// Neither: its error says nothing of the called service.
    Ignored,
    /// The caller has left. That is ignored too, unless the call is slow by now.
    Abandoned,
}

/// A call that was let through.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[must_use]
pub(crate) struct Admitted {
    pub(crate) term: u64,
    /// The start of the time by which the call is judged. None if that time does not matter, which saves the clock.
    pub(crate) began: Option<Instant>,
    trial: Option<Trial>,
    /// It was counted as ignored when its caller left.
    is_abandoned: bool,
}

/// Identifies the mailbox of one of the actors that use a breaker.
pub(crate) type Queue = NonZeroUsize;

/// A trial slot that is taken.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Trial {
    since: Instant,
    stage: TrialStep,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TrialStep {
    /// It takes the slot only from the other calls in this queue, so a stalled actor does not keep a shared breaker
    /// from trying the service through another.
    Queued(Queue),
    Running,
    /// It still runs, but has left its slot to another call.
    Abandoned,
}

impl Admitted {
    pub(crate) fn new(term: u64, began: Option<Instant>) -> Admitted {
        Admitted {
            term,
            began,
            trial: None,
            is_abandoned: false,
        }
    }

    #[inline]
    pub(crate) fn is_trial(&self) -> bool {
        self.trial.is_some()
    }
}

/// The last run of one actor's handler that had a good outcome, and the last that had a bad one.
#[derive(Debug, Default)]
pub(crate) struct LastRuns {
    good: Option<u64>,
    bad: Option<u64>,
}

#[derive(Debug)]
pub(crate) struct BreakerMachine {
    settings: BreakerSettings,
    state: State,
    term: u64,
    /// Without the state and the window, which [`metrics`](BreakerMachine::metrics) adds.
    counts: BreakerMetrics,
    /// The change of the last step, until the listeners are told.
    changed: Option<CircuitChange>,
    /// The time of the last failed or slow call that still counts.
    failed_at: Option<Instant>,
    /// The start of the last recovery time. None if the breaker was opened by hand.
    opened_at: Option<Instant>,
}

#[derive(Debug)]
enum State {
    Closed(Closed),
    /// Open until then. None: until it is closed by hand.
    Open(Option<Instant>),
    HalfOpen {
        trying: Vec<Trial>,
        succeeded: u32,
    },
}

#[derive(Debug)]
enum Closed {
    /// Counts failures in a row.
    Row(u32),
    Window(Window, CallWindow),
}

impl BreakerMachine {
    /// Makes a closed breaker from settings that were checked.
    pub(crate) fn new(settings: BreakerSettings) -> BreakerMachine {
        BreakerMachine {
            settings,
            state: closed(&settings),
            term: 0,
            counts: BreakerMetrics::NONE,
            changed: None,
            failed_at: None,
            opened_at: None,
        }
    }

    /// Changes to settings that were checked, and keeps the state. Changing the window resets the counts.
    pub(crate) fn configure(&mut self, settings: BreakerSettings) {
        let old = std::mem::replace(&mut self.settings, settings);
        match &mut self.state {
            State::Closed(_) if old.window != settings.window => self.state = closed(&settings),
            State::Closed(_) => {}
            State::Open(until) => {
                *until = self
                    .opened_at
                    .and_then(|opened| opened.checked_add(settings.recovery));
            }
            // `succeeded` must stay below the new `successes`. Otherwise `trial_slots` would admit no trial, and
            // the breaker could never close.
            State::HalfOpen { succeeded, .. } => {
                *succeeded = (settings.successes - 1).min(*succeeded)
            }
        }
    }

    /// Lets a call start, or refuses it.
    pub(crate) fn admit(&mut self, now: Instant) -> Result<Admitted, CircuitOpen> {
        self.admit_to(None, now)
    }

    /// Like [`admit`](Self::admit), for a call that was counted when its caller left it in a queue.
    pub(crate) fn admit_abandoned(&mut self, now: Instant) -> Result<Admitted, CircuitOpen> {
        let rejected = self.counts.rejected;
        let admitted = self.admit(now);
        self.counts.rejected = rejected;
        admitted.map(|call| Admitted {
            is_abandoned: true,
            ..call
        })
    }

    /// Like [`admit`](Self::admit), for a call that may first wait in a `queue`.
    pub(crate) fn admit_to(
        &mut self,
        queue: Option<Queue>,
        now: Instant,
    ) -> Result<Admitted, CircuitOpen> {
        self.refuse_if_open(now)?;
        if let State::Open(_) = self.state {
            self.enter(State::HalfOpen {
                trying: Vec::new(),
                succeeded: 0,
            });
        }
        if !self.would_admit(queue, now) {
            self.counts.rejected += 1;
            return Err(CircuitOpen { retry_after: None });
        }
        let mut call = Admitted::new(self.term, Some(now));
        if let State::HalfOpen { trying, .. } = &mut self.state {
            let stage = queue.map_or(TrialStep::Running, TrialStep::Queued);
            call.trial = Some(Trial { since: now, stage });
            trying.retain(|it| now.saturating_duration_since(it.since) < self.settings.recovery);
            trying.extend(call.trial);
        }
        Ok(call)
    }

    /// Refuses a call while the breaker is open. A call that is not refused is not let through yet:
    /// that is for [`admit`](Self::admit).
    pub(crate) fn refuse_if_open(&mut self, now: Instant) -> Result<(), CircuitOpen> {
        match self.state {
            State::Open(until) if until.is_none_or(|until| now < until) => {
                self.counts.rejected += 1;
                let retry_after = until.map(|until| until - now);
                Err(CircuitOpen { retry_after })
            }
            _ => Ok(()),
        }
    }

    /// Lets a call start that has waited in its `queue`, or refuses it.
    pub(crate) fn confirm(
        &mut self,
        mut call: Admitted,
        queue: Queue,
        now: Instant,
    ) -> Result<Admitted, CircuitOpen> {
        if call.term != self.term {
            call = self.admit_to(Some(queue), now)?;
        }
        self.free_slot(call);
        self.admit(now)
    }

    /// Counts a running call as ignored, because its caller has left. Its outcome can still change the state, so
    /// [`settle`](Self::settle) the returned call.
    ///
    /// Each trial slot is given up for one such call at a time. Otherwise impatient callers would start any number of
    /// trials.
    pub(crate) fn abandon(&mut self, mut call: Admitted) -> Admitted {
        self.count(call, Outcome::Abandoned);
        call.is_abandoned = true;
        if let State::HalfOpen { trying, .. } = &mut self.state
            && call.term == self.term
            && trying
                .iter()
                .filter(|it| it.stage == TrialStep::Abandoned)
                .count()
                < self.settings.trials as usize
            && let Some(trial) = trying.iter_mut().find(|it| Some(**it) == call.trial)
        {
            trial.stage = TrialStep::Abandoned;
            call.trial = Some(*trial);
        }
        call
    }

    /// Counts a call once.
    fn count(&mut self, call: Admitted, outcome: Outcome) {
        match outcome {
            _ if call.is_abandoned => {}
            Outcome::Success => self.counts.succeeded += 1,
            Outcome::Failure => self.counts.failed += 1,
            Outcome::Ignored | Outcome::Abandoned => self.counts.ignored += 1,
        }
    }

    fn free_slot(&mut self, call: Admitted) {
        // A trial that took too long has lost its slot to another call.
        if let State::HalfOpen { trying, .. } = &mut self.state
            && call.term == self.term
            && let Some(slot) = trying.iter().position(|it| Some(*it) == call.trial)
        {
            trying.swap_remove(slot);
        }
    }

    /// Returns true if [`admit_to`](Self::admit_to) would let a call through.
    pub(crate) fn would_admit(&self, queue: Option<Queue>, now: Instant) -> bool {
        match &self.state {
            State::Closed(_) => true,
            State::Open(until) => until.is_some_and(|until| until <= now),
            State::HalfOpen { trying, succeeded } => {
                let is_in_the_way = |trial: &&Trial| {
                    (trial.stage == TrialStep::Running
                        || Some(trial.stage) == queue.map(TrialStep::Queued))
                        && now.saturating_duration_since(trial.since) < self.settings.recovery
                };
                trying.iter().filter(is_in_the_way).count() < self.trial_slots(*succeeded)
            }
        }
    }

    fn trial_slots(&self, succeeded: u32) -> usize {
        // The subtraction cannot overflow, because the breaker closes when `succeeded` reaches `successes`.
        self.settings
            .trials
            .min(self.settings.successes - succeeded) as usize
    }

    /// Returns true if calls can be slow, so that their time matters.
    pub(super) fn times_calls(&self) -> bool {
        self.settings.slow.is_some()
    }

    /// Returns the time from which a call is slow.
    pub(crate) fn slow_at(&self, call: Admitted) -> Option<Instant> {
        call.began?.checked_add(self.settings.slow?)
    }

    /// Returns how much longer this breaker must be kept, because a new one would act differently. Failures
    /// are kept for the recovery time or the window, and an open state for a recovery time beyond its end.
    pub(crate) fn matters_for(&self, now: Instant) -> Duration {
        let recovery = self.settings.recovery;
        let (since, lasts) = match (&self.state, self.settings.window) {
            (State::Open(until), _) => (Some(until.unwrap_or(now)), recovery),
            (State::HalfOpen { .. }, _) => (self.failed_at, recovery.saturating_mul(2)),
            (State::Closed(_), Some(Window::Time(window))) => (self.failed_at, window),
            (State::Closed(_), _) => (self.failed_at, recovery),
        };
        let Some(since) = since else {
            return Duration::ZERO;
        };
        let lasts = lasts.saturating_add(since.saturating_duration_since(now));
        lasts.saturating_sub(now.saturating_duration_since(since))
    }

    /// Returns the outcome to [`settle`](Self::settle) for a call that shares one `run` of a handler with others, as the
    /// asks of a batch do. A run counts as one bad call at most, and as one successful trial at most.
    pub(crate) fn outcome_in_run(
        &self,
        call: Admitted,
        outcome: Outcome,
        run: u64,
        last: &mut LastRuns,
        now: Instant,
    ) -> Outcome {
        let last = match outcome {
            _ if self.is_bad(call, outcome, now) => &mut last.bad,
            Outcome::Success if self.state() == CircuitState::HalfOpen => &mut last.good,
            _ => return outcome,
        };
        if last.replace(run) == Some(run) {
            Outcome::Ignored
        } else {
            outcome
        }
    }

    pub(crate) fn is_bad(&self, call: Admitted, outcome: Outcome, now: Instant) -> bool {
        outcome == Outcome::Failure || self.is_slow(call, outcome, now)
    }

    fn is_slow(&self, call: Admitted, outcome: Outcome, now: Instant) -> bool {
        outcome != Outcome::Ignored && self.slow_at(call).is_some_and(|at| now >= at)
    }

    /// Counts a success that is not slow and returns true, if the breaker has been closed since it admitted the call.
    /// That is the most common step, and only a window needs the time for it. Otherwise returns false, and counts nothing.
    #[inline]
    pub(crate) fn settle_timely_success(
        &mut self,
        call: Admitted,
        now: impl FnOnce() -> Instant,
    ) -> bool {
        match &mut self.state {
            _ if call.term != self.term => return false,
            State::Closed(Closed::Row(row)) => {
                *row = 0;
                self.count(call, Outcome::Success);
            }
            State::Closed(_) => self.settle(call, Outcome::Success, now()),
            _ => return false,
        }
        true
    }

    /// Counts the outcome of a call that was let through.
    pub(crate) fn settle(&mut self, call: Admitted, mut outcome: Outcome, now: Instant) {
        let slow = self.is_slow(call, outcome, now);
        self.count(call, outcome);
        self.free_slot(call);
        self.counts.slow += u64::from(slow);
        if call.term != self.term {
            return;
        }
        if outcome == Outcome::Abandoned && !slow {
            outcome = Outcome::Ignored;
        }
        let failed = outcome == Outcome::Failure;
        if failed || slow {
            self.failed_at = Some(now);
        }
        match &mut self.state {
            State::Closed(_) if outcome == Outcome::Ignored => {}
            State::Closed(Closed::Row(row)) => {
                *row = if failed || slow { *row + 1 } else { 0 };
                if *row >= self.settings.failures {
                    self.open(now);
                }
            }
            State::Closed(Closed::Window(window, calls)) => {
                calls.add(now, failed, slow);
                let tally = calls.tally(now);
                if reaches_threshold(&self.settings, *window, tally) {
                    self.open(now);
                }
            }
            State::HalfOpen { succeeded, .. } => match outcome {
                Outcome::Ignored => {}
                _ if failed || slow => self.open(now),
                _ => {
                    *succeeded += 1;
                    if *succeeded >= self.settings.successes {
                        self.enter(closed(&self.settings));
                    }
                }
            },
            // No call is let through in this term.
            State::Open(_) => {}
        }
    }

    fn open(&mut self, now: Instant) {
        self.opened_at = Some(now);
        // A recovery beyond the range of the clock lasts until the breaker is closed by hand.
        self.enter(State::Open(now.checked_add(self.settings.recovery)));
    }

    /// Opens the breaker until it is closed by hand.
    pub(crate) fn force_open(&mut self) {
        self.opened_at = None;
        self.enter(State::Open(None));
    }

    /// Closes the breaker, and begins to count anew.
    pub(crate) fn force_close(&mut self) {
        self.enter(closed(&self.settings));
    }

    fn enter(&mut self, state: State) {
        let from = self.state();
        self.state = state;
        self.term += 1;
        let to = self.state();
        self.failed_at = self.failed_at.filter(|_| to != CircuitState::Closed);
        if from != to {
            self.counts.opened += u64::from(to == CircuitState::Open);
            self.changed = Some(CircuitChange { from, to });
        }
    }

    pub(crate) fn state(&self) -> CircuitState {
        match self.state {
            State::Closed(_) => CircuitState::Closed,
            State::Open(_) => CircuitState::Open,
            State::HalfOpen { .. } => CircuitState::HalfOpen,
        }
    }

    /// Returns the term if the breaker is closed. It then admits each call, and that changes nothing.
    pub(super) fn closed_term(&self) -> Option<u64> {
        matches!(self.state, State::Closed(_)).then_some(self.term)
    }

    /// Returns the term if the breaker is *calm*: a success then changes nothing but its count, however long it has taken.
    pub(super) fn calm_term(&self) -> Option<u64> {
        let is_calm = matches!(self.state, State::Closed(Closed::Row(0))) && !self.times_calls();
        is_calm.then_some(self.term)
    }

    /// Returns the state that a call would find.
    pub(crate) fn state_at(&self, now: Instant) -> CircuitState {
        match self.state {
            State::Open(Some(until)) if until <= now => CircuitState::HalfOpen,
            _ => self.state(),
        }
    }

    /// Takes the change of the last step.
    pub(crate) fn take_change(&mut self) -> Option<CircuitChange> {
        self.changed.take()
    }

    pub(crate) fn metrics(&mut self, now: Instant) -> BreakerMetrics {
        let (window_calls, window_failures) = match &mut self.state {
            State::Closed(Closed::Row(row)) => (u64::from(*row), u64::from(*row)),
            State::Closed(Closed::Window(_, calls)) => {
                let tally = calls.tally(now);
                (tally.calls, tally.failures)
            }
            _ => (0, 0),
        };
        BreakerMetrics {
            state: self.state(),
            window_calls,
            window_failures,
            ..self.counts
        }
    }
}

fn closed(settings: &BreakerSettings) -> State {
    State::Closed(match settings.window {
        None => Closed::Row(0),
        Some(window) => Closed::Window(window, CallWindow::new(window)),
    })
}

/// Returns true if a window has too many failures or slow calls.
fn reaches_threshold(settings: &BreakerSettings, window: Window, tally: Tally) -> bool {
    let reached = |part: u64, percent: u8| part * 100 >= u64::from(percent) * tally.calls;
    tally.calls >= settings.minimum_calls(window)
        && (reached(tally.failures, settings.failure_rate())
            || settings.slow.is_some() && reached(tally.slow, settings.slow_rate))
}

#[cfg(test)]
#[path = "machine_tests.rs"]
mod tests;
