//! The service on a pool of connections, with one prepared statement for each request or step.

use std::net::UdpSocket;
use std::sync::{Arc, Mutex};

use axum::Router;
use axum::extract::{Path, State};
use axum::http::HeaderMap;
use axum::routing::{get, post};
use tokio::sync::Semaphore;
use tokio_postgres::types::ToSql;
use tokio_postgres::{Client, Statement};

use super::{LARGE, STEPS, request_id};
use crate::postgres::{connect, connect_prepared};

const TABLES: &str = "CREATE TABLE accounts (key bigint PRIMARY KEY, cents bigint, text text);
    CREATE TABLE receipts (key bigint, id text, PRIMARY KEY (key, id))";

/// The statements of a deposit and of a query. A deposit writes the whole text, as zctor does.
const STATEMENTS: [&str; 2] = [
    "WITH new AS (INSERT INTO receipts VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING key)
    INSERT INTO accounts SELECT key, 1, $3 FROM new
    ON CONFLICT (key) DO UPDATE SET cents = accounts.cents + 1, text = excluded.text RETURNING cents",
    "SELECT cents FROM accounts WHERE key = $1",
];

struct Pool {
    permits: Semaphore,
    idle: Mutex<Vec<(Client, Vec<Statement>)>>,
    text: String,
    socket: UdpSocket,
}

impl Pool {
    async fn run(&self, statement: usize, values: &[&(dyn ToSql + Sync)]) -> String {
        let _permit = self.permits.acquire().await;
        let (client, statements) = self.idle.lock().unwrap().pop().unwrap();
        let row = client.query_opt(&statements[statement], values).await;
        self.idle.lock().unwrap().push((client, statements));
        row.unwrap()
            .map_or(0, |row| row.get::<_, i64>(0))
            .to_string()
    }
}

pub async fn router(url: &str, size: usize) -> Router {
    type Shared = State<Arc<Pool>>;
    connect(url).await.batch_execute(TABLES).await.unwrap();
    let mut idle = Vec::new();
    for _ in 0..size {
        idle.push(connect_prepared(url, &STATEMENTS).await);
    }
    let balance = async |pool: Shared, Path(key): Path<i64>| pool.run(1, &[&key]).await;
    let deposit =
        async |pool: Shared, Path((key, bytes)): Path<(i64, usize)>, headers: HeaderMap| {
            let (id, text) = (request_id(&headers), &pool.text[..bytes]);
            pool.run(0, &[&key, &id, &text]).await
        };
    let steps = async |pool: Shared, Path((first, port)): Path<(i64, u16)>, headers: HeaderMap| {
        for key in (first..).take(STEPS as usize) {
            pool.run(0, &[&key, &request_id(&headers), &""]).await;
        }
        pool.socket.send_to(&[], ("127.0.0.1", port)).unwrap();
    };
    Router::new()
        .route("/{key}", get(balance))
        .route("/{key}/deposit/{bytes}", post(deposit))
        .route("/{key}/steps/{port}", post(steps))
        .with_state(Arc::new(Pool {
            permits: Semaphore::new(size),
            idle: Mutex::new(idle),
            text: super::text(LARGE),
            socket: UdpSocket::bind("127.0.0.1:0").unwrap(),
        }))
}
