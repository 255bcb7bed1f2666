//! One sick member never stops a majority, and the status says what is wrong.

use std::time::Duration;

use zctor::sim::SimNode;
use zctor_raft::{Config, Role, Storage};

use super::world::{ABC, Journal, SECOND, World, others};

const FIVE: [&str; 5] = ["a", "b", "c", "d", "e"];
const HUNG: Duration = Duration::from_secs(1000);

/// Runs one seed: `explore/sickness.rs` has many.
fn simulate(scenario: fn(&mut World) -> zctor::Result<()>) {
    scenario(&mut World::new(0)).unwrap();
}

fn on_disk(machine: &SimNode) -> Config {
    Config::new(ABC, Storage::simulated(machine))
}

/// Starts five voters, and returns them with the leader first.
fn found_five(world: &mut World) -> [&'static str; 5] {
    for node in FIVE {
        let storage = Storage::simulated(&world.machine(node));
        world.start(node, Config::new(FIVE, storage)).unwrap();
    }
    world.write();
    let (leader, mut nodes) = (world.leader(), FIVE);
    nodes.sort_by_key(|it| *it != leader);
    nodes
}

fn unlink(world: &World, one: &str, other: &str) {
    let (one, other) = (world.machine(one), world.machine(other));
    one.route_to(&other).silence();
    other.route_to(&one).silence();
}

#[track_caller]
fn assert_commits(world: &World, node: &str) {
    let write = world.at(node).handle().write("line".into());
    write.timeout(SECOND * 15).wait().unwrap();
}

/// Flips a bit in each place of one kind of files that has `pattern`. Returns their number.
pub fn damage(machine: &SimNode, kind: &str, pattern: &[u8]) -> usize {
    let mut places = 0;
    let names = machine.disk().files();
    for name in names.iter().filter(|it| it.contains(kind)) {
        let file = machine.disk().open(name).unwrap();
        let mut bytes = vec![0; file.size().unwrap() as usize];
        file.read_at(0, &mut bytes).unwrap();
        for at in (0..bytes.len())
            .filter(|at| bytes[*at] == pattern[0] && bytes[*at..].starts_with(pattern))
        {
            file.write_at(at as u64, &[pattern[0] ^ 1]).unwrap();
            places += 1;
        }
    }
    places
}

#[test]
fn leader_with_a_full_disk_hands_over_and_no_command_fails() {
    simulate(|world| {
        let leader = world.found_with(on_disk);
        let mut count = world.write();
        world.machine(&leader).disk().set_capacity(0);
        while world.leader() == leader {
            count += 1;
            assert_eq!(world.client.write("x".repeat(30_000)).wait()?, count);
        }
        assert!(world.at(&leader).status().disk_full);
        ABC.into_iter().for_each(|node| assert_commits(world, node));
        world.until_warned(&leader, "its role may be outdated");
        world.machine(&leader).disk().set_capacity(u64::MAX);
        assert_eq!(world.count_on(&leader), count + 3);
        Ok(())
    });
}

#[test]
fn leader_with_one_link_lets_the_majority_elect() {
    simulate(|world| {
        let [leader, bridge, c, d, down] = found_five(world);
        world.crash(down);
        unlink(world, leader, c);
        unlink(world, leader, d);
        world.sim.advance(SECOND);
        for node in [bridge, c, d, leader] {
            assert_commits(world, node);
        }
        Ok(())
    });
}

#[test]
fn leader_whose_answers_come_too_late_lets_the_majority_elect() {
    simulate(|world| {
        let leader = world.found();
        for node in others(&leader) {
            let route = world.machine(node).route_to(&world.machine(&leader));
            route.set_delay(SECOND..=SECOND);
        }
        world.sim.advance(SECOND * 7);
        assert_ne!(world.leader(), leader);
        assert_commits(world, others(&leader)[0]);
        Ok(())
    });
}

