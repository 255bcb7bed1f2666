//! Other programs that lock or alter a user's table.

use super::rig::{Frozen, SERVER, assert_says, eventually, join, new_store};
use crate::backend::tests::orders::{filling, order, orders};
use crate::backend::tests::rig::{block_on, claim, state};
use crate::backend::{Backend, Failed};
use crate::base::error::StoreError;
use crate::base::ids::NodeId;

#[test]
#[ignore = "needs PostgreSQL"]
fn locked_table_fails_only_its_commits_and_delays_no_start() {
    let ((schema, url), view) = (new_store(), orders(&["status"]));
    let node = join(&url, 1);
    node.start(&view);
    node.write(&[order(&view, 1, &[1])]);
    // A new row is invisible until its commit, so its lock is taken for one on the table.
    for sql in [
        "LOCK TABLE ?",
        "CREATE INDEX ON ? (seq)",
        "INSERT INTO ? VALUES (2, 0)",
    ] {
        let holder = Frozen::after(&SERVER, &sql.replace('?', &format!("{schema}.orders")));
        node.start(&view);
        let writes = [state("K", "1", "2"), order(&view, 2, &[2])];
        let Err(Failed::Table(_, error)) = block_on(node.send(node.fence().number.0, 0, &writes))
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
    // A start gives up after a number of pauses. Here its first pause lasts until the reader has finished.
    SERVER.sql(&format!(
        "CREATE TABLE {schema}.gate ();
         CREATE FUNCTION {schema}.pg_sleep(float8) RETURNS void LANGUAGE plpgsql SET lock_timeout = 0
         AS $$ BEGIN LOCK TABLE {schema}.gate; END $$;
         ALTER FUNCTION {schema}.zctor_lock_table_1 SET search_path = {schema}, pg_catalog"
    ));
    let reader = Frozen::after(
        &SERVER,
        &format!("SELECT FROM {schema}.orders, {schema}.gate"),
    );
    let wider = orders(&["status", "more"]);
    let start = node.backend.prepare_table(wider.clone(), NodeId(0));
    let pauses = format!(
        "SELECT count(*) FROM pg_locks WHERE relation = '{schema}.gate'::regclass AND NOT granted"
    );
    eventually(|| SERVER.sql(&pauses) == "1");
    node.write(&[order(&view, 1, &[1])]);
    assert!(reader.runs("COMMIT"));
    block_on(start).unwrap();
    node.write(&[order(&wider, 2, &[1, 1])]);
    node.write(&[order(&view, 3, &[1])]);
}

/// Adds a column to a table that is in use during so many attempts.
fn add_column_after(failures: u32) -> Result<(), StoreError> {
    let (schema, url) = new_store();
    let node = join(&url, 1);
    node.start(&orders(&["status"]));
    SERVER.sql(&format!(
        "CREATE SEQUENCE {schema}.attempts;
         CREATE OR REPLACE FUNCTION {schema}.zctor_lock_table_1(of_table regclass) RETURNS void LANGUAGE plpgsql
         AS $$ BEGIN IF nextval('{schema}.attempts') <= {failures} THEN RAISE lock_not_available; END IF; END $$"
    ));
    block_on(
        node.backend
            .prepare_table(orders(&["status", "more"]), NodeId(0)),
    )
    .map(drop)
}

#[test]
#[ignore = "needs PostgreSQL"]
fn start_fails_only_if_its_last_attempt_to_add_a_column_fails() {
    let too_late = std::thread::spawn(|| add_column_after(6));
    add_column_after(5).unwrap();
    let error = too_late.join().unwrap().unwrap_err();
    assert_says(&error, &["another session keeps using it"]);
}
