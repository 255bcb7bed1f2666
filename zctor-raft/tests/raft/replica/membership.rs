use zctor_raft::{Config, Role, Storage};

use super::world::{ABC, SECOND, assert_fails, others, simulate};

#[test]
fn group_grows_to_five_and_shrinks_under_load() {
    simulate(|world| {
        let leader = world.found();
        let [follower, third] = others(&leader);
        let count = world.under_load(|world| {
            for node in ["d", "e"] {
                world.start(node, Config::join(Storage::memory()))?;
                assert_eq!(world.at(node).status().role, Role::Outside);
                world.at(follower).add_learner(node).wait()?;
                world.until(node, |it| it.role == Role::Learner && it.learners == [node]);
                world.at(node).promote(node).wait()?;
            }
            world.until("e", |it| it.voters.len() == 5);
            world.at(follower).remove(follower).wait()?;
            world.until_warned("e", "4 voters");
            Ok(world.at("d").remove(&leader).wait()?)
        });
        world.until("d", |it| {
            it.voters == [third, "d", "e"] && it.warnings.is_empty()
        });
        world.until(&leader, |it| it.role == Role::Outside);
        world.until(follower, |it| it.role == Role::Outside);
        assert_eq!(
            world.at(follower).handle().write("last".into()).wait()?,
            count + 1
        );
        assert_eq!(world.count_on("e"), count + 1);
        Ok(())
    });
}

#[test]
fn dead_leader_is_replaced_under_load() {
    simulate(|world| {
        let leader = world.found();
        let [one, two] = others(&leader);
        world.start("d", Config::join(Storage::memory()))?;
        let count = world.under_load(|world| {
            world.crash(&leader);
            Ok(world
                .at(one)
                .replace(&leader, "d")
                .timeout(SECOND * 4)
                .wait()?)
        });
        world.until("d", |it| {
            it.voters == [one, two, "d"] && it.learners.is_empty()
        });
        world.crash(one);
        assert_eq!(world.write(), count + 1);
        Ok(())
    });
}

