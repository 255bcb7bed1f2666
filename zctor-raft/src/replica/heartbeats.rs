//! [`Throttle`]: a limit for the heartbeats that reach openraft during one sync.
//!
//! openraft keeps the answer to each until the sync ends, and each round of reads sends one.

use std::time::{Duration, Instant};

const BURST: u32 = 256;

#[derive(Default)]
pub(super) struct Throttle {
    sync: Option<u64>,
    passed: u32,
    passed_at: Option<Instant>,
}

impl Throttle {
    /// Admits a burst during `sync`, and then one in each `interval`, which prevents an election.
    pub(super) fn admits(&mut self, sync: Option<u64>, now: Instant, interval: Duration) -> bool {
        if sync.is_none() || sync != self.sync {
            (self.sync, self.passed) = (sync, 0);
        }
        if self.passed >= BURST && self.passed_at.is_some_and(|it| now < it + interval) {
            return false;
        }
        (self.passed, self.passed_at) = (self.passed.saturating_add(1), Some(now));
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stuck_sync_admits_a_burst_and_then_one_in_each_interval() {
        let (mut throttle, interval) = (Throttle::default(), Duration::from_secs(1));
        let start = zctor::sim::Sim::new(0).system().now();
        let mut admitted = |sync, now| {
            (0..1000)
                .filter(|_| throttle.admits(sync, now, interval))
                .count() as u32
        };
        assert_eq!(admitted(Some(1), start), BURST);
        assert_eq!(admitted(Some(1), start + interval), 1);
        assert_eq!(admitted(Some(2), start + interval), BURST);
        assert_eq!(admitted(None, start + interval), 1000);
    }
}
