//! A stored message delays only what must be ordered behind it.

use crate::notebook::Step::{self, *};
use crate::notebook::{lines, run, slow, tell, timer};
use crate::rig::{in_memory, in_memory_once, on_both, wallets};
use crate::{HOUR, MINUTE, MS, SECOND};

fn to_each(keys: u32, step: impl Fn(u32) -> Step) -> Vec<Step> {
    (0..keys).map(step).collect()
}

#[test]
fn thousand_slow_keys_delay_no_other_key_and_no_other_enum() {
    in_memory_once(async |rig| {
        let (store, notebooks) = rig
            .start_with(|builder| builder.handler_timeout(HOUR))
            .await;
        let wallets = wallets(&store).await;
        run(
            &notebooks,
            "a",
            &to_each(20_000, |number| slow(number % 1_000, MINUTE, &[NoteId])),
        )
        .await;
        rig.sleep(5 * SECOND).await;
        assert_eq!(rig.world.take().len(), 1_000);
        let steps = [
            Pay("bob".to_owned(), 5),
            tell("b", &[Write(1)]),
            timer("t", MS, &[Write(2)]),
        ];
        run(&notebooks, "a", &steps).await;
        rig.sleep(5 * MS).await;
        assert_eq!(wallets.get("bob").balance().await.unwrap(), 5);
        assert_eq!(
            (lines(&notebooks, "b").await, lines(&notebooks, "a").await),
            (vec![1], vec![2])
        );
        rig.node.kill();
    });
}

#[test]
fn slow_keys_leave_some_of_max_active_to_calls() {
    in_memory(async |rig| {
        let (_, notebooks) = rig.start_with(|builder| builder.max_active(4)).await;
        run(
            &notebooks,
            "a",
            &to_each(12, |key| slow(key, 10 * SECOND, &[Write(key)])),
        )
        .await;
        rig.sleep(SECOND).await;
        run(&notebooks, "b", &[Write(1)]).await;
        assert!(rig.sim.elapsed() < 2 * SECOND);
        rig.sleep(MINUTE).await;
        assert_eq!(lines(&notebooks, "11").await, [11]);
    });
}

#[test]
fn senders_take_turns_whatever_their_names() {
    on_both(async |rig| {
        let notebooks = rig.start().await;
        run(
            &notebooks,
            "alice",
            &vec![slow("to", 100 * MS, &[Write(0)]); 100],
        )
        .await;
        rig.sleep(SECOND).await;
        run(&notebooks, "zoe", &[tell("to", &[Write(1)])]).await;
        rig.sleep(MINUTE).await;
        let lines = lines(&notebooks, "to").await;
        let place = lines.iter().position(|line| *line == 1).unwrap();
        assert!(lines.len() == 101 && place <= 12, "{lines:?}");
    });
}

#[test]
fn timer_takes_turns_with_the_senders_of_its_key() {
    in_memory(async |rig| {
        let notebooks = rig.start().await;
        run(&notebooks, "to", &[timer("t", SECOND, &[Write(1)])]).await;
        for sender in 0..100 {
            run(
                &notebooks,
                &sender.to_string(),
                &[slow("to", 100 * MS, &[Write(0)])],
            )
            .await;
        }
        rig.sleep(1_500 * MS).await;
        assert!(lines(&notebooks, "to").await.contains(&1));
    });
}

#[test]
fn query_waits_for_one_slow_tell_of_hundreds() {
    on_both(async |rig| {
        let notebooks = rig.start().await;
        run(&notebooks, "a", &vec![slow("to", SECOND, &[Write(0)]); 500]).await;
        for _ in 0..3 {
            rig.sleep(100 * MS).await;
            notebooks
                .get("to")
                .lines()
                .timeout(SECOND + 10 * MS)
                .await
                .unwrap();
        }
    });
}

#[test]
fn tell_reaches_a_mailbox_that_callers_keep_full() {
    in_memory_once(async |rig| {
        let notebooks = rig.start().await;
        for _ in 0..1_200 {
            let busy = notebooks.get("to");
            rig.node
                .spawn(async move { while busy.linger(vec![], MS).await.is_ok() {} });
        }
        rig.sleep(SECOND).await;
        run(&notebooks, "a", &[tell("to", &[NoteAfterCommit])]).await;
        rig.sleep(2 * SECOND).await;
        assert_eq!(rig.world.take(), ["committed"]);
        rig.node.kill();
    });
}

#[test]
fn tell_overtakes_the_fan_out_of_another_sender() {
    in_memory_once(async |rig| {
        let notebooks = rig.start().await;
        // Each call of the database takes about 2 ms.
        rig.database.set_fault_rate(1e-12);
        run(
            &notebooks,
            "a",
            &[Broadcast {
                keys: 12_000,
                bytes: 0,
            }],
        )
        .await;
        run(&notebooks, "b", &[tell("zoe", &[NoteAfterCommit])]).await;
        while rig.world.take().is_empty() {
            rig.sleep(MS).await;
        }
        let waiting = rig.database.waiting_tells();
        assert!(waiting > 6_000, "only {waiting} tells were left");
        rig.sleep(MINUTE).await;
        assert_eq!(rig.database.waiting_tells(), 0);
    });
}
