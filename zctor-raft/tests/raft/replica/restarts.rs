//! Replicas that restart by themselves, and voters that restart with empty storage.

use zctor::sim::SimNode;
use zctor_raft::{Config, Role, Storage};

use super::world::{ABC, SECOND, World, assert_fails, others, simulate};
use crate::support::rounds;

fn on_disk(machine: &SimNode) -> Config {
    Config::new(ABC, Storage::simulated(machine))
}

#[test]
fn replica_that_restarts_after_a_failed_sync_loses_nothing_in_a_later_crash() {
    for seed in 0..rounds(200) {
        println!("seed {seed}");
        let mut world = World::new(seed);
        // A sole voter, so that no other replica hides a loss.
        let config = Config::new(["a"], Storage::simulated(&world.machine("a")));
        world.start("a", config).unwrap();
        for _ in 0..=seed % 4 {
            world.write();
        }
        let disk = world.machine("a").disk();
        match seed % 3 {
            0 => disk.fail_next_write(),
            _ => disk.fail_next_sync(),
        }
        world.write();
        assert_eq!(world.write() as u64, seed % 4 + 3);
        world.crash("a");
        world.restart("a").unwrap();
        assert_eq!(world.write() as u64, seed % 4 + 4);
    }
}

#[test]
fn crash_during_a_restart_loses_nothing() {
    for seed in 0..rounds(200) {
        println!("seed {seed}");
        let mut world = World::new(seed);
        let leader = world.found_with(on_disk);
        let [node, _] = others(&leader);
        world.machine(node).disk().fail_next_sync();
        world.write();
        world.until(node, |it| it.role == Role::Stopped);
        world.machine(node).disk().crash_after(seed * 7 % 60);
        world.sim.advance(SECOND * 3);
        world.crash(node);
        world.restart(node).unwrap();
        assert_eq!(world.count_on(node), 1);
    }
}

#[test]
fn failed_replica_whose_files_are_gone_creates_no_empty_storage() {
    simulate(|world| {
        world.start(
            "a",
            Config::new(["a"], Storage::simulated(&world.machine("a"))),
        )?;
        world.write();
        let disk = world.machine("a").disk();
        disk.fail_next_sync();
        assert!(
            world
                .client
                .write("x".into())
                .timeout(SECOND / 2)
                .wait()
                .is_err()
        );
        disk.files().iter().try_for_each(|it| disk.remove(it))?;
        world.until_warned("a", "no longer has the files of this replica");
        world.sim.advance(SECOND * 60);
        assert_eq!(
            (world.at("a").status().role, disk.files()),
            (Role::Stopped, vec![])
        );
        // A stop ends the wait for the next restart.
        let began = world.sim.elapsed();
        assert!(world.at("a").stop().wait().is_err());
        assert!(world.sim.elapsed() - began < SECOND);
        Ok(())
    });
}

#[test]
fn voters_that_lose_their_storage_in_turn_found_no_empty_group() {
    simulate(|world| {
        world.found();
        world.write();
        let mut wipe = |nodes: &[&str]| {
            nodes.iter().for_each(|node| world.crash(node));
            for node in nodes {
                world.machine(node).restart();
                world
                    .start(node, Config::new(ABC, Storage::memory()))
                    .unwrap();
            }
            world.sim.advance(SECOND * 8);
            Vec::from_iter(ABC.map(|node| world.at(node).status()))
        };
        // In the second round no voter is left that has seen the group itself.
        let rounds = Vec::from_iter(ABC.repeat(2).into_iter().map(|node| wipe(&[node])));
        for status in rounds[2..].iter().flatten() {
            assert_eq!(status.role, Role::Outside);
            assert!(
                status.warnings[0].contains("this group has existed"),
                "{status:?}"
            );
        }
        assert!(wipe(&ABC).iter().any(|it| it.role == Role::Leader));
        Ok(())
    });
}

#[test]
fn failed_replica_refuses_an_older_copy_of_its_files() {
    simulate(|world| {
        world.start(
            "a",
            Config::new(["a"], Storage::simulated(&world.machine("a"))),
        )?;
        world.write();
        let disk = world.machine("a").disk();
        let copies = Vec::from_iter(disk.files().into_iter().map(|name| {
            let file = disk.open(&name).unwrap();
            let mut bytes = vec![0; file.size().unwrap() as usize];
            file.read_at(0, &mut bytes).unwrap();
            (file, bytes)
        }));
        world.write();
        disk.fail_next_sync();
        assert!(
            world
                .client
                .write("x".into())
                .timeout(SECOND / 2)
                .wait()
                .is_err()
        );
        for (file, bytes) in copies {
            file.set_size(bytes.len() as u64)?;
            file.write_at(0, &bytes)?;
        }
        assert_fails(world.at("a").stopped().wait(), "an older copy");
        Ok(())
    });
}

#[test]
fn replica_that_the_program_starts_in_place_of_a_failed_one_has_its_own_health() {
    simulate(|world| {
        let leader = world.found_with(on_disk);
        let [node, _] = others(&leader);
        world.machine(node).disk().fail_next_sync();
        world.write();
        world.until(node, |it| it.role == Role::Stopped);
        let failed = world.at(node).clone();
        world.sim.advance(SECOND / 4);
        world.start(node, Config::join(Storage::memory()))?;
        world.at(&leader).replace(node, node).wait()?;
        assert!(failed.stopped().wait().is_err());
        world.sim.advance(SECOND * 20);
        assert_eq!(
            zctor_health::collect(&world.machine(node).system()).problems,
            []
        );
        Ok(())
    });
}
