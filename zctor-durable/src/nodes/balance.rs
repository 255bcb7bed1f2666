//! Decides which shards of a kind a node claims, and how many it gives away.
//!
//! Nodes may see different hosts, and need not agree, because a claim that comes second is skipped.
//! The host with the fewest shards always deals the first free shard to itself, so none stays free.

use crate::ids::NodeId;

/// The most shards that a node releases at a time. Their keys pause until another node has claimed
/// them, and are then loaded again.
const STEP: usize = 8;

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct ShardPlan {
    pub(super) claims: Vec<u8>,
    pub(super) surplus: usize,
}

/// `owners` has the live owner of each shard. `hosts` are the nodes that can take shards, in order,
/// including `me`. The shards of other owners stay where they are.
pub(super) fn plan(me: NodeId, hosts: &[NodeId], owners: &[Option<NodeId>]) -> ShardPlan {
    let count = |host| owners.iter().filter(|owner| **owner == Some(host)).count();
    let mut counts = Vec::from_iter(hosts.iter().map(|host| (count(*host), *host)));
    let mut plan = ShardPlan::default();
    if !owners.contains(&None) {
        plan.surplus = surplus((count(me), me), &counts);
    }
    for (shard, _) in (0..=u8::MAX).zip(owners).filter(|(_, it)| it.is_none()) {
        if let Some((count, poorest)) = counts.iter_mut().min() {
            *count += 1;
            plan.claims.extend((*poorest == me).then_some(shard));
        }
    }
    plan
}

fn surplus(own: (usize, NodeId), counts: &[(usize, NodeId)]) -> usize {
    let (Some((fewest, _)), Some(richest)) = (counts.iter().min(), counts.iter().max()) else {
        return 0;
    };
    let total: usize = counts.iter().map(|(count, _)| count).sum();
    match own.0.saturating_sub(total.div_ceil(counts.len())) {
        0 => usize::from(own == *richest && own.0 >= fewest + 2),
        above => above.min(STEP),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Lets all hosts act on the same view, round after round. Returns the number of claims.
    fn settle(hosts: &[NodeId], owners: &mut [Option<NodeId>]) -> usize {
        let mut claims = 0;
        for _ in 0..1_000 {
            let plans = Vec::from_iter(hosts.iter().map(|me| (*me, plan(*me, hosts, owners))));
            if plans.iter().all(|(_, plan)| *plan == ShardPlan::default()) {
                return claims;
            }
            for (me, plan) in plans {
                assert!(plan.surplus <= STEP);
                let own = owners.iter_mut().filter(|owner| **owner == Some(me));
                own.take(plan.surplus).for_each(|owner| *owner = None);
                for shard in plan.claims {
                    assert_eq!(owners[usize::from(shard)].replace(me), None);
                    claims += 1;
                }
            }
        }
        panic!("the shards keep moving");
    }

    #[test]
    fn each_new_host_gets_an_even_share_with_hardly_a_needless_move() {
        let mut owners = [None; 256];
        for size in 1..=40 {
            let hosts = Vec::from_iter((1..=size).map(NodeId));
            let claims = settle(&hosts, &mut owners);
            let share = 256 / size as usize;
            assert!(claims <= share + 1, "{claims} claims for {size} hosts");
            for host in hosts {
                let count = owners.iter().filter(|it| **it == Some(host)).count();
                assert!((share..=share + 1).contains(&count), "{count} of {size}");
            }
        }
    }

    #[test]
    fn shards_of_a_node_that_cannot_be_reached_stay_with_it() {
        let mut owners = [Some(NodeId(9)); 256];
        owners[..56].fill(Some(NodeId(1)));
        assert_eq!(settle(&[NodeId(1), NodeId(2)], &mut owners), 28);
        assert_eq!(owners[56..], [Some(NodeId(9)); 200]);
    }
}
