//! Faults of a minority that do not end: the connected majority with working disks must commit.

use zctor::sim::SimNode;

use super::world::World;
use super::{ELECTION, MS};

/// The election timeouts from the last fault until each client has had a new command committed.
const BOUND: u32 = 25;

/// Makes a minority sick, checks that commands commit, and then cures it.
pub async fn sicken_a_minority(world: &World, mut random: fastrand::Rng) {
    let system = &world.system;
    while !world.history.has_committed("x", Default::default()) {
        system.sleep(ELECTION / 4).await;
    }
    let mut healthy = world.servers.clone();
    let mut sick = Vec::new();
    for _ in 0..world.servers.len() / 2 {
        system.sleep(ELECTION.mul_f64(2.0 * random.f64())).await;
        let leader = world.leader().filter(|_| random.u8(..4) > 0);
        let leader = leader.and_then(|(_, it)| healthy.iter().position(|n| n.name() == it.name()));
        let node = healthy.remove(leader.unwrap_or(random.usize(..healthy.len())));
        sicken(world, &node, &mut random);
        sick.push(node);
    }
    // The node without a replica may reach as few as one of the healthy.
    random.shuffle(&mut healthy);
    let outsider = system.node("x");
    for node in healthy[1..].iter().filter(|_| random.bool()) {
        node.route_to(&outsider).silence();
        outsider.route_to(node).silence();
    }
    let since = system.elapsed();
    for node in healthy.iter().chain([&outsider]) {
        while !world
            .history
            .has_committed(node.name(), since + 3 * ELECTION)
        {
            assert!(
                system.elapsed() < since + BOUND * ELECTION,
                "no command of {} commits, while {sick:?} are sick: {:#?}",
                node.name(),
                world.statuses().iter().map(|it| &it.0).collect::<Vec<_>>(),
            );
            system.sleep(ELECTION / 4).await;
        }
    }
    for node in sick {
        node.crash();
        node.disk().set_capacity(u64::MAX);
        node.disk().set_sync_delay(MS..=5 * MS);
        for other in world.others(&node) {
            node.route_to(&other).set_delay(MS..=3 * MS);
            other.route_to(&node).set_delay(MS..=3 * MS);
        }
    }
    system.heal();
}

fn sicken(world: &World, node: &SimNode, random: &mut fastrand::Rng) {
    let disk = node.disk();
    match random.u8(..8) {
        0 => node.crash(),
        1 => node.freeze(),
        2 | 3 => disk.set_capacity(0),
        4 => disk.set_sync_delay(1000 * ELECTION..=1000 * ELECTION),
        5 => disk.set_sync_delay(ELECTION / 2..=4 * ELECTION),
        _ => {}
    }
    let share_of_bad_links = random.choice([0.0, 0.5, 0.5, 1.0]).unwrap();
    for other in world.others(node) {
        let (outward, inward) = (node.route_to(&other), other.route_to(node));
        let slow = ELECTION.mul_f64(2.0 * random.f64());
        match random.u8(..6) {
            _ if random.f64() >= share_of_bad_links => {}
            0 => outward.silence(),
            1 => inward.silence(),
            2 => outward.set_delay(slow..=slow),
            3 => inward.set_delay(slow..=slow),
            _ => [outward, inward].iter().for_each(|it| it.silence()),
        }
    }
}
