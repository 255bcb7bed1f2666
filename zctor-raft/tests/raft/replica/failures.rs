use std::sync::Arc;
use std::task::{Context, Waker};

use zctor_raft::{Config, Role, Storage};

use super::world::{ABC, Journal, Lines, SECOND, World, assert_fails, others, simulate};

#[test]
fn crash_of_all_nodes_loses_nothing() {
    simulate(|world| {
        world.found_with(|machine| Config::new(ABC, Storage::simulated(machine)).keep_entries(0));
        world.write();
        world.at("b").snapshot().wait()?;
        world.write();
        ABC.into_iter().for_each(|node| world.crash(node));
        world.restart("b")?;
        world.restart("c")?;
        assert_eq!(world.client.count().wait()?, 2);
        assert_eq!(world.write(), 3);
        world.restart("a")?;
        assert_eq!(world.count_on("a"), 3);
        Ok(())
    });
}

#[test]
fn leader_that_is_cut_off_serves_only_stale_queries() {
    simulate(|world| {
        let leader = world.found();
        world.write();
        world.sim.system().partition([&world.machine(&leader)]);
        let journal = world.at(&leader).handle();
        assert!(journal.count().timeout(SECOND).wait().is_err());
        assert_eq!(world.write(), 2);
        assert_eq!(journal.guess().wait()?, 1);
        world.sim.system().heal();
        assert_eq!(journal.count().wait()?, 2);
        Ok(())
    });
}

#[test]
fn follower_that_returns_causes_no_election() {
    simulate(|world| {
        let leader = world.found();
        let [follower, _] = others(&leader);
        let term = world.at(&leader).status().term;
        world.sim.system().partition([&world.machine(follower)]);
        world.sim.advance(SECOND * 6);
        world.sim.system().heal();
        world.write();
        assert_eq!(world.count_on(follower), 1);
        assert_eq!(world.at(follower).status().term, term);
        Ok(())
    });
}

#[test]
fn round_trip_longer_than_a_heartbeat_stops_nothing() {
    simulate(|world| {
        let leader = world.found();
        for node in others(&leader) {
            let route = world.machine(node).route_to(&world.machine(&leader));
            route.set_delay(SECOND / 5..=SECOND / 5);
        }
        world.sim.advance(SECOND * 2);
        assert_eq!(world.write(), 1);
        assert_eq!(world.client.count().wait()?, 1);
        assert_eq!(world.leader(), leader);
        Ok(())
    });
}

#[test]
fn leader_is_elected_over_round_trips_of_almost_half_the_election_timeout() {
    simulate(|world| {
        let leader = world.found();
        let followers = Vec::from_iter(others(&leader));
        let (one, other) = (world.machine(followers[0]), world.machine(followers[1]));
        for route in [one.route_to(&other), other.route_to(&one)] {
            route.set_delay(SECOND / 5..=SECOND / 5);
        }
        world.crash(&leader);
        world.sim.advance(SECOND * 60);
        assert_ne!(world.leader(), leader);
        assert_eq!(world.write(), 1);
        Ok(())
    });
}

#[test]
fn full_disks_stop_writes_and_not_reads() {
    simulate(|world| {
        let leader = world.found_with(|machine| Config::new(ABC, Storage::simulated(machine)));
        let mut count = world.write();
        let limit = |bytes| ABC.map(|node| world.machine(node).disk().set_capacity(bytes));
        limit(0);
        while world
            .client
            .write("x".repeat(30_000))
            .timeout(SECOND)
            .wait()
            .is_ok()
        {
            count += 1;
        }
        world.until_warned(&leader, "disk is full");
        world.sim.advance(SECOND * 2);
        assert_eq!(world.at("a").handle().count().wait()?, count);
        limit(u64::MAX);
        world.until(&leader, |it| !it.disk_full && it.warnings.is_empty());
        assert!(world.write() > count);
        Ok(())
    });
}

#[test]
fn stopped_replica_frees_its_state_tasks_and_name() {
    simulate(|world| {
        let (cluster, alive) = (world.cluster("a"), Arc::new(()));
        let steps_in_ten_seconds = |world: &World| {
            let before = world.sim.steps();
            world.sim.advance(SECOND * 10);
            world.sim.steps() - before
        };
        let idle = steps_in_ten_seconds(world);
        let config = Config::new(["a"], Storage::memory());
        let state = Lines {
            lines: Vec::new(),
            _alive: Arc::clone(&alive),
        };
        let replica = Journal::replicate(&cluster, "journal", config.clone(), state).wait()?;
        world.write();
        replica.stop().wait()?;
        assert_eq!(Arc::strong_count(&alive), 1);
        assert_eq!(replica.status().role, Role::Stopped);
        assert_fails(replica.snapshot().wait(), "has stopped");
        assert!(steps_in_ten_seconds(world) < idle + 50);
        world.start("a", config)?;
        assert_eq!(world.write(), 2);
        Ok(())
    });
}

#[test]
fn replica_stops_when_its_node_leaves() {
    simulate(|world| {
        world.found();
        world.at("a").handle().count().wait()?;
        world.cluster("a").leave().wait()?;
        world.at("a").stopped().wait()?;
        assert_fails(world.start("a", world.config("a")), "has stopped");
        Ok(())
    });
}

#[test]
fn same_seed_gives_the_same_run() {
    let run = || {
        let mut world = World::new(7);
        let leader = world.found();
        world.write();
        world.crash(&leader);
        world.write();
        (world.leader(), world.sim.steps(), world.sim.elapsed())
    };
    assert_eq!(run(), run());
}

#[test]
fn leader_with_a_hung_disk_hands_over() {
    simulate(|world| {
        let leader = world.found_with(|machine| Config::new(ABC, Storage::simulated(machine)));
        world.write();
        world
            .machine(&leader)
            .disk()
            .set_sync_delay(SECOND * 200..=SECOND * 200);
        for count in 2..45 {
            assert_eq!(world.client.write("x".repeat(30_000)).wait()?, count);
        }
        assert_ne!(world.leader(), leader);
        Ok(())
    });
}

#[test]
fn reads_go_on_while_heartbeats_to_hung_disks_are_limited() {
    simulate(|world| {
        let leader = world.found_with(|machine| Config::new(ABC, Storage::simulated(machine)));
        world.write();
        for node in others(&leader) {
            world
                .machine(node)
                .disk()
                .set_sync_delay(SECOND * 200..=SECOND * 200);
        }
        let _held = world.client.write("line".into()).send();
        for _ in 0..400 {
            assert_eq!(world.at(&leader).handle().count().wait()?, 1);
            world.sim.advance(SECOND / 50);
        }
        Ok(())
    });
}

#[test]
fn start_that_is_dropped_before_or_after_its_result_is_undone() {
    simulate(|world| {
        let cluster = world.cluster("a");
        let config = Config::new(["a"], Storage::simulated(&world.machine("a")));
        for has_result in [false, true] {
            let lines = Lines::default();
            let alive = Arc::downgrade(&lines._alive);
            let mut start = Box::pin(Journal::replicate(
                &cluster,
                "journal",
                config.clone(),
                lines,
            ));
            let mut cx = Context::from_waker(Waker::noop());
            assert!(start.as_mut().poll(&mut cx).is_pending());
            if has_result {
                assert_eq!(world.write(), 1);
            }
            drop(start);
            world.sim.advance(SECOND * 2);
            assert!(world.client.count().timeout(SECOND).wait().is_err());
            assert_eq!(alive.strong_count(), 0);
        }
        // The name and the storage are free.
        world.start("a", config)?;
        assert_eq!(world.write(), 2);
        Ok(())
    });
}
