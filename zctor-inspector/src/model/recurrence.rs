//! Turns events, such as crashes and failed requests, into conditions with a beginning and an end.

use std::collections::VecDeque;
use std::rc::Rc;

/// The fewest frames with failures that make a condition. A single burst is only an event.
const OCCASIONS: usize = 3;
/// The fewest failures in a window whose share is considered.
const FAILURES: u64 = 5;

/// The time of a frame, and the time scales of the checks. All are seconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock {
    pub(crate) now: f64,
    /// The time over which shares are taken: 10 s, unless frames are rare.
    pub(crate) window: f64,
    /// The time after which a handler, a message or a mailbox is considered stuck.
    pub(crate) stuck_after: f64,
}

impl Clock {
    /// Returns the time for which events are remembered.
    fn memory(self) -> f64 {
        self.window * 6.0
    }

    /// Returns true if `count` events between `first` and `last` are likely to continue. Rare events
    /// get more time than frequent ones, so that a problem does not vanish between two of them.
    pub(crate) fn expects_more(self, first: f64, last: f64, count: usize) -> bool {
        let gap = (last - first) / count.saturating_sub(1).max(1) as f64;
        self.now - last <= (gap * 4.0).min(self.memory()).max(self.stuck_after)
    }
}

/// The frames of the last minute in which something happened, each with a count.
#[derive(Debug, Default)]
pub(crate) struct Recurrence(VecDeque<(f64, u64)>);

impl Recurrence {
    /// Adds the count of a frame, and forgets old frames.
    pub(crate) fn note(&mut self, clock: Clock, count: u64) {
        let is_old = |(at, _): &mut (f64, u64)| clock.now - *at > clock.memory();
        while self.0.pop_front_if(is_old).is_some() {}
        match self.0.back_mut() {
            _ if count == 0 => {}
            Some((at, sum)) if *at == clock.now => *sum += count,
            _ => self.0.push_back((clock.now, count)),
        }
    }

    pub(crate) fn first(&self) -> Option<f64> {
        self.0.front().map(|(at, _)| *at)
    }

    pub(crate) fn last(&self) -> Option<f64> {
        self.0.back().map(|(at, _)| *at)
    }

    pub(crate) fn total(&self) -> u64 {
        self.0.iter().map(|(_, count)| count).sum()
    }

    /// Returns the sum and the number of frames within the window.
    pub(crate) fn lately(&self, clock: Clock) -> (u64, usize) {
        let recent = self.0.iter().rev();
        recent
            .take_while(|(at, _)| clock.now - at < clock.window)
            .fold((0, 0), |(sum, frames), (_, count)| {
                (sum + count, frames + 1)
            })
    }

    pub(crate) fn is_ongoing(&self, clock: Clock) -> bool {
        match (self.first(), self.last()) {
            (Some(first), Some(last)) => clock.expects_more(first, last, self.0.len()),
            _ => false,
        }
    }
}

/// The share of requests that fail, and the time since which it has been too high.
#[derive(Debug, Default)]
pub(crate) struct Share {
    failed: Recurrence,
    /// All requests since the first failure that is remembered.
    all: Recurrence,
    /// The number of consecutive frames, among those with requests, in which every request failed.
    run: usize,
    /// The first frame of the present series of failures.
    began: f64,
    /// The share in the last window that had requests.
    pub(crate) value: f64,
    pub(crate) high_since: Option<f64>,
}

impl Share {
    /// Adds the counts of a frame. The share becomes high at `limit` and stays high down to half of
    /// it, so that a share near the limit does not flap.
    pub(crate) fn note(&mut self, clock: Clock, failed: u64, all: u64, limit: f64) {
        if failed > 0 && self.run == 0 && self.failed.lately(clock).0 == 0 {
            self.began = clock.now;
        }
        self.failed.note(clock, failed);
        if self.failed.first().is_none() {
            *self = Share::default();
            return;
        }
        // A request that times out is counted in a later frame than the one in which it began.
        self.all.note(clock, all.max(failed));
        if all.max(failed) > 0 {
            self.run = if failed >= all { self.run + 1 } else { 0 };
        }
        let ((failures, occasions), (requests, _)) =
            (self.failed.lately(clock), self.all.lately(clock));
        if requests > 0 {
            self.value = failures as f64 / requests as f64;
        }
        if self.high_since.is_some() {
            let lasts = self.value >= limit / 2.0 && self.failed.is_ongoing(clock);
            self.high_since = self.high_since.filter(|_| lasts);
        } else if failed > 0 && self.value >= limit {
            // With little traffic a window never has enough failures, but each request fails.
            let is_frequent = failures >= FAILURES && occasions >= OCCASIONS;
            self.high_since = (is_frequent || self.run >= OCCASIONS).then_some(self.began);
        }
    }

