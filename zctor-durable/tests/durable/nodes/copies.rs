//! Nodes that reach a former primary, or a copy of the database.

use zctor_durable::sim::Database;

use super::fleet::{FAILURE_TIMEOUT, SHARDS, on_fleet};
use crate::SECOND;
use crate::notebook::Step::*;
use crate::notebook::{lines, run};
use crate::rig::fails_with;

#[test]
fn node_on_a_copy_does_not_start_beside_the_nodes_of_the_original() {
    on_fleet(async |fleet| {
        fleet.hosts(["a", "b"]).await;
        fleet.dawdle().await;
        // It has their last commits, until their next heartbeats.
        let copy = fleet.database.copy();
        let cluster = fleet.cluster("c").await;
        fails_with(
            copy.join(&cluster).await,
            &["another copy of the store", "cluster_name"],
        );
        assert!(fleet.is_ready("a") && fleet.is_ready("b"));
        assert_eq!(fleet.shards("Notebook", &["a", "b"]), [SHARDS / 2; 2]);

        fleet.database.join(&cluster).await.unwrap();
    });
}

#[test]
fn node_on_a_copy_that_lists_none_of_its_peers_steps_out() {
    on_fleet(async |fleet| {
        fleet.hosts(["first"]).await;
        let copy = fleet.database.copy();
        fleet.shut_down("first").await;
        fleet.hosts(["a"]).await;
        fleet.database.redirect("b", Some(&copy));
        let b = fleet.host("b").await;
        let address = fleet.cluster("seed").await;
        for name in ["a", "b"] {
            address.connect(name, name);
        }
        fleet
            .until("its refusal", 15 * SECOND, || !fleet.is_ready("b"))
            .await;
        let call = b.notebooks.get("k").append(1).timeout(2 * SECOND);
        fleet.sleep(SECOND).await;
        fails_with(call.await, &["another copy of the store", "`a`"]);
        assert!(fleet.is_ready("a"));
    });
}

#[test]
fn running_node_that_reaches_the_former_primary_serves_nothing_until_it_is_back() {
    on_fleet(async |fleet| {
        let names = ["a", "b", "c"];
        let [a, _, c] = fleet.hosts(names).await;
        let [key] = c.keys().await;
        let former = fleet.database.copy();
        run(&a.notebooks, &key, &[Write(1)]).await;
        fleet.dawdle().await;
        fleet.database.redirect("c", Some(&former));

        let call = c.notebooks.get(&key).append(9).timeout(3 * FAILURE_TIMEOUT);
        fails_with(call.await, &["another copy of the store"]);
        assert_eq!(former.state("Notebook", &key).unwrap(), r#"{"lines":[]}"#);
        assert_eq!(names.map(|name| fleet.is_ready(name)), [true, true, false]);
        assert!(fleet.shard_problems("c")[0].contains("another copy"));
        assert_eq!(run(&a.notebooks, &key, &[Write(2)]).await, [1, 2]);

        fleet.database.redirect("c", None);
        fleet.until_even("Notebook", &names).await;
        assert!(fleet.is_ready("c"));
        assert_eq!(lines(&c.notebooks, &key).await, [1, 2]);
    });
}

#[test]
fn nodes_whose_database_goes_back_for_all_continue_on_it() {
    on_fleet(async |fleet| {
        let names = ["a", "b", "c"];
        let [a, ..] = fleet.hosts(names).await;
        run(&a.notebooks, "k", &[Write(1)]).await;
        let backup = fleet.database.copy();
        run(&a.notebooks, "k", &[Write(2)]).await;
        fleet.sleep(SECOND).await;
        // The nodes reach the restored database one after the other.
        fleet.database.set_down(true);
        for name in names {
            fleet.database.redirect(name, Some(&backup));
            fleet.dawdle().await;
        }
        fleet.sleep(FAILURE_TIMEOUT).await;
        fleet.until_even("Notebook", &names).await;
        assert_eq!(lines(&a.notebooks, "k").await, [1]);
        assert_eq!(names.map(|name| fleet.is_ready(name)), [true; 3]);
    });
}

#[test]
fn running_node_does_not_continue_on_another_store() {
    on_fleet(async |fleet| {
        let [a] = fleet.hosts(["a"]).await;
        run(&a.notebooks, "k", &[Write(1)]).await;
        let other = Database::new();
        other.join(&fleet.cluster("other").await).await.unwrap();
        fleet.database.redirect("a", Some(&other));
        let call = a.notebooks.get("k").lines().timeout(FAILURE_TIMEOUT);
        fails_with(call.await, &["another store"]);

        fleet.database.redirect("a", None);
        assert_eq!(lines(&a.notebooks, "k").await, [1]);
    });
}

#[test]
fn two_stores_share_a_cluster() {
    on_fleet(async |fleet| {
        let other = Database::new();
        for name in ["a", "b"] {
            let cluster = fleet.cluster(name).await;
            for database in [&fleet.database, &other] {
                database.join(&cluster).await.unwrap();
            }
        }
        fleet.sleep(2 * FAILURE_TIMEOUT).await;
        assert!(fleet.is_ready("a") && fleet.is_ready("b"));
    });
}

#[test]
fn nodes_that_all_reach_the_former_primary_wait_for_the_promoted_one() {
    on_fleet(async |fleet| {
        let names = ["a", "b"];
        let [a, _] = fleet.hosts(names).await;
        let former = fleet.database.copy();
        fleet.database.promote();
        run(&a.notebooks, "k", &[Write(1)]).await;
        fleet.sleep(SECOND).await;
        for name in names {
            fleet.database.redirect(name, Some(&former));
        }
        fleet.sleep(SECOND).await;
        let call = a.notebooks.get("k").append(9).timeout(3 * FAILURE_TIMEOUT);
        fails_with(call.await, &["former primary"]);

        for name in names {
            fleet.database.redirect(name, None);
        }
        assert_eq!(run(&a.notebooks, "k", &[Write(2)]).await, [1, 2]);
    });
}

#[test]
fn node_that_returns_with_the_former_primary_steps_out_although_it_is_the_oldest() {
    for (others, is_promoted) in [(&["b"][..], true), (&["b", "c"], false)] {
        on_fleet(async |fleet| {
            let a = fleet.host("a").await;
            for name in others {
                fleet.host(name).await;
            }
            fleet.sleep(3 * SECOND).await;
            a.node.freeze();
            fleet.sleep(SECOND / 10).await;
            let former = fleet.database.copy();
            fleet.database.redirect("a", Some(&former));
            if is_promoted {
                fleet.database.promote();
            }
            fleet.until_even("Notebook", others).await;

            a.node.thaw();
            fleet
                .until("its refusal", 30 * SECOND, || !fleet.is_ready("a"))
                .await;
            fleet.sleep(FAILURE_TIMEOUT).await;
            assert!(others.iter().all(|name| fleet.is_ready(name)));
            fleet.until_even("Notebook", others).await;
        });
    }
}
