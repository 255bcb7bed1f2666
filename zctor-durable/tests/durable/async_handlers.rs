//! Handlers that await, and the IDs that they pass to other services.

use std::collections::BTreeSet;

use zctor_durable::prelude::*;

use crate::notebook::Step::*;
use crate::notebook::{lines, run, tell};
use crate::rig::{fails_with, in_memory, on_both};
use crate::{HOUR, MINUTE, MS, SECOND};

#[test]
fn async_handler_starts_when_earlier_changes_are_stored() {
    in_memory(async |rig| {
        rig.database.set_fault_rate(1e-9);
        let notebook = rig.start().await.get("a");
        let first = notebook.run(vec![Write(1), NoteAfterCommit]).send();
        notebook.linger(vec![NoteId], MS).await.unwrap();
        first.await.unwrap();
        assert_eq!(rig.world.take(), ["committed", "none"]);
    });
}

#[test]
fn slow_handler_holds_up_only_its_key_and_is_rolled_back_at_its_timeout() {
    on_both(async |rig| {
        let (_, notebooks) = rig
            .start_with(|builder| builder.handler_timeout(2 * SECOND))
            .await;
        let slow = notebooks
            .get("a")
            .linger(vec![Write(9), tell("b", &[Write(9)])], HOUR)
            .send();
        rig.sleep(MS).await;
        run(&notebooks, "b", &[Write(1)]).await;
        assert!(rig.sim.elapsed() < SECOND);
        fails_with(slow.await, &["handler_timeout", "2s"]);
        assert_eq!(
            notebooks
                .get("a")
                .linger(vec![Write(2)], SECOND)
                .await
                .unwrap(),
            [2]
        );
        assert_eq!(lines(&notebooks, "b").await, [1]);
    });
}

#[test]
fn message_id_stays_across_tries_and_restarts_and_differs_between_messages() {
    on_both(async |rig| {
        let steps = [NoteId, FailIfBroken];
        let mut notebooks = rig.start().await;
        rig.world.set_broken(true);
        run(
            &notebooks,
            "a",
            &[
                tell("b", &steps),
                tell("c", &steps),
                Later(MS, steps.to_vec()),
            ],
        )
        .await;
        let mut rounds = Vec::new();
        for _ in 0..2 {
            for key in ["a", "b"] {
                let _ = notebooks.get(key).run(steps.to_vec()).id("x").await;
            }
            rig.sleep(MINUTE).await;
            rounds.push(BTreeSet::from_iter(rig.world.take()));
            notebooks = rig.restart().await;
            rig.world.set_broken(false);
        }
        assert_eq!(rounds[0].len(), 5, "{rounds:?}");
        assert_eq!(rounds[0], rounds[1]);
        run(
            &notebooks,
            "a",
            &[Every("t".to_owned(), SECOND, vec![NoteId])],
        )
        .await;
        rig.sleep(3_500 * MS).await;
        assert_eq!(BTreeSet::from_iter(rig.world.take()).len(), 3);
        rig.stop().await;
    });
}

#[test]
fn handler_that_repairs_its_own_key_fails_immediately_and_changes_nothing() {
    in_memory(async |rig| {
        let (store, notebooks) = rig.start_with(|builder| builder).await;
        for key in ["a", "b"] {
            run(&notebooks, key, &[Write(1), Later(HOUR, vec![])]).await;
        }
        let inside = notebooks.clone();
        *rig.world.task.lock().unwrap() = Some(Box::pin(async move {
            let words = ["would wait for that handler", "from a route or a job"];
            let error = fails_with(inside.purge("a").await, &words);
            assert_eq!(error.kind(), zctor_durable::ErrorKind::InvalidInput);
            let report = inside.inspect("a").await.unwrap();
            fails_with(store.discard(&report.timers[0].id).await, &words);
            inside.purge("b").await.unwrap();
        }));
        notebooks.get("a").linger(vec![], MS).await.unwrap();
        assert!(lines(&notebooks, "b").await.is_empty());
        assert_eq!(lines(&notebooks, "a").await, [1]);

        let running = notebooks.get("a").linger(vec![], SECOND).send();
        rig.sleep(100 * MS).await;
        notebooks.purge("a").await.unwrap();
        running.await.unwrap();
        assert!(lines(&notebooks, "a").await.is_empty());
    });
}
