//! The checks `majority`, `lag` and `disk`, as the inspector collects them.

use zctor::sim::SimNode;
use zctor_health::{Report, collect};
use zctor_raft::{Config, Role, Storage};

use super::world::{ABC, Journal, SECOND, World, others, simulate};

const NO_MAJORITY: &str = "majority critical: group `journal` has no majority";

fn on_disk(machine: &SimNode) -> Config {
    Config::new(ABC, Storage::simulated(machine))
}

fn report(world: &World, node: &str) -> Report {
    collect(&world.machine(node).system())
}

/// Returns the problems of a node, except for lost nodes.
fn problems(world: &World, node: &str) -> Vec<String> {
    let problems = report(world, node).problems.into_iter();
    problems
        .filter(|(check, _)| check.id != "nodes")
        .map(|(check, problem)| format!("{} {}: {}", check.id, problem.severity, problem.text))
        .collect()
}

/// Waits for at most 15 s, until a node has exactly these problems.
#[track_caller]
fn expect(world: &World, node: &str, lines: &[&str]) {
    let end = world.sim.elapsed() + SECOND * 15;
    while problems(world, node) != lines {
        assert!(
            world.sim.elapsed() < end,
            "{:#?}",
            report(world, node).problems
        );
        world.sim.advance(SECOND / 4);
    }
}

#[track_caller]
fn stay_well(world: &World, nodes: &[&str], seconds: u32) {
    for _ in 0..seconds * 4 {
        world.sim.advance(SECOND / 4);
        for node in nodes.iter().chain(&["client"]) {
            assert_eq!(report(world, node).problems, []);
        }
    }
}

fn sample(world: &World, node: &str, name: &str) -> f64 {
    let mut samples = report(world, node).samples;
    samples.retain(|sample| sample.series.name.strip_prefix("zctor_replica_") == Some(name));
    assert!(!samples.is_empty());
    samples.iter().map(|sample| sample.value).sum()
}

#[test]
fn rolling_restart_raises_nothing() {
    simulate(|world| {
        world.found_with(on_disk);
        for (node, downtime) in [("a", 14), ("b", 1), ("c", 1)] {
            world.machine(node).system().shutdown().wait()?;
            world.crash(node);
            world.write();
            stay_well(world, &others(node), downtime);
            world.restart(node)?;
            stay_well(world, &ABC, 3);
        }
        let leader = world.leader();
        assert_eq!(sample(world, &leader, "is_leader"), 1.0);
        let row = &report(world, &leader).rows[0];
        assert_eq!(row.cells[..3], ["journal", "leader", &leader]);
        Ok(())
    });
}

#[test]
fn lost_majority_is_one_problem_on_each_survivor_and_client() {
    for keeps_leader in [true, false] {
        let mut world = World::new(0);
        // These clients report before their nodes' replicas, whose own clients report later.
        let early = ABC.map(|node| Journal::connect(&world.cluster(node), "journal"));
        let leader = world.found_with(on_disk);
        let survivor = if keeps_leader {
            &leader
        } else {
            others(&leader)[0]
        };
        world.write();
        others(survivor)
            .into_iter()
            .for_each(|node| world.crash(node));
        let earlier = early[ABC.iter().position(|node| *node == survivor).unwrap()].clone();
        let handles = [earlier, world.at(survivor).handle(), world.client.clone()];
        let _waiting = handles.each_ref().map(|handle| handle.count().send());
        expect(
            &world,
            "client",
            &["majority critical: group `journal` does not answer"],
        );
        assert_eq!(problems(&world, survivor), [NO_MAJORITY]);
        let (_, problem) = report(&world, survivor).problems.pop().unwrap();
        assert_eq!(problem.protocols, ["Journal"]);
        assert!(
            world
                .at(survivor)
                .status()
                .warnings
                .contains(&problem.detail)
        );
        assert_eq!(sample(&world, survivor, "has_majority"), 0.0);
        for node in others(survivor) {
            world.restart(node).unwrap();
        }
        expect(&world, survivor, &[]);
        expect(&world, "client", &[]);
    }
}

