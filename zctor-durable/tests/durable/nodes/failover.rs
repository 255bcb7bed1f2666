//! Nodes that die, freeze or lose their connections.

use zctor::AskError;

use super::fleet::{FAILURE_TIMEOUT, SHARDS, on_fleet};
use super::load::Load;
use crate::notebook::Step::*;
use crate::notebook::{lines, run, tell, timer};
use crate::rig::fails_with;
use crate::{MS, SECOND};

#[test]
fn keys_of_a_killed_node_answer_within_2_seconds() {
    on_fleet(async |fleet| {
        let [a, b, _] = fleet.hosts(["a", "b", "c"]).await;
        let keys = b.keys::<4>().await;
        fleet.dawdle().await;
        let handled = a.notebooks.get(&keys[0]).linger(vec![Write(1)], 50 * MS);
        let handled = handled.send();
        fleet.sleep(30 * MS).await;
        b.node.kill();
        let killed = fleet.sim.elapsed();
        assert_eq!(handled.await.unwrap(), [1]);
        for key in &keys[1..] {
            assert_eq!(run(&a.notebooks, key, &[Write(2)]).await, [2]);
        }
        let took = fleet.sim.elapsed() - killed;
        assert!(took < 2 * SECOND, "{took:?}");
    });
}

#[test]
fn call_that_was_committed_and_not_answered_gets_its_first_reply() {
    on_fleet(async |fleet| {
        let [a, b] = fleet.hosts(["a", "b"]).await;
        let [key] = b.keys().await;
        b.node.route_to(&a.node).silence();
        let steps = vec![Write(1), NoteAfterCommit];
        let call = a.notebooks.get(&key).run(steps).send();
        let is_committed = || b.world.take() == ["committed"];
        fleet.until("the commit", SECOND, is_committed).await;
        b.node.crash();
        assert_eq!(call.await.unwrap(), [1]);
        assert_eq!(lines(&a.notebooks, &key).await, [1]);
    });
}

#[test]
fn keys_of_a_frozen_node_answer_within_6_seconds_and_it_joins_again() {
    on_fleet(async |fleet| {
        let [a, b, _] = fleet.hosts(["a", "b", "c"]).await;
        let [key, cached] = b.keys().await;
        fleet.dawdle().await;
        let call = a.notebooks.get(&key).linger(vec![Write(1)], 50 * MS);
        let call = call.timeout(30 * SECOND).send();
        fleet.sleep(30 * MS).await;
        b.node.freeze();
        let (reply, took) = fleet.timed(call).await;
        assert_eq!(reply.unwrap(), [1]);
        assert!(took < FAILURE_TIMEOUT + SECOND, "{took:?}");
        run(&a.notebooks, &cached, &[Write(2)]).await;

        b.node.thaw();
        assert_eq!(lines(&b.notebooks, &cached).await, [2]);
        fleet.until_even("Notebook", &["a", "b", "c"]).await;
        assert_eq!(lines(&b.notebooks, &key).await, [1]);
        assert_eq!(fleet.series("b", "rejoins_total"), 1);
    });
}

#[test]
fn short_freeze_moves_no_shard() {
    on_fleet(async |fleet| {
        let [a, b] = fleet.hosts(["a", "b"]).await;
        let load = Load::start(&fleet, "a", &a.notebooks);
        fleet.dawdle().await;
        b.node.freeze();
        fleet.sleep(2 * SECOND).await;
        b.node.thaw();
        fleet.sleep(FAILURE_TIMEOUT).await;
        assert!(load.stop().await < 3 * SECOND);
        for name in ["a", "b"] {
            assert_eq!(fleet.series(name, "takeovers_total"), 0);
        }
    });
}

#[test]
fn timer_of_a_killed_node_fires_without_a_request() {
    on_fleet(async |fleet| {
        let [a, b] = fleet.hosts(["a", "b"]).await;
        let [key] = b.keys().await;
        let steps = [timer("t", 500 * MS, &[NoteAfterCommit])];
        run(&a.notebooks, &key, &steps).await;
        a.world.take();
        b.node.kill();
        fleet.sleep(2 * SECOND).await;
        assert_eq!(a.world.take(), ["committed"]);
    });
}

#[test]
fn nodes_that_reach_only_the_database_keep_their_shards_and_exchange_tells() {
    on_fleet(async |fleet| {
        let [a, b] = fleet.hosts(["a", "b"]).await;
        let ([on_a], [on_b]) = (a.keys().await, b.keys().await);
        let moves = || ["a", "b"].map(|name| fleet.series(name, "shard_moves_total"));
        let before = moves();
        fleet.separate("a", "b");
        fleet.sleep(2 * FAILURE_TIMEOUT).await;

        let echo = tell(&on_b, &[Write(1), tell(&on_a, &[Write(2)])]);
        run(&a.notebooks, &on_a, &[echo]).await;
        fleet.sleep(2 * SECOND).await;
        assert_eq!(lines(&b.notebooks, &on_b).await, [1]);
        assert_eq!(lines(&a.notebooks, &on_a).await, [2]);

        let call = a.notebooks.get(&on_b).append(9).timeout(SECOND);
        let error = fails_with(call.await, &["reach"]);
        assert!(matches!(error, AskError::Unavailable { .. }), "{error}");
        let is_reported = || fleet.shard_problems("a").len() == 1;
        fleet.until("a problem", 6 * SECOND, is_reported).await;

        fleet.sim.heal();
        assert_eq!(run(&a.notebooks, &on_b, &[Write(3)]).await, [1, 3]);
        assert_eq!(moves(), before);
        assert_eq!(fleet.shard_problems("a"), [""; 0]);
    });
}

#[test]
fn node_that_is_cut_off_from_the_database_loses_its_shards_and_gets_a_share_back() {
    on_fleet(async |fleet| {
        let [a, b] = fleet.hosts(["a", "b"]).await;
        let [key] = b.keys().await;
        fleet.database.set_cut_off("b", true);
        let call = a.notebooks.get(&key).append(1).timeout(30 * SECOND);
        let (result, took) = fleet.timed(call).await;
        result.unwrap();
        assert!(took < FAILURE_TIMEOUT + 2 * SECOND, "{took:?}");
        assert_eq!(fleet.shards("Notebook", &["a"]), [SHARDS]);
        // It still has the old state in memory.
        if let Ok(lines) = b.notebooks.get(&key).lines().timeout(SECOND).await {
            assert_eq!(lines, [1]);
        }

        fleet.database.set_cut_off("b", false);
        assert_eq!(run(&b.notebooks, &key, &[Write(2)]).await, [1, 2]);
        fleet.until_even("Notebook", &["a", "b"]).await;
        assert_eq!(fleet.series("a", "takeovers_total"), 1);
        assert_eq!(fleet.series("b", "takeovers_total"), 0);
        assert_eq!(fleet.series("b", "rejoins_total"), 1);
    });
}
