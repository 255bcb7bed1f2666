//! The items of a watch in one process.

use zctor::{AskError, Stream};
use zctor_durable::Watch;

use super::{assert_silent, item, value};
use crate::health::sample;
use crate::notebook::Step::*;
use crate::notebook::{Sight, run, tell, timer};
use crate::rig::{fails_with, in_memory, on_both};
use crate::{HOUR, MINUTE, SECOND, YEAR};

const _: () = {
    const fn fits_axum<S: Stream + Send + Sync + Unpin + 'static>() {}
    fits_axum::<Watch<String>>();
};

#[test]
fn watch_yields_the_current_reply_and_each_that_differs() {
    on_both(async |rig| {
        let notebooks = rig.start().await;
        let mut lines = notebooks.watch("a").lines();
        run(&notebooks, "a", &[Write(1)]).await;
        assert_eq!(value(&mut lines).await, [1]);
        run(&notebooks, "b", &[Write(9), tell("a", &[Write(2)])]).await;
        assert_eq!(value(&mut lines).await, [1, 2]);
        run(&notebooks, "a", &[Grow(1)]).await;
        notebooks
            .get("a")
            .run(vec![Write(3), Fail])
            .await
            .unwrap_err();
        assert_silent(&rig.sim, &mut lines, HOUR).await;
        run(&notebooks, "a", &[Delete]).await;
        assert!(value(&mut lines).await.is_empty());
        run(&notebooks, "a", &[Write(4)]).await;
        assert_eq!(value(&mut lines).await, [4]);
    });
}

#[test]
fn idle_watch_keeps_no_state_and_takes_no_steps() {
    in_memory(async |rig| {
        let notebooks = rig.start().await;
        run(&notebooks, "a", &[Later(YEAR, vec![Write(1)])]).await;
        rig.sleep(HOUR).await;
        let mut lines = notebooks.watch("a").lines();
        assert!(value(&mut lines).await.is_empty());
        rig.sleep(SECOND).await;
        assert_eq!(format!("{notebooks:?}"), "Durable(Notebook, 0 active)");
        // A timer for each second would exceed the limit on steps.
        assert_eq!(lines.until(|lines| !lines.is_empty()).await.unwrap(), [1]);
    });
}

#[test]
fn slow_reader_gets_only_the_latest_value() {
    in_memory(async |rig| {
        let notebooks = rig.start().await;
        let [mut slow, mut fast] = [(); 2].map(|()| notebooks.watch("a").lines());
        value(&mut slow).await;
        for line in 0..10 {
            let lines = run(&notebooks, "a", &[Write(line)]).await;
            assert_eq!(value(&mut fast).await, lines);
        }
        assert_eq!(value(&mut slow).await.len(), 10);
        assert_silent(&rig.sim, &mut slow, MINUTE).await;
    });
}

#[test]
fn later_watcher_of_a_shared_query_begins_with_its_own_read() {
    in_memory(async |rig| {
        let notebooks = rig.start().await;
        let mut first = notebooks.watch("a").lines();
        value(&mut first).await;
        for line in 0..10 {
            let lines = run(&notebooks, "a", &[Write(line)]).await;
            assert_eq!(value(&mut notebooks.watch("a").lines()).await, lines);
        }
    });
}

#[test]
fn query_runs_once_for_each_commit_whatever_the_commands_and_watchers() {
    in_memory(async |rig| {
        rig.database.set_fault_rate(1e-12);
        let notebooks = rig.start().await;
        let last = || {
            notebooks
                .watch("a")
                .look(Sight::Bytes(1))
                .until(|text| text.len() == 100)
        };
        let watchers = Vec::from_iter((0..50).map(|_| rig.node.spawn(last())));
        rig.sleep(SECOND).await;
        rig.world.take();
        let commands = (0..100).map(|_| notebooks.get("a").append(1).into_future());
        futures_util::future::try_join_all(commands).await.unwrap();
        for watcher in watchers {
            watcher.await.unwrap().unwrap();
        }
        let commits = sample(&rig.report().await, "zctor_durable_commits_total") as usize;
        let runs = rig.world.take().len();
        assert!(
            runs <= commits && commits < 50,
            "{runs} runs, {commits} commits"
        );
    });
}

#[test]
fn declared_error_is_an_item_and_ends_until() {
    in_memory(async |rig| {
        let notebooks = rig.start().await;
        let second = || notebooks.watch("a").look(Sight::Line(1));
        assert!(matches!(
            second().until(|_| true).await,
            Err(AskError::Failed(0))
        ));
        assert_eq!(second().until(|_| true).await.unwrap_err().to_string(), "0");
        let mut watch = second();
        for count in 0..2 {
            assert_eq!(
                item(&mut watch).await.unwrap_err().into_failed().unwrap(),
                count
            );
            run(&notebooks, "a", &[Write(7)]).await;
        }
        assert_eq!(value(&mut watch).await, "7");
    });
}

#[test]
fn commit_that_changes_only_a_timer_reruns_the_query() {
    in_memory(async |rig| {
        let notebooks = rig.start().await;
        run(&notebooks, "a", &[timer("alarm", HOUR, &[])]).await;
        let mut is_set = notebooks.watch("a").look(Sight::Timer("alarm".to_owned()));
        assert_eq!(value(&mut is_set).await, "true");
        assert_eq!(value(&mut is_set).await, "false");
    });
}

#[test]
fn until_waits_through_an_outage_unless_it_has_a_timeout() {
    in_memory(async |rig| {
        let notebooks = rig.start().await;
        rig.database.set_down(true);
        let written = || notebooks.watch("a").lines().until(|lines| lines.len() == 1);
        let patient = rig.node.spawn(written());
        let error = fails_with(
            written().timeout(MINUTE).await,
            &["Notebook[\"a\"]", "Lines"],
        );
        assert!(error.is_timeout());
        fails_with(
            item(&mut notebooks.watch("a").lines()).await,
            &["simulated"],
        );
        rig.database.set_down(false);
        run(&notebooks, "a", &[Write(1)]).await;
        assert_eq!(patient.await.unwrap().unwrap(), [1]);
    });
}

#[test]
fn shutdown_ends_open_and_later_watches() {
    on_both(async |rig| {
        let notebooks = rig.start().await;
        let mut open = notebooks.watch("a").lines();
        value(&mut open).await;
        rig.stop().await;
        assert!(open.next().await.is_none());
        assert!(notebooks.watch("a").lines().next().await.is_none());
        fails_with(
            notebooks.watch("b").lines().until(|_| true).await,
            &["shut down"],
        );

        let never_watched = rig.start().await;
        rig.stop().await;
        assert!(never_watched.watch("a").lines().next().await.is_none());
    });
}

#[test]
fn replaced_process_ends_its_watches_with_the_cause() {
    in_memory(async |rig| {
        let notebooks = rig.start().await;
        let mut lines = notebooks.watch("a").lines();
        value(&mut lines).await;
        let _successor = rig.database.open(&rig.sim.node("other").system());
        notebooks.get("b").append(1).await.unwrap_err();
        fails_with(item(&mut lines).await, &["another process"]);
        assert!(lines.next().await.is_none());
        fails_with(lines.until(|_| true).await, &["another process"]);
    });
}
