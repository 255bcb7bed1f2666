//! The time for which each member has been behind, for the health checks.
//!
//! A number of entries says little, because a busy follower is always some entries behind. So each
//! member has a *goal*, the last commit at some moment. When it reaches that goal it gets the next,
//! and its lag is the age of its goal.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use crate::types::MemberId;

#[derive(Default)]
pub(super) struct Progress {
    /// True if this member has had no leader with a majority for longer than an election takes.
    pub(super) has_lost_contact: bool,
    /// True if this replica leads, and entries have waited just as long for their commit.
    pub(super) has_stalled: bool,
    /// The members that stay behind. Only a leader knows of others than itself.
    pub(super) laggards: Vec<Laggard>,
    pub(super) commits: Option<Goal>,
    pub(super) applied: Option<Goal>,
    pub(super) members: BTreeMap<MemberId, Goal>,
}

#[derive(Clone)]
pub(super) struct Laggard {
    pub(super) node: String,
    pub(super) is_silent: bool,
    pub(super) entries: u64,
    pub(super) time: Duration,
}

pub(super) struct Goal {
    index: u64,
    set_at: Instant,
}

impl Goal {
    pub(super) fn new(index: u64, now: Instant) -> Goal {
        Goal { index, set_at: now }
    }

    /// Moves the goal to `next` if the index `reached` meets it, and returns the age of the goal.
    /// A member that does not answer has reached nothing.
    pub(super) fn pursue(&mut self, reached: Option<u64>, next: u64, now: Instant) -> Duration {
        if reached >= Some(self.index.min(next)) {
            *self = Goal::new(next, now);
        }
        now.saturating_duration_since(self.set_at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the longest lag in seconds, while the group commits 1,000 entries a second.
    fn longest_lag(reached: fn(u64) -> Option<u64>) -> u64 {
        let start = zctor::sim::Sim::new(0).system().now();
        let mut goal = Goal::new(0, start);
        let lags = (0..=60).map(|second| {
            let (committed, now) = (second * 1000, start + Duration::from_secs(second));
            goal.pursue(reached(committed), committed, now).as_secs()
        });
        lags.max().unwrap()
    }

    #[test]
    fn lag_grows_only_for_a_member_that_is_too_slow_or_silent() {
        assert_eq!(
            longest_lag(|committed| Some(committed.saturating_sub(900))),
            0
        );
        assert!(longest_lag(|committed| Some(committed / 2)) >= 15);
        assert_eq!(longest_lag(|_| None), 60);
    }
}
