//! Rows as a part of their handler's transaction.

use zctor::AskError;
use zctor::test::Direct;
use zctor_durable::prelude::*;

use super::shelf::Edit::*;
use super::shelf::{CURSED, Note, Shelf, ShelfState, edit, items, notes, start};
use super::until_complete;
use crate::health::sample;
use crate::nodes::fleet::on_fleet_once;
use crate::rig::{fails_with, in_memory, on_both, on_file, wallets};
use crate::{MINUTE, MS, SECOND};

#[test]
fn deletion_removes_the_view_and_keeps_the_appended_rows() {
    on_both(async |rig| {
        let shelves = start::<Shelf>(&rig.open().await).await;
        edit(
            &shelves,
            1,
            &[Set(vec![5, 6, 7]), Log(3, None), Log(2, None)],
        )
        .await;
        edit(&shelves, 2, &[Add(8)]).await;
        edit(&shelves, 1, &[RemoveFirst]).await;
        assert_eq!(items(&shelves).await, [(1, 6), (1, 7), (2, 8)]);
        rig.stop().await;
        let shelves = start::<Shelf>(&rig.open().await).await;
        edit(&shelves, 1, &[Log(1, None), Delete]).await;
        assert_eq!(items(&shelves).await, [(2, 8)]);
        assert_eq!(notes(&shelves, 1).await, [3, 2, 1]);
    });
}

#[test]
fn changes_of_a_view_that_share_a_commit_leave_the_last() {
    on_both(async |rig| {
        let shelves = start::<Shelf>(&rig.open().await).await;
        for _ in 0..20 {
            let random =
                |_| Vec::from_iter((0..rig.sim.random() % 5).map(|_| rig.sim.random() % 2));
            let states = Vec::from_iter((0..5).map(random));
            let calls = states
                .iter()
                .map(|state| shelves.get(1).edit(vec![Set(state.clone())]).into_future());
            futures_util::future::try_join_all(calls).await.unwrap();
            assert_eq!(
                items(&shelves).await,
                Vec::from_iter(states[4].iter().map(|item| (1, *item)))
            );
        }
    });
}

#[test]
fn view_that_is_unchanged_is_not_sent_to_the_database() {
    in_memory(async |rig| {
        let shelves = start::<Shelf>(&rig.open().await).await;
        until_complete(&rig, &shelves).await;
        edit(&shelves, 1, &[Set(vec![1; 50])]).await;
        for (change, rows) in [(Dust, 1.0), (Add(2), 52.0)] {
            let before = sample(&rig.report().await, "zctor_durable_rows_total");
            edit(&shelves, 1, &[change]).await;
            assert_eq!(
                sample(&rig.report().await, "zctor_durable_rows_total") - before,
                rows
            );
        }
    });
}

#[test]
fn bad_row_or_view_fails_only_its_own_transaction() {
    on_both(async |rig| {
        let shelves = start::<Shelf>(&rig.open().await).await;
        edit(&shelves, 1, &[Add(1)]).await;
        for (bad, words) in [
            (Fail, ["as ordered"; 2]),
            (Log(0, Some("a\0b".to_owned())), ["`notes`", "NUL"]),
            (Log(0, Some("x".repeat(3_000))), ["`notes`", "index"]),
            (Add(u64::MAX), ["`items`", "bigint"]),
            (Add(CURSED), ["`items`", "panicked: as ordered"]),
            (
                Set(vec![0; 10_001]),
                ["`items`", "the limit for one key is 10000"],
            ),
        ] {
            let call = shelves.get(1).edit(vec![Add(9), Log(9, None), bad]);
            let (failed, ()) =
                futures_util::future::join(call.into_future(), edit(&shelves, 2, &[Log(2, None)]))
                    .await;
            let error = fails_with(failed, &[words[0], words[1], "Shelf[1]"]);
            assert!(matches!(error, AskError::Rejected { .. }));
        }
        edit(&shelves, u64::MAX, &[Dust]).await;
        edit(&shelves, 1, &[Add(2)]).await;
        assert_eq!(items(&shelves).await, [(1, 1), (1, 2)]);
        assert_eq!(
            [
                notes(&shelves, 1).await.len(),
                notes(&shelves, 2).await.len()
            ],
            [0, 6]
        );
    });
}

