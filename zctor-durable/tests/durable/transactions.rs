//! One message is one transaction: replies, rollback, queries, deletion, and the shutdown.

use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::notebook::Step::*;
use crate::notebook::{Notebook, NotebookState, lines, run, tell, timer};
use crate::rig::{fails_with, in_memory, on_both, on_file};
use crate::{MINUTE, SECOND};

#[test]
fn reply_means_stored() {
    in_memory(async |rig| {
        rig.database.set_fault_rate(1e-9);
        let notebooks = rig.start().await;
        notebooks.get("a").append(1).await.unwrap();
        assert_eq!(
            rig.database.state("Notebook", "a").unwrap(),
            r#"{"lines":[1]}"#
        );
    });
}

#[test]
fn messages_that_wait_for_a_commit_share_the_next_one() {
    in_memory(async |rig| {
        rig.database.set_fault_rate(1e-9);
        let notebooks = rig.start().await;
        for ask in Vec::from_iter((0..100).map(|line| notebooks.get("a").append(line).send())) {
            ask.await.unwrap();
        }
        assert_eq!(lines(&notebooks, "a").await, Vec::from_iter(0..100));
        let commits = crate::health::sample(&rig.report().await, "zctor_durable_commits_total");
        assert!(commits <= 3.0, "{commits}");
    });
}

#[test]
fn failed_handler_leaves_nothing() {
    on_both(async |rig| {
        let notebooks = rig.start().await;
        run(
            &notebooks,
            "a",
            &[Write(1), timer("kept", MINUTE, &[Write(2)])],
        )
        .await;
        for (failure, word) in [
            (Panic, "as ordered"),
            (Fail, "as ordered"),
            (WriteNan, "ratio"),
            (tell(&"k".repeat(513), &[]), "512"),
            (timer(&"t".repeat(256), SECOND, &[]), "255"),
            (timer("\0", SECOND, &[]), "NUL"),
        ] {
            let steps = vec![
                Write(9),
                tell("b", &[Write(9)]),
                ToSelf(vec![Write(9)]),
                Later(SECOND, vec![Write(9)]),
                Cancel("kept".to_owned()),
                NoteAfterCommit,
                failure,
            ];
            let error = fails_with(notebooks.get("a").run(steps).await, &[word]);
            assert!(matches!(error, AskError::Rejected { .. }), "{error:?}");
            assert!(
                error.to_string().ends_with("Notebook[\"a\"] failed"),
                "{error}"
            );
            let cause = std::error::Error::source(&error).unwrap();
            assert!(cause.to_string().contains(word), "{cause}");
            assert_eq!(lines(&notebooks, "a").await, [1]);
        }
        notebooks
            .get("a")
            .run(vec![Delete, Fail])
            .await
            .unwrap_err();
        notebooks
            .get("new")
            .run(vec![Write(9), Fail])
            .await
            .unwrap_err();
        assert_eq!(lines(&notebooks, "new").await, [0_u32; 0]);
        rig.sleep(2 * MINUTE).await;
        let notebooks = rig.restart().await;
        assert_eq!(lines(&notebooks, "a").await, [1, 2]);
        assert_eq!(notebooks.keys(None, 10).await.unwrap(), ["a"]);
        assert!(rig.world.take().is_empty());
    });
}

#[test]
fn failed_handler_keeps_the_changes_before_it_that_are_not_stored_yet() {
    on_both(async |rig| {
        rig.database.set_fault_rate(1e-9);
        let notebook = rig.start().await.get("a");
        let steps = [vec![Write(1)], vec![Write(9), Panic], vec![Write(2)]];
        let [first, second, third] = steps.map(|steps| notebook.run(steps).send());
        assert!(first.await.is_ok() && second.await.is_err());
        assert_eq!(third.await.unwrap(), [1, 2]);
    });
}

#[test]
fn state_or_message_past_its_limit_fails_only_its_transaction() {
    on_file(async |rig| {
        let notebooks = rig.start().await;
        let other = notebooks.get("b").append(1).send();
        let large = notebooks.get("a").run(vec![Grow(16 << 20)]);
        fails_with(large.await, &["\"a\"", "state", "16777216"]);
        let large = notebooks.get("a").run(vec![Cancel("x".repeat(16 << 20))]);
        fails_with(large.await, &["\"a\"", "message", "16777216"]);
        other.await.unwrap();
        assert_eq!(run(&notebooks, "a", &[Write(1)]).await, [1]);
    });
}

#[test]
fn declared_error_commits() {
    on_both(async |rig| {
        let declined = rig.start().await.get("a").decline(1).await;
        assert!(matches!(declined, Err(AskError::Failed(1))));
        assert_eq!(lines(&rig.restart().await, "a").await, [1]);
    });
}

