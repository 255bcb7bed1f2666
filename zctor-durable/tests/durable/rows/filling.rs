//! Views for the states that another release has written.

use zctor_durable::ErrorKind;
use zctor_durable::prelude::*;

use super::shelf::Edit::{self, *};
use super::shelf::{Bare, CURSED, Item, Next, NextItem, Shelf, edit, is_complete, items, start};
use super::until_complete;
use crate::health::sample;
use crate::nodes::fleet::on_fleet;
use crate::rig::{Rig, in_memory_once, in_memory_with, on_both, on_file};
use crate::{MINUTE, MS, SECOND};

/// Runs the release without the view, and then starts the one with it.
async fn after_bare(rig: &Rig, edits: impl IntoIterator<Item = (u64, Edit)>) -> Durable<Shelf> {
    rig.stop().await;
    let bare = start::<Bare>(&rig.open().await).await;
    let calls = edits
        .into_iter()
        .map(|(key, edit)| bare.get(key).edit(vec![edit]).into_future());
    futures_util::future::try_join_all(calls).await.unwrap();
    rig.stop().await;
    start(&rig.open().await).await
}

#[test]
fn new_view_is_filled_without_an_actor_and_stays_complete_across_a_restart() {
    let test = async |rig: Rig| {
        let shelves = after_bare(&rig, (0..1_100).map(|key| (key, Add(key)))).await;
        assert!(!is_complete(&shelves).await);
        until_complete(&rig, &shelves).await;
        assert_eq!(
            items(&shelves).await,
            Vec::from_iter((0..1_100).map(|key| (key, key)))
        );
        assert_eq!(format!("{shelves:?}"), "Durable(Shelf, 0 active)");
        rig.stop().await;
        assert!(is_complete(&start(&rig.open().await).await).await);
        assert_eq!(
            sample(&rig.report().await, "zctor_durable_filled_keys_total"),
            0.0
        );
    };
    in_memory_once(test);
    on_file(test);
}

#[test]
fn first_reads_of_a_new_view_wait_for_all_rows_except_those_of_a_failing_key() {
    on_both(async |rig| {
        let edits = (0..100).map(|key| (key, Add(key)));
        after_bare(&rig, edits.chain([(100, Add(CURSED))])).await;
        // The table exists now, and its filling has hardly begun.
        rig.stop().await;
        let shelves = start(&rig.open().await).await;
        let reads = futures_util::future::join_all([(); 3].map(|()| items(&shelves)));
        for rows in reads.await {
            assert_eq!(rows.len(), 100);
        }
        assert!(!is_complete(&shelves).await);
    });
}

#[test]
fn new_view_is_unavailable_until_the_nodes_without_it_have_left() {
    on_fleet(async |fleet| {
        let bare = start::<Bare>(&fleet.join("old").await).await;
        for key in 0..20 {
            bare.get(key).edit(vec![Add(key)]).await.unwrap();
        }
        let shelves = start::<Shelf>(&fleet.join("new").await).await;
        let web = fleet.join("web").await;
        let client = Shelf::durable_client(&web).await.unwrap();
        for reader in [&shelves, &client] {
            let error = reader.rows::<Item>().page(100).await.unwrap_err();
            assert_eq!(error.kind(), ErrorKind::Unavailable, "{error}");
            assert!(error.to_string().contains("`items` is still being filled"));
        }
        fleet.shut_down("old").await;
        assert_eq!(items(&client).await.len(), 20);
    });
}

#[test]
fn reads_do_not_wait_for_a_later_filling() {
    on_both(async |rig| {
        let shelves = after_bare(&rig, [(1, Add(1))]).await;
        until_complete(&rig, &shelves).await;
        let shelves = after_bare(&rig, (2..200).map(|key| (key, Add(key)))).await;
        assert_eq!(items(&shelves).await[0], (1, 1));
        assert!(!is_complete(&shelves).await);
    });
}

#[test]
fn view_is_filled_again_after_a_rollback_and_for_another_version() {
    on_both(async |rig| {
        let shelves = after_bare(&rig, (1..=3).map(|key| (key, Set(vec![7, 8])))).await;
        until_complete(&rig, &shelves).await;
        let shelves = after_bare(&rig, [(1, Delete), (2, RemoveFirst), (4, Add(9))]).await;
        assert!(!is_complete(&shelves).await);
        until_complete(&rig, &shelves).await;
        let expected = [(2, 8), (3, 7), (3, 8), (4, 9)];
        assert_eq!(items(&shelves).await, expected);

        rig.stop().await;
        let next = start::<Next>(&rig.open().await).await;
        assert!(!next.rows::<NextItem>().is_complete().await.unwrap());
        rig.sleep(SECOND).await;
        let page = next
            .rows()
            .by(NextItem::BY_DOUBLE)
            .equal(Some(18))
            .page(5)
            .await
            .unwrap();
        assert_eq!(
            Vec::from_iter(page.rows.iter().map(|stored| (stored.key, stored.row.item))),
            [(4, 10)]
        );

        rig.stop().await;
        let shelves = start(&rig.open().await).await;
        until_complete(&rig, &shelves).await;
        assert_eq!(items(&shelves).await, expected);
    });
}

