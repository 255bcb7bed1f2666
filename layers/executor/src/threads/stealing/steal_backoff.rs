//! Decides when workers stop stealing for a moment.
//!
//! A steal moves actors to another core's cache. If handlers are short, that may take longer than
//! they do, so that two workers are slower than one. It depends on the program and on the machine, so
//! it is measured: at high message rates the thieves pause for one window now and then. The pause goes
//! on while more messages are handled in each window than were with steals.
//!
//! A pause covers only the workers that had a high rate in the last window. So workers steal
//! tasks behind a long handler after two windows, which last until the thief's timer has fired.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::Duration;

use crate::util::platform::Instant;

/// The least messages a second of a system that pauses, and of a worker that keeps its tasks meanwhile.
const HIGH_RATE: f64 = 1.5e6;
/// The time over which a rate is measured.
const WINDOW: Duration = Duration::from_micros(100);
const LONGEST_WINDOW: Duration = Duration::from_millis(20);
/// The weight that the best rate keeps at each measurement. A single window may have a time
/// without work, against which any pause would win.
const DECAY: f64 = 0.95;
/// A pause has up to 2^score windows; with a negative score 2^-score lie between two pauses.
const LEAST_SCORE: i32 = -8;
const FIRST_SCORE: i32 = -2;
const MOST_SCORE: i32 = 6;

/// The message rate of one worker.
#[derive(Default)]
pub(crate) struct MessageRate {
    /// Written by the worker. The other fields are written under the lock of the [`StealBackoff`].
    handled: AtomicU64,
    sampled: AtomicU64,
    is_high: AtomicBool,
}

impl MessageRate {
    pub(super) fn set_handled(&self, total: u64) {
        self.handled.store(total, Relaxed);
    }

    /// Returns the rate in the time that has `passed` since the last call.
    pub(super) fn sample(&self, passed: Duration) -> f64 {
        let handled = self.handled.load(Relaxed);
        let messages = handled.wrapping_sub(self.sampled.swap(handled, Relaxed));
        let rate = messages as f64 / passed.as_secs_f64();
        self.is_high.store(rate >= HIGH_RATE, Relaxed);
        rate
    }

    pub(super) fn is_high(&self) -> bool {
        self.is_high.load(Relaxed)
    }
}

#[derive(Clone, Copy)]
enum Phase {
    Stealing,
    /// Stealing, in the window before a pause.
    Measuring,
    Paused {
        windows: u32,
    },
}

pub(crate) struct StealBackoff {
    phase: Phase,
    /// The start and the end of the phase, or of the window of a pause.
    start: Instant,
    end: Instant,
    /// The best recent rate with steals.
    best: f64,
    /// Rises with each pause that was faster until its end, and falls with each other.
    score: i32,
}

impl StealBackoff {
    pub(super) fn new(now: Instant) -> StealBackoff {
        StealBackoff {
            phase: Phase::Stealing,
            start: now,
            end: now,
            best: 0.0,
            score: FIRST_SCORE,
        }
    }

    /// Called before a steal. Returns the time until which the thief pauses instead. `rate` returns the
    /// sum of the [samples](MessageRate::sample) of all workers.
    pub(super) fn pause_end(
        &mut self,
        now: Instant,
        rate: impl FnOnce(Duration) -> f64,
    ) -> Option<Instant> {
        if now > self.end {
            let passed = now - self.start;
            let rate = rate(passed);
            // Where timers are coarse a pause lasts longer, and so must be tried less often.
            let window = match self.phase {
                Phase::Paused { .. } if rate >= HIGH_RATE => passed.min(LONGEST_WINDOW),
                _ => WINDOW,
            };
            self.phase = self.next_phase(rate);
            self.start = now;
            self.end = match self.phase {
                Phase::Stealing => now + window * (1 << (-self.score).max(0)),
                Phase::Measuring | Phase::Paused { .. } => now + WINDOW,
            };
        }
        matches!(self.phase, Phase::Paused { .. }).then_some(self.end)
    }