#[test]
fn query_creates_no_key_and_commits_nothing() {
    on_both(async |rig| {
        // The first start records the enum.
        rig.start().await;
        let notebooks = rig.restart().await;
        assert_eq!(
            notebooks.get("a").lines().id("ignored").await.unwrap(),
            [0_u32; 0]
        );
        assert!(notebooks.keys(None, 10).await.unwrap().is_empty());
        assert_eq!(
            crate::health::sample(&rig.report().await, "zctor_durable_commits_total"),
            0.0
        );
        run(&notebooks, "a", &[Write(1)]).await;
        assert_eq!(notebooks.get("a").lines().id("ignored").await.unwrap(), [1]);
    });
}

#[test]
fn deletion_removes_state_and_timers_and_keeps_tells() {
    on_both(async |rig| {
        let notebooks = rig.start().await;
        run(
            &notebooks,
            "a",
            &[
                Write(1),
                timer("t", MINUTE, &[Write(9)]),
                Later(MINUTE, vec![Write(9)]),
            ],
        )
        .await;
        let notebooks = rig.restart().await;
        assert_eq!(
            run(&notebooks, "a", &[tell("b", &[Write(2)]), Delete]).await,
            [1]
        );
        rig.sleep(2 * MINUTE).await;
        assert_eq!(notebooks.keys(None, 10).await.unwrap(), ["b"]);
        assert_eq!(run(&notebooks, "a", &[Write(3)]).await, [3]);
    });
}

#[test]
fn keys_come_in_pages_and_odd_ones_stay_apart() {
    on_both(async |rig| {
        let longest = "k".repeat(512);
        let keys = [
            "",
            " ",
            "a",
            "A",
            "a ",
            "a/b",
            "10",
            "9",
            "\"a\"",
            "a\0b",
            "%",
            "é",
            "e\u{301}",
            "🦀",
            "a\nb",
            "'; DROP TABLE zctor_states; --",
            &longest,
        ];
        let notebooks = rig.start().await;
        for (line, key) in (0..).zip(keys) {
            run(&notebooks, key, &[ToSelf(vec![Write(line)])]).await;
        }
        let notebooks = rig.restart().await;
        rig.sleep(SECOND).await;
        let mut listed: Vec<String> = Vec::new();
        while let page @ [_, ..] = &notebooks.keys(listed.last(), 3).await.unwrap()[..] {
            assert!(page.len() <= 3);
            listed.extend_from_slice(page);
        }
        let mut sorted = keys;
        sorted.sort_unstable();
        listed.sort();
        assert_eq!(listed, sorted);
        for (line, key) in (0..).zip(keys) {
            assert_eq!(lines(&notebooks, key).await, [line], "{key:?}");
        }
        fails_with(
            notebooks.get(longest.clone() + "k").append(1).await,
            &["key", "512"],
        );
    });
}

#[test]
fn callback_runs_after_the_commit_and_before_the_reply() {
    on_both(async |rig| {
        let notebooks = rig.start().await;
        run(
            &notebooks,
            "a",
            &[PanicAfterCommit, NoteAfterCommit, Write(1)],
        )
        .await;
        assert_eq!(rig.world.take(), ["committed"]);
        assert_eq!(run(&notebooks, "a", &[Write(2)]).await, [1, 2]);
    });
}

#[test]
fn missing_resource_and_second_start_name_their_remedies() {
    on_both(async |rig| {
        let store = rig.open().await;
        let start = || Notebook::durable(&store, |_| NotebookState::default());
        let notebooks = start().await.unwrap();
        fails_with(
            notebooks.get("a").run(vec![Write(1)]).await,
            &["World", ".resource("],
        );
        fails_with(start().await, &["Notebook", "#[tag"]);
    });
}

#[test]
fn shutdown_stores_queued_messages_and_refuses_later_ones() {
    on_both(async |rig| {
        rig.database.set_fault_rate(1e-9);
        let notebooks = rig.start().await;
        for line in 0..50 {
            notebooks.get("a").tell(Notebook::Append { line }).unwrap();
        }
        let ask = notebooks.get("b").run(vec![tell("c", &[Write(1)])]).send();
        rig.stop().await;
        ask.await.unwrap();
        notebooks.get("a").append(50).await.unwrap_err();
        let notebooks = rig.start().await;
        rig.sleep(SECOND).await;
        assert_eq!(lines(&notebooks, "a").await, Vec::from_iter(0..50));
        assert_eq!(lines(&notebooks, "c").await, [1]);
    });
}
