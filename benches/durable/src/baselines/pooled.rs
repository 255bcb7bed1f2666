//! The bank on a pool of PostgreSQL connections with prepared statements, and one commit for each
//! request. The logic is either in Rust, like a handler's, or in a single SQL statement.

use std::sync::{Arc, Mutex};

use axum::Router;
use tokio::sync::Semaphore;
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, Error, Statement};

use super::routes::{self, Balance, Ledger, Order, READ, TABLES};
use crate::postgres::connect;

const ADD: &str = "INSERT INTO accounts VALUES ($1, $2)
    ON CONFLICT (key) DO UPDATE SET cents = accounts.cents + excluded.cents RETURNING cents";
const PUT: &str =
    "INSERT INTO accounts VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET cents = excluded.cents";
const TRANSFER: &str = "WITH debit AS (
        UPDATE accounts SET cents = cents - $3 WHERE key = $1 AND cents >= $3 RETURNING cents
    ), credit AS (
        INSERT INTO accounts SELECT $2, $3 FROM debit
        ON CONFLICT (key) DO UPDATE SET cents = accounts.cents + excluded.cents
    ) SELECT cents FROM debit";

/// Like `ADD` and `TRANSFER`, with an ID. A repetition changes nothing, but does not get the first reply.
const ADD_ONCE: &str =
    "WITH new AS (INSERT INTO receipts VALUES ($3) ON CONFLICT DO NOTHING RETURNING id)
    INSERT INTO accounts SELECT $1, $2 FROM new
    ON CONFLICT (key) DO UPDATE SET cents = accounts.cents + excluded.cents RETURNING cents";
const TRANSFER_ONCE: &str = "WITH new AS (
        INSERT INTO receipts VALUES ($4) ON CONFLICT DO NOTHING RETURNING id
    ), debit AS (
        UPDATE accounts SET cents = cents - $3 FROM new WHERE key = $1 AND cents >= $3 RETURNING cents
    ), credit AS (
        INSERT INTO accounts SELECT $2, $3 FROM debit
        ON CONFLICT (key) DO UPDATE SET cents = accounts.cents + excluded.cents
    ) SELECT cents FROM debit";

pub async fn router(url: &str, size: usize, is_one_statement: bool) -> Router {
    connect(url).await.batch_execute(TABLES).await.unwrap();
    let mut idle = Vec::new();
    for _ in 0..size {
        idle.push(Connection::open(url).await.unwrap());
    }
    routes::router(Arc::new(Pool {
        permits: Semaphore::new(size),
        idle: Mutex::new(idle),
        is_one_statement,
    }))
}

struct Pool {
    permits: Semaphore,
    idle: Mutex<Vec<Connection>>,
    is_one_statement: bool,
}

impl Pool {
    fn take(&self) -> Connection {
        self.idle.lock().unwrap().pop().unwrap()
    }
}

// The clients wait for each answer, so no request is cancelled while it has a connection.
impl Ledger for Arc<Pool> {
    async fn apply(&self, order: Order) -> Balance {
        let (_permit, mut connection) = (self.permits.acquire().await, self.take());
        let balance = loop {
            let result = if self.is_one_statement {
                connection.statement(&order).await
            } else {
                connection.transaction(&order).await
            };
            match result {
                // Two transfers in opposite directions.
                Err(error) if error.code() == Some(&SqlState::T_R_DEADLOCK_DETECTED) => {}
                result => break result.unwrap(),
            }
        };
        self.idle.lock().unwrap().push(connection);
        balance
    }

    async fn read(&self, key: String) -> i64 {
        let (_permit, connection) = (self.permits.acquire().await, self.take());
        let row = connection.client.query_opt(&connection.read, &[&key]).await;
        self.idle.lock().unwrap().push(connection);
        row.unwrap().map_or(0, |row| row.get(0))
    }
}

struct Connection {
    client: Client,
    read: Statement,
    lock: Statement,
    put: Statement,
    add: Statement,
    transfer: Statement,
    add_once: Statement,
    transfer_once: Statement,
    recall: Statement,
    remember: Statement,
}

impl Connection {
    async fn open(url: &str) -> Result<Connection, Error> {
        let client = connect(url).await;
        let prepare = |sql| client.prepare(sql);
        Ok(Connection {
            read: prepare(READ).await?,
            lock: prepare("SELECT cents FROM accounts WHERE key = $1 FOR UPDATE").await?,
            put: prepare(PUT).await?,
            add: prepare(ADD).await?,
            transfer: prepare(TRANSFER).await?,
            add_once: prepare(ADD_ONCE).await?,
            transfer_once: prepare(TRANSFER_ONCE).await?,
            recall: prepare("SELECT reply FROM receipts WHERE id = $1").await?,
            remember: prepare("INSERT INTO receipts VALUES ($1, $2)").await?,
            client,
        })
    }

    /// Locks and reads the account, computes its balance, and writes it.
    async fn transaction(&mut self, order: &Order) -> Result<Balance, Error> {
        let Order { key, to, cents, id } = order;
        let transaction = self.client.transaction().await?;
        let row = transaction.query_opt(&self.lock, &[key]).await?;
        if let Some(id) = id
            && let Some(receipt) = transaction.query_opt(&self.recall, &[id]).await?
        {
            return Ok(receipt.get(0));
        }
        let change = if to.is_some() { -cents } else { *cents };
        let balance = Some(row.map_or(0, |row| row.get(0)) + change).filter(|cents| *cents >= 0);
        if let Some(balance) = &balance {
            transaction.execute(&self.put, &[key, balance]).await?;
            if let Some(to) = to {
                transaction.execute(&self.add, &[to, cents]).await?;
            }
        }
        if let Some(id) = id {
            transaction.execute(&self.remember, &[id, &balance]).await?;
        }
        transaction.commit().await?;
        Ok(balance)
    }

    /// Needs one round trip.
    async fn statement(&self, order: &Order) -> Result<Balance, Error> {
        let (Order { key, to, cents, id }, client) = (order, &self.client);
        let row = match (to, id) {
            (Some(to), Some(id)) => {
                client
                    .query_opt(&self.transfer_once, &[key, to, cents, id])
                    .await?
            }
            (Some(to), None) => client.query_opt(&self.transfer, &[key, to, cents]).await?,
            (None, Some(id)) => client.query_opt(&self.add_once, &[key, cents, id]).await?,
            (None, None) => client.query_opt(&self.add, &[key, cents]).await?,
        };
        Ok(row.map(|row| row.get(0)))
    }
}
