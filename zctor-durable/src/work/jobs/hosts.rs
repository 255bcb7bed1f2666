//! [`Hosts`]: the other nodes that run a worker.

use crate::backend::jobs::NodeSet;
use crate::base::ids::{NodeId, ProcessId};

/// The lowest bits in the ID of each process, by which it tells the other nodes that it obeys the claims of jobs.
/// This is a stored format.
const TAG: i64 = 0x6a_6f62;
const TAG_BITS: i64 = 0xff_ffff;

#[cfg_attr(not(feature = "postgres"), allow(dead_code))]
impl ProcessId {
    pub(crate) fn obeying_claims(random: i64) -> ProcessId {
        ProcessId(random & !TAG_BITS | TAG)
    }
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Hosts(pub(crate) Vec<NodeId>);

impl Hosts {
    /// Returns the other nodes, each of which could take a job from this one.
    pub(super) fn rivals(&self) -> impl Iterator<Item = NodeSet> {
        self.0.iter().copied().map(set_of)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn process_id_ends_with_the_tag() {
        let process = ProcessId::obeying_claims(0x0123_4567_89ab_cdef);
        assert_eq!(process, ProcessId(0x0123_4567_896a_6f62));
    }
}