#[test]
fn group_that_waits_for_a_first_voter_is_a_warning_and_does_not_hold_up_the_start() {
    simulate(|world| {
        world.start("a", Config::new(ABC, Storage::memory()))?;
        expect(
            world,
            "a",
            &["majority warning: group `journal` has not started on this node"],
        );
        let report = report(world, "a");
        assert!(report.problems[0].1.detail.contains("waits for \"b\"") && !report.is_starting);
        for node in ["b", "c"] {
            world.start(node, Config::new(ABC, Storage::memory()))?;
        }
        expect(world, "a", &[]);
        stay_well(world, &ABC, 6);
        Ok(())
    });
}

#[test]
fn leader_names_a_follower_that_is_dead_or_slow() {
    simulate(|world| {
        let leader = world.found_with(on_disk);
        let [follower, _] = others(&leader);
        let replica = format!("lag warning: replica `journal` on node `{follower}`");
        world.crash(follower);
        expect(world, &leader, &[&format!("{replica} does not answer")]);
        world.restart(follower)?;
        expect(world, &leader, &[]);

        let disk = world.machine(follower).disk();
        disk.set_sync_delay(SECOND * 16..=SECOND * 16);
        world.write();
        expect(world, &leader, &[&format!("{replica} stays behind")]);
        assert!(sample(world, &leader, "lag_entries") > 0.0);
        disk.set_sync_delay(SECOND / 100..=SECOND / 100);
        expect(world, &leader, &[]);
        Ok(())
    });
}

#[test]
fn leader_whose_followers_have_hung_disks_commits_nothing() {
    simulate(|world| {
        let leader = world.found_with(on_disk);
        world.write();
        let disks = others(&leader).map(|node| world.machine(node).disk());
        let delay = |time| {
            disks
                .iter()
                .for_each(|disk| disk.set_sync_delay(time..=time))
        };
        delay(SECOND * 12);
        let _held = world.client.write("line".into()).send();
        expect(
            world,
            &leader,
            &["majority critical: group `journal` commits nothing"],
        );
        delay(SECOND / 100);
        expect(world, &leader, &[]);
        Ok(())
    });
}

#[test]
fn full_disk_is_a_warning_on_a_follower_and_critical_if_commands_fail() {
    simulate(|world| {
        let leader = world.found_with(on_disk);
        let [follower, other] = others(&leader);
        let fill = |node: &str| {
            world.machine(node).disk().set_capacity(0);
            while !world.at(node).status().disk_full {
                let _ = world
                    .client
                    .write("x".repeat(30_000))
                    .timeout(SECOND)
                    .wait();
            }
        };
        fill(follower);
        expect(
            world,
            follower,
            &["disk warning: the disk of replica `journal` is full"],
        );
        assert_eq!(sample(world, follower, "disk_full"), 1.0);
        fill(&leader);
        let refusal = "disk critical: group `journal` refuses commands: the disk is full";
        expect(world, &leader, &[refusal]);
        for node in ABC {
            world.machine(node).disk().set_capacity(u64::MAX);
        }
        for node in [&leader, follower, other] {
            expect(world, node, &[]);
        }
        Ok(())
    });
}

#[test]
fn failed_replica_is_critical_until_it_starts_again_and_a_stopped_one_is_nothing() {
    simulate(|world| {
        let leader = world.found_with(on_disk);
        let [node, _] = others(&leader);
        world.machine(node).disk().fail_next_sync();
        world.write();
        world.until(node, |it| it.role == Role::Stopped);
        let [line] = &problems(world, node)[..] else {
            panic!("{:#?}", report(world, node).problems);
        };
        assert!(
            line.starts_with("disk critical: replica `journal` has stopped: "),
            "{line}"
        );
        assert_eq!(sample(world, node, "failed"), 1.0);
        assert_eq!(world.count_on(node), 1);
        world.sim.advance(SECOND * 2);
        stay_well(world, &[node], 6);
        assert_eq!(sample(world, node, "failed"), 0.0);
        world.at(node).stop().wait()?;
        stay_well(world, &[node], 6);
        assert_eq!(report(world, node).rows, []);
        Ok(())
    });
}
