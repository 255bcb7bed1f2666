//! Queries that fail, are slow or always differ, and more watches than a node takes.

use futures_util::FutureExt;
use zctor::AskError;

use super::{assert_silent, item, value};
use crate::health::sample;
use crate::notebook::Step::*;
use crate::notebook::{Sight, run};
use crate::rig::{fails_with, in_memory, in_memory_once, on_file};
use crate::{HOUR, MS, SECOND};

#[test]
fn query_that_panics_fails_only_its_watchers_until_the_state_changes() {
    in_memory(async |rig| {
        let notebooks = rig.start().await;
        let (mut even, mut lines) = (
            notebooks.watch("a").look(Sight::EvenCount),
            notebooks.watch("a").lines(),
        );
        assert_eq!(value(&mut even).await, "0");
        value(&mut lines).await;
        assert_eq!(run(&notebooks, "a", &[Write(1)]).await, [1]);
        let error = fails_with(
            item(&mut even).await,
            &["Notebook[\"a\"]", "Look", "panicked: as ordered"],
        );
        assert!(matches!(error, AskError::Rejected { .. }));
        assert_eq!(value(&mut lines).await, [1]);
        assert_eq!(rig.problems().await, ["watches of Notebook::Look fail"]);

        rig.world.take();
        for _ in 0..20 {
            run(&notebooks, "a", &[Grow(1)]).await;
            rig.sleep(10 * MS).await;
        }
        assert_eq!(rig.world.take().len(), 1);
        run(&notebooks, "a", &[Write(2)]).await;
        assert_eq!(value(&mut even).await, "2");
        assert_eq!(rig.problems().await, [""; 0]);
    });
}

#[test]
fn reply_that_always_differs_runs_only_after_commits() {
    in_memory(async |rig| {
        let notebooks = rig.start().await;
        let mut random = notebooks.watch("a").look(Sight::Random);
        value(&mut random).await;
        run(&notebooks, "a", &[Write(1)]).await;
        value(&mut random).await;
        assert_silent(&rig.sim, &mut random, HOUR).await;
        assert_eq!(rig.world.take().len(), 2);
    });
}

#[test]
fn slow_queries_leave_commands_most_of_the_time() {
    in_memory_once(async |rig| {
        let notebooks = rig.start().await;
        let watchers = [100, 101, 102].map(|millis| {
            let counts = notebooks.watch("a").count_slowly(millis * MS);
            rig.node.spawn(counts.until(|count| *count == 400))
        });
        let begun = rig.sim.elapsed();
        for line in 0..400 {
            notebooks
                .get("a")
                .linger(vec![Write(line)], 10 * MS)
                .timeout(120 * MS)
                .await
                .unwrap();
        }
        let took = rig.sim.elapsed() - begun;
        assert!(took < 5_200 * MS, "4 s of commands took {took:?}");
        for watcher in watchers {
            watcher.await.unwrap().unwrap();
        }
    });
}

#[test]
fn busy_keys_do_not_keep_the_watch_of_another_key_waiting() {
    in_memory_once(async |rig| {
        let notebooks = rig.start().await;
        for key in 0..600 {
            let counts = notebooks.watch(key.to_string()).count_slowly(15 * SECOND);
            rig.node.spawn(counts.until(|_| true));
        }
        rig.sleep(MS).await;
        notebooks
            .watch("a")
            .lines()
            .until(|_| true)
            .timeout(2 * SECOND)
            .await
            .unwrap();
    });
}

#[test]
fn oversized_reply_query_or_key_is_an_error() {
    in_memory_once(async |rig| {
        let notebooks = rig.start().await;
        run(&notebooks, "a", &[Write(1)]).await;
        let mut huge = notebooks.watch("a").look(Sight::Bytes(17 << 20));
        fails_with(
            item(&mut huge).await,
            &["its reply has", "the limit is 16777216"],
        );
        run(&notebooks, "a", &[Delete]).await;
        assert_eq!(value(&mut huge).await, "");

        let mut long = notebooks.watch("a").look(Sight::Timer("x".repeat(40_000)));
        fails_with(item(&mut long).await, &["the limit for a watch is 32768"]);
        assert!(long.next().await.is_none());
        fails_with(
            notebooks
                .watch("k".repeat(600))
                .lines()
                .until(|_| true)
                .await,
            &["the key cannot be stored"],
        );
    });
}

