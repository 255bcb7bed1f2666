//! The messages that a rate limit has admitted, and whose handlers have not started. It is pure: callers
//! pass the time.
//!
//! Without this, a stalled actor would collect admitted messages, and then call its provider with all of
//! them together. So the backlog has a capacity, and while it is full the limiter's *clock* stands still: no
//! permit accrues, and each reserved permit moves back by the length of the stall. Senders keep their order
//! and their spacing, and none of them waits for another sender, whose future might never be polled again.

use std::time::{Duration, Instant};

#[derive(Debug)]
pub(crate) struct Backlog {
    capacity: u32,
    /// The number of messages, which can exceed a capacity that was lowered.
    unstarted: u32,
    /// The time for which the clock still runs after the backlog has filled. Otherwise the normal delay between a
    /// message's admission and its handler would be considered a stall, and lower the rate.
    grace: Duration,
    /// The time at which the clock stops. None while a slot is free.
    stops_at: Option<Instant>,
    /// The total time for which the clock has stood still.
    lost: Duration,
    /// The last permit that was used in spite of the current stall, and the time of its use.
    bypass: Option<(Instant, Instant)>,
}

impl Backlog {
    pub(crate) fn new(capacity: u32, grace: Duration) -> Backlog {
        Backlog {
            capacity,
            unstarted: 0,
            grace,
            stops_at: None,
            lost: Duration::ZERO,
            bypass: None,
        }
    }

    /// Returns the time on the limiter's clock.
    pub(crate) fn clock(&self, now: Instant) -> Instant {
        let now = self.stops_at.map_or(now, |stop| stop.min(now));
        now.checked_sub(self.lost).unwrap_or(now)
    }

    pub(crate) fn is_full(&self) -> bool {
        self.unstarted >= self.capacity
    }

    /// Returns true if the clock stands still.
    pub(crate) fn is_stalled(&self, now: Instant) -> bool {
        self.stops_at.is_some_and(|stop| stop <= now)
    }

    /// Stops the clock now, because a permit is due and has no slot. So the next permit does not become due
    /// beside it, and cannot overtake it.
    pub(crate) fn stall(&mut self, now: Instant) {
        self.stops_at = self.stops_at.map(|stop| stop.min(now));
    }

    /// Returns the time at which a permit is due for a sender that does not wait for the end of a stall. Such
    /// senders keep their distance from one another, while the clock falls further behind their permits.
    pub(crate) fn due_despite_stall(&self, permit: Instant, now: Instant) -> Instant {
        let (from, at) = self.bypass.unwrap_or((self.clock(now), now));
        at + permit.saturating_duration_since(from)
    }

    pub(crate) fn note_bypass(&mut self, permit: Instant, now: Instant) {
        if self.is_stalled(now) {
            self.bypass = Some((permit, now));
        }
    }

    /// Takes a slot, which must be free.
    pub(crate) fn enter(&mut self, now: Instant) {
        self.unstarted += 1;
        self.update_clock(now);
    }

    /// Frees a slot. The time matters only if the backlog was full.
    pub(crate) fn leave(&mut self, now: impl FnOnce() -> Instant) {
        self.unstarted -= 1;
        if self.stops_at.is_some() {
            self.update_clock(now());
        }
    }

    pub(crate) fn resize(&mut self, capacity: u32, grace: Duration, now: Instant) {
        (self.capacity, self.grace, self.bypass) = (capacity, grace, None);
        self.update_clock(now);
    }

    fn update_clock(&mut self, now: Instant) {
        if self.is_full() {
            self.stops_at.get_or_insert(now + self.grace);
        } else if let Some(stop) = self.stops_at.take() {
            self.bypass = None;
            self.lost += now.saturating_duration_since(stop);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    #[test]
    fn clock_loses_only_the_time_of_a_full_backlog_beyond_its_grace() {
        let (mut backlog, start) = (Backlog::new(2, 10 * MS), Instant::now());
        backlog.enter(start);
        assert_eq!(backlog.clock(start + 50 * MS), start + 50 * MS);
        backlog.enter(start + 50 * MS);
        backlog.leave(|| start + 59 * MS);
        assert_eq!(backlog.clock(start + 70 * MS), start + 70 * MS);

        backlog.enter(start + 70 * MS);
        assert_eq!(backlog.clock(start + 500 * MS), start + 80 * MS);
        backlog.leave(|| start + 500 * MS);
        assert_eq!(backlog.clock(start + 505 * MS), start + 85 * MS);
    }
}
