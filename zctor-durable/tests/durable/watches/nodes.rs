//! Watches whose keys are on another node.

use super::{assert_silent, item, value};
use crate::nodes::fleet::{on_fleet, on_fleet_once};
use crate::notebook::Step::*;
use crate::notebook::{Sight, run};
use crate::rig::fails_with;
use crate::{MS, SECOND};

#[test]
fn watchers_share_one_query_and_the_last_drop_frees_the_owner() {
    on_fleet(async |fleet| {
        let (owner, web) = (fleet.host("a").await, fleet.caller("web").await);
        let mut watches =
            [&web, &web, &owner.notebooks].map(|notebooks| notebooks.watch("k").lines());
        for watch in &mut watches {
            value(watch).await;
        }
        let runs = fleet.series("a", "watch_runs_total");
        assert_silent(&fleet.sim, &mut watches[0], 15 * SECOND).await;
        assert_eq!(fleet.series("web", "open_calls"), 0);
        run(&web, "k", &[Write(1)]).await;
        for watch in &mut watches {
            assert_eq!(value(watch).await, [1]);
        }
        assert_eq!(fleet.series("a", "watch_runs_total"), runs + 1);
        assert_eq!(
            [
                fleet.series("web", "watches"),
                fleet.series("a", "watched_queries")
            ],
            [2, 1]
        );
        drop(watches);
        fleet.sleep(100 * MS).await;
        assert_eq!(
            [
                fleet.series("web", "watches"),
                fleet.series("a", "watched_queries")
            ],
            [0, 0]
        );
    });
}

#[test]
fn owner_forgets_the_watches_of_a_node_that_has_vanished() {
    on_fleet_once(async |fleet| {
        let (_owner, web) = (fleet.host("a").await, fleet.caller("web").await);
        let mut lines = web.watch("k").lines();
        value(&mut lines).await;
        fleet.sim.node("web").crash();
        let is_free = || fleet.series("a", "watched_queries") == 0;
        fleet
            .until("the owner forgets the watch", 12 * SECOND, is_free)
            .await;
    });
}

#[test]
fn kill_and_shutdown_of_the_owner_yield_neither_an_error_nor_a_repetition() {
    on_fleet(async |fleet| {
        let [a, b, c] = fleet.hosts(["a", "b", "c"]).await;
        let ([on_a], [on_b]) = (a.keys().await, b.keys().await);
        for (key, is_killed) in [(on_a, true), (on_b, false)] {
            let mut lines = c.notebooks.watch(&key).lines();
            value(&mut lines).await;
            fleet.dawdle().await;
            if is_killed {
                a.node.kill();
            } else {
                fleet.shut_down("b").await;
            }
            run(&c.notebooks, &key, &[Write(1)]).await;
            let (latest, took) = fleet.timed(value(&mut lines)).await;
            assert_eq!(latest, [1]);
            assert!(took < 500 * MS, "{took:?}");
            assert_silent(&fleet.sim, &mut lines, 6 * SECOND).await;
        }
    });
}

#[test]
fn watches_follow_the_shards_that_a_new_node_takes() {
    on_fleet(async |fleet| {
        let a = fleet.host("a").await;
        let mut watches =
            Vec::from_iter((0..16).map(|key| a.notebooks.watch(key.to_string()).lines()));
        for watch in &mut watches {
            value(watch).await;
        }
        let b = fleet.host("b").await;
        fleet.until_even("Notebook", &["a", "b"]).await;
        for (key, watch) in watches.iter_mut().enumerate() {
            run(&b.notebooks, &key.to_string(), &[Write(1)]).await;
            assert_eq!(value(watch).await, [1]);
        }
        let queries = ["a", "b"].map(|name| fleet.series(name, "watched_queries"));
        assert!(
            queries[1] > 0 && queries[0] + queries[1] == 16,
            "{queries:?}"
        );
    });
}

#[test]
fn frozen_owner_yields_one_error_and_then_the_same_value() {
    on_fleet(async |fleet| {
        let [a, b] = fleet.hosts(["a", "b"]).await;
        let [key] = a.keys().await;
        let mut lines = b.notebooks.watch(key).lines();
        value(&mut lines).await;
        a.node.freeze();
        let (error, took) = fleet.timed(item(&mut lines)).await;
        fails_with(error, &["Notebook", "Lines", "does not answer"]);
        assert!(took < 4 * SECOND, "{took:?}");
        assert!(value(&mut lines).await.is_empty());
        a.node.thaw();
        assert_silent(&fleet.sim, &mut lines, 10 * SECOND).await;
    });
}

#[test]
fn outage_of_the_database_yields_its_cause_and_then_the_same_value() {
    on_fleet(async |fleet| {
        let (owner, web) = (fleet.host("a").await, fleet.caller("web").await);
        for notebooks in [web, owner.notebooks] {
            let mut lines = notebooks.watch("k").lines();
            value(&mut lines).await;
            fleet.database.set_down(true);
            let (error, took) = fleet.timed(item(&mut lines)).await;
            fails_with(error, &["`a`, whose database fails", "simulated"]);
            assert!(took < 5 * SECOND, "{took:?}");
            assert_silent(&fleet.sim, &mut lines, 10 * SECOND).await;
            fleet.database.set_down(false);
            assert!(value(&mut lines).await.is_empty());
        }
    });
}

#[test]
fn watch_of_an_enum_that_no_node_runs_says_so_and_waits() {
    on_fleet_once(async |fleet| {
        let mut lines = fleet.caller("web").await.watch("k").lines();
        fails_with(
            item(&mut lines).await,
            &["no node has started the actors of `Notebook`"],
        );
        let _owner = fleet.host("a").await;
        assert!(value(&mut lines).await.is_empty());
    });
}

#[test]
fn large_replies_arrive_whole() {
    on_fleet_once(async |fleet| {
        let (_owner, web) = (fleet.host("a").await, fleet.caller("web").await);
        let sizes = [1, 65_530, 200_000];
        let mut watches = sizes.map(|bytes| web.watch("k").look(Sight::Bytes(bytes)));
        for line in 1..4 {
            let lines = run(&web, "k", &[Write(line)]).await;
            for (bytes, watch) in sizes.into_iter().zip(&mut watches) {
                let expected =
                    String::from_iter(lines.iter().map(|line| line.to_string().repeat(bytes)));
                assert!(value(watch).await == expected);
            }
        }
    });
}

#[test]
fn doubt_outlasts_its_link_even_if_a_new_watcher_had_begun_a_read() {
    on_fleet_once(async |fleet| {
        let (owner, web) = (fleet.host("a").await, fleet.caller("web").await);
        let mut first = web.watch("k").lines();
        value(&mut first).await;
        owner.node.freeze();
        fleet.sleep(2 * SECOND).await;
        item(&mut web.watch("k").lines()).await.unwrap_err();
        item(&mut first).await.unwrap_err();
        owner.node.kill();
        assert_silent(&fleet.sim, &mut first, 10 * SECOND).await;
    });
}
