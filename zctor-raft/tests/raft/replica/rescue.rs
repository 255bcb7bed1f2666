//! `backup_unconfirmed`, after the loss of a majority.

use std::path::Path;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_raft::{Config, Storage};

use super::availability::damage;
use super::backups::folder;
use super::world::{ABC, Journal, Lines, SECOND, World, others, simulate};

fn found_on_disks(world: &mut World) -> String {
    world.found_with(|node| Config::new(ABC, Storage::simulated(node)))
}

/// Restores a backup as a group of its own, and returns its number of lines.
fn count_in(world: &mut World, backup: &Path) -> zctor::Result<usize> {
    let config = Config::new(["new"], Storage::memory()).restore(backup);
    let replica = Journal::replicate(&world.cluster("new"), "new", config, Lines::default());
    let replica = replica.wait()?;
    let count = replica.handle().count().wait()?;
    replica.stop().wait()?;
    Ok(count)
}

#[test]
fn restarted_survivor_keeps_all_acknowledged_commands() {
    simulate(|world| {
        let folder = folder("survivor");
        let file = folder.0.join("backup");
        let leader = found_on_disks(world);
        world.write();
        let write = |_| world.client.write(String::new()).send();
        for sent in (0..500).map(write).collect::<Vec<_>>() {
            sent.wait()?;
        }
        world.sim.advance(SECOND);
        ABC.into_iter().for_each(|node| world.crash(node));
        world.restart(&leader)?;
        let before = world.at(&leader).status();
        assert!(before.applied < before.last_index, "{before:?}");

        let index = world.at(&leader).backup_unconfirmed(&file).wait()?;
        assert_eq!(index, before.last_index);
        assert_eq!(count_in(world, &file)?, 501);
        let after = world.at(&leader).status();
        assert_eq!(
            (after.applied, after.snapshot),
            (before.applied, before.snapshot)
        );
        let files = world.machine(&leader).disk().files();
        assert_eq!(files.iter().filter(|it| it.contains("snapshot")).count(), 1);
        Ok(())
    });
}

#[test]
fn uncommitted_commands_reach_the_backup_and_never_the_replica() {
    simulate(|world| {
        let folder = folder("uncommitted");
        let file = folder.0.join("backup");
        let deposed = found_on_disks(world);
        let [survivor, _] = others(&deposed);
        let clients = [(); 3].map(|()| Journal::connect(&world.cluster(&deposed), "journal"));
        for client in &clients {
            client.write("committed".into()).wait()?;
        }
        world.count_on(survivor);
        others(&deposed).into_iter().for_each(|it| world.crash(it));
        let mut changes = world.at(&deposed).changes();
        let _sent = clients.each_ref().map(|it| it.write("lost".into()).send());
        world.sim.advance(SECOND / 20);
        world.at(&deposed).backup_unconfirmed(&file).wait()?;
        assert_eq!(count_in(world, &file)?, 6);
        assert_eq!(world.at(&deposed).handle().guess().wait()?, 3);
        assert!(futures_util::FutureExt::now_or_never(changes.next()).is_none());

        // The majority returns, and commits something else. Its log is the shorter one.
        let longer = world.at(&deposed).status();
        world.crash(&deposed);
        for node in others(&deposed) {
            world.restart(node)?;
        }
        assert_eq!(world.count_on(survivor), 3);
        world.until(survivor, |it| it.last_term > longer.last_term);
        assert!(world.at(survivor).status().last_index < longer.last_index);
        world.restart(&deposed)?;
        assert_eq!(world.write(), 4);
        assert_eq!(world.count_on(&deposed), 4);
        Ok(())
    });
}

#[test]
fn backup_under_load_and_snapshots_has_the_applied_commands() {
    simulate(|world| {
        let folder = folder("load");
        let file = folder.0.join("backup");
        world.found_with(|_| {
            let config = Config::new(ABC, Storage::memory());
            config.snapshot_after_bytes(1).keep_entries(0)
        });
        world.under_load(|world| {
            for node in ABC {
                world.at(node).transfer_leadership(node).wait()?;
                let applied = world.at("a").handle().guess().wait()?;
                world.at("a").backup_unconfirmed(&file).wait()?;
                assert!(count_in(world, &file)? >= applied);
            }
            Ok(())
        });
        Ok(())
    });
}

#[actor(replicated)]
enum Fuse {
    #[reply(u32)]
    Load(u32),
}

#[derive(Serialize, Deserialize)]
struct FuseState(u32);

#[handlers]
impl FuseActor for FuseState {
    fn load(&mut self, value: u32) -> u32 {
        self.0 += value;
        assert!(self.0 < 100, "the fuse blows");
        self.0
    }
}

#[test]
fn backup_ends_before_an_entry_whose_handler_panics() {
    simulate(|world| {
        let folder = folder("panic");
        let file = folder.0.join("backup");
        let start = |world: &mut World, node, config| {
            Fuse::replicate(&world.cluster(node), "fuse", config, FuseState(0)).wait()
        };
        let pair = || Config::new(["a", "b"], Storage::memory());
        let (a, b) = (start(world, "a", pair())?, start(world, "b", pair())?);
        a.handle().load(1).wait()?;
        a.transfer_leadership("a").wait()?;
        let clients = [10, 100, 20].map(|it| (Fuse::connect(&world.cluster("a"), "fuse"), it));
        for (client, _) in &clients {
            client.load(1).wait()?;
        }
        b.stop().wait()?;
        let _sent = clients.each_ref().map(|(client, value)| {
            let sent = client.load(*value).send();
            world.sim.advance(SECOND / 20);
            sent
        });
        let index = a.backup_unconfirmed(&file).wait()?;
        assert_eq!(index, a.status().last_index - 2);
        a.stop().wait()?;
        let restored = Config::new(["c"], Storage::memory()).restore(&file);
        assert_eq!(start(world, "c", restored)?.handle().load(0).wait()?, 14);
        Ok(())
    });
}

#[test]
fn backup_ends_before_a_damaged_entry() {
    simulate(|world| {
        let folder = folder("damaged");
        let file = folder.0.join("backup");
        let survivor = found_on_disks(world);
        let clients = [(); 10].map(|()| Journal::connect(&world.cluster(&survivor), "journal"));
        for client in &clients {
            client.write("committed".into()).wait()?;
        }
        others(&survivor).into_iter().for_each(|it| world.crash(it));
        let mut sent = Vec::new();
        for (place, client) in clients.iter().enumerate() {
            // The later entries push the damaged one out of the caches.
            let line = if place == 1 { "rot" } else { "xxx" };
            sent.push(client.write(line.repeat(10_000)).send());
            world.sim.advance(SECOND / 50);
        }
        assert!(damage(&world.machine(&survivor), "log", b"rotrot") > 0);
        world.at(&survivor).backup_unconfirmed(&file).wait()?;
        assert_eq!(count_in(world, &file)?, 11);
        Ok(())
    });
}