    /// Returns the number of failures in the window.
    pub(crate) fn failures(&self, clock: Clock) -> u64 {
        self.failed.lately(clock).0
    }
}

/// The text of an error that is quoted in a headline. Errors often differ only in an id or a
/// duration, so the first text stays while similar ones keep coming.
#[derive(Debug, Default)]
pub(crate) struct Quote(Option<(Rc<str>, f64)>);

impl Quote {
    /// Notes an occurrence of an error. Returns true if `text` is like the one that is quoted now.
    pub(crate) fn offer(&mut self, clock: Clock, text: &str) -> bool {
        fn letters(text: &str) -> impl Iterator<Item = char> {
            text.chars().filter(|letter| !letter.is_ascii_digit())
        }
        match &mut self.0 {
            Some((kept, seen_at)) if letters(kept).eq(letters(text)) => {
                if clock.now - *seen_at > clock.memory() {
                    *kept = text.into();
                }
                *seen_at = clock.now;
            }
            Some((_, seen_at)) if clock.now - *seen_at <= clock.window => return false,
            _ => self.0 = Some((text.into(), clock.now)),
        }
        true
    }

    pub(crate) fn text(&self) -> Option<&str> {
        self.0.as_ref().map(|(text, _)| &**text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn clock(second: usize) -> Clock {
        Clock {
            now: second as f64,
            window: 10.0,
            stuck_after: 5.0,
        }
    }

    /// Returns the seconds, of 300, in which the share is high. `frame` gives failed and all requests.
    fn high_seconds(frame: impl Fn(usize) -> (u64, u64)) -> Vec<usize> {
        let mut share = Share::default();
        let is_high = |second: &usize| {
            let (failed, all) = frame(*second);
            share.note(clock(*second), failed, all, 0.05);
            share.high_since.is_some()
        };
        (0..300).filter(is_high).collect()
    }

    #[test]
    fn share_is_high_from_the_third_bad_frame_until_shortly_after_the_last() {
        let seconds = high_seconds(|second| (if second < 200 { 50 } else { 0 }, 100));
        assert!(seconds.into_iter().eq(2..=204));
    }

    #[test]
    fn single_burst_and_low_share_are_not_high() {
        assert_eq!(
            high_seconds(|second| (5000 * u64::from(second == 9), 5000)),
            [0; 0]
        );
        assert_eq!(high_seconds(|_| (4, 100)), [0; 0]);
    }

    #[test]
    fn rare_requests_that_all_fail_stay_high_between_requests() {
        let seconds = high_seconds(|second| match second {
            200 => (0, 1),
            ..200 if second % 20 == 0 => (1, 1),
            _ => (0, 0),
        });
        assert!(seconds.into_iter().eq(40..200));
    }

    #[test]
    fn share_around_the_limit_does_not_flap() {
        let seconds = high_seconds(|second| (if second / 15 % 2 == 0 { 6 } else { 4 }, 100));
        assert!(seconds.into_iter().eq(2..300));
    }

    #[test]
    fn quote_stays_while_similar_errors_come() {
        let mut quote = Quote::default();
        for second in 0..100 {
            quote.offer(clock(second), &format!("order {second} is unknown"));
            quote.offer(clock(second), "the disk is full");
        }
        assert_eq!(quote.text(), Some("order 0 is unknown"));
        quote.offer(clock(110), "the disk is full");
        assert_eq!(quote.text(), Some("the disk is full"));
    }
}
