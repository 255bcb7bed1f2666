//! Updates a member's [`Progress`](super::progress::Progress) from openraft's metrics.

use std::time::Instant;

use openraft::ServerState;
use zctor::extend::guard::lock;

use super::contact::{Answers, LOST_AFTER, WARN_AFTER};
use super::member::Member;
use super::progress::{Goal, Laggard};
use super::status::{Metrics, index_of};

/// The election timeouts for which a member may be behind, for example to restart.
const LAG_AFTER: u32 = 10;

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
