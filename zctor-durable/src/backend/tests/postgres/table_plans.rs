//! The work of the server for a user's table, counted in rows.

use std::sync::Arc;

use super::rig::{SERVER, eventually, join, new_store};
use crate::backend::Backend;
use crate::backend::table::selection::{Segment, Selection};
use crate::backend::table::value::Value::{Integer, Null};
use crate::backend::tests::orders::{order, orders};

/// Most orders have one status, and the first and last keys lack it. The primary key with a filter then looks
/// cheap to the planner, and is not.
fn add_orders(schema: &str) {
    SERVER.sql(&format!(
        "INSERT INTO {schema}.orders SELECT n, 0, CASE WHEN n > 28000 THEN 0 WHEN n > 2000 THEN 1 END
         FROM generate_series(100, 30000) n"
    ));
}

/// Returns a counter of the table, once the node's sessions have ended and so have reported their counts.
fn counted(schema: &str, counter: &str) -> u64 {
    let sessions =
        format!("SELECT count(*) FROM pg_stat_activity WHERE application_name = '{schema}'");
    eventually(|| SERVER.sql(&sessions) == "0");
    let select = |counter: &str| {
        SERVER.sql(&format!(
            "SELECT {counter} FROM pg_stat_user_tables t WHERE relid = '{schema}.orders'::regclass"
        ))
    };
    eventually(|| select("idx_scan > 0") == "t");
    select(counter).parse().unwrap()
}

const ROWS_READ: &str =
    "seq_tup_read + (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes WHERE relid = t.relid)";

#[test]
#[ignore = "needs PostgreSQL"]
fn writes_planned_for_an_empty_table_stay_cheap_and_skip_unchanged_rows() {
    let ((schema, url), view) = (new_store(), orders(&["status"]));
    let node = join(&format!("{url}&application_name={schema}"), 1);
    node.start(&view);
    SERVER.sql(&format!(
        "ALTER TABLE {schema}.orders SET (autovacuum_enabled = false); VACUUM ANALYZE {schema}.orders"
    ));
    let write = || (0..8).for_each(|key| node.write(&[order(&view, key, &[1])]));
    write();
    add_orders(&schema);
    write();
    drop(node);
    let rows = counted(&schema, ROWS_READ);
    assert!(rows < 100, "{rows} rows were read");
    assert_eq!(counted(&schema, "n_tup_upd + n_tup_del"), 0);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn page_reads_only_its_rows_at_any_depth() {
    let ((schema, url), view) = (new_store(), orders(&["status"]));
    let node = join(&format!("{url}&application_name={schema}"), 1);
    node.start(&view);
    add_orders(&schema);
    SERVER.sql(&format!("ANALYZE {schema}.orders"));
    for (status, key) in [(Null, 1_000), (Integer(1), 2_010), (Integer(1), 27_990)] {
        for is_descending in [false, true] {
            let (equal, range) = (vec![status.clone()], None);
            let first = Selection::new(
                Arc::clone(&view),
                Some(0),
                Segment { equal, range },
                is_descending,
                20,
            );
            let segments = first.segments_behind(&[status.clone(), Integer(key), Integer(0)]);
            for page in [first.clone(), Selection { segments, ..first }] {
                assert!(node.wait(node.backend.select(page)).len() >= 9);
            }
        }
    }
    drop(node);
    let rows = counted(&schema, ROWS_READ);
    assert!(rows < 500, "{rows} rows were read");
}
