//! The bank's routes on SQLite: with one transaction for each request, which is what people write,
//! and with a hand-written group commit, which has no other guarantee and is the limit.

use std::path::Path;
use std::sync::{Arc, Mutex, mpsc};

use axum::Router;
use rusqlite::{Connection, OptionalExtension, TransactionBehavior};
use tokio::sync::oneshot;

use super::routes::{self, Balance, Ledger, Order};

/// The settings of zctor's store.
pub const SETTINGS: &str = "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;
    PRAGMA fullfsync = ON; PRAGMA cache_size = -16384; PRAGMA wal_autocheckpoint = 4000";

enum Request {
    Apply(Order),
    Read(String),
}

#[derive(Clone)]
enum Bank {
    Each(Arc<Mutex<Connection>>),
    Grouped(mpsc::Sender<(Request, oneshot::Sender<Balance>)>),
}

pub fn router(file: &Path, is_grouped: bool) -> Router {
    let mut connection = Connection::open(file).unwrap();
    connection.execute_batch(SETTINGS).unwrap();
    let setup = "CREATE TABLE accounts (key TEXT PRIMARY KEY, cents INTEGER NOT NULL) WITHOUT ROWID;
        CREATE TABLE receipts (id TEXT PRIMARY KEY, reply INTEGER, expires INTEGER NOT NULL) WITHOUT ROWID;
        CREATE INDEX expiries ON receipts (expires)";
    connection.execute_batch(setup).unwrap();
    let bank = if is_grouped {
        let (sender, queue) = mpsc::channel::<(Request, oneshot::Sender<Balance>)>();
        std::thread::spawn(move || {
            while let Ok(first) = queue.recv() {
                let (requests, replies): (Vec<_>, Vec<_>) =
                    [first].into_iter().chain(queue.try_iter()).unzip();
                for (reply, balance) in replies.into_iter().zip(commit(&mut connection, &requests))
                {
                    let _ = reply.send(balance);
                }
            }
        });
        Bank::Grouped(sender)
    } else {
        Bank::Each(Arc::new(Mutex::new(connection)))
    };
    routes::router(bank)
}

impl Ledger for Bank {
    async fn apply(&self, order: Order) -> Balance {
        answer(self.clone(), Request::Apply(order)).await
    }

    async fn read(&self, key: String) -> i64 {
        answer(self.clone(), Request::Read(key)).await.unwrap()
    }
}

async fn answer(bank: Bank, request: Request) -> Balance {
    match bank {
        Bank::Each(connection) => {
            let work = move || commit(&mut connection.lock().unwrap(), &[request])[0];
            tokio::task::spawn_blocking(work).await.unwrap()
        }
        Bank::Grouped(queue) => {
            let (reply, balance) = oneshot::channel();
            queue.send((request, reply)).unwrap();
            balance.await.unwrap()
        }
    }
}

fn commit(connection: &mut Connection, requests: &[Request]) -> Vec<Balance> {
    let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate);
    let transaction = transaction.unwrap();
    let balances = requests
        .iter()
        .map(|request| apply(&transaction, request))
        .collect();
    transaction.commit().unwrap();
    balances
}

fn apply(connection: &Connection, request: &Request) -> Balance {
    let read = |key: &str| {
        let mut select = connection
            .prepare_cached("SELECT cents FROM accounts WHERE key = ?")
            .unwrap();
        select
            .query_row([key], |row| row.get(0))
            .optional()
            .unwrap()
            .unwrap_or(0)
    };
    // `RETURNING` would be shorter, and is slower.
    let add = |key: &str, cents: i64| {
        let balance = Some(read(key) + cents).filter(|balance| *balance >= 0)?;
        let put =
            "INSERT INTO accounts VALUES (?, ?) ON CONFLICT DO UPDATE SET cents = excluded.cents";
        connection
            .prepare_cached(put)
            .unwrap()
            .execute((key, balance))
            .unwrap();
        Some(balance)
    };
    let Order { key, to, cents, id } = match request {
        Request::Read(key) => return Some(read(key)),
        Request::Apply(order) => order,
    };
    if let Some(id) = id {
        let recall = connection.prepare_cached("SELECT reply FROM receipts WHERE id = ?");
        let found = recall.unwrap().query_row([id], |row| row.get(0)).optional();
        if let Some(reply) = found.unwrap() {
            return reply;
        }
    }
    let reply = match to {
        Some(to) => add(key, -cents).inspect(|_| _ = add(to, *cents)),
        None => add(key, *cents),
    };
    if let Some(id) = id {
        let remember = "INSERT INTO receipts VALUES (?, ?, unixepoch() + 86400)";
        let remember = connection.prepare_cached(remember);
        remember.unwrap().execute((id, reply)).unwrap();
    }
    reply
}
