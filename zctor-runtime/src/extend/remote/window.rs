//! [`Window`]: the messages that a relay has passed on, and that its target has not finished. It is pure: callers
//! pass the time.
//!
//! A crash of the target loses these messages, so the window should be small. But a target that is faster than the
//! network must not run dry. So the size follows the target's pace: it is twice what the target has begun in the
//! last one or two *periods*. Messages that the target holds back or collects are outside that limit, because a
//! later message may have to release them.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use crate::cell::route_calls::{Intake, Progress};

const MIN_SIZE: u64 = 4;
const MAX_SIZE: u64 = 16_384;
/// The period is two round trips, but no shorter than this.
const MIN_PERIOD: Duration = Duration::from_millis(10);

/// The ends of messages that one report has brought.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Ends {
    pub(super) handled: u64,
    pub(super) failed: u64,
    pub(super) skipped: u64,
    /// Dropped by the target's overflow policy, or replaced.
    pub(super) dropped: u64,
    pub(super) refused_asks: u64,
}

pub(super) struct Window {
    /// The variants of the unfinished messages, the oldest first, each with its number in a row. The target
    /// reports only counts, so the order decides which messages are considered finished.
    runs: VecDeque<(usize, u64)>,
    len: u64,
    /// The messages that were passed on, less those that are known not to arrive.
    sent: u64,
    /// The messages that the target has looked at, and those that it has finished.
    seen: u64,
    finished: u64,
    /// The messages with high priority that the target has not looked at. It takes them first.
    unseen_high: u64,
    last: Progress,
    max_size: u64,
    pace: Pace,
}

/// The messages that the target has begun in the current period, and in the one before.
struct Pace {
    counts: [u64; 2],
    since: Instant,
    round_trip: Option<Duration>,
    /// The number of a message whose arrival is timed, and the time at which it was sent.
    timed: Option<(u64, Instant)>,
}

impl Pace {
    fn advance(&mut self, now: Instant) {
        let period = self
            .round_trip
            .map_or(MIN_PERIOD, |it| MIN_PERIOD.max(2 * it));
        let age = now.saturating_duration_since(self.since);
        if age >= period {
            self.counts = [0, if age < 2 * period { self.counts[0] } else { 0 }];
            self.since = now;
        }
    }
}

impl Window {
    /// `capacity` is the capacity of the relay's own mailbox, and limits the window too.
    pub(super) fn new(capacity: Option<usize>, now: Instant) -> Window {
        Window {
            runs: VecDeque::new(),
            len: 0,
            sent: 0,
            seen: 0,
            finished: 0,
            unseen_high: 0,
            last: Progress::default(),
            max_size: capacity.map_or(MAX_SIZE, |it| MAX_SIZE.min(it as u64)),
            pace: Pace {
                counts: [0; 2],
                since: now,
                round_trip: None,
                timed: None,
            },
        }
    }

    /// Returns the number of unfinished messages.
    pub(super) fn len(&self) -> u64 {
        self.len
    }

    fn on_the_way(&self) -> u64 {
        self.sent.saturating_sub(self.last.arrived)
    }

    /// Returns true if another message may be passed on. Those with high priority have a separate window, and need
    /// no free slot.
    pub(super) fn allows(&self, is_high: bool) -> bool {
        let size = (2 * (self.pace.counts[0] + self.pace.counts[1])).max(MIN_SIZE);
        let unseen = self.sent.saturating_sub(self.seen);
        match is_high {
            true => self.unseen_high.min(unseen) < size.min(MAX_SIZE),
            false => unseen < size.min(self.max_size) && self.on_the_way() < self.last.room,
        }
    }

    /// Returns true if the target's mailbox is full of held messages, and no other message is on its way.
    pub(super) fn is_stalled(&self) -> bool {
        self.last.intake == Intake::Stalled && self.on_the_way() == 0
    }

    /// Adds a message. `now` is called only for the first message after a pause.
    pub(super) fn add(&mut self, variant: usize, is_high: bool, now: impl FnOnce() -> Instant) {
        if self.seen >= self.sent {
            self.unseen_high = 0;
            let now = now();
            self.pace.advance(now);
            self.pace.timed = Some((self.sent + 1, now));
        }
        self.sent += 1;
        self.unseen_high += u64::from(is_high);
        self.len += 1;
        match self.runs.back_mut() {
            Some((last, count)) if *last == variant => *count += 1,
            _ => self.runs.push_back((variant, 1)),
        }
    }

    /// Removes up to `count` of the messages that are on their way, because they will not arrive. It prefers the
    /// oldest for which `is` holds. Returns their number.
    pub(super) fn withdraw(&mut self, count: u64, is: impl Fn(usize) -> bool) -> u64 {
        let count = count.min(self.on_the_way()).min(self.len);
        let (mut left, mut arrived) = (count, self.len.saturating_sub(self.on_the_way()));
        for (variant, run) in &mut self.runs {
            let kept = arrived.min(*run);
            let part = if is(*variant) {
                left.min(*run - kept)
            } else {
                0
            };
            (*run, left, arrived) = (*run - part, left - part, arrived - kept);
        }
        // An earlier report may have been applied to the wrong variants.
        for (_, run) in self.runs.iter_mut().rev() {
            let part = left.min(*run);
            (*run, left) = (*run - part, left - part);
        }
        self.runs.retain(|(_, run)| *run > 0);
        (self.len, self.sent) = (self.len - count, self.sent - count);
        count
    }

