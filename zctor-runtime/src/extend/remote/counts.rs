//! [`Counts`]: a relay's record of a target on a node of version 0.1.5. Such a node reports only counts, so the relay
//! guesses which messages have ended, and takes none back. `numbers.rs` serves all later versions.

use std::collections::VecDeque;

use crate::cell::Core;
use crate::cell::ends::MessageEnd;
use crate::cell::remote::feed::News;
use crate::cell::remote::route_calls::{Intake, Progress};
use crate::extend::remote::pace::Pace;
use crate::metrics::failures::FailureKind;
use crate::util::platform::Instant;

/// The ends of messages that one report has brought.
#[derive(Debug, Default, PartialEq, Eq)]
struct Ends {
    handled: u64,
    failed: u64,
    skipped: u64,
    /// Dropped by the target's overflow policy, or replaced.
    dropped: u64,
    refused_asks: u64,
}

pub(super) struct Counts {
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
    pace: Pace,
}

impl Counts {
    pub(super) fn new(pace: Pace) -> Counts {
        Counts {
            runs: VecDeque::new(),
            len: 0,
            sent: 0,
            seen: 0,
            finished: 0,
            unseen_high: 0,
            last: Progress::default(),
            pace,
        }
    }

    /// Counts the ends that the target has reported.
    pub(super) fn read(&mut self, relay: &Core, news: News) {
        let variants = relay.variants();
        for loss in news.losses {
            let count = self.withdraw(loss.count, |it| variants[it].name() == loss.message);
            if count > 0 {
                relay.record_lost(loss.message, count, loss.kind, Some(&loss.reason));
            }
        }
        let now = relay.executor().now();
        let ends = self.update(news.progress, |it| variants[it].is_ask(), now);
        relay.count_remote_ends(ends.handled, ends.failed, ends.skipped, ends.dropped);
        (0..ends.refused_asks).for_each(|_| relay.count_end(None, MessageEnd::Returned));
        relay.set_own_waiting(self.len as usize);
    }

    /// Counts the unfinished messages as lost.
    pub(super) fn lose_rest(&mut self, relay: &Core, kind: FailureKind, reason: &str) {
        for (variant, count) in std::mem::take(&mut self.runs) {
            relay.count_unfinished(variant, count, kind, reason);
        }
        relay.set_own_waiting(0);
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
        let size = self.pace.size(is_high);
        let unseen = self.sent.saturating_sub(self.seen);
        match is_high {
            true => self.unseen_high.min(unseen) < size,
            false => unseen < size && self.on_the_way() < self.last.room,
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
            self.pace.resume(self.sent + 1, now());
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
    fn withdraw(&mut self, count: u64, is: impl Fn(usize) -> bool) -> u64 {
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

    /// Takes a report. The messages that an exit has dropped stay for `lose_rest`. No report
    /// can make the counts exceed the messages that were passed on.
    fn update(&mut self, mut new: Progress, is_ask: impl Fn(usize) -> bool, now: Instant) -> Ends {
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
        self.pace.add(seen, self.last.arrived, now);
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
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn losses_and_reports_in_any_order_leave_an_empty_window() {
        for losses_before in 0..=2 {
            let now = Instant::now();
            let mut window = Counts::new(Pace::new(None, now));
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
        let mut window = Counts::new(Pace::new(None, now));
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
