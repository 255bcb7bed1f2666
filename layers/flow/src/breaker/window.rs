//! A window over the latest calls, which counts those that failed or were slow.

use std::collections::VecDeque;

use zctor_executor::util::platform::Instant;
use zctor_runtime::internals::Window;

/// The numbers of calls of each kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Tally {
    pub(crate) calls: u64,
    pub(crate) failures: u64,
    pub(crate) slow: u64,
}

impl Tally {
    fn one(failed: bool, slow: bool) -> Tally {
        Tally {
            calls: 1,
            failures: u64::from(failed),
            slow: u64::from(slow),
        }
    }

    fn add(&mut self, other: Tally) {
        self.calls += other.calls;
        self.failures += other.failures;
        self.slow += other.slow;
    }

    fn remove(&mut self, other: Tally) {
        self.calls -= other.calls;
        self.failures -= other.failures;
        self.slow -= other.slow;
    }
}

#[derive(Debug)]
pub(crate) struct CallWindow {
    window: Window,
    sum: Tally,
    /// In a window of calls, for each call: it failed, it was slow.
    calls: VecDeque<(bool, bool)>,
    /// In a window of time, the counts of each step, which is a tenth of it.
    steps: VecDeque<Tally>,
    /// The start of the latest step.
    began: Option<Instant>,
}

const STEPS: usize = 10;

impl CallWindow {
    pub(crate) fn new(window: Window) -> CallWindow {
        CallWindow {
            window,
            sum: Tally::default(),
            calls: VecDeque::new(),
            steps: VecDeque::new(),
            began: None,
        }
    }

    /// Counts a call that has ended.
    pub(crate) fn add(&mut self, now: Instant, failed: bool, slow: bool) {
        self.move_to(now);
        self.sum.add(Tally::one(failed, slow));
        if let Window::Calls(most) = self.window {
            if self.calls.len() == most as usize
                && let Some((failed, slow)) = self.calls.pop_front()
            {
                self.sum.remove(Tally::one(failed, slow));
            }
            self.calls.push_back((failed, slow));
        } else if let Some(latest) = self.steps.back_mut() {
            latest.add(Tally::one(failed, slow));
        }
    }

    /// Returns the counts of the window at this time.
    pub(crate) fn tally(&mut self, now: Instant) -> Tally {
        self.move_to(now);
        self.sum
    }

    /// Removes the steps that are too old from a window of time.
    fn move_to(&mut self, now: Instant) {
        let Window::Time(time) = self.window else {
            return;
        };
        let step = time / STEPS as u32;
        let latest = self.began.get_or_insert(now);
        let passed = now.saturating_duration_since(*latest).as_nanos() / step.as_nanos();
        if self.steps.is_empty() || passed >= STEPS as u128 {
            self.steps.clear();
            self.steps.push_back(Tally::default());
            self.sum = Tally::default();
            *latest = now;
            return;
        }
        for _ in 0..passed {
            if self.steps.len() == STEPS
                && let Some(oldest) = self.steps.pop_front()
            {
                self.sum.remove(oldest);
            }
            self.steps.push_back(Tally::default());
            *latest += step;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn tally(calls: u64, failures: u64, slow: u64) -> Tally {
        Tally {
            calls,
            failures,
            slow,
        }
    }

    #[test]
    fn window_of_calls_counts_the_latest() {
        let now = Instant::now();
        let mut window = CallWindow::new(Window::Calls(3));
        assert_eq!(window.tally(now), tally(0, 0, 0));
        for (failed, slow, sum) in [
            (true, false, tally(1, 1, 0)),
            (true, true, tally(2, 2, 1)),
            (false, false, tally(3, 2, 1)),
            (false, false, tally(3, 1, 1)),
            (false, false, tally(3, 0, 0)),
        ] {
            window.add(now, failed, slow);
            assert_eq!(window.tally(now), sum);
        }
    }

    #[test]
    fn window_of_time_forgets_in_steps_of_a_tenth() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let mut window = CallWindow::new(Window::Time(Duration::from_millis(100)));
        window.add(at(0), true, false);
        window.add(at(9), false, false);
        window.add(at(10), true, true);
        window.add(at(95), false, false);
        assert_eq!(window.tally(at(99)), tally(4, 2, 1));
        assert_eq!(
            window.tally(at(100)),
            tally(2, 1, 1),
            "the first step is out"
        );
        assert_eq!(window.tally(at(110)), tally(1, 0, 0));
        assert_eq!(window.tally(at(189)), tally(1, 0, 0));
        assert_eq!(window.tally(at(190)), tally(0, 0, 0));
        window.add(at(10_000), true, false);
        assert_eq!(window.tally(at(10_000)), tally(1, 1, 0));
        assert_eq!(window.tally(at(11_000)), tally(0, 0, 0), "a long quiet");
    }

    #[test]
    fn random_calls_are_counted_as_by_a_list() {
        let start = Instant::now();
        let mut random = fastrand::Rng::with_seed(7);
        for window in [Window::Calls(7), Window::Time(Duration::from_millis(100))] {
            let mut calls = CallWindow::new(window);
            let mut all: Vec<(u64, bool, bool)> = Vec::new();
            let mut now = 0;
            for _ in 0..20_000 {
                now += if random.u8(..) == 0 {
                    random.u64(..300)
                } else {
                    random.u64(..4)
                };
                let call = (now, random.bool(), random.bool());
                calls.add(start + Duration::from_millis(now), call.1, call.2);
                all.push(call);
                let kept: Vec<_> = match window {
                    Window::Calls(most) => all.iter().rev().take(most as usize).collect(),
                    // The window's steps begin where it was begun anew, so the
                    // list can only say what is at least and at most in it.
                    Window::Time(_) => {
                        let sum = calls.tally(start + Duration::from_millis(now));
                        let within = |ms: u64| {
                            all.iter()
                                .rev()
                                .take_while(|call| call.0 + ms > now)
                                .count() as u64
                        };
                        assert!(
                            within(90) <= sum.calls && sum.calls <= within(100),
                            "{sum:?}"
                        );
                        continue;
                    }
                };
                let expected = tally(
                    kept.len() as u64,
                    kept.iter().filter(|call| call.1).count() as u64,
                    kept.iter().filter(|call| call.2).count() as u64,
                );
                assert_eq!(calls.tally(start), expected);
            }
        }
    }
}
