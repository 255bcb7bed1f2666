//! Keys above `i64::MAX`.

use zctor_durable::prelude::*;

use super::shelf::Edit::{Add, Dust, Log, Tell};
use super::shelf::{
    Narrow, Shelf, ShelfState, WIDE_KEYS, assert_keys, edit, is_complete, items, lacks_large_keys,
    notes, sql_in, start,
};
use super::until_complete;
use crate::nodes::fleet::on_fleet;
use crate::rig::{Rig, fails_with, on_both, on_file};
use crate::support::with_causes;
use crate::{MINUTE, MS, SECOND};

const OMITTED: &str = "the view `items` lacks the keys above `i64::MAX`";

async fn read_and_purge(shelves: &Durable<Shelf>) {
    assert_keys(shelves, &WIDE_KEYS).await;
    shelves.purge(u64::MAX).await.unwrap();
    assert_keys(shelves, &WIDE_KEYS[..6]).await;
}

async fn start_narrow(rig: &Rig) -> Durable<Shelf> {
    start::<Narrow>(&rig.open().await).await;
    rig.stop().await;
    start(&rig.open().await).await
}

#[test]
fn new_tables_hold_each_key() {
    on_both(async |rig| {
        let shelves = start(&rig.open().await).await;
        for key in WIDE_KEYS {
            edit(&shelves, key, &[Add(1), Log(1, None)]).await;
        }
        read_and_purge(&shelves).await;
    });
}

#[test]
fn view_that_omits_a_key_fails_reads_until_that_key_is_purged() {
    on_both(async |rig| {
        let shelves = start_narrow(&rig).await;
        edit(&shelves, 9, &[Add(1)]).await;
        edit(&shelves, u64::MAX, &[Dust]).await;
        assert_eq!(items(&shelves).await, [(9, 1)]);
        edit(&shelves, u64::MAX, &[Add(1)]).await;
        lacks_large_keys(&shelves).await;
        rig.stop().await;

        let shelves = start(&rig.open().await).await;
        for _ in 0..20 {
            lacks_large_keys(&shelves).await;
            rig.sleep(5 * MS).await;
        }
        shelves.purge(u64::MAX).await.unwrap();
        rig.stop().await;
        let shelves = start(&rig.open().await).await;
        until_complete(&rig, &shelves).await;
        assert_eq!(items(&shelves).await, [(9, 1)]);
    });
}

#[test]
fn key_that_one_node_omits_fails_the_reads_of_a_client() {
    on_fleet(async |fleet| {
        start::<Narrow>(&fleet.join("old").await).await;
        fleet.shut_down("old").await;
        start::<Shelf>(&fleet.join("a").await).await;
        let web = fleet.join("web").await;
        let client = Shelf::durable_client(&web).await.unwrap();
        edit(&client, 9, &[Add(1)]).await;
        assert_eq!(items(&client).await, [(9, 1)]);
        edit(&client, u64::MAX, &[Add(1)]).await;
        lacks_large_keys(&client).await;
    });
}

#[test]
fn narrow_tables_name_the_sql_that_widens_them() {
    on_file(async |rig| {
        let (small, large) = WIDE_KEYS.split_at(4);
        let shelves = start_narrow(&rig).await;
        for key in small {
            edit(&shelves, *key, &[Add(1), Log(1, None)]).await;
        }
        edit(&shelves, u64::MAX, &[Dust]).await;
        until_complete(&rig, &shelves).await;
        assert_keys(&shelves, small).await;
        for key in large {
            edit(&shelves, *key, &[Add(1)]).await;
            assert!(!is_complete(&shelves).await);
            assert!(notes(&shelves, *key).await.is_empty());
        }
        assert_eq!(rig.problems().await, [OMITTED]);
        let refused = shelves.get(u64::MAX).edit(vec![Log(1, None)]).await;
        let for_notes = with_causes(fails_with(refused, &["`notes`", "restart each node"]));
        rig.stop().await;

        let shelves = start(&rig.open().await).await;
        let for_items = lacks_large_keys(&shelves).await;
        assert!(!is_complete(&shelves).await);
        rig.stop().await;

        let own = "CREATE INDEX own ON notes (text); CREATE VIEW report AS SELECT * FROM notes INDEXED BY own";
        for sql in [own, sql_in(&for_items), sql_in(&for_notes)] {
            rig.sql().execute_batch(sql).unwrap();
        }
        let shelves = start(&rig.open().await).await;
        assert_eq!(items(&shelves).await.len(), WIDE_KEYS.len());
        until_complete(&rig, &shelves).await;
        rig.stop().await;
        let shelves = start(&rig.open().await).await;
        assert!(is_complete(&shelves).await);
        for key in large {
            edit(&shelves, *key, &[Log(1, None)]).await;
        }
        let count = "SELECT count(*) FROM report WHERE key IN (9, '18446744073709551615')";
        assert_eq!(rig.sql().query_row(count, [], |row| row.get(0)), Ok(2));
        read_and_purge(&shelves).await;
        assert_eq!(rig.problems().await, [""; 0]);
    });
}

#[test]
fn large_key_during_a_filling_keeps_the_view_incomplete_until_it_is_purged() {
    for delay in [0, 5, 15] {
        on_file(async |rig| {
            let shelves = start_narrow(&rig).await;
            edit(&shelves, 9, &[Add(1)]).await;
            rig.stop().await;
            rig.sql()
                .execute_batch("DELETE FROM zctor_view_marks")
                .unwrap();
            let shelves = start(&rig.open().await).await;
            rig.sleep(delay * MS).await;
            edit(&shelves, u64::MAX, &[Add(1)]).await;
            assert_eq!(rig.problems().await, [OMITTED]);
            assert!(!is_complete(&shelves).await);
            lacks_large_keys(&shelves).await;
            shelves.purge(u64::MAX).await.unwrap();
            rig.stop().await;
            let shelves = start(&rig.open().await).await;
            until_complete(&rig, &shelves).await;
            assert_eq!(items(&shelves).await, [(9, 1)]);
        });
    }
}

#[test]
fn check_and_waiting_tell_name_the_whole_widening() {
    on_file(async |rig| {
        let check = async || {
            let start =
                async |store: &Store| Shelf::durable(store, |_| ShelfState::default()).await;
            let report = Store::check(&rig.node.system(), rig.path(), start).await;
            report.unwrap().to_string()
        };
        let shelves = start_narrow(&rig).await;
        edit(&shelves, u64::MAX, &[Add(1)]).await;
        edit(&shelves, 9, &[Tell(u64::MAX, vec![Log(1, None)])]).await;
        rig.sleep(15 * SECOND).await;
        let problems = rig.report().await.problems;
        let (_, backlog) = problems
            .iter()
            .find(|(check, _)| check.id == "store_backlog")
            .unwrap();
        for words in ["restart each node", "another type for `key`"] {
            assert!(backlog.detail.contains(words), "{}", backlog.detail);
        }
        let report = check().await;
        assert!(report.contains("help: widen the column"), "{report}");
        rig.stop().await;

        for advice in report
            .lines()
            .filter(|line| line.contains("restart each node"))
        {
            rig.sql().execute_batch(sql_in(advice)).unwrap();
        }
        let shelves = start(&rig.open().await).await;
        rig.sleep(MINUTE).await;
        assert_keys(&shelves, &[u64::MAX]).await;
        assert_eq!(rig.problems().await, [""; 0]);
        assert!(!check().await.contains("i64::MAX"));
    });
}