#[test]
fn key_that_changes_with_each_commit_does_not_hold_the_filling_up() {
    in_memory_with(10, async |rig| {
        rig.database.set_fault_rate(1e-12);
        let shelves = after_bare(&rig, (0..30).map(|key| (key, Add(key)))).await;
        for hot in [(); 4].map(|()| shelves.get(0)) {
            rig.node
                .spawn(async move { while hot.edit(vec![Dust]).await.is_ok() {} });
        }
        rig.sleep(500 * MS).await;
        assert!(is_complete(&shelves).await);
        assert_eq!(items(&shelves).await.len(), 30);
        rig.stop().await;
    });
}

#[test]
fn unreadable_state_is_named_and_keeps_the_view_incomplete_until_it_is_mended() {
    on_file(async |rig| {
        drop(rig.open().await);
        let store = |state| {
            rig.sql()
                .execute(
                    "REPLACE INTO zctor_states VALUES ('Shelf', '7', 1, ?)",
                    [state],
                )
                .unwrap()
        };
        store("true");
        let shelves = after_bare(&rig, [(1, Add(1))]).await;
        rig.sleep(MINUTE).await;
        let problems = format!("{:?}", rig.report().await.problems);
        for words in [
            "the view `items` cannot be filled",
            "Shelf[7]: its state cannot be read",
        ] {
            assert!(problems.contains(words), "{problems}");
        }
        assert_eq!(
            (items(&shelves).await, is_complete(&shelves).await),
            (vec![(1, 1)], false)
        );
        store(r#"{"items":[2],"dusted":0}"#);
        until_complete(&rig, &shelves).await;
        assert_eq!(items(&shelves).await, [(1, 1), (7, 2)]);
        assert_eq!(rig.problems().await, [""; 0]);
    });
}

#[test]
fn view_that_panics_for_many_keys_is_complete_only_after_the_last_is_mended() {
    in_memory_once(async |rig| {
        let shelves = after_bare(&rig, (0..300).map(|key| (key, Add(CURSED)))).await;
        rig.sleep(SECOND).await;
        for key in 1..300 {
            edit(&shelves, key, &[RemoveFirst]).await;
        }
        rig.sleep(MINUTE).await;
        assert!(!is_complete(&shelves).await);
        edit(&shelves, 0, &[Delete]).await;
        until_complete(&rig, &shelves).await;
    });
}

#[test]
fn view_stays_complete_while_its_shards_move_between_nodes_that_have_it() {
    on_fleet(async |fleet| {
        let shelves = start::<Shelf>(&fleet.join("a").await).await;
        edit(&shelves, 1, &[Add(1)]).await;
        fleet
            .until("the filling", MINUTE, || fleet.database.table("items").0)
            .await;
        let observed = fleet.clone();
        let observer = fleet.sim.node("observer").spawn(async move {
            for _ in 0..2_000 {
                assert!(observed.database.table("items").0);
                observed.sleep(3 * MS).await;
            }
        });
        start::<Shelf>(&fleet.join("b").await).await;
        fleet.until_even("Shelf", &["a", "b"]).await;
        fleet.sim.node("a").kill();
        fleet.until_even("Shelf", &["b"]).await;
        observer.await.unwrap();
        assert_eq!(fleet.series("b", "filled_keys_total"), 0);
        let client = Shelf::durable_client(&fleet.join("web").await)
            .await
            .unwrap();
        assert_eq!(
            (items(&client).await, is_complete(&client).await),
            (vec![(1, 1)], true)
        );
    });
}

#[test]
fn key_whose_rows_the_database_refuses_is_named_and_holds_no_other_up() {
    on_file(async |rig| {
        start::<Shelf>(&rig.open().await).await;
        let shelves = after_bare(&rig, (0..20).map(|key| (key, Add(key)))).await;
        let refuse = "CREATE TRIGGER refuse BEFORE INSERT ON items WHEN new.key = 13 BEGIN SELECT RAISE(ABORT, 'unlucky'); END";
        rig.sql().execute_batch(refuse).unwrap();
        rig.sleep(MINUTE).await;
        assert_eq!(
            (items(&shelves).await.len(), is_complete(&shelves).await),
            (19, false)
        );
        let problems = format!("{:?}", rig.report().await.problems);
        assert!(problems.contains("Shelf[13]"), "{problems}");
        rig.sql().execute_batch("DROP TRIGGER refuse").unwrap();
        until_complete(&rig, &shelves).await;
    });
}
