//! [`Pace`]: the size of a relay's window. It is pure: callers pass the time.
//!
//! The loss of the target's node costs the window, so that should be small. But a target that is faster than the
//! network must not run dry. So the size is twice what the target has looked at in the last one or two *periods*.

use std::time::Duration;

use zctor_executor::util::platform::Instant;

pub(super) const MIN_SIZE: u64 = 4;
pub(super) const MAX_SIZE: u64 = 16_384;
/// The period is two round trips, but no shorter than this.
const MIN_PERIOD: Duration = Duration::from_millis(10);

pub(super) struct Pace {
    /// The messages that the target has looked at in the current period, and in the one before.
    counts: [u64; 2],
    since: Instant,
    round_trip: Option<Duration>,
    /// The number of a message whose arrival is timed, and the time at which it was sent.
    timed: Option<(u64, Instant)>,
    /// The capacity of the relay's own mailbox.
    capacity: u64,
}

impl Pace {
    pub(super) fn new(capacity: Option<usize>, now: Instant) -> Pace {
        Pace {
            counts: [0; 2],
            since: now,
            round_trip: None,
            timed: None,
            capacity: capacity.map_or(u64::MAX, |it| it as u64),
        }
    }

    /// Returns the size of the window. Messages with high priority have their own, and need no slot in a mailbox.
    pub(super) fn size(&self, is_high: bool) -> u64 {
        let size = (2 * (self.counts[0] + self.counts[1])).clamp(MIN_SIZE, MAX_SIZE);
        if is_high {
            size
        } else {
            size.min(self.capacity)
        }
    }

    /// Notes the first message after a pause.
    pub(super) fn resume(&mut self, number: u64, now: Instant) {
        self.advance(now);
        self.timed = Some((number, now));
    }

    /// Takes a report: the target has looked at `seen` more messages, and has all up to the number `arrived`.
    pub(super) fn add(&mut self, seen: u64, arrived: u64, now: Instant) {
        if let Some((_, sent)) = self.timed.take_if(|(number, _)| *number <= arrived) {
            let sample = now.saturating_duration_since(sent);
            self.round_trip = Some(self.round_trip.map_or(sample, |it| it.min(sample)));
        }
        self.advance(now);
        self.counts[0] += seen;
    }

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
