//! A database that is down, and a process that was replaced.

use zctor::prelude::*;

use crate::notebook::Step::*;
use crate::notebook::{lines, run, tell};
use crate::rig::{fails_with, in_memory};
use crate::{MINUTE, SECOND};

#[test]
fn outage_fails_calls_without_a_trace_and_they_resume() {
    in_memory(async |rig| {
        let notebooks = rig.start().await;
        run(&notebooks, "a", &[Write(1), Later(SECOND, vec![Write(2)])]).await;
        rig.database.set_down(true);
        let ask = notebooks
            .get("a")
            .run(vec![Write(9), tell("b", &[Write(9)]), NoteAfterCommit]);
        let error = fails_with(ask.await, &["failed on purpose"]);
        assert!(matches!(error, AskError::Unavailable { .. }));
        notebooks.get("a").lines().await.unwrap_err();
        assert_eq!(rig.problems().await, ["the durable store fails"]);
        rig.sleep(MINUTE).await;
        rig.database.set_down(false);
        assert!(rig.problems().await.is_empty());
        assert_eq!(lines(&notebooks, "a").await, [1, 2]);
        assert_eq!(lines(&notebooks, "b").await, [0_u32; 0]);
        assert!(rig.world.take().is_empty());
    });
}

#[test]
fn failed_scan_is_no_longer_reported_when_a_later_one_succeeds() {
    in_memory(async |rig| {
        rig.database.set_down(true);
        drop(rig.start().await);
        assert_eq!(rig.problems().await, ["the durable store fails"]);
        rig.database.set_down(false);
        assert_eq!(rig.problems().await, [""; 0]);
    });
}

#[test]
fn replaced_process_answers_no_query_and_writes_nothing() {
    in_memory(async |rig| {
        let old = rig.start().await;
        run(&old, "a", &[Write(1)]).await;
        let store = rig.database.open(&rig.sim.node("new").system());
        let new = rig.notebooks(&store, |builder| builder).await;
        run(&new, "a", &[Write(2)]).await;
        fails_with(old.get("a").lines().await, &["another process"]);
        fails_with(old.get("a").append(9).await, &["another process"]);
        assert_eq!(rig.problems().await, ["the durable store fails"]);
        assert_eq!(lines(&new, "a").await, [1, 2]);
    });
}
