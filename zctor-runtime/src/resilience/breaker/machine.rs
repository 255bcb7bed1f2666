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
//! it. So it holds its place for the recovery time at most, and then another call is tried beside
//! it. Its own outcome still counts, however late: otherwise calls that always take longer than the
//! recovery time would never close the breaker.

use std::time::Instant;

use crate::resilience::breaker::settings::{BreakerSettings, Window};
use crate::resilience::breaker::state::{BreakerMetrics, CircuitChange, CircuitOpen, CircuitState};
use crate::resilience::breaker::window::{CallWindow, Tally};

/// The outcome of a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outcome {
    Success,
    Failure,
    /// Neither: the call was cancelled, or its error says nothing of the called service.
    Ignored,
}

/// A call that was let through.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[must_use]
pub(crate) struct Admitted {
    term: u64,
    began: Instant,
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
}

#[derive(Debug)]
enum State {
    Closed(Closed),
    /// Open until then. None: until it is closed by hand.
    Open(Option<Instant>),
    HalfOpen {
        /// The start times of the trials that hold a place.
        trying: Vec<Instant>,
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
        }
    }

    /// Lets a call through, or refuses it.
    pub(crate) fn admit(&mut self, now: Instant) -> Result<Admitted, CircuitOpen> {
        self.refuse_if_open(now)?;
        if let State::Open(_) = self.state {
            self.enter(State::HalfOpen {
                trying: Vec::new(),
                succeeded: 0,
            });
        }
        let settings = &self.settings;
        if let State::HalfOpen { trying, succeeded } = &mut self.state {
            // The successes are fewer than those that close it.
            let places = settings.trials.min(settings.successes - *succeeded) as usize;
            if trying.len() >= places {
                trying.retain(|began| now.saturating_duration_since(*began) < settings.recovery);
            }
            if trying.len() >= places {
                self.counts.rejected += 1;
                return Err(CircuitOpen { retry_after: None });
            }
            trying.push(now);
        }
        Ok(Admitted {
            term: self.term,
            began: now,
        })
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

    /// Counts the outcome of a call that was let through.
    pub(crate) fn settle(&mut self, call: Admitted, outcome: Outcome, now: Instant) {
        let took = now.saturating_duration_since(call.began);
        let slow =
            outcome != Outcome::Ignored && self.settings.slow.is_some_and(|limit| took >= limit);
        match outcome {
            Outcome::Success => self.counts.succeeded += 1,
            Outcome::Failure => self.counts.failed += 1,
            Outcome::Ignored => self.counts.ignored += 1,
        }
        self.counts.slow += u64::from(slow);
        if call.term != self.term {
            return;
        }
        let failed = outcome == Outcome::Failure;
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
            State::HalfOpen { trying, succeeded } => {
                // A trial that took too long has lost its place to another call.
                if let Some(place) = trying.iter().position(|began| *began == call.began) {
                    trying.swap_remove(place);
                }
                match outcome {
                    Outcome::Ignored => {}
                    _ if failed || slow => self.open(now),
                    _ => {
                        *succeeded += 1;
                        if *succeeded >= self.settings.successes {
                            self.enter(closed(&self.settings));
                        }
                    }
                }
            }
            // No call is let through in this term.
            State::Open(_) => {}
        }
    }

    fn open(&mut self, now: Instant) {
        // A recovery beyond the range of the clock lasts until the breaker is closed by hand.
        self.enter(State::Open(now.checked_add(self.settings.recovery)));
    }

    /// Opens the breaker until it is closed by hand.
    pub(crate) fn force_open(&mut self) {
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
        && (reached(tally.failures, settings.rate)
            || settings.slow.is_some() && reached(tally.slow, settings.slow_rate))
}

#[cfg(test)]
#[path = "machine_tests.rs"]
mod tests;
