//! Creating a store, and databases that cannot have one.

use std::process::Command;
use std::{env, thread};

use super::rig::{
    SERVER, assert_says, connect, grant, join, new_schema, new_store, refusal, url_of_new_role,
};
use super::support::{Bouncer, Server};
use crate::backend::postgres::schema;
use crate::backend::records::Write;
use crate::backend::roster::{Change, Registry};
use crate::backend::tests::rig::{applicant, block_on, claim, put, receipt, state, tell};
use crate::backend::{Backend, Failed};
use crate::base::ids::{CommitNumber, NodeId};
use crate::base::time::WallTime;

#[test]
#[ignore = "needs PostgreSQL"]
fn nodes_that_start_together_create_one_store() {
    let (_, url) = &new_store();
    let mut sessions = thread::scope(|scope| {
        let start = |process| scope.spawn(move || join(url, process).session);
        [1, 2, 3, 4, 5, 6]
            .map(start)
            .map(|node| node.join().unwrap())
    });
    sessions.sort_by_key(|session| session.clock);
    assert!(
        sessions
            .iter()
            .all(|other| other.store_id == sessions[0].store_id)
    );
    assert_eq!(sessions.map(|session| session.slot), [0, 1, 2, 3, 4, 5]);
}

#[test]
#[ignore = "needs PostgreSQL and PgBouncer"]
fn store_works_through_pgbouncer() {
    let bouncer = Bouncer::start(&SERVER);
    let url = &format!("{}?schema={}", bouncer.url(), new_schema());
    let claims = &std::sync::Mutex::new(());
    thread::scope(|scope| {
        for process in 0..6 {
            scope.spawn(move || {
                let (node, key) = (join(url, process), &format!("key-{process}"));
                for id in (0..5).map(|round| 10 * process + round) {
                    let (message, request) = (tell("K", key, "s", id), &id.to_string());
                    node.write(&[
                        state("K", key, "1"),
                        put(message.clone()),
                        receipt(key, request, 9),
                    ]);
                    assert!(node.has_receipt(key, request));
                    assert!(node.tells().contains(&id));
                    assert!(node.keys(None, 9).contains(key));
                    assert_eq!(
                        node.wait(node.backend.survey(WallTime(0), 9)).kinds.len(),
                        1
                    );
                    node.write(&[Write::Message(message.message_key(), None)]);
                }
                // A claim is skipped while another node inserts the rows of the kind's shards.
                let _turn = claims.lock().unwrap();
                node.change([claim(process as u8, 0)]);
                assert_eq!(node.holder(process as u8), (node.session.node, 1));
            });
        }
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn schema_may_have_any_name() {
    let longest = "x".repeat(63);
    for name in [
        "a\"b'c $$ $create$\\ :d -- {schema} Ü🦀",
        "Select",
        &longest,
    ] {
        let encoded = String::from_iter(name.bytes().map(|byte| format!("%{byte:02X}")));
        SERVER.sql(&schema::sql(name).repeat(2));
        let node = join(&format!("{}?schema={encoded}", SERVER.url()), 1);
        node.write(&[state("K", "a", "1"), Write::Change(claim(0, 0))]);
        assert_eq!((&*node.keys(None, 9), node.holder(0).1), ("a", 1));
        let quoted = name.replace('"', "\"\"");
        assert_eq!(
            SERVER.sql(&format!("SELECT key FROM \"{quoted}\".zctor_states")),
            "a"
        );
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn newer_format_is_refused_and_left_alone() {
    let (name, url) = new_store();
    SERVER.sql(&format!(
        "CREATE SCHEMA {name}; CREATE TABLE {name}.zctor_store AS SELECT 2 AS format"
    ));
    assert_says(&refusal(&url), &["format 2", "newer version"]);
    SERVER.sql(&schema::sql(&name));
    let tables = format!("SELECT tablename FROM pg_tables WHERE schemaname = '{name}'");
    assert_eq!(SERVER.sql(&tables), "zctor_store");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn role_that_cannot_create_needs_only_the_printed_grants() {
    let name = new_schema();
    let (url, sql) = (url_of_new_role(&name), schema::sql(&name));
    assert_says(&refusal(&url), &["zctor-durable schema"]);
    SERVER.sql(&sql);
    assert_says(&refusal(&url), &["GRANT"]);
    grant(&name);
    let node = join(&url, 1);
    node.write(&[
        state("K", "a", "1"),
        receipt("a", "r", 9),
        Write::Change(claim(0, 0)),
    ]);
    assert_eq!((&*node.keys(None, 9), node.holder(0).1), ("a", 1));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn owner_of_a_schema_needs_no_right_in_the_database() {
    let name = new_schema();
    let url = url_of_new_role(&name);
    SERVER.sql(&format!("CREATE SCHEMA {name} AUTHORIZATION {name}"));
    assert_eq!(join(&url, 1).roster().members.len(), 1);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn database_in_another_encoding_is_refused() {
    SERVER.sql("CREATE DATABASE latin ENCODING 'LATIN1' TEMPLATE template0");
    let url = format!("{}latin", SERVER.url().strip_suffix("postgres").unwrap());
    assert_says(&refusal(&url), &["LATIN1", "UTF8"]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn stricter_isolation_is_refused_also_when_it_is_set_later() {
    let name = new_schema();
    let url = url_of_new_role(&name);
    SERVER.sql(&format!("CREATE SCHEMA {name} AUTHORIZATION {name}"));
    let node = join(&url, 1);
    SERVER.sql(&format!(
        "ALTER ROLE {name} SET default_transaction_isolation = serializable;
         SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = '{name}'"
    ));
    assert_says(&refusal(&url), &["serializable", "ALTER ROLE"]);
    // The first call may still find the old connection.
    let _ = block_on(node.backend.fence(NodeId(0)));
    let Err(Failed::Unavailable(error)) = block_on(node.send(0, 0, &[])) else {
        panic!("the commit was not refused");
    };
    assert_says(&error, &["serializable", "ALTER ROLE"]);
    SERVER.sql(&format!("ALTER ROLE {name} RESET ALL"));
    node.change([Change::Beat]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn join_fails_without_a_free_slot_and_keeps_the_latest_revoked_rows() {
    let (name, url) = new_store();
    let oldest = join(&url, 1);
    SERVER.sql(&format!(
        "INSERT INTO {name}.zctor_nodes (id, clock, process, slot, name, address, host)
         SELECT n, n, -n::bigint << 24 | 6975330, n, '', '', '' FROM generate_series(1, 256) n"
    ));
    assert!(
        block_on(oldest.backend.join(applicant(2)))
            .unwrap()
            .is_none()
    );
    oldest.change((1..=256).map(|node| Change::Revoke {
        node: NodeId(node),
        number: CommitNumber(0),
    }));
    oldest.change([Change::Leave]);
    assert_eq!(join(&url, 2).session.slot, 0);
    assert_eq!(
        SERVER.sql(&format!("SELECT count(*) FROM {name}.zctor_nodes")),
        "101"
    );
    assert_eq!(oldest.fence().number, CommitNumber(2));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn backup_names_pg_dump() {
    let backend = connect(&new_store().1).unwrap();
    assert_says(
        &block_on(backend.backup("copy".into())).unwrap_err(),
        &["pg_dump"],
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn settings_that_can_lose_commits_are_logged() {
    // The log is stderr, so the test runs itself in another process.
    if let Ok(url) = env::var(URL) {
        return drop(connect(&url).unwrap());
    }
    let server = Server::start_with(&[("fsync", "off"), ("synchronous_commit", "off")]);
    let unsafe_log = log(server.url());
    assert!(unsafe_log.contains("`fsync` is off"), "{unsafe_log}");
    assert!(!unsafe_log.contains("synchronous_commit"), "{unsafe_log}");
    // On the shared server, the log would name the other stores.
    let safe = Server::start_with(&[("fsync", "on")]);
    assert_eq!(log(safe.url()), "");
    let local = format!("{}?options=-csynchronous_commit=local", safe.url());
    assert_eq!(log(local), "", "there is no standby to wait for");
    server.sql("ALTER SYSTEM SET synchronous_standby_names = absent");
    server.restart();
    let local_log = log(format!(
        "{}?options=-csynchronous_commit=local",
        server.url()
    ));
    assert!(
        local_log.contains("`synchronous_commit` is `local`"),
        "{local_log}"
    );
}

const URL: &str = "ZCTOR_TEST_URL_OF_CHILD";

/// Returns what a start logs.
pub(super) fn log(url: String) -> String {
    let mut child = Command::new(env::current_exe().unwrap());
    child.args(["--ignored", "settings_that_can_lose_commits_are_logged"]);
    let output = zctor_rig::output_of(child.env(URL, url));
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stderr).unwrap()
}
