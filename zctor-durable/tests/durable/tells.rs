//! Stored tells: their order, other kinds, and backpressure.

use zctor::prelude::*;

use crate::notebook::Step::*;
use crate::notebook::{lines, run, tell};
use crate::rig::{fails_with, on_both, wallets};
use crate::{MINUTE, MS, SECOND};

#[test]
fn tells_beyond_one_page_keep_their_order_for_each_sender() {
    on_both(async |rig| {
        let notebooks = rig.start().await;
        let send = |from: &str, lines: std::ops::Range<u32>| {
            let tells = lines.map(|line| tell("to", &[Write(line)]));
            notebooks.get(from).run(tells.collect()).send()
        };
        let (first, second) = (send("a", 0..530), send("b", 1_000..1_010));
        assert!(first.await.is_ok() && second.await.is_ok());
        rig.sleep(SECOND).await;
        let mut lines = lines(&notebooks, "to").await;
        lines.sort_by_key(|line| line / 1_000);
        assert_eq!(lines, Vec::from_iter((0..530).chain(1_000..1_010)));
    });
}

#[test]
fn tell_to_a_kind_that_does_not_run_waits_for_it() {
    on_both(async |rig| {
        run(&rig.start().await, "a", &[Pay("bob".to_owned(), 5)]).await;
        assert_eq!(
            rig.problems().await,
            ["no enum claims the stored kind Wallet"]
        );
        rig.stop().await;
        let wallets = wallets(&rig.open().await).await;
        rig.sleep(SECOND).await;
        assert_eq!(wallets.get("bob").balance().await.unwrap(), 5);
    });
}

#[test]
fn failing_tell_holds_up_only_its_sender_and_receiver() {
    on_both(async |rig| {
        let notebooks = rig.start().await;
        rig.world.set_broken(true);
        run(
            &notebooks,
            "a",
            &[
                tell("to", &[Write(1), FailIfBroken]),
                tell("to", &[Write(2)]),
            ],
        )
        .await;
        run(
            &notebooks,
            "a",
            &[tell("to", &[Write(3)]), tell("other", &[Write(4)])],
        )
        .await;
        run(&notebooks, "b", &[tell("to", &[Write(0)])]).await;
        rig.sleep(SECOND).await;
        assert_eq!(lines(&notebooks, "to").await, [0]);
        assert_eq!(lines(&notebooks, "other").await, [4]);
        let notebooks = rig.restart().await;
        rig.world.set_broken(false);
        rig.sleep(MINUTE).await;
        assert_eq!(lines(&notebooks, "to").await, [0, 1, 2, 3]);
    });
}

#[test]
fn full_backlog_refuses_callers_and_lets_stored_messages_wait() {
    on_both(async |rig| {
        let (_, notebooks) = rig.start_with(|builder| builder.max_backlog(10)).await;
        rig.world.set_broken(true);
        let send = |line| {
            notebooks.get("a").run(vec![
                Write(line),
                tell("slow", &[Write(line), FailIfBroken]),
            ])
        };
        for line in 0..10 {
            send(line).await.unwrap();
            rig.sleep(MS).await;
        }
        let error = fails_with(send(99).await, &["slow", "max_backlog"]);
        assert!(matches!(error, AskError::Unavailable { .. }));
        run(
            &notebooks,
            "a",
            &[tell("relay", &[tell("slow", &[Write(10)])])],
        )
        .await;
        assert_eq!(
            rig.problems().await,
            [r#"Notebook["slow"] cannot keep up with its tells"#]
        );
        rig.sleep(20 * SECOND).await;
        assert_eq!(
            rig.problems().await,
            [
                "the stored `Run` of Notebook keeps failing",
                r#"Notebook["slow"] refuses tells, and its stored `Run` does not succeed"#
            ]
        );
        rig.world.set_broken(false);
        rig.sleep(MINUTE).await;
        assert_eq!(lines(&notebooks, "a").await, Vec::from_iter(0..10));
        assert_eq!(lines(&notebooks, "slow").await, Vec::from_iter(0..11));
        send(11).await.unwrap();
    });
}

#[test]
fn backlog_that_is_worked_off_refuses_no_caller() {
    on_both(async |rig| {
        let (_, notebooks) = rig.start_with(|builder| builder.max_backlog(10)).await;
        rig.world.set_broken(true);
        run(&notebooks, "a", &vec![tell("slow", &[FailIfBroken]); 10]).await;
        rig.sleep(MS).await;
        fails_with(
            notebooks.get("a").run(vec![tell("slow", &[])]).await,
            &["max_backlog"],
        );
        rig.world.set_broken(false);
        rig.sleep(300 * MS).await;
        run(&notebooks, "a", &[tell("slow", &[])]).await;
    });
}

#[test]
#[ignore = "needs 1 GiB of memory"]
fn transaction_beyond_the_limit_fails_in_its_handler() {
    crate::rig::in_memory_once(async |rig| {
        let notebooks = rig.start().await;
        let steps = vec![
            Write(1),
            Broadcast {
                keys: 100,
                bytes: 15 << 20,
            },
        ];
        let error = fails_with(
            notebooks.get("a").run(steps).await,
            &["1024 MiB", "portions"],
        );
        assert!(matches!(error, AskError::Rejected { .. }));
        assert_eq!(
            (rig.database.waiting_tells(), lines(&notebooks, "a").await),
            (0, vec![])
        );
    });
}