#[test]
fn wiped_node_has_no_vote_until_it_replaces_itself() {
    simulate(|world| {
        world.found();
        world.write();
        world.at("c").stop().wait()?;
        world.at("b").stop().wait()?;
        world.start("c", Config::new(ABC, Storage::memory()))?;
        world.until_warned("c", r#"replace("c", "c")"#);
        assert!(world.client.count().timeout(SECOND * 3).wait().is_err());

        world.start("b", world.config("b"))?;
        assert_fails(world.at("a").add_learner("c").wait(), "other storage");
        world.at("a").replace("c", "c").wait()?;
        world.until("c", |it| it.voters == ABC && it.warnings.is_empty());
        world.crash("a");
        assert_eq!(world.write(), 2);
        Ok(())
    });
}

#[test]
fn change_whose_leader_dies_halfway_is_completed() {
    simulate(|world| {
        let leader = world.found();
        let [one, two] = others(&leader);
        world.start("d", Config::join(Storage::memory()))?;
        for node in [one, two, "d"] {
            let route = world.machine(node).route_to(&world.machine(&leader));
            route.set_delay(SECOND / 20..=SECOND / 20);
        }
        let change = world.at(&leader).replace(two, "d");
        world
            .machine(&leader)
            .system()
            .spawn(async { drop(change.await) });
        world.until(one, |it| it.voters.len() == 4);
        world.crash(&leader);
        world.until(one, |it| it.voters.len() == 3 && it.voters[2] == "d");
        assert_eq!(world.write(), 1);
        Ok(())
    });
}

#[test]
fn handover_under_load_needs_no_election_timeout() {
    simulate(|world| {
        world.found();
        world.under_load(|world| {
            for node in ["a", "b", "c", "c", "a"] {
                let began = world.sim.elapsed();
                world.at("b").transfer_leadership(node).wait()?;
                assert_eq!(world.leader(), node);
                assert!(world.sim.elapsed() - began < SECOND / 2);
            }
            Ok(())
        });
        Ok(())
    });
}

#[test]
fn leader_that_stops_hands_over() {
    simulate(|world| {
        let leader = world.found();
        world.write();
        let began = world.sim.elapsed();
        world.at(&leader).stop().wait()?;
        assert_eq!(world.write(), 2);
        assert!(world.sim.elapsed() - began < SECOND / 2);
        Ok(())
    });
}

#[test]
fn impossible_changes_fail_with_their_reasons() {
    simulate(|world| {
        let leader =
            world.found_with(|_| Config::new(ABC, Storage::memory()).change_timeout(SECOND * 2));
        let [alive, dead] = others(&leader);
        let replica = world.at(&leader).clone();
        world.start("d", Config::join(Storage::memory()))?;
        replica.add_learner("d").wait()?;
        assert_fails(replica.transfer_leadership("d").wait(), "is a learner");
        replica.remove("d").wait()?;
        assert_fails(replica.remove("d").wait(), "no member");
        assert_fails(replica.promote("x").wait(), "no member");
        assert_fails(replica.replace("x", "d").wait(), "no member");
        assert_fails(replica.replace(dead, alive).wait(), "a voter already");
        assert_fails(replica.add_learner("x").wait(), "no replica answers");
        assert_fails(replica.add_learner("").wait(), "not the name of a node");

        world.crash(dead);
        assert_fails(
            replica.transfer_leadership(dead).wait(),
            "no replica answers",
        );
        assert_fails(replica.remove(alive).wait(), "dead voters first");
        replica.remove(dead).wait()?;
        replica.remove(alive).wait()?;
        assert_fails(replica.remove(&leader).wait(), "last voter");
        assert_eq!(world.write(), 1);
        Ok(())
    });
}

#[test]
fn heir_that_dies_during_a_handover_leaves_a_leader() {
    simulate(|world| {
        let leader = world.found();
        let [heir, _] = others(&leader);
        world.write();
        let route = world.machine(&leader).route_to(&world.machine(heir));
        route.set_delay(SECOND / 5..=SECOND / 5);
        let handover = world.at(&leader).transfer_leadership(heir);
        assert_fails(handover.timeout(SECOND * 3 / 10).wait(), "under way");
        world.crash(heir);
        assert_eq!(world.write(), 2);
        Ok(())
    });
}

#[test]
fn replacements_survive_partitions_and_crashes() {
    simulate(|world| {
        fn short_log(config: Config) -> Config {
            config
                .snapshot_after_bytes(500)
                .keep_entries(1)
                .snapshot_part(1024)
        }
        world.found_with(|_| short_log(Config::new(ABC, Storage::memory())));
        world.start("d", short_log(Config::join(Storage::memory())))?;
        // The last one is no member.
        let mut nodes = ["a", "b", "c", "d"];
        let count = world.under_load(|world| {
            for _ in 0..3 {
                let [old, victim, delay, kind] =
                    [3, 4, 12, 2].map(|below| (world.sim.system().random() % below) as usize);
                let caller = world.at(nodes[(victim + 1) % 3]);
                let mut change = caller.replace(nodes[old], nodes[3]);
                let early = world
                    .sim
                    .system()
                    .timeout(SECOND / 1000 * delay as u32, &mut change);
                let early = world.sim.block_on(early)?;
                if kind == 0 {
                    world
                        .sim
                        .system()
                        .partition([&world.machine(nodes[victim])]);
                    world.sim.advance(SECOND * 2);
                    world.sim.system().heal();
                } else {
                    world.crash(nodes[victim]);
                    world.restart(nodes[victim])?;
                }
                early.unwrap_or_else(|_| change.wait())?;
                nodes.swap(old, 3);
                nodes[..3].sort_unstable();
                for node in &nodes[..3] {
                    world.until(node, |it| it.voters == nodes[..3]);
                }
            }
            Ok(())
        });
        for node in &nodes[..3] {
            assert_eq!(world.count_on(node), count);
        }
        Ok(())
    });
}

#[test]
fn removed_leader_leaves_the_next_change_to_its_heir() {
    simulate(|world| {
        let leader = world.found();
        world.at(&leader).remove(&leader).wait()?;
        world.at(&leader).add_learner(&leader).wait()?;
        world.until(&leader, |it| it.role == Role::Learner);
        Ok(())
    });
}
