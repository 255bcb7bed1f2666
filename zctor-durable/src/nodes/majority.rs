//! Decides which nodes continue when some cannot reach one another.
//!
//! Every node computes this from the same rows, and ties are broken by a fixed order, so they agree.

use std::collections::BTreeSet;

use crate::base::ids::ProcessId;

pub(super) struct Peer<'a> {
    pub(super) process: ProcessId,
    /// True if it has or takes shards.
    pub(super) is_host: bool,
    /// The processes that it cannot reach.
    pub(super) unreached: &'a [ProcessId],
}

impl Peer<'_> {
    fn is_apart_from(&self, other: &Peer<'_>) -> bool {
        self.unreached.contains(&other.process) || other.unreached.contains(&self.process)
    }
}

/// Returns more than half of the processes, if so many all reach one another and one is a host.
pub(super) fn connected(peers: &[Peer<'_>]) -> Option<BTreeSet<ProcessId>> {
    let gaps = |peer: &Peer<'_>| {
        peers
            .iter()
            .filter(|other| peer.is_apart_from(other))
            .count()
    };
    let mut left = Vec::from_iter(peers.iter().map(|peer| (gaps(peer), peer)));
    // A node without shards goes first, so one that has stepped out stays the one to step out.
    let rank = |(gaps, peer): &(usize, &Peer<'_>)| (*gaps, !peer.is_host, peer.process);
    while let Some(worst) = (0..left.len()).max_by_key(|place| rank(&left[*place]))
        && left[worst].0 > 0
    {
        let (_, removed) = left.swap_remove(worst);
        for (gaps, peer) in &mut left {
            *gaps -= usize::from(peer.is_apart_from(removed));
        }
    }
    let is_enough = 2 * left.len() > peers.len() && left.iter().any(|(_, peer)| peer.is_host);
    is_enough.then(|| left.iter().map(|(_, peer)| peer.process).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The processes are numbered from 1. Those from `callers` on have no shards.
    fn majority(lists: &[&[i64]], callers: i64) -> Option<Vec<i64>> {
        let ids = |list: &[i64]| Vec::from_iter(list.iter().copied().map(ProcessId));
        let lists = Vec::from_iter(lists.iter().copied().map(ids));
        let peers = (1..).zip(&lists).map(|(process, unreached)| Peer {
            process: ProcessId(process),
            is_host: process < callers,
            unreached,
        });
        let group = connected(&Vec::from_iter(peers))?;
        Some(group.iter().map(|process| process.0).collect())
    }

    #[test]
    fn node_that_reaches_no_other_is_left_out() {
        assert_eq!(majority(&[&[2, 3], &[1], &[1]], 9), Some(vec![2, 3]));
    }

    #[test]
    fn one_broken_link_leaves_one_of_its_ends_out() {
        assert_eq!(majority(&[&[2], &[], &[]], 9), Some(vec![1, 3]));
    }

    #[test]
    fn half_of_the_nodes_or_only_callers_are_no_majority() {
        assert_eq!(majority(&[&[2], &[1]], 9), None);
        assert_eq!(majority(&[&[2, 3], &[1, 3], &[1, 2]], 9), None);
        assert_eq!(majority(&[&[2, 3], &[1], &[1]], 2), None);
    }
}