    fn next_phase(&mut self, rate: f64) -> Phase {
        match self.phase {
            Phase::Stealing => Phase::Measuring,
            Phase::Measuring if rate < HIGH_RATE => Phase::Stealing,
            Phase::Measuring => {
                // Rare measurements decay more, or one fast window would prevent pauses for a second.
                let decay = DECAY.powi(1 - self.score.min(0));
                self.best = rate.max(self.best * decay);
                let windows = 1 << self.score.max(0);
                Phase::Paused { windows }
            }
            Phase::Paused { windows } if rate > self.best && windows > 1 => {
                let windows = windows - 1;
                Phase::Paused { windows }
            }
            Phase::Paused { .. } => {
                let step = if rate > self.best { 1 } else { -1 };
                self.score = (self.score + step).clamp(LEAST_SCORE, MOST_SCORE);
                Phase::Stealing
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns how many of `windows` are pauses. `rate` gets the number of a window and true in a
    /// pause, and returns millions of messages a second.
    fn pauses(backoff: &mut StealBackoff, windows: u32, rate: impl Fn(u32, bool) -> f64) -> usize {
        let (start, mut paused) = (backoff.start, false);
        let window = |&number: &u32| {
            let now = start + (WINDOW + Duration::from_nanos(1)) * number;
            paused = backoff
                .pause_end(now, |_| rate(number, paused) * 1e6)
                .is_some();
            paused
        };
        (1..=windows).filter(window).count()
    }

    fn steady(stealing: f64, pausing: f64) -> impl Fn(u32, bool) -> f64 {
        move |_, paused| if paused { pausing } else { stealing }
    }

    #[test]
    fn thieves_pause_while_that_is_faster() {
        let backoff = &mut StealBackoff::new(Instant::now());
        assert!(pauses(backoff, 10_000, steady(8.0, 13.0)) > 9_300);
        assert!(pauses(backoff, 10_000, steady(20.0, 7.0)) < 100);
        assert!(pauses(backoff, 10_000, steady(8.0, 13.0)) > 6_000);
    }

    #[test]
    fn coarse_timers_make_pauses_rare_that_do_not_pay() {
        let start = Instant::now();
        let (mut backoff, mut now) = (StealBackoff::new(start), start);
        let (mut paused, mut lost) = (false, Duration::ZERO);
        while now < start + Duration::from_secs(30) {
            let rate = |_| if paused { 7e6 } else { 20e6 };
            paused = backoff.pause_end(now, rate).is_some();
            let step = Duration::from_millis(if paused { 16 } else { 1 });
            now += step;
            lost += step * u32::from(paused);
        }
        assert!((16..300).contains(&lost.as_millis()), "{lost:?}");
    }

    #[test]
    fn fast_start_does_not_prevent_pauses_for_long() {
        let backoff = &mut StealBackoff::new(Instant::now());
        pauses(backoff, 10, steady(12.0, 6.0));
        assert!(pauses(backoff, 1_000, steady(2.0, 6.0)) > 700);
    }

    #[test]
    fn low_rates_cause_no_pause() {
        let backoff = &mut StealBackoff::new(Instant::now());
        assert_eq!(pauses(backoff, 10_000, steady(0.5, 1.0)), 0);
    }

    #[test]
    fn long_pause_ends_with_its_first_slow_window() {
        let backoff = &mut StealBackoff::new(Instant::now());
        pauses(backoff, 1_000, steady(8.0, 13.0));
        assert!(matches!(backoff.phase, Phase::Paused { windows: 2.. }));
        assert_eq!(pauses(backoff, 100, steady(0.1, 0.1)), 0);
    }

    #[test]
    fn single_slow_windows_do_not_count_against_steals() {
        let backoff = &mut StealBackoff::new(Instant::now());
        let rate = |window, paused| match (paused, window % 7) {
            (true, _) => 5.0,
            (false, 0..3) => 2.0,
            (false, _) => 10.0,
        };
        assert!(pauses(backoff, 10_000, rate) < 200);
    }

    #[test]
    fn worker_in_a_long_handler_has_no_high_rate() {
        let rate = MessageRate::default();
        rate.set_handled(1_000);
        assert!(rate.sample(WINDOW) > 9e6 && rate.is_high());
        assert!(rate.sample(WINDOW) < 1.0 && !rate.is_high());
    }
}
