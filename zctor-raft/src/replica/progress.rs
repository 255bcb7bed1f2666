//! The time for which each member has been behind, for the health checks.
//!
//! A number of entries says little, because a busy follower is always some entries behind. So each
//! member has a *goal*, the last commit at some moment. When it reaches that goal it gets the next,
//! and its lag is the age of its goal.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use openraft::ServerState;
use zctor_cluster::__private::lock;

use super::contact::{Answers, LOST_AFTER, WARN_AFTER};
use super::member::Member;
use super::status::{Metrics, index_of};
use crate::types::MemberId;

/// The election timeouts for which a member may be behind, for example to restart.
const LAG_AFTER: u32 = 10;

#[derive(Default)]
pub(super) struct Progress {
    /// True if this member has had no leader with a majority for longer than an election takes.
    pub(super) has_lost_contact: bool,
    /// True if this replica leads, and entries have waited just as long for their commit.
    pub(super) has_stalled: bool,
    /// The members that stay behind. Only a leader knows of others than itself.
    pub(super) laggards: Vec<Laggard>,
    commits: Option<Goal>,
    applied: Option<Goal>,
    members: BTreeMap<MemberId, Goal>,
}

#[derive(Clone)]
pub(super) struct Laggard {
    pub(super) node: String,
    pub(super) is_silent: bool,
    pub(super) entries: u64,
    pub(super) time: Duration,
}

struct Goal {
    index: u64,
    set_at: Instant,
}

impl Goal {
    fn new(index: u64, now: Instant) -> Goal {
        Goal { index, set_at: now }
    }

    /// Moves the goal to `next` if the index `reached` meets it, and returns the age of the goal.
    /// A member that does not answer has reached nothing.
    fn pursue(&mut self, reached: Option<u64>, next: u64, now: Instant) -> Duration {
        if reached >= Some(self.index.min(next)) {
            *self = Goal::new(next, now);
        }
        now.saturating_duration_since(self.set_at)
    }
}

impl Member {
    pub(super) fn note_progress(&self, metrics: &Metrics, now: Instant) {
        let timeout = self.config.election_timeout;
        let committed = index_of(metrics.local_committed.max(metrics.cluster_committed));
        let leads = metrics.state == ServerState::Leader;
        let mut guard = lock(&self.progress);
        let progress = &mut *guard;

        let next_commit = (committed + 1).min(metrics.last_log_index.unwrap_or(0));
        progress.commits.take_if(|_| !leads);
        let commits = progress.commits.get_or_insert(Goal::new(0, now));
        let stall = commits.pursue(Some(committed), next_commit, now);
        progress.has_stalled = stall >= timeout * WARN_AFTER;

        progress.laggards.clear();
        let mut judge = |node: &str, goal: &mut Goal, index: u64, is_silent: bool| {
            let time = goal.pursue((!is_silent).then_some(index), committed, now);
            if time >= timeout * LAG_AFTER {
                progress.laggards.push(Laggard {
                    node: node.to_owned(),
                    is_silent,
                    entries: committed.saturating_sub(index),
                    time,
                });
            }
        };
        progress.applied.take_if(|_| !self.is_member(metrics));
        let applied = progress.applied.get_or_insert(Goal::new(0, now));
        judge(self.node(), applied, index_of(metrics.last_applied), false);

        let answers = Answers::of(metrics).of_members;
        let mut earlier = std::mem::take(&mut progress.members);
        for (id, matched) in metrics.replication.iter().flatten().filter(|_| leads) {
            let Some(node) = metrics.membership_config.get_node(id) else {
                continue;
            };
            let has_answered = (answers.get(id)).is_some_and(|at| now < *at + timeout * LOST_AFTER);
            let is_silent = *id != metrics.id && !has_answered;
            // The time of a node that was stopped on purpose counts from its return.
            if is_silent && self.peers.cluster().may_be_restarting(node) {
                continue;
            }
            let mut goal = earlier.remove(id).unwrap_or(Goal::new(committed, now));
            judge(node, &mut goal, index_of(*matched), is_silent);
            progress.members.insert(*id, goal);
        }
        // A leader can be behind with both its state and its disk.
        progress
            .laggards
            .sort_by(|one, other| one.node.cmp(&other.node));
        progress
            .laggards
            .dedup_by(|one, other| one.node == other.node);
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
