//! Other programs that lock or alter a user's table.

use super::rig::{Frozen, SERVER, assert_says, eventually, join, new_store};
use crate::backend::tests::orders::{filling, order, orders};
use crate::backend::tests::rig::{block_on, claim, state};
use crate::backend::{Backend, Failed};

#[test]
#[ignore = "needs PostgreSQL"]
fn locked_table_fails_only_its_commits_and_delays_no_start() {
    let ((schema, url), view) = (new_store(), orders(&["status"]));
    let node = join(&url, 1);
    node.start(&view);
    node.write(&[order(&view, 1, &[1])]);
    for sql in ["LOCK TABLE ?", "CREATE INDEX ON ? (seq)", "DELETE FROM ?"] {
        let holder = Frozen::after(&SERVER, &sql.replace('?', &format!("{schema}.orders")));
        node.start(&view);
        let writes = [state("K", "1", "2"), order(&view, 1, &[2])];
        let Err(Failed::Table(_, error)) = block_on(node.send(node.fence().number, 0, &writes))
        else {
            panic!("the table was not blamed after {sql}");
        };
        assert_says(&error, &["the session ", "a lock on the table `orders`"]);
        node.write(&[state("Other", "1", "2")]);
        assert_eq!(node.keys(None, 9), "");
        assert!(holder.runs("ROLLBACK"));
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn added_constraint_refuses_a_row_and_dropped_column_fails_the_table() {
    let ((schema, url), view) = (new_store(), orders(&["status"]));
    let node = join(&url, 1);
    node.start(&view);
    let after = |change: &str| {
        SERVER.sql(&format!("ALTER TABLE {schema}.orders {change}"));
        block_on(node.send(0, 0, &[order(&view, 1, &[0])])).unwrap_err()
    };
    assert!(matches!(
        after("ADD CHECK (status > 0)"),
        Failed::Refused(_)
    ));
    assert!(matches!(after("DROP status"), Failed::Table(..)));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn uncommitted_deletion_of_marks_fails_no_commit() {
    let ((schema, url), view) = (new_store(), orders(&["status"]));
    let node = join(&url, 1);
    node.start(&view);
    node.change([claim(7, 0), claim(8, 0)]);
    node.write(&filling(&view, &[7]));
    let holder = Frozen::after(&SERVER, &format!("DELETE FROM {schema}.zctor_view_marks"));
    node.write(&filling(&view, &[7, 8]));
    assert!(holder.runs("COMMIT"));
    assert_eq!(node.filled(&view), [8]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn column_that_waits_for_a_reader_lets_commits_pass() {
    let ((schema, url), view) = (new_store(), orders(&["status"]));
    let node = join(&url, 1);
    node.start(&view);
    let reader = Frozen::after(&SERVER, &format!("SELECT FROM {schema}.orders"));
    let wider = orders(&["status", "more"]);
    let prepare = || node.backend.prepare_table(wider.clone(), 0);
    let holds = format!(
        "SELECT count(*) FROM pg_locks
         WHERE relation = '{schema}.orders'::regclass AND mode = 'ShareUpdateExclusiveLock' AND granted"
    );
    let mut start = prepare();
    eventually(|| {
        // On a slow machine the start may give up first.
        if futures_util::FutureExt::now_or_never(&mut start).is_some() {
            start = prepare();
        }
        SERVER.sql(&holds) == "1"
    });
    node.write(&[order(&view, 1, &[1])]);
    assert!(reader.runs("COMMIT"));
    block_on(start).or_else(|_| block_on(prepare())).unwrap();
    node.write(&[order(&wider, 2, &[1, 1])]);
    node.write(&[order(&view, 3, &[1])]);
}