#[test]
fn locked_table_delays_only_its_enum_and_is_named() {
    on_fleet_once(async |fleet| {
        fleet.database.set_fault_rate(1e-12);
        let [a, b] = fleet.hosts(["a", "b"]).await;
        let shelves = start::<Shelf>(&a.store).await;
        fleet.database.set_locked("notes", true);
        edit(&shelves, 1, &[Tell(2, vec![Log(2, None)])]).await;
        let delayed = b.node.spawn(
            shelves
                .get(1)
                .edit(vec![Add(1), Log(1, None)])
                .timeout(2 * MINUTE)
                .into_future(),
        );
        for key in 0..600 {
            a.notebooks
                .get(key.to_string())
                .append(1)
                .timeout(50 * MS)
                .await
                .unwrap();
            fleet.sleep(100 * MS).await;
        }
        assert!(shelves.get(1).items().await.unwrap().is_empty());
        fails_with(
            shelves
                .get(3)
                .edit(vec![Log(3, None)])
                .timeout(SECOND)
                .await,
            &["`notes` is locked"],
        );
        let problems = || {
            Vec::from_iter(
                zctor_health::collect(&fleet.system("a"))
                    .problems
                    .into_iter()
                    .map(|(_, problem)| problem.text),
            )
        };
        assert_eq!(problems(), ["the table `notes` cannot be written"]);

        fleet.database.set_locked("notes", false);
        delayed.await.unwrap().unwrap();
        fleet
            .until("the tell is handled", MINUTE, || {
                fleet.database.waiting_tells() == 0
            })
            .await;
        assert_eq!(
            [notes(&shelves, 1).await, notes(&shelves, 2).await],
            [[1], [2]]
        );
        fleet.sleep(3 * SECOND).await;
        assert_eq!(
            (problems().len(), fleet.series("b", "takeovers_total")),
            (0, 0)
        );
    });
}

#[test]
fn dropped_table_fails_only_its_enum_and_returns_with_the_next_start() {
    on_file(async |rig| {
        let store = rig.open().await;
        let (shelves, wallets) = (start::<Shelf>(&store).await, wallets(&store).await);
        edit(&shelves, 1, &[Add(1)]).await;
        until_complete(&rig, &shelves).await;
        rig.sql().execute_batch("DROP TABLE items").unwrap();
        assert!(!super::shelf::is_complete(&shelves).await);
        fails_with(shelves.get(1).edit(vec![Add(2)]).await, &["`items`"]);
        wallets.get("ann").deposit(5).await.unwrap();
        rig.stop().await;
        let shelves = start::<Shelf>(&rig.open().await).await;
        until_complete(&rig, &shelves).await;
        assert_eq!(items(&shelves).await, [(1, 1)]);
    });
}

#[test]
fn direct_call_shows_the_appended_rows() {
    let edits = vec![Log(7, None)];
    let mut handled = Shelf::handle(&mut ShelfState::default(), Shelf::Edit { edits });
    assert_eq!(
        handled.take_rows::<Note>(),
        [Note {
            number: 7,
            text: None
        }]
    );
}

#[test]
fn changed_view_writes_the_rows_that_differ_from_the_table() {
    on_file(async |rig| {
        let shelves = start::<Shelf>(&rig.open().await).await;
        until_complete(&rig, &shelves).await;
        edit(&shelves, 1, &[Set(vec![1, 2, 7])]).await;
        // A filling leaves another order if the state has a `HashSet`.
        let reorder = "UPDATE items SET item = 3 - item WHERE seq < 2;
            CREATE TRIGGER unchanged BEFORE UPDATE ON items WHEN old.seq = 2 BEGIN SELECT RAISE(ABORT, 'needless'); END";
        rig.sql().execute_batch(reorder).unwrap();
        edit(&shelves, 1, &[Set(vec![5, 2, 7])]).await;
        assert_eq!(items(&shelves).await, [(1, 5), (1, 2), (1, 7)]);
    });
}

#[test]
fn purge_that_a_lock_interrupts_returns_the_tells_of_all_attempts() {
    in_memory(async |rig| {
        let shelves = start::<Shelf>(&rig.open().await).await;
        edit(&shelves, 1, &[Add(1)]).await;
        edit(&shelves, 2, &[Tell(1, vec![Fail])]).await;
        rig.database.set_locked("items", true);
        let purge = rig.node.spawn(shelves.purge(1));
        rig.sleep(5 * SECOND).await;
        rig.database.set_locked("items", false);
        let purged = purge.await.unwrap().unwrap();
        assert_eq!(
            (
                purged.had_state,
                purged.discarded_tells,
                purged.first_tells.len()
            ),
            (true, 1, 1)
        );
        assert_eq!(items(&shelves).await, []);
    });
}

#[test]
fn purge_that_fails_keeps_the_key_in_its_view() {
    in_memory(async |rig| {
        let shelves = start::<Shelf>(&rig.open().await).await;
        edit(&shelves, 1, &[Add(1), Log(1, None)]).await;
        rig.database.set_locked("notes", true);
        fails_with(shelves.purge(1).await, &["incomplete", "`notes` is locked"]);
        rig.database.set_locked("notes", false);
        assert_eq!(items(&shelves).await, [(1, 1)]);
        shelves.purge(1).await.unwrap();
        assert_eq!(
            (items(&shelves).await.len(), notes(&shelves, 1).await.len()),
            (0, 0)
        );
    });
}
