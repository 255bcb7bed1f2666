//! The releases of nodes, and the refusal of processes without the tag.

use std::thread;

use super::migrations::dump;
use super::rig::{Frozen, SERVER, assert_says, eventually, join, new_store, refusal};
use crate::backend::postgres::migrations::MIGRATIONS;
use crate::backend::postgres::schema;
use crate::backend::roster::Registry;
use crate::backend::tests::rig::{applicant, block_on};
use crate::base::error::ErrorKind;
use crate::base::ids::ProcessId;

/// Runs `work` while the fence of a node without the tag moves.
fn beside_untagged_node(name: &str, work: impl FnOnce()) {
    SERVER.sql(&format!(
        "INSERT INTO {name}.zctor_nodes (id, clock, process, slot, name, address, host)
         VALUES (7, 0, 7, 9, 'old', '', 'there')"
    ));
    // It ends by itself, so that a failed assertion does not leave the test waiting.
    let beats = format!(
        "DO $$ BEGIN FOR i IN 1..6000 LOOP
            UPDATE {name}.zctor_nodes SET commit_number = commit_number + 1 WHERE id = 7 AND address = '';
            EXIT WHEN NOT FOUND;
            COMMIT;
            PERFORM pg_sleep(0.02);
        END LOOP; END $$"
    );
    let number = format!("SELECT commit_number FROM {name}.zctor_nodes WHERE id = 7");
    thread::scope(|scope| {
        scope.spawn(|| SERVER.sql(&beats));
        eventually(|| SERVER.sql(&number) != "0");
        work();
        SERVER.sql(&format!(
            "UPDATE {name}.zctor_nodes SET address = 'frozen' WHERE id = 7"
        ));
    });
}

fn is_revoked(name: &str) -> bool {
    SERVER.sql(&format!(
        "SELECT revoked FROM {name}.zctor_nodes WHERE id = 7"
    )) == "t"
}

#[test]
#[ignore = "needs PostgreSQL"]
fn running_node_without_the_tag_prevents_the_migration_and_a_frozen_one_is_revoked() {
    let (name, url) = new_store();
    SERVER.sql(&schema::migrate(&name, &MIGRATIONS[..12]));
    let before = dump(&name, "--schema-only");
    beside_untagged_node(&name, || {
        let error = refusal(&url);
        assert_says(&error, &["`old`", "`there`", "stop all such nodes"]);
        assert_eq!(error.kind(), ErrorKind::Configuration);
        assert!(!Frozen::after(&SERVER, "COMMIT").runs(&schema::sql(&name)));
    });
    assert_eq!(dump(&name, "--schema-only"), before);
    assert!(!is_revoked(&name));

    assert_eq!(join(&url, 1).roster().members.len(), 1);
    assert!(is_revoked(&name));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn running_node_without_the_tag_prevents_a_join_of_a_migrated_store() {
    let (name, url) = new_store();
    let node = join(&url, 1);
    beside_untagged_node(&name, || {
        let error = block_on(node.backend.join(applicant(2))).unwrap_err();
        assert_says(&error, &["`old`", "stop all such nodes"]);
    });
    assert_eq!(node.roster().members.len(), 2);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn join_refuses_a_process_without_the_tag() {
    let (_, url) = new_store();
    let node = join(&url, 1);
    let mut untagged = applicant(2);
    untagged.contact.process = ProcessId(2);
    let error = block_on(node.backend.join(untagged)).unwrap_err();
    assert_says(&error, &["run jobs twice", "0.1.7 or later"]);
    assert_eq!(error.kind(), ErrorKind::Configuration);
    assert_eq!(node.roster().members.len(), 1);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn release_is_recorded_and_goes_with_the_row_of_its_node() {
    let (name, url) = new_store();
    let gone = join(&url, 1).session.node.0;
    SERVER.sql(&format!("DELETE FROM {name}.zctor_nodes WHERE id = {gone}"));
    let node = join(&url, 2).session.node.0;
    assert_eq!(
        SERVER.sql(&format!("TABLE {name}.zctor_node_releases")),
        format!("{node}|{}", env!("CARGO_PKG_VERSION"))
    );
}
