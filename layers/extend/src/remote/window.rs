//! [`Window`]: the messages that a relay has passed on, and that its target has not finished. It is pure: callers
//! pass the time, and count the ends.
//!
//! The relay keeps each message until the target has begun it, so that it can pass it to another target. Only the
//! messages that the target has not looked at count toward the size of the window. A later message may have to release
//! those that it holds back or collects.

use std::collections::VecDeque;

use zctor_executor::util::platform::Instant;
use zctor_runtime::internals::{Mark, shrink};

use crate::cells::progress::Marks;
use crate::remote::pace::Pace;

/// A window takes no further message once those that the target has not looked at have this many bytes.
const MAX_BYTES: usize = 4 << 20;

pub(super) struct Entry<T> {
    pub(super) number: u64,
    pub(super) variant: usize,
    is_high: bool,
    bytes: usize,
    mark: Option<Mark>,
    /// None once the message has begun.
    pub(super) kept: Option<T>,
}

impl<T> Entry<T> {
    fn has_ended(&self) -> bool {
        self.mark >= Some(Mark::Handled)
    }
}

pub(super) struct Window<T> {
    /// Sorted by number. An entry that has ended stays while an older one is open, or until a sweep.
    entries: VecDeque<Entry<T>>,
    len: usize,
    /// The last numbers that were sent, and that have arrived.
    sent: u64,
    arrived: u64,
    /// The messages that the target has not looked at: ordinary ones, and those with high priority.
    unseen: [u64; 2],
    unseen_bytes: usize,
    /// The ordinary messages that `ready` holds.
    held: usize,
    /// The messages whose handlers have begun, and not ended.
    running: usize,
    /// The target has looked at all messages up to this number, and perhaps at more.
    seen_up_to: u64,
    is_sealed: bool,
    pace: Pace,
}

impl<T> Window<T> {
    pub(super) fn new(pace: Pace) -> Window<T> {
        Window {
            entries: VecDeque::new(),
            len: 0,
            sent: 0,
            arrived: 0,
            unseen: [0; 2],
            unseen_bytes: 0,
            held: 0,
            running: 0,
            seen_up_to: 0,
            is_sealed: false,
            pace,
        }
    }

    /// Returns the number of unfinished messages.
    pub(super) fn len(&self) -> usize {
        self.len
    }

    pub(super) fn held(&self) -> usize {
        self.held
    }

    /// Returns the number of the last message.
    pub(super) fn sent(&self) -> u64 {
        self.sent
    }

    pub(super) fn oldest(&self) -> Option<u64> {
        Some(self.entries.front()?.number)
    }

    /// Returns true if the handler of this message has begun, and not ended.
    pub(super) fn is_running(&self, number: u64) -> bool {
        let position = self.entries.binary_search_by_key(&number, |it| it.number);
        position.is_ok_and(|it| self.entries[it].mark == Some(Mark::Begun))
    }

    /// Returns the oldest message that the target has not looked at, unless a handler is known to run.
    pub(super) fn next_to_begin(&mut self) -> Option<&Entry<T>> {
        let first = self
            .entries
            .partition_point(|it| it.number <= self.seen_up_to);
        let next = self.entries.range(first..).find(|it| it.mark.is_none());
        self.seen_up_to = next.map_or(self.sent, |it| it.number - 1);
        next.filter(|_| self.running == 0)
    }

    pub(super) fn on_the_way(&self) -> u64 {
        self.sent - self.arrived
    }

    /// Returns true if the target will begin no further message.
    pub(super) fn is_sealed(&self) -> bool {
        self.is_sealed
    }

    /// Returns true if another message may be passed on. `room` is the number of free slots in the last report.
    pub(super) fn allows(&self, is_high: bool, room: u64) -> bool {
        let unseen = self.unseen[usize::from(is_high)];
        let has_bytes = self.unseen_bytes < MAX_BYTES || is_high && unseen == 0;
        unseen < self.pace.size(is_high) && has_bytes && (is_high || self.on_the_way() < room)
    }

    /// Adds a message. `now` is called only for the first message after a pause.
    pub(super) fn add(
        &mut self,
        (variant, is_high): (usize, bool),
        (kept, bytes): (T, usize),
        now: impl FnOnce() -> Instant,
    ) {
        self.sent += 1;
        if self.unseen == [0; 2] {
            self.pace.resume(self.sent, now());
        }
        self.unseen[usize::from(is_high)] += 1;
        self.unseen_bytes += bytes;
        self.len += 1;
        self.entries.push_back(Entry {
            number: self.sent,
            variant,
            is_high,
            bytes,
            mark: None,
            kept: Some(kept),
        });
    }

