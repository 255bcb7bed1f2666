//! Decides whether another node commits to another copy of the store.
//!
//! A former primary, or a copy for staging, has the rows of the nodes that were running, and their
//! fences stand still there as if those nodes had died. No read of that copy can tell the difference.
//! The nodes themselves can: each says how far it has committed, and the roster must show that.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use crate::backend::seen::Watermark;
use crate::base::ids::{CommitNumber, IdClock, NodeId, ProcessId};

/// A node whose fence is gone can still learn the outcome of this many commits.
const LATE_ANSWERS: i64 = 2;

/// A node that can commit does so several times in this time.
const STALLED: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Finding {
    /// The roster shows the node's last commit.
    Here,
    /// The roster lacks it, and later marks must show why.
    Doubtful,
    /// The node commits nowhere: it was taken over, or has lost its database.
    Stalled,
    Elsewhere,
}

/// The claim of a node that its copy is the real store.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Rank {
    /// PostgreSQL's count of the promotions that have led to this copy.
    pub(super) timeline: Option<i64>,
    /// The number of nodes that run actors on this copy.
    pub(super) hosts: u64,
    /// The first clock of the node's fence, which is about the time at which it joined.
    pub(super) joined_at: IdClock,
    pub(super) node: NodeId,
    /// PostgreSQL's system identifier, if the server tells it.
    pub(super) system: Option<i64>,
}

impl Rank {
    /// Returns true if the node's copy is a standby that was promoted, and the other node's is the
    /// former primary. Ask this only about nodes that have shared a roster, because a copy for staging
    /// has a later timeline too.
    pub(super) fn is_promoted_over(&self, other: &Rank) -> bool {
        // The timelines decide if an identifier is unknown. Both nodes must come to the same result.
        let is_foreign =
            matches!((self.system, other.system), (Some(own), Some(other)) if own != other);
        !is_foreign
            && matches!((self.timeline, other.timeline), (Some(own), Some(other)) if own > other)
    }

    /// Returns true if this node keeps serving, when the timelines do not decide.
    pub(super) fn outweighs(&self, other: &Rank) -> bool {
        let weight = |rank: &Rank| (rank.hosts, Reverse((rank.joined_at, rank.node)));
        weight(self) > weight(other)
    }
}

/// The marks of one fence that the roster has lacked.
struct Missing {
    latest: Watermark,
    changed_at: Instant,
    /// The number in the second mark, which was taken after the roster had lacked the first.
    second: Option<CommitNumber>,
}

/// By process.
#[derive(Default)]
pub(super) struct Copies(HashMap<ProcessId, Missing>);

impl Copies {
    /// `shown` is the number of the mark's fence in a roster that was read after the mark was taken.
    pub(super) fn judge(
        &mut self,
        process: ProcessId,
        mark: Watermark,
        shown: Option<CommitNumber>,
        now: Instant,
    ) -> Finding {
        let known = self.0.remove(&process);
        if shown >= Some(mark.number) {
            return Finding::Here;
        }
        let known = known.filter(|known| known.latest.node == mark.node);
        let unchanged = known.as_ref().filter(|known| known.latest == mark);
        let missing = Missing {
            latest: mark,
            changed_at: unchanged.map_or(now, |known| known.changed_at),
            second: known.map(|known| known.second.unwrap_or(mark.number)),
        };
        let finding = if now.saturating_duration_since(missing.changed_at) >= STALLED {
            Finding::Stalled
        } else if mark.number
            > missing
                .second
                .unwrap_or(mark.number)
                .raised_by(LATE_ANSWERS)
        {
            Finding::Elsewhere
        } else {
            Finding::Doubtful
        };
        self.0.insert(process, missing);
        finding
    }

    /// Forgets the processes that no longer answer.
    pub(super) fn retain(&mut self, answers: impl Fn(ProcessId) -> bool) {
        self.0.retain(|process, _| answers(*process));
    }
}

#[cfg(test)]
mod tests {
    use zctor::sim::Sim;

    use super::Finding::*;
    use super::*;

    /// Judges a node's numbers, a second apart, against a roster that always shows `shown`.
    fn findings<const N: usize>(numbers: [i64; N], shown: Option<i64>) -> [Finding; N] {
        let (mut copies, mut now) = (Copies::default(), Sim::new(0).system().now());
        numbers.map(CommitNumber).map(|number| {
            now += Duration::from_secs(1);
            copies.judge(
                ProcessId(1),
                Watermark {
                    node: NodeId(7),
                    number,
                },
                shown.map(CommitNumber),
                now,
            )
        })
    }

    #[test]
    fn timelines_of_two_systems_decide_nothing() {
        let rank = |timeline, system| Rank {
            timeline: Some(timeline),
            hosts: 1,
            joined_at: IdClock::default(),
            node: NodeId(7),
            system,
        };
        let is_promoted = |system| rank(2, Some(1)).is_promoted_over(&rank(1, system));
        assert_eq!(
            [Some(1), Some(2), None].map(is_promoted),
            [true, false, true]
        );
    }

    #[test]
    fn node_that_keeps_committing_beyond_the_roster_is_elsewhere() {
        let expected = [Here, Doubtful, Doubtful, Elsewhere];
        assert_eq!(findings([5, 8, 11, 14], Some(5)), expected);
        assert_eq!(findings([8, 11, 14], None), expected[1..]);
    }

    #[test]
    fn node_that_was_revoked_in_the_middle_of_its_commits_is_not_elsewhere() {
        let expected = [Doubtful, Doubtful, Doubtful, Doubtful, Stalled];
        assert_eq!(findings([5, 900, 902, 902, 902], None), expected);
    }
}
