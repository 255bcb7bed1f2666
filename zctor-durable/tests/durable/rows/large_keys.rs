//! Keys above `i64::MAX`.

use zctor_durable::prelude::*;

use super::shelf::Edit::{Add, Dust, Log, Tell};
use super::shelf::{
    Shelf, ShelfState, WIDE_KEYS, assert_keys, edit, is_complete, items, notes, sql_in, start,
};
use super::until_complete;
use crate::rig::{fails_with, in_memory_once, on_file};
use crate::support::with_causes;
use crate::{MINUTE, MS, SECOND};

const OMITTED: &str = "the view `items` lacks the keys above `i64::MAX`";

async fn read_and_purge(shelves: &Durable<Shelf>) {
    assert_keys(shelves, &WIDE_KEYS).await;
    shelves.purge(u64::MAX).await.unwrap();
    assert_keys(shelves, &WIDE_KEYS[..6]).await;
}

#[test]
fn store_in_memory_holds_each_key() {
    in_memory_once(async |rig| {
        let shelves = start(&rig.open().await).await;
        for key in WIDE_KEYS {
            edit(&shelves, key, &[Add(1), Log(1, None)]).await;
        }
        read_and_purge(&shelves).await;
    });
}

#[test]
fn narrow_tables_name_the_sql_that_widens_them() {
    on_file(async |rig| {
        let (small, large) = WIDE_KEYS.split_at(4);
        let shelves = start(&rig.open().await).await;
        for key in small {
            edit(&shelves, *key, &[Add(1), Log(1, None)]).await;
        }
        edit(&shelves, u64::MAX, &[Dust]).await;
        until_complete(&rig, &shelves).await;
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
        let for_items = rig.report().await.problems.remove(0).1.detail;
        assert!(!is_complete(&shelves).await);
        assert_keys(&shelves, small).await;
        rig.stop().await;

        let own = "CREATE INDEX own ON notes (text); CREATE VIEW report AS SELECT * FROM notes INDEXED BY own";
        for sql in [own, sql_in(&for_items), sql_in(&for_notes)] {
            rig.sql().execute_batch(sql).unwrap();
        }
        until_complete(&rig, &start(&rig.open().await).await).await;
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
            let shelves = start(&rig.open().await).await;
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
        let shelves = start(&rig.open().await).await;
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
