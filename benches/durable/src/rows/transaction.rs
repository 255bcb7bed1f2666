//! A hand-written transaction for each deposit, which writes the state, a receipt and both rows.

use std::sync::{Arc, Mutex};

use axum::Router;
use axum::extract::Path;
use axum::http::HeaderMap;
use axum::routing::post;
use rusqlite::{Connection, OptionalExtension};
use tokio::sync::Semaphore;
use tokio_postgres::{Client, Statement};

use super::purse::TIERS;
use crate::network::request_id;
use crate::postgres::{connect, connect_prepared};

/// The keys and indexes are those that zctor creates.
const TABLES: &str = "CREATE TABLE purses (key bigint PRIMARY KEY, cents bigint) WITHOUT ROWID;
    CREATE TABLE receipts (key bigint, id text, reply bigint, PRIMARY KEY (key, id)) WITHOUT ROWID;
    CREATE TABLE entries (key bigint, seq bigint, cents bigint, PRIMARY KEY (key, seq)) WITHOUT ROWID;
    CREATE TABLE balances (key bigint, seq bigint, tier bigint, cents bigint, PRIMARY KEY (key, seq)) WITHOUT ROWID;
    CREATE INDEX by_cents ON balances (cents, key, seq);
    CREATE INDEX by_tier ON balances (tier, cents, key, seq)";

const READ: &str = "SELECT cents FROM purses WHERE key = $1";
const RECALL: &str = "SELECT reply FROM receipts WHERE key = $1 AND id = $2";
const PUT: &str =
    "INSERT INTO purses VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET cents = excluded.cents";
const REMEMBER: &str = "INSERT INTO receipts VALUES ($1, $2, $3)";
const APPEND: &str = "INSERT INTO entries VALUES ($1, $2, $2)";
const LIST: &str = "INSERT INTO balances VALUES ($1, 0, $2, $3)
    ON CONFLICT (key, seq) DO UPDATE SET tier = excluded.tier, cents = excluded.cents";

async fn deposit_on_postgres(
    (client, statements): &mut (Client, [Statement; 6]),
    key: i64,
    id: &str,
) -> Result<i64, tokio_postgres::Error> {
    let [lock, recall, put, remember, append, list] = &*statements;
    let transaction = client.transaction().await?;
    let row = transaction.query_opt(lock, &[&key]).await?;
    if let Some(receipt) = transaction.query_opt(recall, &[&key, &id]).await? {
        return Ok(receipt.get(0));
    }
    let cents = row.map_or(0, |row| row.get::<_, i64>(0)) + 1;
    // The writes share one round trip.
    tokio::try_join!(
        async { transaction.execute(put, &[&key, &cents]).await },
        async { transaction.execute(remember, &[&key, &id, &cents]).await },
        async { transaction.execute(append, &[&key, &cents]).await },
        async {
            transaction
                .execute(list, &[&key, &(cents % TIERS), &cents])
                .await
        },
    )?;
    transaction.commit().await?;
    Ok(cents)
}

pub async fn on_postgres(url: &str, size: usize) -> Router {
    let (tables, mut idle) = (TABLES.replace(" WITHOUT ROWID", ""), Vec::new());
    connect(url).await.batch_execute(&tables).await.unwrap();
    for _ in 0..size {
        let sql = [
            &format!("{READ} FOR UPDATE"),
            RECALL,
            PUT,
            REMEMBER,
            APPEND,
            LIST,
        ];
        let (client, statements) = connect_prepared(url, &sql).await;
        idle.push((client, statements.try_into().unwrap()));
    }
    let pool = Arc::new((Semaphore::new(size), Mutex::new(idle)));
    let deposit = move |Path(key): Path<i64>, headers: HeaderMap| async move {
        let (permits, idle) = &*pool;
        let _permit = permits.acquire().await;
        let mut connection = idle.lock().unwrap().pop().unwrap();
        let cents = deposit_on_postgres(&mut connection, key, request_id(&headers)).await;
        idle.lock().unwrap().push(connection);
        cents.unwrap().to_string()
    };
    Router::new().route("/deposit/{key}", post(deposit))
}

fn deposit_on_sqlite(file: &mut Connection, key: i64, id: &str) -> rusqlite::Result<i64> {
    let transaction = file.transaction()?;
    let prepare = |sql| transaction.prepare_cached(sql);
    if let Some(reply) = prepare(RECALL)?
        .query_row((key, id), |row| row.get(0))
        .optional()?
    {
        return Ok(reply);
    }
    let stored = prepare(READ)?.query_row([key], |row| row.get::<_, i64>(0));
    let cents = stored.optional()?.unwrap_or(0) + 1;
    prepare(PUT)?.execute([key, cents])?;
    prepare(REMEMBER)?.execute((key, id, cents))?;
    prepare(APPEND)?.execute([key, cents])?;
    prepare(LIST)?.execute([key, cents % TIERS, cents])?;
    transaction.commit()?;
    Ok(cents)
}

pub fn on_sqlite(path: &str) -> Router {
    let file = Connection::open(path).unwrap();
    file.execute_batch(crate::baselines::sqlite::SETTINGS)
        .unwrap();
    file.execute_batch(TABLES).unwrap();
    let file = Arc::new(tokio::sync::Mutex::new(file));
    let deposit = move |Path(key): Path<i64>, headers: HeaderMap| async move {
        let mut file = file.lock_owned().await;
        let work = move || deposit_on_sqlite(&mut file, key, request_id(&headers)).unwrap();
        tokio::task::spawn_blocking(work).await.unwrap().to_string()
    };
    Router::new().route("/deposit/{key}", post(deposit))
}