    /// Takes a report, and calls `each` for every message with a new mark. A mark never goes back, and a message ends
    /// only once, whatever a report says.
    pub(super) fn update(
        &mut self,
        marks: &Marks,
        now: Instant,
        mut each: impl FnMut(&mut Entry<T>, Mark),
    ) {
        self.arrived = marks.arrived.clamp(self.arrived, self.sent);
        self.is_sealed |= marks.is_sealed;
        let mut seen = 0;
        for run in &marks.runs {
            let first = self.entries.partition_point(|it| it.number < run.first);
            let entries = self.entries.range_mut(first..);
            for entry in entries.take_while(|it| it.number - run.first < run.count) {
                if entry.has_ended() || entry.mark >= Some(run.mark) {
                    continue;
                }
                let before = entry.mark.replace(run.mark);
                if before.is_none() {
                    seen += 1;
                    self.unseen[usize::from(entry.is_high)] -= 1;
                    self.unseen_bytes -= entry.bytes;
                }
                if !entry.is_high {
                    self.held += usize::from(run.mark == Mark::Held);
                    self.held -= usize::from(before == Some(Mark::Held));
                }
                self.running += usize::from(run.mark == Mark::Begun);
                self.running -= usize::from(before == Some(Mark::Begun));
                self.len -= usize::from(entry.has_ended());
                each(entry, run.mark);
            }
        }
        self.pace.add(seen, self.arrived, now);
        while self.entries.front().is_some_and(Entry::has_ended) {
            self.entries.pop_front();
        }
        if self.entries.len() > 2 * self.len {
            self.entries.retain(|it| !it.has_ended());
        }
        // A busy window is empty after many reports, and needs its memory again at once.
        if self.entries.capacity() as u64 / 4 > self.pace.size(true) {
            shrink::trim(&mut self.entries);
        }
    }

    /// Takes the unfinished messages, the oldest first.
    pub(super) fn take_rest(&mut self) -> impl Iterator<Item = Entry<T>> + use<T> {
        (self.len, self.held) = (0, 0);
        let entries = std::mem::take(&mut self.entries);
        entries.into_iter().filter(|it| !it.has_ended())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use crate::cells::progress::Run;

    use super::*;
    use crate::remote::pace::{MAX_SIZE, MIN_SIZE};

    const MS: Duration = Duration::from_millis(1);

    fn report(window: &mut Window<()>, runs: &[(Mark, u64, u64)], now: Instant) -> usize {
        let runs = runs
            .iter()
            .map(|&(mark, first, count)| Run { mark, first, count });
        let marks = Marks {
            arrived: u64::MAX,
            is_sealed: false,
            runs: runs.collect(),
        };
        let mut ends = 0;
        window.update(&marks, now, |it, _| ends += usize::from(it.has_ended()));
        ends
    }

    fn fill(window: &mut Window<()>, bytes: usize, now: Instant) -> usize {
        while window.allows(false, u64::MAX) {
            window.add((0, false), ((), bytes), || now);
        }
        window.len()
    }

    /// Fills the window, and lets the target finish `at_most` messages in each `step`. Returns the last filling.
    fn unfinished_after(steps: u32, step: Duration, at_most: u64, bytes: usize) -> u64 {
        let began = Instant::now();
        let (mut window, mut done, mut last) = (Window::new(Pace::new(None, began)), 0, 0);
        for now in (0..steps).map(|round| began + step * round) {
            last = fill(&mut window, bytes, now);
            report(&mut window, &[], now + step.min(MS));
            done += report(
                &mut window,
                &[(Mark::Handled, done + 1, at_most)],
                now + step,
            ) as u64;
        }
        last as u64
    }

    #[test]
    fn slow_target_gets_the_smallest_window_and_a_fast_one_the_largest() {
        assert_eq!(unfinished_after(50, 100 * MS, 1, 1), MIN_SIZE);
        assert_eq!(unfinished_after(50, MS, 1_000_000, 1), MAX_SIZE);
        assert!((20..=44).contains(&unfinished_after(200, MS, 1, 1)));
    }

    #[test]
    fn large_messages_get_a_window_of_few() {
        assert_eq!(unfinished_after(50, MS, 1_000_000, 1 << 20), 4);
        assert_eq!(unfinished_after(50, MS, 1_000_000, 8 << 20), 1);
    }

    #[test]
    fn held_message_leaves_the_window_and_pins_no_later_entries() {
        let now = Instant::now();
        let mut window = Window::new(Pace::new(Some(4), now));
        fill(&mut window, 1, now);
        report(&mut window, &[(Mark::Held, 1, 1)], now);
        for _ in 0..1000 {
            assert_eq!(fill(&mut window, 1, now), 5);
            report(&mut window, &[(Mark::Handled, 2, u64::MAX)], now);
        }
        assert_eq!((window.held(), window.entries.len()), (1, 1));
    }

    #[test]
    fn false_report_ends_each_message_once() {
        let now = Instant::now();
        let mut window = Window::new(Pace::new(None, now));
        fill(&mut window, 1, now);
        let runs = Mark::ALL.map(|mark| [(mark, 2, u64::MAX), (mark, u64::MAX, u64::MAX)]);
        assert_eq!(report(&mut window, &runs.concat().repeat(2), now), 3);
        assert_eq!(Vec::from_iter(window.take_rest().map(|it| it.number)), [1]);
    }
}
