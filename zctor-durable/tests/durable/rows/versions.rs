//! Views after a change of the state's version.

use zctor_durable::prelude::*;

use super::shelf::Edit::Add;
use super::shelf::{Narrow, Shelf, edit, is_complete, items, start, start_upgraded};
use super::until_complete;
use crate::SECOND;
use crate::health::sample;
use crate::nodes::fleet::on_fleet;
use crate::rig::{Rig, on_both, on_file};

async fn store_one_key(rig: &Rig) {
    let shelves = start(&rig.open().await).await;
    edit(&shelves, 1, &[Add(1)]).await;
    until_complete(rig, &shelves).await;
    rig.stop().await;
}

async fn filled_keys(rig: &Rig) -> f64 {
    sample(&rig.report().await, "zctor_durable_filled_keys_total")
}

#[test]
fn view_is_filled_once_for_a_higher_version_and_again_after_a_rollback() {
    on_both(async |rig| {
        store_one_key(&rig).await;
        for filled in [1.0, 0.0] {
            let shelves = start_upgraded(&rig.open().await, &[7]).await;
            until_complete(&rig, &shelves).await;
            assert_eq!(items(&shelves).await, [(1, 7)]);
            assert_eq!(filled_keys(&rig).await, filled);
            rig.stop().await;
        }
        let shelves = start(&rig.open().await).await;
        until_complete(&rig, &shelves).await;
        assert_eq!(items(&shelves).await, [(1, 1)]);
    });
}

#[test]
fn stamp_keeps_its_stored_name_and_signature() {
    on_file(async |rig| {
        store_one_key(&rig).await;
        let read = "SELECT group_concat(DISTINCT name || ': ' || signature)
            FROM zctor_view_marks WHERE name <> 'items'";
        let stamps: String = rig.sql().query_row(read, [], |row| row.get(0)).unwrap();
        assert_eq!(stamps, "stamp of items: version 1 of (key numeric(20,0))");
    });
}

#[test]
fn view_without_stamps_stays_complete_while_it_is_checked() {
    on_file(async |rig| {
        start::<Narrow>(&rig.open().await).await;
        rig.stop().await;
        store_one_key(&rig).await;
        let run = |sql| rig.sql().execute_batch(sql).unwrap();
        let unstamp = "DELETE FROM zctor_view_marks WHERE name <> 'items'";
        run(
            "CREATE TRIGGER keep BEFORE INSERT ON zctor_view_marks WHEN new.name = 'items'
             BEGIN SELECT RAISE(ABORT, 'the mark is replaced'); END",
        );
        run(unstamp);
        assert!(is_complete(&start(&rig.open().await).await).await);
        assert_eq!(filled_keys(&rig).await, 0.0);
        rig.stop().await;
        run(unstamp);
        let shelves = start_upgraded(&rig.open().await, &[7]).await;
        assert!(is_complete(&shelves).await);
        assert_eq!(filled_keys(&rig).await, 1.0);
        assert_eq!(items(&shelves).await, [(1, 7)]);
    });
}

#[test]
fn view_is_incomplete_until_a_rollout_has_filled_each_key_once() {
    on_fleet(async |fleet| {
        let old = start(&fleet.join("a").await).await;
        for key in 0..20 {
            edit(&old, key, &[Add(1)]).await;
        }
        let client = Shelf::durable_client(&fleet.join("web").await)
            .await
            .unwrap();
        let new = start_upgraded(&fleet.join("b").await, &[7]).await;
        fleet.sleep(4 * SECOND).await;
        for shelves in [&old, &new, &client] {
            assert!(!is_complete(shelves).await);
        }
        fleet.shut_down("a").await;
        fleet.sleep(3 * SECOND).await;
        start_upgraded(&fleet.join("c").await, &[7]).await;
        fleet.sleep(3 * SECOND).await;
        assert!(is_complete(&new).await && is_complete(&client).await);
        assert_eq!(
            items(&client).await,
            Vec::from_iter((0..20).map(|key| (key, 7)))
        );
        assert_eq!(
            ["b", "c"].map(|name| fleet.series(name, "filled_keys_total")),
            [20, 0]
        );
    });
}
