//! Nodes that must not start, and nodes that stay only for a moment.

use zctor_durable::prelude::*;
use zctor_health::collect;

use super::fleet::{FAILURE_TIMEOUT, Fleet, on_fleet, on_fleet_once};
use crate::notebook::Step::*;
use crate::notebook::{lines, run, tell};
use crate::rig::fails_with;
use crate::{MS, SECOND};

/// Returns the number of nodes that a node lists.
fn members(fleet: &Fleet, name: &str) -> usize {
    let report = format!("{:?}", collect(&fleet.system(name)).rows);
    report.matches("connected").count() + report.matches("this node").count()
}

#[test]
fn node_that_reaches_no_owner_does_not_start_and_leaves_nothing_behind() {
    on_fleet(async |fleet| {
        fleet.hosts(["a"]).await;
        let cluster = fleet.cluster("b").await;
        fleet.separate("a", "b");
        let (result, took) = fleet.timed(fleet.database.join(&cluster)).await;
        fails_with(result, &["reaches none", "`a`", "certificate"]);
        assert!(took.abs_diff(FAILURE_TIMEOUT) < SECOND, "{took:?}");
        fleet.sleep(SECOND).await;
        assert_eq!(members(&fleet, "a"), 1);
        let checks = collect(&fleet.system("b")).checks;
        assert!(checks.iter().all(|check| !check.id.starts_with("store")));

        fleet.sim.heal();
        fleet.database.join(&cluster).await.unwrap();
    });
}

#[test]
fn join_that_is_cancelled_leaves_the_roster() {
    on_fleet(async |fleet| {
        fleet.hosts(["a"]).await;
        let cluster = fleet.cluster("b").await;
        fleet.separate("a", "b");
        let join = fleet.database.join(&cluster).timeout(2 * SECOND);
        let (result, listed) = tokio::join!(join, async {
            fleet.sleep(SECOND).await;
            members(&fleet, "a")
        });
        fails_with(result, &["took longer"]);
        fleet.sleep(SECOND).await;
        assert_eq!([listed, members(&fleet, "a")], [2, 1]);
    });
}

#[test]
fn plain_path_is_no_store_for_a_cluster() {
    on_fleet_once(async |fleet| {
        let cluster = fleet.cluster("a").await;
        let result = Store::join(&cluster, "c2VjcmV0").await;
        let error = fails_with(result, &["postgres://", "sqlite://"]);
        assert!(!error.to_string().contains("c2VjcmV0"));
    });
}

#[test]
fn tell_from_a_node_that_is_gone_before_the_next_look_is_handled() {
    on_fleet(async |fleet| {
        let a = fleet.host_with("a", |it| it.max_attempts(1)).await;
        a.world.set_broken(true);
        run(
            &a.notebooks,
            "from",
            &[tell("to", &[Write(1), FailIfBroken])],
        )
        .await;
        fleet.sleep(SECOND).await;
        a.world.set_broken(false);

        let store = fleet.join("job").await;
        let id = store.dead_letters(None, 1).await.unwrap()[0].id;
        // The owner gets no word over the cluster, and does not see the job's row after the retry.
        fleet.separate("a", "job");
        fleet.database.set_cut_off("a", true);
        assert!(store.retry_dead_letter(id).await.unwrap());
        fleet.shut_down("job").await;
        fleet.database.set_cut_off("a", false);
        fleet.sleep(SECOND).await;
        assert_eq!(lines(&a.notebooks, "to").await, [1]);
    });
}

#[test]
fn node_warns_of_a_peer_that_it_cannot_reach_although_it_has_all_shards() {
    on_fleet(async |fleet| {
        fleet.hosts(["a"]).await;
        fleet.caller("web").await;
        fleet.sleep(100 * MS).await;
        fleet.separate("a", "web");
        let is_reported = || {
            fleet
                .shard_problems("a")
                .concat()
                .contains("`web` cannot be reached")
        };
        fleet.until("the problem", 15 * SECOND, is_reported).await;
    });
}

#[test]
fn rows_of_processes_that_exit_soon_after_their_start_do_not_pile_up() {
    on_fleet_once(async |fleet| {
        for number in 0..30 {
            let name = format!("pod-{number}");
            fleet.join(&name).await;
            fleet.sleep(SECOND).await;
            assert!(members(&fleet, &name) <= 8, "at start {number}");
            fleet.sim.node(&name).kill();
        }
    });
}
