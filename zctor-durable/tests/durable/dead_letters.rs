//! Stored messages whose handlers keep failing.

use crate::notebook::Step::*;
use crate::notebook::{lines, run, tell, timer};
use crate::rig::{in_memory, on_both};
use crate::{MINUTE, MS, SECOND};

#[test]
fn tell_is_tried_12_times_in_about_7_minutes() {
    in_memory(async |rig| {
        let (store, notebooks) = rig.start_with(|builder| builder).await;
        run(&notebooks, "a", &[tell("b", &[NoteId, Fail])]).await;
        rig.sleep(6 * MINUTE).await;
        assert!(store.dead_letters(None, 1).await.unwrap().is_empty());
        rig.sleep(MINUTE).await;
        assert_eq!(store.dead_letters(None, 1).await.unwrap()[0].attempts, 12);
        assert_eq!(rig.world.take().len(), 12);
    });
}

#[test]
fn message_is_reported_while_it_keeps_failing() {
    in_memory(async |rig| {
        let (_store, notebooks) = rig.start_with(|builder| builder).await;
        for (step, mend) in [
            (tell("b", &[FailIfBroken]), None),
            (timer("t", MS, &[FailIfBroken]), None),
            (timer("t", MS, &[Panic]), Some(timer("t", MS, &[]))),
        ] {
            rig.world.set_broken(true);
            run(&notebooks, "a", &[step]).await;
            assert_eq!(rig.problems().await, [""; 0]);
            for _ in 0..4 {
                rig.sleep(8 * SECOND).await;
                let problem = "the stored `Run` of Notebook keeps failing";
                assert_eq!(rig.problems().await, [problem]);
            }
            rig.world.set_broken(false);
            run(&notebooks, "a", mend.as_slice()).await;
            rig.sleep(30 * SECOND).await;
            assert_eq!(rig.problems().await, [""; 0]);
        }
    });
}

#[test]
fn dead_letters_free_their_lane_and_are_listed_retried_and_discarded() {
    on_both(async |rig| {
        let (_, notebooks) = rig.start_with(|builder| builder.max_attempts(2)).await;
        rig.world.set_broken(true);
        let steps = [
            tell("b", &[Write(2), NoteId, FailIfBroken]),
            tell("b", &[Panic]),
            tell("b", &[Write(1)]),
            timer("t", MS, &[Write(3), FailIfBroken]),
        ];
        run(&notebooks, "a", &steps).await;
        rig.sleep(SECOND).await;
        assert_eq!(lines(&notebooks, "b").await, [1]);
        assert_eq!(rig.problems().await, ["the store has dead letters"]);
        rig.stop().await;

        let (store, notebooks) = rig.start_with(|builder| builder).await;
        let letters = store.dead_letters(None, 10).await.unwrap();
        let [told, panicked, timed] = &letters[..] else {
            panic!("{letters:?}");
        };
        assert_eq!(
            [&told.kind, &told.key, &told.message],
            ["Notebook", "b", "Run"]
        );
        assert_eq!(
            (told.sender.as_deref(), told.attempts),
            (Some("Notebook/a"), 2)
        );
        assert!(told.error.contains("as ordered") && told.failed_at <= rig.node.time());
        assert_eq!(timed.sender, None);
        assert_eq!(
            store.dead_letters(Some(told.id), 1).await.unwrap(),
            letters[1..2]
        );

        rig.world.set_broken(false);
        let (first, second) = tokio::join!(
            store.retry_dead_letter(told.id),
            store.retry_dead_letter(told.id)
        );
        assert_ne!(first.unwrap(), second.unwrap());
        assert!(store.retry_dead_letter(timed.id).await.unwrap());
        assert!(store.discard_dead_letter(panicked.id).await.unwrap());
        assert!(!store.discard_dead_letter(panicked.id).await.unwrap());
        assert!(rig.problems().await.is_empty());
        assert_eq!(lines(&notebooks, "b").await, [1, 2]);
        assert_eq!(lines(&notebooks, "a").await, [3]);
        let ids = rig.world.take();
        assert_eq!(ids, [&*ids[0]; 3]);
    });
}

#[test]
fn periodic_timer_goes_on_after_a_tick_became_a_dead_letter() {
    on_both(async |rig| {
        let (store, notebooks) = rig.start_with(|builder| builder.max_attempts(0)).await;
        rig.world.set_broken(true);
        run(
            &notebooks,
            "a",
            &[Every("t".to_owned(), SECOND, vec![Write(1), FailIfBroken])],
        )
        .await;
        rig.sleep(2_500 * MS).await;
        rig.world.set_broken(false);
        rig.sleep(SECOND).await;
        assert_eq!(store.dead_letters(None, 10).await.unwrap().len(), 2);
        assert_eq!(lines(&notebooks, "a").await, [1]);
        rig.stop().await;
    });
}