#[test]
fn leader_that_reaches_too_few_working_disks_hands_over() {
    simulate(|world| {
        let [leader, bridge, hung, d, e] = found_five(world);
        world.machine(hung).disk().set_sync_delay(HUNG..=HUNG);
        unlink(world, leader, d);
        unlink(world, leader, e);
        assert_commits(world, bridge);
        assert_ne!(world.leader(), leader);
        Ok(())
    });
}

#[test]
fn client_that_reaches_only_a_follower_is_served_in_order() {
    simulate(|world| {
        let leader = world.found();
        world.write();
        unlink(world, "client", &leader);
        unlink(world, "client", others(&leader)[0]);
        let write = |_| world.client.write("line".into()).send();
        // Long enough for the cluster to drop the silent nodes, and for another try without the relay.
        for round in 0..3 {
            let sent: Vec<_> = (0..5).map(write).collect();
            for (count, sent) in (2 + 5 * round..).zip(sent) {
                assert_eq!(sent.wait()?, count);
            }
            assert_eq!(world.client.count().wait()?, 6 + 5 * round);
            world.sim.advance(SECOND * 6);
        }
        assert_eq!(world.leader(), leader);
        Ok(())
    });
}

#[test]
fn slow_follower_is_left_behind_when_the_log_has_grown() {
    #[zctor::actor(replicated)]
    enum Sink {
        #[reply(())]
        Pour(String),
    }
    #[zctor::handlers]
    impl SinkActor for u8 {
        fn pour(&mut self, _: String) {}
    }
    simulate(|world| {
        let mut replicas = ABC.map(|node| {
            let config = on_disk(&world.machine(node));
            let config = config.snapshot_after_bytes(100_000).keep_entries(2);
            let replica = Sink::replicate(&world.cluster(node), "sink", config, 0);
            replica.wait().unwrap()
        });
        replicas[0].handle().pour(String::new()).wait()?;
        replicas.sort_by_key(|it| it.status().role != Role::Leader);
        let [leader, _, slow] = &replicas;
        let disk = world.machine(&slow.status().node).disk();
        disk.set_sync_delay(SECOND * 3..=SECOND * 3);
        let mut is_warned = false;
        for _ in 0..80 {
            leader.handle().pour("x".repeat(20_000)).wait()?;
            world.sim.advance(SECOND / 20);
            let status = leader.status();
            // Four times five entries, two that are kept, and those between two checks.
            assert!(status.last_index - status.purged < 32, "{status:?}");
            is_warned |= status
                .warnings
                .iter()
                .any(|it| it.contains("cannot keep up"));
        }
        assert!(is_warned);
        disk.set_sync_delay(Duration::ZERO..=Duration::ZERO);
        world.sim.advance(SECOND * 10);
        assert_eq!(slow.status().applied, leader.status().applied);
        assert_eq!(leader.status().warnings, [""; 0]);
        Ok(())
    });
}

/// A tick for each heartbeat would fill openraft's channel in 66 s.
#[test]
fn vote_that_waits_long_for_the_disk_does_not_end_the_replica() {
    let mut world = World::new(0);
    let disk = world.machine("a").disk();
    let config = Config::new(["a"], Storage::simulated(&world.machine("a")));
    let config = config.heartbeat(SECOND / 1000);
    world.start("a", config).unwrap();
    world.write();
    world.crash("a");
    world.machine("a").restart();
    disk.set_sync_delay(SECOND * 70..=SECOND * 70);
    world.start("a", world.config("a")).unwrap();
    world.sim.advance(SECOND);
    assert_ne!(world.at("a").status().role, Role::Leader);
    disk.set_sync_delay(Duration::ZERO..=Duration::ZERO);
    let write = world.client.write("line".into()).timeout(SECOND * 100);
    assert_eq!(write.wait().unwrap(), 2);
}

