//! Decides whether the share of failed requests is too high, at any rate of requests.

use std::collections::VecDeque;

use super::recurrence::Clock;

/// The fewest frames with failures that make a condition. A single burst is only an event.
const OCCASIONS: usize = 3;
/// The fewest failures whose share within a window is considered.
const FAILURES: u64 = 5;
/// Failures that are too rare for a window are a condition only if they are at least this share.
const MOST: f64 = 0.5;
/// The seconds for which a failure is remembered.
const MEMORY: f64 = 900.0;

/// The share at which failures are a condition, and the fewest failures that are one.
#[derive(Clone, Copy)]
pub(crate) struct Rule {
    pub(crate) share: f64,
    pub(crate) failures: u64,
}

#[derive(Debug, Default)]
pub(crate) struct Share {
    /// The recent frames with failures, the oldest first.
    frames: VecDeque<Occasion>,
    /// The requests since the last of those frames.
    later_requests: u64,
    /// The share at the last failure, and the failures and seconds from which it was taken.
    pub(crate) value: f64,
    pub(crate) failures: u64,
    pub(crate) seconds: f64,
    pub(crate) high_since: Option<f64>,
}

#[derive(Debug)]
struct Occasion {
    at: f64,
    failed: u64,
    /// The requests of the frame, and those between it and the occasion before.
    requests: u64,
    earlier_requests: u64,
}

impl Share {
    /// Adds the counts of a frame. A high share stays high down to half of the rule's share, so that
    /// it does not flap near the limit.
    ///
    /// A request that times out is counted as a request in one frame and as a failure in another, so
    /// only sums over several frames are compared.
    pub(crate) fn note(&mut self, clock: Clock, failed: u64, requests: u64, rule: Rule) {
        if failed == 0 {
            self.later_requests += requests;
            self.high_since = self.high_since.filter(|_| !self.has_ended(clock));
            return;
        }
        let earlier_requests = std::mem::take(&mut self.later_requests);
        self.frames.push_back(Occasion {
            at: clock.now,
            failed,
            requests,
            earlier_requests,
        });
        self.forget(clock, rule);

        let first = &self.frames[0];
        let all = self.frames.iter();
        let requests: u64 = all
            .map(|frame| frame.requests + frame.earlier_requests)
            .sum();
        let requests = requests - first.earlier_requests;
        self.failures = self.frames.iter().map(|frame| frame.failed).sum();
        self.value = self.failures as f64 / requests.max(self.failures) as f64;
        self.seconds = (clock.now - first.at).max(clock.window);

        let is_high = if self.high_since.is_some() {
            self.value >= rule.share / 2.0
        } else {
            let is_frequent = self.seconds <= clock.window && self.failures >= FAILURES;
            let least = if is_frequent {
                rule.share
            } else {
                rule.share.max(MOST)
            };
            self.frames.len() >= OCCASIONS && self.failures >= rule.failures && self.value >= least
        };
        self.high_since = is_high.then(|| self.high_since.unwrap_or(first.at));
    }

    /// Returns the time of the last failure.
    pub(crate) fn last(&self) -> f64 {
        self.frames.back().map_or(0.0, |frame| frame.at)
    }

    /// Keeps the frames of the window, and older ones as long as the rule needs them.
    fn forget(&mut self, clock: Clock, rule: Rule) {
        let mut failures: u64 = self.frames.iter().map(|frame| frame.failed).sum();
        while let Some(oldest) = self.frames.front() {
            let age = clock.now - oldest.at;
            failures -= oldest.failed;
            let is_needed = self.frames.len() <= OCCASIONS || failures < rule.failures;
            if age < clock.window || (is_needed && age <= MEMORY) {
                break;
            }
            self.frames.pop_front();
        }
    }

    /// Returns true if so many requests have succeeded, or so much time has passed, that several more
    /// failures would have been expected.
    fn has_ended(&self, clock: Clock) -> bool {
        let (Some(first), Some(last)) = (self.frames.front(), self.frames.back()) else {
            return true;
        };
        let gap = (last.at - first.at) / (self.frames.len() - 1).max(1) as f64;
        let quiet = clock.now - last.at;
        quiet > clock.stuck_after
            && (self.later_requests as f64 * self.value >= 3.0 || quiet > (gap * 4.0).min(MEMORY))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::limits::{ERRORS, FAILURES};

    /// Returns the seconds, of 600, in which the share is high. `frame` gives failed and all requests.
    fn high_seconds(rule: Rule, frame: impl Fn(u64) -> (u64, u64)) -> Vec<u64> {
        let mut share = Share::default();
        let is_high = |second: &u64| {
            let (failed, all) = frame(*second);
            let clock = Clock {
                now: *second as f64,
                window: 10.0,
                stuck_after: 5.0,
            };
            share.note(clock, failed, all, rule);
            share.high_since.is_some()
        };
        (0..600).filter(is_high).collect()
    }

    #[track_caller]
    fn assert_high(seconds: std::ops::Range<u64>, frame: impl Fn(u64) -> (u64, u64)) {
        assert_eq!(high_seconds(FAILURES, frame), Vec::from_iter(seconds));
    }

    #[test]
    fn share_is_high_from_the_third_bad_frame_until_shortly_after_the_last() {
        assert_high(2..205, |second| (if second < 200 { 50 } else { 0 }, 100));
    }

    #[test]
    fn bursts_among_good_requests_and_a_low_share_are_not_high() {
        assert_high(0..0, |second| (5000 * u64::from(second % 30 == 9), 5000));
        assert_high(0..0, |_| (4, 100));
    }

    #[test]
    fn rare_requests_that_fail_stay_high_until_three_succeed() {
        assert_high(140..490, |second| match second % 70 {
            0 => (u64::from(second < 300), 1),
            _ => (0, 0),
        });
        assert_high(30..600, |second| {
            if second % 15 == 0 {
                (900, 1000)
            } else {
                (0, 0)
            }
        });
    }

    #[test]
    fn rare_timeouts_are_high_although_each_is_handled_in_another_frame() {
        assert_high(7..600, |second| {
            (u64::from(second % 3 == 1), u64::from(second % 3 == 0))
        });
    }

    #[test]
    fn share_around_the_limit_does_not_flap() {
        assert_high(2..600, |second| {
            (if second / 15 % 2 == 0 { 6 } else { 4 }, 100)
        });
    }

    #[test]
    fn few_declared_errors_in_a_row_are_not_high() {
        let errors = |count| {
            high_seconds(ERRORS, |second| {
                (u64::from(second < count), u64::from(second < count))
            })
        };
        assert!(errors(9).is_empty() && !errors(10).is_empty());
    }
}
