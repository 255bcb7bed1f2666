//! Calls with `.id(…)`.

use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::notebook::Step::*;
use crate::notebook::{lines, run};
use crate::rig::{fails_with, on_both};
use crate::{HOUR, MINUTE};

#[test]
fn repetition_gets_the_first_reply_even_after_a_deletion_and_a_restart() {
    on_both(async |rig| {
        let notebooks = rig.start().await;
        let asks = [(); 3].map(|()| notebooks.get("a").run(vec![Write(1)]).id("'x' --").send());
        for ask in asks {
            assert_eq!(ask.await.unwrap(), [1]);
        }
        run(&notebooks, "a", &[Delete]).await;
        let notebooks = rig.restart().await;
        assert_eq!(
            notebooks
                .get("a")
                .run(vec![Write(1)])
                .id("'x' --")
                .await
                .unwrap(),
            [1]
        );
        assert!(notebooks.keys(None, 1).await.unwrap().is_empty());
    });
}

#[test]
fn same_id_is_an_error_with_another_message_but_not_with_another_key() {
    on_both(async |rig| {
        let notebooks = rig.start().await;
        notebooks.get("a").append(1).id(7).await.unwrap();
        let error = fails_with(
            notebooks.get("a").append(2).id(7).await,
            &["\"7\"", "another message"],
        );
        assert!(matches!(error, AskError::Rejected { .. }));
        notebooks.get("b").append(2).id(7).await.unwrap();
        assert_eq!(lines(&notebooks, "a").await, [1]);
    });
}

#[test]
fn declared_error_is_repeated_and_a_failure_is_handled_again() {
    on_both(async |rig| {
        let notebook = rig.start().await.get("a");
        for _ in 0..2 {
            assert!(matches!(
                notebook.decline(1).id("x").await,
                Err(AskError::Failed(1))
            ));
        }
        let ask = || notebook.run(vec![Write(2), FailIfBroken]).id("y");
        rig.world.set_broken(true);
        ask().await.unwrap_err();
        rig.world.set_broken(false);
        assert_eq!(ask().await.unwrap(), [1, 2]);
    });
}

#[test]
fn receipt_lasts_24_hours_or_as_long_as_is_set() {
    on_both(async |rig| {
        for (key, lasts) in [("a", 24 * HOUR), ("b", HOUR)] {
            let notebooks = match key {
                "a" => rig.start().await,
                _ => {
                    rig.start_with(|builder| builder.keep_receipts(HOUR))
                        .await
                        .1
                }
            };
            let notebook = notebooks.get(key);
            notebook.append(1).id("x").await.unwrap();
            rig.sleep(lasts - MINUTE).await;
            // A commit with a receipt deletes those that have expired.
            notebook.append(2).id("y").await.unwrap();
            notebook.append(1).id("x").await.unwrap();
            rig.sleep(2 * MINUTE).await;
            notebook.append(1).id("x").await.unwrap();
            assert_eq!(lines(&notebooks, key).await, [1, 2, 1]);
            rig.stop().await;
        }
    });
}

#[test]
fn id_that_cannot_be_stored_is_refused() {
    on_both(async |rig| {
        let notebook = rig.start().await.get("a");
        for (id, word) in [("", "empty"), ("a\0", "NUL"), (&"x".repeat(256), "255")] {
            fails_with(notebook.append(9).id(id).await, &["ID", word]);
        }
        notebook.append(1).id("x".repeat(255)).await.unwrap();
        assert_eq!(notebook.lines().await.unwrap(), [1]);
    });
}