#[test]
fn damaged_snapshot_of_a_leader_is_replaced() {
    simulate(|world| {
        let leader = world.found_with(on_disk);
        world.client.write("rot".into()).wait()?;
        world.at(&leader).snapshot().wait()?;
        assert!(damage(&world.machine(&leader), "snapshot-", b"rot") > 0);
        let [good, lost] = others(&leader);
        world.crash(lost);
        world.start("d", Config::join(Storage::memory()))?;
        world.at(good).replace(lost, "d").wait()?;
        assert_eq!((world.count_on("d"), world.leader()), (1, leader.clone()));
        world.crash(&leader);
        world.restart(&leader)?;
        assert_eq!(world.write(), 2);
        Ok(())
    });
}

#[test]
fn damaged_entry_of_a_leader_is_replaced_by_a_snapshot() {
    simulate(|world| {
        let leader = world.found_with(on_disk);
        world.client.write("rot".repeat(1000)).wait()?;
        // The entry leaves the journal and the caches.
        for _ in 0..15 {
            world.client.write("x".repeat(30_000)).wait()?;
        }
        assert!(damage(&world.machine(&leader), "log", b"rotrot") > 0);
        let [good, lost] = others(&leader);
        world.crash(lost);
        world.start("d", Config::join(Storage::memory()))?;
        world.at(good).replace(lost, "d").wait()?;
        assert_eq!((world.count_on("d"), world.leader()), (16, leader.clone()));
        assert!(world.at(&leader).status().purged > 16);
        Ok(())
    });
}

#[test]
fn status_shows_a_silent_voter_and_a_lost_majority() {
    simulate(|world| {
        let [leader, follower, c, d, e] = found_five(world);
        world.sim.advance(SECOND);
        let has_majority = |world: &World| FIVE.map(|it| world.at(it).status().has_majority);
        assert_eq!(has_majority(world), [true; 5]);
        world.sim.system().partition([&world.machine(e)]);
        world.until_warned(leader, &format!("no answer from {e:?}, so"));
        let minority = [leader, follower].map(|it| world.machine(it));
        world.sim.system().partition(&minority);
        unlink(world, c, d);
        world.until_warned(leader, "no majority answers");
        for node in [follower, c, d, e] {
            world.until_warned(node, "no leader is heard");
        }
        world.sim.advance(SECOND * 5);
        for _ in 0..10 {
            world.sim.advance(SECOND / 2);
            assert_eq!(has_majority(world), [false; 5]);
        }
        world.sim.system().heal();
        for node in FIVE {
            world.until(node, |it| it.has_majority && it.warnings.is_empty());
        }
        Ok(())
    });
}

#[test]
fn sole_voter_has_a_majority_and_refuses_commands_on_a_full_disk() {
    simulate(|world| {
        let machine = world.machine("a");
        world.start("a", Config::new(["a"], Storage::simulated(&machine)))?;
        world.write();
        world.sim.advance(SECOND * 6);
        let status = world.at("a").status();
        assert!(
            status.has_majority && status.warnings.is_empty(),
            "{status:?}"
        );
        machine.disk().set_capacity(0);
        let write = || {
            world
                .client
                .write("x".repeat(30_000))
                .timeout(SECOND * 2)
                .wait()
        };
        while !world.at("a").status().disk_full {
            write().ok();
        }
        let other = Journal::connect(&world.cluster("a"), "journal");
        let error = other.write("line".into()).wait().unwrap_err();
        assert!(
            error.to_string().contains("disk of the leader is full"),
            "{error}"
        );
        Ok(())
    });
}

#[test]
fn slow_commit_is_not_relayed_into_the_log_again() {
    simulate(|world| {
        let leader = world.found_with(on_disk);
        world.write();
        let before = world.at(&leader).status().last_index;
        for node in ABC {
            let delay = SECOND * 3 / 10;
            world.machine(node).disk().set_sync_delay(delay..=delay);
        }
        world.write();
        assert_eq!(world.at(&leader).status().last_index, before + 1);
        Ok(())
    });
}