#[test]
fn watch_beyond_the_limit_is_refused_until_others_are_dropped() {
    in_memory_once(async |rig| {
        let notebooks = rig.start().await;
        let mut watches = Vec::from_iter((0..250_000).map(|_| notebooks.watch("a").lines()));
        for watch in &mut watches {
            assert!(watch.next().now_or_never().is_none());
        }
        let another = || notebooks.watch("b").lines().until(|_| true).timeout(MS);
        fails_with(another().await, &["250000 watches", "the limit"]);
        assert_eq!(run(&notebooks, "a", &[Write(1)]).await, [1]);
        assert_eq!(
            rig.problems().await,
            ["new watches are refused at this node's limit"]
        );
        drop(watches);
        another().await.unwrap();
        rig.sleep(10 * SECOND).await;
        let report = rig.report().await;
        assert!(report.problems.is_empty());
        assert_eq!(sample(&report, "zctor_durable_watches"), 0.0);
        assert_eq!(sample(&report, "zctor_durable_watched_queries"), 0.0);
    });
}

#[test]
fn query_that_fails_for_a_while_is_tried_again_without_a_change() {
    in_memory_once(async |rig| {
        let mut counts = rig.start().await.watch("a").count_slowly(MS);
        rig.world.set_broken(true);
        fails_with(item(&mut counts).await, &["as ordered"]);
        assert_silent(&rig.sim, &mut counts, 25 * SECOND).await;
        rig.world.set_broken(false);
        assert_eq!(value(&mut counts).await, 0);
    });
}

#[test]
fn unreadable_state_fails_until_immediately_and_the_stream_recovers() {
    on_file(async |rig| {
        let notebooks = rig.start().await;
        let store = |state| {
            rig.sql()
                .execute(
                    "REPLACE INTO zctor_states VALUES ('Notebook', 'a', 1, ?)",
                    [state],
                )
                .unwrap()
        };
        store("7");
        let mut lines = notebooks.watch("a").lines();
        fails_with(item(&mut lines).await, &["cannot be read"]);
        fails_with(
            notebooks
                .watch("a")
                .lines()
                .until(|_| true)
                .timeout(SECOND)
                .await,
            &["cannot be read"],
        );
        store(r#"{"lines":[1]}"#);
        assert_eq!(value(&mut lines).await, [1]);
    });
}

#[test]
fn very_slow_run_delays_the_other_watches_of_its_key_only_briefly() {
    in_memory_once(async |rig| {
        let notebooks = rig.start().await;
        notebooks
            .watch("a")
            .count_slowly(19 * SECOND)
            .until(|_| true)
            .await
            .unwrap();
        assert!(value(&mut notebooks.watch("a").lines()).await.is_empty());
    });
}

#[test]
fn many_cheap_queries_of_a_busy_key_share_their_turns() {
    in_memory_once(async |rig| {
        let notebooks = rig.start().await;
        for busy in [(); 2].map(|()| notebooks.get("a")) {
            rig.node
                .spawn(async move { while busy.linger(vec![Write(1)], 50 * MS).await.is_ok() {} });
        }
        let watches = (1..500).map(|bytes| {
            let text = notebooks.watch("a").look(Sight::Bytes(bytes));
            text.until(move |text| text.len() > 40 * bytes)
                .timeout(5 * SECOND)
        });
        futures_util::future::try_join_all(watches).await.unwrap();
        rig.stop().await;
    });
}

#[test]
fn first_read_behind_a_slow_handler_is_no_outage() {
    in_memory_once(async |rig| {
        let notebooks = rig.start().await;
        rig.node.spawn(
            notebooks
                .get("a")
                .linger(vec![Write(1)], 15 * SECOND)
                .into_future(),
        );
        rig.sleep(MS).await;
        assert_eq!(value(&mut notebooks.watch("a").lines()).await, [1]);
    });
}
