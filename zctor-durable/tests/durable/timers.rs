//! Stored timers.

use crate::notebook::Step::*;
use crate::notebook::{lines, run, timer};
use crate::rig::{on_both, on_file};
use crate::{HOUR, MINUTE, MS, SECOND};

#[test]
fn timer_fires_without_a_request_and_never_early() {
    on_both(async |rig| {
        let (_, notebooks) = rig.start_with(|builder| builder.idle(SECOND)).await;
        run(&notebooks, "a", &[Later(MINUTE, vec![NoteAfterCommit])]).await;
        drop(notebooks);
        rig.sleep(MINUTE - MS).await;
        assert!(rig.world.take().is_empty());
        rig.sleep(5 * MS).await;
        assert_eq!(rig.world.take(), ["committed"]);
    });
}

#[test]
fn name_is_replaced_and_cancelled_across_restarts_and_from_its_own_handler() {
    on_both(async |rig| {
        let set = ["replaced", "#cancelled"].map(|name| timer(name, MINUTE, &[Write(9)]));
        run(&rig.start().await, "a", &set).await;
        let notebooks = rig.restart().await;
        let again = [Write(1), timer("replaced", SECOND, &[Write(2)])];
        run(
            &notebooks,
            "a",
            &[
                timer("replaced", SECOND, &again),
                Cancel("#cancelled".to_owned()),
            ],
        )
        .await;
        rig.sleep(2 * MINUTE).await;
        assert_eq!(lines(&notebooks, "a").await, [1, 2]);
    });
}

#[test]
fn periodic_timer_makes_up_one_tick_and_keeps_its_phase() {
    on_both(async |rig| {
        let notebooks = rig.start().await;
        run(
            &notebooks,
            "a",
            &[Every("t".to_owned(), MINUTE, vec![Write(0)])],
        )
        .await;
        rig.sleep(2 * MINUTE + 30 * SECOND).await;
        assert_eq!(lines(&notebooks, "a").await.len(), 2);
        rig.stop().await;
        rig.sleep(HOUR).await;
        let notebooks = rig.start().await;
        for (time, ticks) in [(29 * SECOND, 3), (2 * SECOND, 4)] {
            rig.sleep(time).await;
            assert_eq!(lines(&notebooks, "a").await.len(), ticks);
        }
        run(&notebooks, "a", &[Cancel("t".to_owned())]).await;
        rig.sleep(2 * MINUTE).await;
        assert_eq!(lines(&notebooks, "a").await.len(), 4);
    });
}

#[test]
fn periodic_timer_is_cancelled_by_its_own_handler() {
    on_both(async |rig| {
        let notebooks = rig.start().await;
        run(
            &notebooks,
            "a",
            &[Every(
                "t".to_owned(),
                SECOND,
                vec![Write(1), Cancel("t".to_owned())],
            )],
        )
        .await;
        rig.sleep(MINUTE).await;
        assert_eq!(lines(&notebooks, "a").await, [1]);
    });
}

#[test]
fn key_of_a_periodic_timer_cancels_it_after_a_tick() {
    on_both(async |rig| {
        let notebooks = rig.start().await;
        run(&notebooks, "a", &[Tick(SECOND)]).await;
        rig.sleep(2_500 * MS).await;
        run(&notebooks, "a", &[CancelTick]).await;
        rig.sleep(MINUTE).await;
        assert_eq!(lines(&notebooks, "a").await, [0, 0]);
    });
}

#[test]
fn timers_that_fell_due_in_an_outage_fire_at_the_timer_rate() {
    on_both(async |rig| {
        run(
            &rig.start().await,
            "a",
            &vec![Later(MINUTE, vec![Write(0)]); 100],
        )
        .await;
        rig.stop().await;
        rig.sleep(HOUR).await;
        let (_, notebooks) = rig.start_with(|builder| builder.timer_rate(20)).await;
        assert_eq!(rig.problems().await, ["timers of Notebook are late"]);
        let fired = lines(&notebooks, "a").await.len();
        assert!((18..=24).contains(&fired), "{fired}");
        rig.sleep(5 * SECOND).await;
        assert_eq!(lines(&notebooks, "a").await.len(), 100);
        assert!(rig.problems().await.is_empty());
    });
}

#[test]
fn longest_delay_is_stored_and_does_not_fire() {
    on_file(async |rig| {
        run(
            &rig.start().await,
            "a",
            &[Later(std::time::Duration::MAX, vec![Write(9)])],
        )
        .await;
        let notebooks = rig.restart().await;
        rig.sleep(MINUTE).await;
        assert_eq!(lines(&notebooks, "a").await, [0_u32; 0]);
    });
}

#[test]
fn timer_follows_a_jump_of_the_wall_clock() {
    on_file(async |rig| {
        let notebooks = rig.start().await;
        run(&notebooks, "a", &[Later(HOUR, vec![Write(1)])]).await;
        rig.sleep(SECOND).await;
        rig.node.set_time(rig.node.time() + HOUR);
        rig.sleep(2 * SECOND).await;
        assert_eq!(lines(&notebooks, "a").await, [1]);
    });
}

#[test]
fn periodic_timer_keeps_its_phase_after_retries_and_a_restart() {
    on_both(async |rig| {
        let tick = Every("t".to_owned(), MINUTE, vec![FailIfBroken, NoteAfterCommit]);
        run(&rig.start().await, "a", &[tick]).await;
        rig.world.set_broken(true);
        rig.sleep(MINUTE + 10 * SECOND).await;
        rig.restart().await;
        rig.world.set_broken(false);
        for (time, ticks) in [(49 * SECOND, 1), (2 * SECOND, 1), (58 * SECOND, 0)] {
            rig.sleep(time).await;
            assert_eq!(rig.world.take().len(), ticks);
        }
    });
}

#[test]
fn first_attempts_of_a_key_follow_their_times() {
    on_both(async |rig| {
        let notebooks = rig.start().await;
        let set = |line: u32| {
            timer(
                &format!("{}", 999 - line),
                SECOND + line * MS,
                &[Write(line)],
            )
        };
        run(&notebooks, "a", &Vec::from_iter((1..200).map(set))).await;
        // The earliest timer is committed when the others are in the mailbox already.
        notebooks
            .get("a")
            .linger(vec![set(0)], 5 * SECOND)
            .await
            .unwrap();
        rig.sleep(SECOND).await;
        assert_eq!(lines(&notebooks, "a").await, Vec::from_iter(0..200));
    });
}

#[test]
fn timers_that_are_set_again_in_their_turn_wait_for_an_earlier_one() {
    on_both(async |rig| {
        let notebooks = rig.start().await;
        let set = |name, delay: u32, line| timer(name, delay * MS, &[Write(line)]);
        let again = vec![set("a", 10, 2), set("b", 11, 3)];
        let first = SlowTimer(SECOND, 100 * MS, again);
        run(
            &notebooks,
            "k",
            &[
                first,
                set("a", 1_001, 9),
                set("b", 1_002, 9),
                set("c", 1_003, 1),
            ],
        )
        .await;
        // All four are due when the next process starts, so they share a turn.
        rig.stop().await;
        rig.sleep(MINUTE).await;
        let notebooks = rig.start().await;
        rig.sleep(SECOND).await;
        assert_eq!(lines(&notebooks, "k").await, [1, 2, 3]);
    });
}
