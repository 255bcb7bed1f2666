use zctor::sim::SimNode;
use zctor_raft::{Config, Storage};

use super::world::{ABC, SECOND, others, simulate};

fn short_log(_: &SimNode) -> Config {
    Config::new(ABC, Storage::memory())
        .snapshot_after_bytes(50_000)
        .keep_entries(2)
        .snapshot_part(4096)
}

#[test]
fn lagging_node_gets_a_snapshot_larger_than_a_message() {
    simulate(|world| {
        let leader = world.found_with(short_log);
        let [lagging, _] = others(&leader);
        world.at(lagging).stop().wait()?;
        while world.write() < 40 {}
        world.until(&leader, |it| it.purged > 20);
        let term = world.at(&leader).status().term;
        let count = world.under_load(|world| {
            world.start(lagging, world.config(lagging))?;
            world.until(lagging, |it| it.snapshot > 20);
            Ok(())
        });
        assert_eq!(world.count_on(lagging), count);
        assert_eq!(world.at(lagging).status().term, term);
        Ok(())
    });
}

#[test]
fn transfer_whose_leader_dies_begins_again() {
    simulate(|world| {
        let leader = world.found_with(short_log);
        let [lagging, third] = others(&leader);
        world.write();
        world.at(lagging).stop().wait()?;
        while world.write() < 40 {}
        world.until(third, |it| it.purged > 20);
        world.until(&leader, |it| it.purged > 20);
        let route = world.machine(&leader).route_to(&world.machine(lagging));
        route.set_delay(SECOND / 10..=SECOND / 10);
        world.start(lagging, world.config(lagging))?;
        world.sim.advance(SECOND * 2);
        assert_eq!(world.at(lagging).status().snapshot, 0);
        world.crash(&leader);
        assert_eq!(world.write(), 41);
        assert_eq!(world.count_on(lagging), 41);
        Ok(())
    });
}

#[test]
fn backlog_larger_than_a_message_is_sent_from_the_log() {
    simulate(|world| {
        world.found();
        while world.write() < 40 {}
        world.start("d", Config::join(Storage::memory()))?;
        world.at("a").add_learner("d").wait()?;
        assert_eq!(world.count_on("d"), 40);
        assert_eq!(world.at("d").status().snapshot, 0);
        Ok(())
    });
}

#[test]
fn small_log_is_cut_by_age() {
    simulate(|world| {
        let config = Config::new(["a"], Storage::memory()).keep_entries(0);
        world.start("a", config.snapshot_after(SECOND * 5))?;
        world.write();
        world.sim.advance(SECOND * 2);
        assert_eq!(world.at("a").status().snapshot, 0);
        world.until("a", |it| it.purged == it.last_index);
        Ok(())
    });
}

#[test]
fn transfer_slower_than_the_snapshots_catches_up_under_load() {
    simulate(|world| {
        let leader = world.found_with(|it| short_log(it).snapshot_after_bytes(2000));
        while world.write() < 20 {}
        world.until(&leader, |it| it.purged > 15);
        world.start("d", Config::join(Storage::memory()))?;
        let route = world.machine(&leader).route_to(&world.machine("d"));
        route.set_delay(SECOND / 10..=SECOND / 10);
        let count = world.under_load(|world| Ok(world.at(&leader).add_learner("d").wait()?));
        assert_eq!(world.count_on("d"), count);
        Ok(())
    });
}

#[test]
fn follower_whose_answers_were_lost_catches_up_after_a_cut() {
    simulate(|world| {
        let leader = world.found_with(|it| short_log(it).keep_entries(0));
        let [follower, _] = others(&leader);
        world.write();
        world.count_on(follower);
        // The follower gets entries, and its answers are lost.
        let answers = world.machine(follower).route_to(&world.machine(&leader));
        answers.silence();
        world.write();
        let index = world.at(&leader).snapshot().wait()?;
        world.write();
        world.until(follower, |it| it.last_index > index);
        world.until(&leader, |it| it.purged == index);
        answers.heal();
        world.until(&leader, |it| it.matched[follower] == it.last_index);
        assert_eq!(world.count_on(follower), 3);
        Ok(())
    });
}
