//! The initial state, and second groups of one name.

use zctor_raft::{Config, Storage};

use super::world::{ABC, Journal, SECOND, World, assert_fails, simulate};

fn alone() -> Config {
    Config::new(["a"], Storage::memory())
}

/// Grows a group with one line from a to a, b and c, and stops a.
fn grow(world: &mut World) -> zctor::Result<()> {
    world.start("a", alone())?;
    for node in ["b", "c"] {
        world.start(node, Config::join(Storage::memory()))?;
        world.at("a").add_learner(node).wait()?;
        world.at("a").promote(node).wait()?;
    }
    world.write();
    Ok(world.at("a").stop().wait()?)
}

#[test]
fn wiped_sole_founder_waits_to_be_replaced() {
    simulate(|world| {
        grow(world)?;
        world.start("a", alone())?;
        world.until_warned("a", r#"replace("a", "a")"#);
        world.at("b").replace("a", "a").wait()?;
        assert_eq!(world.count_on("a"), 1);
        Ok(())
    });
}

#[test]
fn second_group_serves_no_earlier_client_and_stops_when_the_first_returns() {
    simulate(|world| {
        grow(world)?;
        for node in ["b", "c"] {
            world.at(node).stop().wait()?;
        }
        world.start("a", alone())?;
        assert_eq!(world.leader(), "a");
        assert!(world.client.count().timeout(SECOND).wait().is_err());
        for node in ["b", "c"] {
            world.start(node, world.config(node))?;
        }
        assert_fails(world.at("a").stopped().wait(), "another cluster");
        assert_eq!(world.write(), 2);
        Ok(())
    });
}

#[test]
fn later_members_and_restarts_ignore_their_initial_state() {
    simulate(|world| {
        world.start_with("a", alone(), &["opening"])?;
        assert_eq!(world.write(), 2);
        world.at("a").stop().wait()?;
        world.start("a", world.config("a"))?;
        world.start("b", Config::join(Storage::memory()))?;
        world.until_warned("b", "was not added");
        world.at("a").add_learner("b").wait()?;
        assert_eq!([world.count_on("a"), world.count_on("b")], [2, 2]);
        Ok(())
    });
}

#[test]
fn first_voters_with_different_states_wait() {
    simulate(|world| {
        for (node, line) in [("a", "100"), ("b", "100"), ("c", "200")] {
            world.start_with(node, Config::new(ABC, Storage::memory()), &[line])?;
        }
        world.until_warned("a", r#""c" has another initial state"#);
        world.at("c").stop().wait()?;
        world.start_with("c", world.config("c"), &["100"])?;
        assert_eq!(world.write(), 2);
        Ok(())
    });
}

#[test]
fn first_voters_wait_for_a_source_that_crashes_before_it_leads() {
    simulate(|world| {
        for node in ABC {
            world.start_with(node, Config::new(ABC, Storage::memory()), &["opening"])?;
        }
        world.sim.advance(SECOND / 2);
        world.crash("a");
        world.until_warned("b", r#"waits for the initial state of "a""#);
        world.restart("a")?;
        assert_eq!(world.write(), 2);
        world.until("b", |it| it.warnings.is_empty());
        Ok(())
    });
}

#[test]
fn name_added_to_the_list_is_told_to_become_a_learner() {
    simulate(|world| {
        world.found();
        world.start("d", Config::new(["a", "b", "c", "d"], Storage::memory()))?;
        world.until_warned("d", r#"add_learner("d")"#);
        Ok(())
    });
}

#[test]
fn foreign_data_serves_no_client_before_its_check() {
    simulate(|world| {
        let foreign = Storage::memory();
        world.start("a", Config::new(["a"], foreign.clone()))?;
        world.write();
        world.at("a").stop().wait()?;
        world.found();
        for node in ABC {
            world.count_on(node);
        }
        world.at("a").stop().wait()?;
        for node in ["b", "c"] {
            let route = world.machine(node).route_to(&world.machine("a"));
            route.set_delay(SECOND / 5..=SECOND / 5);
        }
        let (client, system) = (
            Journal::connect(&world.cluster("a"), "journal"),
            world.machine("a").system(),
        );
        let (sender, guess) = tokio::sync::oneshot::channel();
        system.clone().spawn(async move {
            system.sleep(SECOND / 10).await;
            sender.send(client.guess().await.unwrap()).unwrap();
        });
        assert_fails(
            world.start("a", Config::new(ABC, foreign)),
            "another cluster",
        );
        assert_eq!(world.sim.block_on(guess).unwrap()?, 0);
        Ok(())
    });
}
