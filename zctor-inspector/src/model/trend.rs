//! The history of a quantity over ten minutes, for the check of growth.

use std::collections::VecDeque;

/// The seconds of one step of a trend.
pub(crate) const STEP: f64 = 5.0;
const MINUTE: f64 = 60.0;
/// The number of steps that are kept.
const STEPS: usize = 121;

/// The lowest value of each step. A burst that is worked off leaves no trace in it.
#[derive(Debug, Default)]
pub(crate) struct Trend {
    steps: VecDeque<u64>,
    /// The number of the step that is still open, and its lowest value.
    open: Option<(u64, u64)>,
    latest: u64,
}

impl Trend {
    pub(crate) fn note(&mut self, now: f64, value: u64) {
        let number = (now / STEP) as u64;
        let (open, lowest) = self.open.unwrap_or((number, value));
        // If frames are rarer than steps, the steps between them repeat the last value.
        for _ in 0..number.saturating_sub(open).min(STEPS as u64) {
            if self.steps.len() == STEPS {
                self.steps.pop_front();
            }
            self.steps.push_back(lowest);
        }
        self.open = Some((
            number,
            if number > open {
                value
            } else {
                lowest.min(value)
            },
        ));
        self.latest = value;
    }

    pub(crate) fn latest(&self) -> u64 {
        self.latest
    }

    /// Returns the closed steps, the newest first.
    pub(crate) fn backwards(&self) -> impl Iterator<Item = u64> + Clone {
        self.steps.iter().rev().copied()
    }

    /// Returns the change within the last minute, or 0 while the inspector has `recorded` for fewer
    /// seconds. A quantity that is younger than a minute has grown from 0.
    pub(crate) fn growth(&self, recorded: f64) -> i64 {
        if recorded < MINUTE {
            return 0;
        }
        let earlier = self.backwards().nth((MINUTE / STEP) as usize - 1);
        self.latest.wrapping_sub(earlier.unwrap_or(0)).cast_signed()
    }
}
