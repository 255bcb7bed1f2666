//! Converts the deadlines of another node, whose clock is not ours.
//!
//! Each payload has the time at which it was sent. The smallest difference to the time of arrival
//! is the offset of the clocks plus the least latency. So an ask that was delayed on its way has
//! that much less time. An error is on the late side: no ask is dropped that is still awaited.

/// The estimate grows by this fraction of the time, so that it follows clocks that drift or jump.
const DRIFT: i128 = 64;

/// Times are microseconds.
#[derive(Default)]
pub(crate) struct ClockOffset {
    /// The best difference, and the time at which it was seen.
    best: Option<(i128, u64)>,
    current: i128,
}

impl ClockOffset {
    pub(crate) fn observe(&mut self, theirs: u64, now: u64) {
        let seen = i128::from(now) - i128::from(theirs);
        let aged = |(best, at): (i128, u64)| best + i128::from(now.saturating_sub(at)) / DRIFT;
        self.current = self.best.map_or(seen, aged).min(seen);
        if self.current == seen {
            self.best = Some((seen, now));
        }
    }

    pub(crate) fn ours(&self, theirs: u64) -> u64 {
        u64::try_from((i128::from(theirs) + self.current).max(0)).unwrap_or(u64::MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delayed_payload_hardly_moves_deadlines() {
        let mut offset = ClockOffset::default();
        offset.observe(1_000, 0);
        offset.observe(1_010, 640);
        assert_eq!(offset.ours(1_110), 120);
    }

    #[test]
    fn slower_clock_never_shortens_a_time_limit() {
        let mut offset = ClockOffset::default();
        for step in 0..1_000 {
            offset.observe(step * 990, step * 1_000);
            assert_eq!(offset.ours(step * 990 + 50), step * 1_000 + 50);
        }
    }
}
