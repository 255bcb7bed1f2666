//! Rewriting and retiring an enum, beside another session that has locked its rows.

use std::time::Duration;

use tokio_postgres::{Client, NoTls};
use zctor_durable::ErrorKind;
use zctor_durable::prelude::*;

use crate::meter::{clerks, meters};
use crate::postgres::proxy::{Cut, Links, Proxy};
use crate::postgres::{Server, url};
use crate::rig::{has, system};
use crate::support::HANG;

async fn connect(server: &Server) -> Client {
    let (client, connection) = tokio_postgres::connect(&server.url(), NoTls).await.unwrap();
    tokio::spawn(connection);
    client
        .batch_execute("SET search_path = zctor")
        .await
        .unwrap();
    client
}

async fn count(client: &Client, rows: &str) -> i64 {
    let sql = format!("SELECT count(*) FROM {rows}");
    client.query_one(&sql, &[]).await.unwrap().get(0)
}

async fn until(what: &str, holds: impl AsyncFn() -> bool) {
    let wait = async {
        while !holds().await {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(HANG, wait).await.expect(what);
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn rewrite_passes_locked_states_and_keeps_what_their_transaction_commits() {
    let server = Server::start();
    let system = system();
    let meters = meters(&Store::open(&system, server.url()).await.unwrap(), 2).await;
    let sql = connect(&server).await;
    // Three states exceed the bytes of a page.
    let seed = r#"INSERT INTO zctor_states
        SELECT 'Meter', n, 1, repeat(' ', CASE WHEN n IN (50, 51, 52) THEN 600000 ELSE 0 END) || '{"count":1}'
        FROM generate_series(10, 99) n"#;
    sql.batch_execute(seed).await.unwrap();
    let commands = r#"BEGIN;
        UPDATE zctor_states SET version = 2, state = '{"count":7}' WHERE key = '10';
        DELETE FROM zctor_states WHERE key = '11';
        SELECT FROM zctor_states WHERE key = '12' FOR UPDATE"#;
    sql.batch_execute(commands).await.unwrap();
    let rewrite = tokio::spawn(meters.rewrite_states());
    until("free states are rewritten", async || {
        count(&sql, "zctor_states WHERE version = 2").await > 1
    })
    .await;
    sql.batch_execute("COMMIT").await.unwrap();
    assert_eq!(rewrite.await.unwrap().unwrap(), 88);
    let upgraded = "zctor_states WHERE version = 2 AND state::json ->> 'count' = '101'";
    assert_eq!(count(&sql, upgraded).await, 88);
    assert_eq!(meters.get(10_u32).add().await.unwrap(), 8);
    assert_eq!(meters.get(11_u32).add().await.unwrap(), 1);
    assert_eq!(meters.rewrite_states().await.unwrap(), 0);
    system.shutdown().await.unwrap();
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn failed_swap_logs_no_state_and_frozen_swap_locks_none() {
    let server = Server::start();
    let proxy = Proxy::to(server.port());
    let system = system();
    let meters = meters(
        &Store::open(&system, url(&[proxy.port()])).await.unwrap(),
        2,
    )
    .await;
    let sql = connect(&server).await;
    let seed = r#"INSERT INTO zctor_states
            SELECT 'Meter', key, 1, '{"count":87654321}' FROM unnest(ARRAY['1', 'NULL', '', ' ''"\{,}ä']) key;
        CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'as ordered'; END $$;
        CREATE TRIGGER refuse BEFORE UPDATE ON zctor_states EXECUTE FUNCTION refuse()"#;
    sql.batch_execute(seed).await.unwrap();
    has(
        &meters.rewrite_states().await.unwrap_err().to_string(),
        &["as ordered"],
    );
    assert!(server.log().contains("as ordered") && !server.log().contains("87654421"));
    sql.batch_execute("DROP FUNCTION refuse CASCADE")
        .await
        .unwrap();

    proxy.cut_next(b"w.new_state", Cut::Frozen);
    let rewrite = tokio::spawn(meters.rewrite_states());
    until("the swap is sent", async || proxy.has_cut()).await;
    // Gives the server time for the part that it has received.
    tokio::time::sleep(Duration::from_millis(200)).await;
    let unlocked = "(SELECT FROM zctor_states FOR UPDATE SKIP LOCKED) s";
    assert_eq!(count(&sql, unlocked).await, 4);
    proxy.cut(Links::All);
    assert_eq!(rewrite.await.unwrap().unwrap(), 4);
    assert_eq!(
        meters.get(1_u32).add().timeout(HANG).await.unwrap(),
        87_654_422
    );
    system.shutdown().await.unwrap();
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn retirement_stops_for_a_starting_node_and_then_leaves_only_rows() {
    let server = Server::start();
    let old = system();
    let meter = meters(&Store::open(&old, server.url()).await.unwrap(), 2)
        .await
        .get(0_u32);
    meter.clutter().id("first").await.unwrap();
    let sql = connect(&server).await;
    until("a dead letter", async || {
        count(&sql, "zctor_dead_letters").await == 1
    })
    .await;
    let new = system();
    let store = Store::open(&new, server.url()).await.unwrap();
    has(
        &store.retire("Meter").await.unwrap_err().to_string(),
        &["0 states", "runs it"],
    );
    old.shutdown().await.unwrap();

    let clerk = clerks(&store).await.get(0_u32);
    clerk.visit(50).await.unwrap();
    let seed = "INSERT INTO zctor_states SELECT 'Meter', n || '''\\{kind}ä', 2, '{}' FROM generate_series(1, 1999) n;
        INSERT INTO zctor_failures VALUES (1, 'Meter', true, '0', 'gone', 0, 0, 0, 0, 0, 0, 0, '')";
    sql.batch_execute(seed).await.unwrap();
    let lock = "BEGIN; SELECT FROM zctor_states WHERE kind = 'Meter' AND key = '0' FOR UPDATE";
    sql.batch_execute(lock).await.unwrap();
    let retirement = tokio::spawn(store.retire("Meter"));
    until("the timer is gone", async || {
        count(&sql, "zctor_messages WHERE kind = 'Meter'").await == 0
    })
    .await;
    // The start of a node of any release, in the transaction that frees the state.
    let start = "INSERT INTO zctor_nodes (id, clock, process, slot, name, address, host, kinds)
        SELECT 1, 0, 1, 9, 'back', address, host, '{Meter}' FROM zctor_nodes WHERE NOT revoked;
        SELECT FROM zctor_shards WHERE kind = 'Meter' FOR UPDATE; COMMIT;
        BEGIN; SELECT FROM zctor_nodes WHERE id = 1 FOR UPDATE";
    sql.batch_execute(start).await.unwrap();
    has(
        &retirement.await.unwrap().unwrap_err().to_string(),
        &["(0 states, 100 waiting", "`back` runs it"],
    );
    let loss = "UPDATE zctor_nodes SET revoked = true, revoked_at = now() WHERE id = 1; COMMIT";
    sql.batch_execute(loss).await.unwrap();
    has(
        &store.retire("Meter").await.unwrap_err().to_string(),
        &["`back`", "may be frozen"],
    );
    // Its process returns and shuts down. Another one was lost long ago.
    let ends = "INSERT INTO zctor_nodes (id, clock, process, slot, name, address, host, kinds, revoked, revoked_at)
        VALUES (2, 1, 1, 9, 'back', '', '', '{}', true, now()),
            (3, 2, 2, 9, 'dead', '', '', '{Meter}', true, now() - interval '11 min')";
    sql.batch_execute(ends).await.unwrap();

    for name in ["Meter'; --{table}", "Meter\0"] {
        let error = store.retire(name).await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::InvalidInput);
    }
    assert_eq!(store.retire("Meter").await.unwrap(), 2_000);
    for table in [
        "states",
        "messages",
        "receipts",
        "dead_letters",
        "failures",
        "shards",
        "shard_versions",
    ] {
        assert_eq!(
            count(&sql, &format!("zctor_{table} WHERE kind = 'Meter'")).await,
            0,
            "{table}"
        );
    }
    assert_eq!(count(&sql, "zctor_view_marks").await, 0);
    assert_eq!(count(&sql, "notes").await, 1);
    until("all asks give up", async || {
        clerk.refusals().await.unwrap() == 50
    })
    .await;
    let meter = meters(&store, 1).await.get(0_u32);
    assert_eq!(meter.add().id("first").timeout(HANG).await.unwrap(), 1);
    new.shutdown().await.unwrap();
}
