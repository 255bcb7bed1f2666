//! Locks and snapshots that belong to no ordinary session, as a role without rights sees them.

use super::altered::{partition, remedy};
use super::rig::{Frozen, connect, eventually};
use super::support::{Replication, Server, url_as};
use crate::backend::diagnosis::Diagnosis;
use crate::backend::postgres::Postgres;
use crate::backend::tests::rig::block_on;

const MANY_COMMITS: &str =
    "DO $$ BEGIN FOR i IN 1..21000 LOOP PERFORM txid_current(); COMMIT; END LOOP; END $$";

fn start(settings: &[(&str, &str)]) -> (Server, Postgres) {
    let server = Server::start_with(settings);
    server.sql(&format!(
        "SET password_encryption = 'scram-sha-256'; CREATE ROLE service LOGIN PASSWORD '{}';
         CREATE SCHEMA zctor AUTHORIZATION service",
        server.password()
    ));
    let store = connect(&url_as("service", &[server.port()])).unwrap();
    (server, store)
}

fn until_named(store: &Postgres, words: &str) -> String {
    let mut text = String::new();
    eventually(|| {
        let cause = block_on(store.cause()).unwrap();
        text = cause.map_or("nothing is wrong".to_owned(), |cause| cause.to_string());
        text.contains(words)
    });
    text
}

#[test]
#[ignore = "needs PostgreSQL"]
fn prepared_transaction_is_named_until_its_remedy() {
    let (server, store) = start(&[("max_prepared_transactions", "2")]);
    server.sql(&partition("zctor", "zctor_receipts", "key", "a"));
    server
        .sql("BEGIN; PREPARE TRANSACTION 'it''s'; BEGIN; LOCK zctor.rest; PREPARE TRANSACTION 'b'");
    server.sql(remedy(&until_named(
        &store,
        "transaction 'b' holds a lock on the table `rest`",
    )));

    let update = "UPDATE zctor.zctor_store SET format = 1";
    server.sql(&format!("BEGIN; {update}; PREPARE TRANSACTION 'c'"));
    let url = url_as("service", &[server.port()]);
    let waiter = std::thread::spawn(move || drop(Frozen::at(&url, update)));
    server.sql(remedy(&until_named(
        &store,
        "transaction 'c' holds a lock on a row",
    )));
    waiter.join().unwrap();

    server.sql(MANY_COMMITS);
    server.sql(remedy(&until_named(
        &store,
        "transaction 'it''s' keeps an old snapshot",
    )));
    until_named(&store, "nothing is wrong");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn standby_and_its_unused_slot_are_named_until_their_remedies() {
    let (server, store) = start(&[]);
    let standby = server.replica(Replication::Asynchronous);
    let until_row =
        |rows: &str| eventually(|| server.sql(&format!("SELECT count(*) FROM {rows}")) == "1");
    let _report = Frozen::after(
        &standby,
        "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT 1",
    );
    standby.set("hot_standby_feedback", "on");
    until_row("pg_stat_replication WHERE backend_xmin IS NOT NULL");
    server.sql(MANY_COMMITS);
    until_named(&store, "`hot_standby_feedback` off");
    standby.set("hot_standby_feedback", "off");
    until_named(&store, "nothing is wrong");

    server.sql("SELECT pg_create_physical_replication_slot('reports')");
    standby.set("wal_retrieve_retry_interval", "100");
    standby.set("hot_standby_feedback", "on");
    standby.set("primary_slot_name", "reports");
    until_row("pg_replication_slots WHERE xmin IS NOT NULL");
    until_named(&store, "`hot_standby_feedback` off");
    standby.crash();
    server.sql(remedy(&until_named(
        &store,
        "unused replication slot 'reports'",
    )));
    until_named(&store, "nothing is wrong");
}
