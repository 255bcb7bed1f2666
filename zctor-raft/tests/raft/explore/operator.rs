//! Changes of the members, one after another, while faults go on.

use zctor::sim::SimNode;
use zctor_raft::{Pending, Replica, ReplicaError};

use super::ELECTION;
use super::registers::Registers;
use super::world::World;

/// Makes `count` changes, and returns the voters after them.
pub async fn change_members(
    world: &World,
    count: usize,
    mut random: fastrand::Rng,
) -> Vec<SimNode> {
    let mut nodes = world.servers.clone();
    let voters = world.founders.len();
    for _ in 0..count {
        // A disk that is lost before the first commit may leave no group to repair.
        let has_committed = |(_, leader): (u64, SimNode)| {
            world
                .replica(&leader)
                .is_some_and(|it| it.status().committed > 0)
        };
        while !world.leader().is_some_and(has_committed) {
            world.system.sleep(ELECTION / 3).await;
        }
        world
            .system
            .sleep(ELECTION.mul_f64(2.0 * random.f64()))
            .await;
        let place = random.usize(..voters);
        let (old, new) = (nodes[place].name(), nodes[voters].name());
        let caller = &nodes[(place + random.usize(1..voters)) % voters];
        match random.u8(..3) {
            0 => {
                world.wipe(&nodes[place]);
                insist(world, caller, |it| it.replace(old, old)).await;
                continue;
            }
            1 => insist(world, caller, |it| it.replace(old, new)).await,
            _ => {
                insist(world, caller, |it| it.add_learner(new)).await;
                insist(world, caller, |it| it.promote(new)).await;
                insist(world, caller, |it| it.remove(old)).await;
            }
        }
        // The removed member runs on with its data, and may be added again.
        nodes.swap(place, voters);
    }
    nodes.truncate(voters);
    nodes
}

/// Repeats a change until it is done.
async fn insist(
    world: &World,
    caller: &SimNode,
    change: impl Fn(&Replica<Registers>) -> Pending<()>,
) {
    let mut is_repeated = false;
    loop {
        if let Some(replica) = world.replica(caller) {
            match caller.spawn(change(&replica)).await {
                Some(Ok(())) => return,
                Some(Err(ReplicaError::NotMember(_))) if is_repeated => return,
                Some(Err(ReplicaError::Refused(reason))) if reason.contains("no majority") => {}
                None | Some(Err(ReplicaError::Timeout { .. } | ReplicaError::Stopped)) => {}
                Some(Err(other)) => panic!("a change has failed: {other}"),
            }
            is_repeated = true;
        }
        world.system.sleep(ELECTION / 3).await;
    }
}
