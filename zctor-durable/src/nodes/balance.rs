//! Decides which shards of a kind a node claims, and how many it gives away.
//!
//! Nodes may see different hosts, and need not agree, because a claim that comes second is skipped.
//! Of the hosts that may have the first free shard, the one with the fewest shards always deals it to
//! itself, so none stays free.

use crate::backend::roster::KindVersions;
use crate::base::ids::NodeId;

/// The most shards that a node releases at a time. Their keys pause until another node has claimed
/// them, and are then loaded again.
const STEP: usize = 8;

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct ShardPlan {
    pub(super) claims: Vec<u8>,
    pub(super) surplus: usize,
    /// The shards to release because only other hosts can read all of their states.
    pub(super) too_new: Vec<u8>,
}

/// Says which hosts may have a shard. By default, all may.
#[derive(Default)]
pub(super) struct Eligibility {
    versions: KindVersions,
    /// The highest version of a live host. No shard needs more, so a rollback gets all shards.
    highest: u32,
}

impl Eligibility {
    /// Versions count only if each host has recorded one. A host without a record may not have read the others', and
    /// hosts that deal by different rules would leave shards free, or pass them back and forth.
    pub(super) fn new(
        versions: KindVersions,
        mut live_hosts: impl Iterator<Item = NodeId>,
    ) -> Eligibility {
        let highest = live_hosts.try_fold(0, |highest: u32, host| {
            Some(highest.max(*versions.hosts.get(&host)?))
        });
        highest.map_or_else(Eligibility::default, |highest| Eligibility {
            versions,
            highest,
        })
    }

    fn version(&self, host: NodeId) -> u32 {
        self.versions.hosts.get(&host).copied().unwrap_or(0)
    }

    fn allows(&self, host: NodeId, shard: u8) -> bool {
        let recorded = self.versions.shards.get(&shard);
        recorded.is_none_or(|recorded| self.version(host) >= self.highest.min(*recorded))
    }
}

/// `owners` has the live owner of each shard. `hosts` are the nodes that can take shards, in order,
/// including `me`. The shards of other owners stay where they are.
pub(super) fn plan(
    me: NodeId,
    hosts: &[NodeId],
    owners: &[Option<NodeId>],
    eligibility: &Eligibility,
) -> ShardPlan {
    let count = |host| owners.iter().filter(|owner| **owner == Some(host)).count();
    let mut counts = Vec::from_iter(hosts.iter().map(|host| (count(*host), *host)));
    let mut plan = ShardPlan::default();
    if !owners.contains(&None) {
        let is_too_new = |shard: &u8| {
            owners[usize::from(*shard)] == Some(me)
                && !eligibility.allows(me, *shard)
                && hosts.iter().any(|host| eligibility.allows(*host, *shard))
        };
        plan.too_new = (0..=u8::MAX).filter(is_too_new).take(STEP).collect();
        let own = count(me);
        let version = eligibility.version(me);
        // An older host cannot take this node's shards, and a newer one cannot give it any.
        let mut peers = counts.clone();
        peers.retain(|(count, host)| {
            let other = eligibility.version(*host);
            other == version || other > version && *count < own
        });
        plan.surplus = surplus((own, me), &peers);
    }
    for (shard, _) in (0..=u8::MAX).zip(owners).filter(|(_, it)| it.is_none()) {
        let eligible = counts
            .iter_mut()
            .filter(|(_, host)| eligibility.allows(*host, shard));
        if let Some((count, poorest)) = eligible.min() {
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
            let plans = Vec::from_iter(
                hosts
                    .iter()
                    .map(|me| (*me, plan(*me, hosts, owners, &Eligibility::default()))),
            );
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
    fn versions_are_ignored_beside_a_host_without_a_record() {
        let versions = KindVersions {
            hosts: [(NodeId(1), 1), (NodeId(2), 2)].into(),
            shards: (0..=u8::MAX).map(|shard| (shard, 2)).collect(),
        };
        let claims = |hosts: &[NodeId]| {
            let eligibility = Eligibility::new(versions.clone(), hosts.iter().copied());
            plan(NodeId(1), hosts, &[None; 256], &eligibility).claims
        };
        assert!(claims(&[1, 2].map(NodeId)).is_empty());
        assert_eq!(
            claims(&[1, 2, 3].map(NodeId)),
            Vec::from_iter((0..=u8::MAX).step_by(3))
        );
    }

    #[test]
    fn second_rollout_releases_shards_only_as_fast_as_they_are_claimed() {
        let hosts = [1, 2].map(NodeId);
        let versions = KindVersions {
            hosts: [(NodeId(1), 1), (NodeId(2), 2)].into(),
            shards: (0..=u8::MAX).map(|shard| (shard, 2)).collect(),
        };
        let eligibility = Eligibility::new(versions, hosts.into_iter());
        let mut owners = [Some(NodeId(1)); 256];
        assert_eq!(
            plan(NodeId(1), &hosts, &owners, &eligibility).too_new.len(),
            STEP
        );
        owners[0] = None;
        assert_eq!(
            plan(NodeId(1), &hosts, &owners, &eligibility),
            ShardPlan::default()
        );
    }

    #[test]
    fn shards_of_a_node_that_cannot_be_reached_stay_with_it() {
        let mut owners = [Some(NodeId(9)); 256];
        owners[..56].fill(Some(NodeId(1)));
        assert_eq!(settle(&[NodeId(1), NodeId(2)], &mut owners), 28);
        assert_eq!(owners[56..], [Some(NodeId(9)); 200]);
    }
}
