//! The round trips and syncs of a request, counted in virtual time.

use std::time::Duration;

use zctor_raft::{Config, Storage};

use super::world::{ABC, JournalHandle, World, others, simulate};

const HOP: Duration = Duration::from_millis(5);
const SYNC: Duration = Duration::from_millis(20);

/// Returns a handle on the leader, with an open session.
fn slow_group(world: &mut World) -> JournalHandle {
    let leader = world.found_with(|it| Config::new(ABC, Storage::simulated(it)));
    for node in ABC {
        let machine = world.machine(node);
        machine.disk().set_sync_delay(SYNC..=SYNC);
        for other in others(node) {
            machine.route_to(&world.machine(other)).set_delay(HOP..=HOP);
        }
    }
    let journal = world.at(&leader).handle();
    journal.write("first".into()).wait().unwrap();
    journal
}

#[test]
fn command_takes_one_round_trip_and_one_sync() {
    simulate(|world| {
        let journal = slow_group(world);
        let began = world.sim.elapsed();
        for _ in 0..10 {
            journal.write("line".into()).wait()?;
        }
        let mean = (world.sim.elapsed() - began) / 10;
        assert!((HOP * 2 + SYNC..HOP * 3 + SYNC).contains(&mean), "{mean:?}");
        Ok(())
    });
}

#[test]
fn concurrent_commands_share_syncs_and_queries_wait_for_none() {
    simulate(|world| {
        let journal = slow_group(world);
        let began = world.sim.elapsed();
        let write = |_| journal.write("line".into()).send();
        for sent in (0..500).map(write).collect::<Vec<_>>() {
            sent.wait()?;
        }
        assert!(world.sim.elapsed() - began < SYNC * 4);

        for node in ABC {
            world
                .machine(node)
                .disk()
                .set_sync_delay(SYNC * 100..=SYNC * 100);
        }
        let _syncing = world.client.write("line".into()).send();
        world.sim.advance(SYNC * 10);
        let began = world.sim.elapsed();
        assert_eq!(journal.count().wait()?, 501);
        assert!(world.sim.elapsed() - began <= HOP * 4);
        Ok(())
    });
}
