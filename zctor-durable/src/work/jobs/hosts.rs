//! [`Hosts`]: the other nodes that run a worker, and whether they obey claims.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::backend::jobs::NodeSet;
use crate::base::ids::{NodeId, ProcessId};
use crate::base::time::WallTime;
use crate::engine::tenure::{KindShards, Pin};

/// The lowest bits in the ID of a process that obeys claims. Earlier releases choose all bits at random. If one of
/// them hits these, a job may run on two nodes at the same time, and still has one outcome.
const TAG: i64 = 0x6a_6f62;
const TAG_BITS: i64 = 0xff_ffff;

#[cfg_attr(not(feature = "postgres"), allow(dead_code))]
impl ProcessId {
    pub(crate) fn obeying_claims(random: i64) -> ProcessId {
        ProcessId(random & !TAG_BITS | TAG)
    }

    pub(crate) fn obeys_claims(self) -> bool {
        self.0 & TAG_BITS == TAG
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Hosts {
    pub(crate) others: Vec<NodeId>,
    /// The name of a node that runs the worker or still has some of its shards, and ignores claims.
    pub(crate) outdated: Option<String>,
}

impl Hosts {
    /// Returns true if a node may take the jobs of all shards.
    pub(super) fn share_jobs(&self) -> bool {
        self.outdated.is_none()
    }

    /// Keeps a shard of this node, if it could otherwise go to a node that ignores claims.
    pub(super) fn pin(&self, owned: &KindShards, shard: u8) -> Option<Pin> {
        self.outdated
            .as_ref()
            .and_then(|_| owned.tenure(shard)?.pin())
    }

    /// Returns the other nodes that could take a job from this one.
    pub(super) fn rivals(&self) -> impl Iterator<Item = NodeSet> {
        let others = self.others.iter().filter(|_| self.share_jobs());
        others.copied().map(set_of)
    }

    /// Adds a node to those on which a job has failed. After all nodes, the next round begins.
    pub(super) fn add_failure(&self, failed: NodeSet, node: NodeId) -> NodeSet {
        let own = set_of(node);
        if self.rivals().all(|other| failed.includes(other)) {
            own
        } else {
            NodeSet(failed.0 | own.0)
        }
    }
}

pub(super) fn set_of(node: NodeId) -> NodeSet {
    let id = node.0.unsigned_abs();
    NodeSet(1 << (id % 31) | 1 << (31 + id / 31 % 31))
}

/// The kinds that this process has seen on nodes that ignore claims.
#[derive(Default)]
pub(super) struct OutdatedHosts {
    /// The time of the first roster without such a node. None while the last roster has one, however old that
    /// roster is, because a slow database can delay the next read.
    gone_at: BTreeMap<Arc<str>, Option<WallTime>>,
}

impl OutdatedHosts {
    pub(super) fn update(&mut self, now: WallTime, kinds: impl Iterator<Item = Arc<str>>) {
        for gone_at in self.gone_at.values_mut() {
            gone_at.get_or_insert(now);
        }
        self.gone_at.extend(kinds.map(|kind| (kind, None)));
    }

    /// Returns true if such a node may have run a job that was sent at this time.
    pub(super) fn may_have_run(&self, kind: &str, sent_at: WallTime) -> bool {
        // The margin is for the sender's clock.
        let gone_at = self.gone_at.get(kind);
        gone_at.is_some_and(|gone_at| gone_at.is_none_or(|at| sent_at <= at + 1_000))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outdated_node_may_run_jobs_until_a_roster_lacks_it() {
        let mut hosts = OutdatedHosts::default();
        hosts.update(WallTime(0), std::iter::once("Mail".into()));
        assert!(hosts.may_have_run("Mail", WallTime(5_000)));
        assert!(!hosts.may_have_run("Export", WallTime(0)));
        for now in [8_000, 20_000] {
            hosts.update(WallTime(now), std::iter::empty());
            assert!(hosts.may_have_run("Mail", WallTime(5_000)));
            assert!(!hosts.may_have_run("Mail", WallTime(10_000)));
        }
    }
}
