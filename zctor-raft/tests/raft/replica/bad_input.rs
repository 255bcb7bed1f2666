use std::time::Duration;

use zctor_raft::{Config, ReplicaError, Role, Storage};

use super::world::{ABC, SECOND, World, assert_fails, simulate};

fn voters(names: &[&str]) -> Config {
    Config::new(names, Storage::memory())
}

/// Leaves a, b and c stopped, and returns settings for c with the data of an earlier group.
fn two_groups(world: &mut World) -> Config {
    let [earlier, _] = [(); 2].map(|()| {
        world.found();
        for node in ABC {
            world.count_on(node);
        }
        for node in ABC {
            world.at(node).stop().wait().unwrap();
        }
        world.config("c")
    });
    earlier
}

#[test]
fn invalid_settings_are_named() {
    simulate(|world| {
        for (config, text) in [
            (voters(&[]), "1 to 32 voters"),
            (
                Config::new(std::iter::repeat("a"), Storage::memory()),
                "1 to 32 voters",
            ),
            (voters(&["a", "b", "a"]), "listed twice"),
            (voters(&["b", "c", "d"]), "Config::join"),
            (voters(&["a", "b:7400", "c"]), "not the name of a node"),
            (voters(&ABC).heartbeat(Duration::ZERO), "at least 1 ms"),
            (voters(&ABC).heartbeat(Duration::MAX), "4 heartbeats"),
            (voters(&ABC).election_timeout(Duration::MAX), "an hour"),
            (voters(&ABC).snapshot_part(0), "snapshot_part"),
            (
                Config::join(Storage::memory()).restore("file"),
                "Config::new",
            ),
        ] {
            assert_fails(world.start("a", config), text);
        }
        Ok(())
    });
}

#[test]
fn extreme_settings_work() {
    simulate(|world| {
        let config = voters(&["a"])
            .heartbeat(SECOND / 1000)
            .election_timeout(SECOND / 250)
            .change_timeout(Duration::MAX)
            .snapshot_after(Duration::MAX)
            .snapshot_after_bytes(0)
            .snapshot_part(usize::MAX)
            .keep_entries(u64::MAX);
        world.start("a", config)?;
        assert_eq!(world.write(), 1);
        world.at("a").promote("a").wait()?;
        world.until("a", |it| it.snapshot == it.last_index);
        Ok(())
    });
}

#[test]
fn second_replica_of_a_name_is_refused_and_harms_nothing() {
    simulate(|world| {
        world.start("a", voters(&["a"]))?;
        assert_fails(world.start("a", voters(&["a"])), "stop it first");
        assert_eq!(world.write(), 1);
        Ok(())
    });
}

#[test]
fn two_voters_work_and_are_explained() {
    simulate(|world| {
        world.start("a", voters(&["a", "b"]))?;
        world.start("b", voters(&["b", "a"]))?;
        assert_eq!(world.write(), 1);
        world.until_warned("a", "2 voters survive no failure");
        Ok(())
    });
}

#[test]
fn first_start_names_a_missing_voter_and_a_different_list() {
    simulate(|world| {
        world.start("a", voters(&ABC))?;
        world.start("b", voters(&ABC))?;
        world.until_warned("a", r#"waits for "c""#);
        world.start("c", voters(&["a", "c", "d"]))?;
        world.until_warned("a", "the same list");
        assert_eq!(world.at("a").status().role, Role::Outside);
        world.at("c").stop().wait()?;
        world.start("c", voters(&ABC))?;
        assert_eq!(world.write(), 1);
        Ok(())
    });
}

#[test]
fn node_with_foreign_data_refuses_to_start() {
    simulate(|world| {
        let foreign = two_groups(world);
        world.start("a", world.config("a"))?;
        world.start("b", world.config("b"))?;
        assert_fails(world.start("c", foreign), "data of another cluster");
        assert_eq!(world.write(), 1);
        Ok(())
    });
}

#[test]
fn node_with_foreign_data_that_starts_first_stops_later() {
    simulate(|world| {
        let foreign = two_groups(world);
        world.start("c", foreign)?;
        world.start("a", world.config("a"))?;
        world.start("b", world.config("b"))?;
        let reason = world.at("c").stopped().wait();
        assert!(matches!(reason, Err(ReplicaError::ForeignData { .. })));
        assert_eq!(world.write(), 1);
        Ok(())
    });
}

#[test]
fn node_with_foreign_data_is_not_added() {
    simulate(|world| {
        world.start("d", voters(&["d"]))?;
        world.found();
        assert_fails(world.at("a").add_learner("d").wait(), "another cluster");
        Ok(())
    });
}
