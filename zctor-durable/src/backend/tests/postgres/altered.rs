//! The store's own tables, after an operator has changed them.

use super::migrations::restore;
use super::opening::log;
use super::rig::{Frozen, SERVER, assert_says, eventually, join, new_store, refusal};
use super::support::Server;
use crate::backend::Commit;
use crate::backend::chores::{Chores, Erasure, Part};
use crate::backend::diagnosis::Diagnosis;
use crate::backend::postgres::schema;
use crate::backend::records::Write;
use crate::backend::tests::rig::{at, receipt, state};

/// Replaces an empty table by one with the partitions `one`, for this value, and `rest`.
pub(super) fn partition(schema: &str, table: &str, column: &str, value: &str) -> String {
    format!(
        "SET search_path = {schema}; ALTER TABLE {table} RENAME TO former;
         CREATE TABLE {table} (LIKE former INCLUDING ALL) PARTITION BY LIST ({column}); DROP TABLE former;
         CREATE TABLE one PARTITION OF {table} FOR VALUES IN ('{value}');
         CREATE TABLE rest PARTITION OF {table} DEFAULT;"
    )
}

/// Returns the SQL that a message recommends.
#[track_caller]
pub(super) fn remedy(message: &str) -> &str {
    let (_, rest) = message.split_once("run `").expect(message);
    rest.split_once('`').unwrap().0
}

#[test]
#[ignore = "needs PostgreSQL"]
fn purge_of_partitioned_receipts_deletes_only_expired_ones() {
    let (name, url) = new_store();
    restore("db44560", &name);
    SERVER.sql(&partition(&name, "zctor_receipts", "key", "old"));
    let node = join(&url, 1);
    // A deletion takes the other of the two functions.
    for write in [state("K", "a", "1"), Write::State(at("K", "a"), None)] {
        SERVER.sql(&format!("TRUNCATE {name}.zctor_receipts"));
        node.write(&[receipt("old", "r", 5), receipt("live", "r", 999)]);
        node.commit(
            node.fence().number.0,
            500,
            &[write, receipt("new", "r", 999)],
        );
        let kept = ["old", "live", "new"].map(|key| node.has_receipt(key, "r"));
        assert_eq!(kept, [false, true, true]);
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn erasure_spares_other_partitions() {
    let (name, url) = new_store();
    SERVER.sql(&(schema::sql(&name) + &partition(&name, "zctor_states", "kind", "K")));
    let node = join(&url, 1);
    node.write(&[state("K", "a", "1"), state("Retired", "a", "1")]);
    let erasure = Erasure {
        kind: "Retired".into(),
        part: Part::States,
        cursor: None,
        limit: 9,
    };
    assert_eq!(node.wait(node.backend.erase(erasure, None)).count, 1);
    assert_eq!(node.keys(None, 9), "a");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn deletion_of_old_versions_spares_other_partitions() {
    let (name, url) = new_store();
    SERVER.sql(&(schema::sql(&name) + &partition(&name, "zctor_node_versions", "kind", "K")));
    let id = join(&url, 1).session.node.0;
    let kinds = SERVER.sql(&format!(
        "SET search_path = {name}; INSERT INTO zctor_node_versions VALUES ('K', {id}, 2), ('L', 0, 2);
         SELECT zctor_record_version_1({id}, 'M', 2, NULL);
         SELECT string_agg(kind, '' ORDER BY kind) FROM zctor_node_versions"
    ));
    assert_eq!(kinds.trim(), "KM");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn change_that_breaks_commits_is_refused_until_its_remedy() {
    let (name, url) = new_store();
    join(&url, 1).write(&[state("K", "a", "1")]);
    for (change, words) in [
        (
            "ALTER TABLE zctor_receipts DROP CONSTRAINT zctor_receipts_pkey, ADD UNIQUE (kind, key, id, expires)",
            "zctor_receipts` has no unique key",
        ),
        (
            "CREATE TABLE cold () INHERITS (zctor_states); INSERT INTO cold VALUES ('K', 'b', 1, '1')",
            "zctor_states` is inherited",
        ),
        (
            "CREATE RULE keep AS ON DELETE TO zctor_messages DO INSTEAD NOTHING",
            "zctor_messages` has the rule `keep`",
        ),
    ] {
        SERVER.sql(&format!("SET search_path = {name}; {change}"));
        let error = refusal(&url);
        assert_says(&error, &[words]);
        SERVER.sql(remedy(&error.to_string()));
    }
    let node = join(&url, 1);
    node.write(&[receipt("a", "r", 9)]);
    assert_eq!(node.keys(None, 9), "a,b");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn migration_and_commits_work_beside_harmless_changes_and_a_repack() {
    let (name, url) = new_store();
    restore("db44560", &name);
    SERVER.sql(&format!(
        "SET search_path = {name};
         ALTER TABLE zctor_states DROP CONSTRAINT zctor_states_pkey, ADD row serial PRIMARY KEY,
             ADD UNIQUE (kind, key) INCLUDE (version), REPLICA IDENTITY FULL;
         CREATE TABLE archive () INHERITS (zctor_dead_letters);
         CREATE TABLE unused () INHERITS (zctor_receipts);
         CREATE RULE announce AS ON DELETE TO zctor_states DO ALSO NOTIFY deleted;
         CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
         CREATE TRIGGER repack_trigger AFTER INSERT OR DELETE OR UPDATE ON zctor_receipts
             FOR EACH ROW EXECUTE FUNCTION log()"
    ));
    let lock = format!("LOCK {name}.zctor_receipts IN SHARE UPDATE EXCLUSIVE MODE");
    let _repack = Frozen::after(&SERVER, &lock);
    let node = join(&url, 1);
    node.write(&[state("K", "a", "1"), receipt("a", "r", 9)]);
    node.write(&[Write::State(at("K", "a"), None)]);
    assert!(node.has_receipt("a", "r"));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn missing_index_and_unlogged_table_are_named_until_their_remedies() {
    let server = Server::start();
    let node = join(&server.url(), 1);
    server.sql(
        "SET search_path = zctor; DROP INDEX zctor_expiries, zctor_retries; ALTER TABLE zctor_states SET UNLOGGED;
         UPDATE pg_index SET indisvalid = false WHERE indexrelid = 'zctor_timers'::regclass",
    );
    eventually(|| format!("{:?}", node.wait(node.backend.cause())).contains("lacks a valid index"));
    for count in [4, 0] {
        let log = log(server.url());
        let warnings = Vec::from_iter(log.lines().filter(|line| line.contains("the table `")));
        assert_eq!(warnings.len(), count, "{warnings:?}");
        for warning in &warnings {
            server.sql(remedy(warning));
        }
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn repeated_commit_finds_its_fence_if_redundant_updates_are_suppressed() {
    let (name, url) = new_store();
    SERVER.sql(&schema::sql(&name));
    SERVER.sql(&format!(
        "CREATE TRIGGER suppress BEFORE UPDATE ON {name}.zctor_nodes
         FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()"
    ));
    let node = join(&url, 1);
    let from = node.fence().number.0;
    let commit = || node.commit(from, 0, &[state("K", "a", "1")]);
    assert_eq!(commit(), Commit::Applied);
    assert_eq!(commit(), Commit::Fenced(node.fence()));
}