    /// Takes a report. The messages that an exit has dropped stay for [`take_rest`](Window::take_rest). No report
    /// can make the counts exceed the messages that were passed on.
    pub(super) fn update(
        &mut self,
        mut new: Progress,
        is_ask: impl Fn(usize) -> bool,
        now: Instant,
    ) -> Ends {
        if new.intake == Intake::Ending {
            return Ends::default();
        }
        let last = self.last;
        let refused_asks = match new.refused_asks.saturating_sub(last.refused_asks) {
            0 => 0,
            count => self.withdraw(count, is_ask),
        };
        new.arrived = new.arrived.min(self.sent);
        // A deferred reply can fail long after its handler has finished.
        (new.failed, new.skipped) = (new.failed.min(new.arrived), new.skipped.min(new.arrived));
        self.last = new;
        self.note_seen(new.handled.saturating_sub(last.handled), now);

        let finished = new
            .arrived
            .saturating_sub(new.unfinished)
            .max(self.finished);
        let ended = (finished - self.finished).min(self.len);
        let dropped = new.dropped.saturating_sub(last.dropped).min(ended);
        let handled = ended - dropped;
        self.finished += ended;
        self.remove_oldest(ended);
        Ends {
            handled,
            failed: new.failed.saturating_sub(last.failed),
            skipped: new.skipped.saturating_sub(last.skipped),
            dropped,
            refused_asks,
        }
    }

    fn note_seen(&mut self, handled: u64, now: Instant) {
        let own = self.last.arrived.saturating_sub(self.seen);
        // If other senders keep the mailbox long, its length says nothing about these messages.
        let seen = own
            .checked_sub(self.last.unseen)
            .unwrap_or(handled.min(own));
        self.seen += seen;
        self.unseen_high = self.unseen_high.saturating_sub(seen);
        if let Some((_, sent)) = self
            .pace
            .timed
            .take_if(|(number, _)| *number <= self.last.arrived)
        {
            let sample = now.saturating_duration_since(sent);
            self.pace.round_trip = Some(self.pace.round_trip.map_or(sample, |it| it.min(sample)));
        }
        self.pace.advance(now);
        self.pace.counts[0] += seen;
    }

    fn remove_oldest(&mut self, mut count: u64) {
        self.len -= count;
        while count > 0
            && let Some((_, run)) = self.runs.front_mut()
        {
            let part = count.min(*run);
            (*run, count) = (*run - part, count - part);
            if *run == 0 {
                self.runs.pop_front();
            }
        }
    }

    /// Takes the unfinished messages, which are lost, as variants with their numbers.
    pub(super) fn take_rest(&mut self) -> VecDeque<(usize, u64)> {
        self.len = 0;
        std::mem::take(&mut self.runs)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    /// Fills the window, and lets the target finish `at_most` messages in each `step`. Returns the last filling.
    fn unfinished_after(steps: u32, step: Duration, at_most: u64) -> u64 {
        let began = Instant::now();
        let (mut window, mut done, mut longest) = (Window::new(None, began), 0, 0);
        window.update(
            Progress {
                room: u64::MAX,
                ..Progress::default()
            },
            |_| false,
            began,
        );
        for round in 0..steps {
            while window.allows(false) {
                window.add(0, false, || began + step * round);
            }
            longest = window.len();
            let report = |window: &Window, done| {
                let (arrived, left) = (window.sent, window.sent - done);
                Progress {
                    arrived,
                    unseen: left,
                    unfinished: left,
                    handled: done,
                    ..window.last
                }
            };
            window.update(
                report(&window, done),
                |_| false,
                began + step * round + step.min(MS),
            );
            done = window.sent.min(done + at_most);
            window.update(report(&window, done), |_| false, began + step * (round + 1));
        }
        longest
    }

    #[test]
    fn slow_target_gets_the_smallest_window_and_a_fast_one_the_largest() {
        assert_eq!(unfinished_after(50, 100 * MS, 1), MIN_SIZE);
        assert_eq!(unfinished_after(50, MS, 1_000_000), MAX_SIZE);
        assert!((20..=44).contains(&unfinished_after(200, MS, 1)));
    }

    #[test]
    fn losses_and_reports_in_any_order_leave_an_empty_window() {
        for losses_before in 0..=2 {
            let now = Instant::now();
            let mut window = Window::new(None, now);
            [1, 0, 1]
                .into_iter()
                .for_each(|variant| window.add(variant, false, || now));
            let mut lost = window.withdraw(losses_before, |variant| variant == 1);
            let report = Progress {
                arrived: 1,
                handled: 1,
                room: 9,
                ..Progress::default()
            };
            let ends = window.update(report, |_| false, now);
            lost += window.withdraw(2 - losses_before, |variant| variant == 1);
            assert_eq!(
                (lost, ends.handled, window.len(), window.on_the_way()),
                (2, 1, 0, 0)
            );
        }
    }

    #[test]
    fn false_report_ends_no_more_messages_than_were_sent() {
        let now = Instant::now();
        let mut window = Window::new(None, now);
        (0..3).for_each(|variant| window.add(variant, false, || now));
        let huge = Progress {
            arrived: u64::MAX,
            refused_asks: u64::MAX,
            handled: u64::MAX,
            ..Progress::default()
        };
        let ends = window.update(huge, |variant| variant == 1, now);
        assert_eq!((ends.refused_asks, ends.handled, window.len()), (3, 0, 0));
        assert_eq!(
            window.update(Progress::default(), |_| true, now),
            Ends::default()
        );
    }
}
