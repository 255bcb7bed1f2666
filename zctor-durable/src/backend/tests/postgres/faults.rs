//! The outcomes of calls when the server fails.

use std::io::Read as _;
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::{io, thread};

use super::rig::{SERVER, assert_says, eventually, join, new_schema, new_store};
use super::support::Server;
use crate::backend::tests::rig::{at, block_on, put, state, tell};
use crate::backend::{Backend, Commit, Failed, Fence, Found, Read};
use crate::base::ids::{CommitNumber, NodeId};

#[test]
#[ignore = "needs PostgreSQL"]
fn cancelled_wait_for_a_standby_is_unknown_and_so_is_the_repetition() {
    // The server's warning is the only sign, so it must arrive even with this setting.
    let server = Server::start_with(&[("client_min_messages", "error")]);
    let node = join(&server.url(), 1);
    let require = |standby: &str| {
        server.sql(&format!(
            "ALTER SYSTEM SET synchronous_standby_names = '{standby}'; SELECT pg_reload_conf()"
        ));
        server.restart();
        eventually(|| block_on(node.backend.fence(NodeId(0))).is_ok());
    };
    require("absent");
    let cancel = "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
    for _attempt in 0..2 {
        let answer = node.send(0, 0, &[state("K", "a", "1")]);
        eventually(|| server.sql(cancel) == "t");
        let Err(Failed::Unknown(error)) = block_on(answer) else {
            panic!("the commit was decided");
        };
        assert_says(&error, &["standby"]);
    }
    require("");
    let (number, is_revoked) = (1, false);
    assert_eq!(
        node.commit(0, 0, &[]),
        Commit::Fenced(Fence {
            number: CommitNumber(number),
            is_revoked
        })
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn calls_fail_while_the_server_is_down_and_then_work_again() {
    let server = Server::start();
    let node = join(&server.url(), 1);
    node.write(&[state("K", "a", "1")]);
    server.stop();
    assert_says(&block_on(node.backend.fence(NodeId(0))).unwrap_err(), &[]);
    assert!(matches!(
        block_on(node.send(1, 0, &[])),
        Err(Failed::Unavailable(_))
    ));
    server.restart();
    node.write(&[state("K", "b", "1")]);
    assert_eq!(node.keys(None, 9), "a,b");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn errors_of_the_server_are_told_apart() {
    let (schema, url) = new_store();
    let node = join(&url, 1);
    let fail_with = |action: &str| {
        SERVER.sql(&format!(
            "CREATE OR REPLACE FUNCTION {schema}.fail() RETURNS trigger LANGUAGE plpgsql
             AS $$ BEGIN {action}; RETURN NULL; END $$;
             DROP TRIGGER IF EXISTS fail ON {schema}.zctor_states;
             CREATE CONSTRAINT TRIGGER fail AFTER INSERT ON {schema}.zctor_states
             INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION {schema}.fail()"
        ));
        // The trigger runs at the commit, after the statement has returned its row.
        match block_on(node.send(0, 0, &[state("K", "a", "1")])).unwrap_err() {
            Failed::Unavailable(error) => ("unavailable", error),
            Failed::Refused(error) => ("refused", error),
            Failed::Exhausted(error) => ("exhausted", error),
            Failed::Table(_, error) => ("table", error),
            Failed::Locked(_, error) => ("locked", error),
            Failed::Unknown(error) => ("unknown", error),
        }
    };
    for (action, outcome, text) in [
        ("RAISE disk_full", "unavailable", "disk is full"),
        ("RAISE query_canceled", "exhausted", "statement_timeout"),
        ("RAISE out_of_memory", "exhausted", "out of memory"),
        ("RAISE 'not this one'", "refused", "not this one"),
        (
            "RAISE insufficient_privilege",
            "unavailable",
            "lacks a right",
        ),
        ("RAISE lock_not_available", "unavailable", "holds a lock"),
        ("RAISE check_violation", "refused", "23514"),
        (
            "RAISE read_only_sql_transaction",
            "unavailable",
            "read-only",
        ),
        ("RAISE protocol_violation", "unknown", "08P01"),
        (
            "PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(9)",
            "unknown",
            "57P01",
        ),
    ] {
        let (found, error) = fail_with(action);
        assert_eq!(found, outcome, "{error}");
        assert_says(&error, &[text]);
    }
    assert_eq!(node.fence().number, CommitNumber(0));
    let name = String::from_iter((0..9_000u64).map(|n| (n * n * n % 7_919).to_string()));
    let too_long = block_on(node.send(0, 0, &[put(tell("K", "a", &name, 1))]));
    assert!(matches!(too_long, Err(Failed::Refused(_))), "{too_long:?}");
    SERVER.sql(&format!("DROP SCHEMA {schema} CASCADE"));
    assert_says(
        &block_on(node.backend.fence(NodeId(0))).unwrap_err(),
        &["missing"],
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn node_follows_the_primary_to_another_host() {
    let servers = [Server::start(), Server::start()];
    let [old, new] = servers
        .each_ref()
        .map(|server| format!("127.0.0.1:{}", server.port()));
    let node = join(&servers[0].url().replace(&old, &format!("{old},{new}")), 1);
    assert_eq!(node.keys(None, 9), "");
    join(&servers[1].url(), 2).write(&[state("K", "new", "1")]);
    servers[0].sql("ALTER SYSTEM SET default_transaction_read_only = on; SELECT pg_reload_conf()");
    eventually(|| block_on(node.send(9, 0, &[])).is_err());
    assert_eq!(node.commit(0, 0, &[]), Commit::Fenced(Fence::MISSING));
    assert_eq!(
        node.keys(None, 9),
        "new",
        "the other connections follow too"
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn fence_on_a_standby_fails_even_if_its_row_is_missing() {
    let (schema, url) = new_store();
    let node = join(
        &format!("{url}&options=-csearch_path={schema},pg_catalog"),
        1,
    );
    // A new connection would skip a real standby, so this one only seems to be in recovery.
    SERVER.sql(&format!(
        "CREATE FUNCTION {schema}.pg_is_in_recovery() RETURNS boolean LANGUAGE sql AS 'SELECT true';
         ALTER FUNCTION {schema}.zctor_check_1 SET work_mem = '4MB' -- drops its cached plans"
    ));
    for id in [NodeId::NONE, node.session.node] {
        assert_says(&block_on(node.backend.fence(id)).unwrap_err(), &["standby"]);
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn load_fails_on_a_server_that_lacks_the_last_commit() {
    let (schema, url) = new_store();
    let node = join(&url, 1);
    node.write(&[state("K", "a", "1")]);
    SERVER.sql(&format!(
        "UPDATE {schema}.zctor_nodes SET commit_number = 0; UPDATE {schema}.zctor_states SET version = -1"
    ));
    let read = Read::Actor(at("K", "a"));
    let error = block_on(node.backend.read(vec![read.clone()])).unwrap_err();
    assert_says(&error, &["lacks the last commit"]);
    assert_eq!(node.commit(1, 0, &[]), Commit::Fenced(node.fence()));
    assert!(matches!(node.read(read), Found::Unreadable(_)));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn connection_to_a_silent_server_is_closed() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = format!("127.0.0.1:{}", SERVER.port());
    let url = SERVER
        .url()
        .replace(&address, &listener.local_addr().unwrap().to_string());
    let is_silent = &AtomicBool::new(false);
    thread::scope(|scope| {
        // A proxy for one connection. It ends only when the client closes its socket.
        let proxy = scope.spawn(move || {
            let (client, server) = (
                listener.accept().unwrap().0,
                TcpStream::connect(address).unwrap(),
            );
            let (mut from, mut to) = (server.try_clone().unwrap(), client.try_clone().unwrap());
            scope.spawn(move || io::copy(&mut from, &mut to));
            let mut bytes = [0; 4_096];
            while let Ok(read @ 1..) = (&client).read(&mut bytes) {
                if !is_silent.load(Relaxed) {
                    io::copy(&mut &bytes[..read], &mut &server).unwrap();
                }
            }
            server.shutdown(std::net::Shutdown::Both).unwrap();
        });
        let node = join(&format!("{url}?schema={}", new_schema()), 1);
        is_silent.store(true, Relaxed);
        let Err(Failed::Unknown(error)) = block_on(node.send(0, 0, &[])) else {
            panic!("the commit was decided");
        };
        assert_says(&error, &["has not answered"]);
        eventually(|| proxy.is_finished());
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn connections_end_when_the_backend_is_closed_or_dropped() {
    let (schema, url) = new_store();
    let url = format!("{url}&application_name={schema}");
    let count =
        format!("SELECT count(*) FROM pg_stat_activity WHERE application_name = '{schema}'");
    let [closed, dropped] = [1, 2].map(|process| join(&url, process));
    assert_eq!(SERVER.sql(&count), "2");
    for node in [&closed, &dropped] {
        let _ = (node.keys(None, 9), node.roster());
    }
    eventually(|| SERVER.sql(&count) == "6");
    closed.wait(closed.backend.close());
    drop(dropped);
    eventually(|| SERVER.sql(&count) == "0");
    assert_says(
        &block_on(closed.backend.fence(NodeId(0))).unwrap_err(),
        &["closed"],
    );
}
