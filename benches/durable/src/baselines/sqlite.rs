//! The bank's routes on SQLite: with one transaction for each request, which is what people write,
//! and with a hand-written group commit, which has no other guarantee and is the limit.

use std::path::Path;
use std::sync::{Arc, Mutex, mpsc};

use axum::Router;
use axum::extract::{Path as Route, State};
use axum::http::StatusCode;
use axum::routing::{get, post};
use rusqlite::{Connection, OptionalExtension, TransactionBehavior};
use tokio::sync::oneshot;

enum Request {
    Deposit(String, i64),
    Transfer(String, String, i64),
    Balance(String),
}

/// The new balance, or None if the account is overdrawn.
type Balance = Option<i64>;

#[derive(Clone)]
enum Bank {
    Each(Arc<Mutex<Connection>>),
    Grouped(mpsc::Sender<(Request, oneshot::Sender<Balance>)>),
}

pub fn router(file: &Path, is_grouped: bool) -> Router {
    let mut connection = Connection::open(file).unwrap();
    // The settings of zctor's store.
    let setup = "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA fullfsync = ON;
        PRAGMA cache_size = -16384; PRAGMA wal_autocheckpoint = 4000;
        CREATE TABLE accounts (key TEXT PRIMARY KEY, cents INTEGER NOT NULL) WITHOUT ROWID";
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
    let deposit = |bank, Route((key, cents))| answer(bank, Request::Deposit(key, cents));
    let transfer = |bank, Route((key, to, cents))| answer(bank, Request::Transfer(key, to, cents));
    Router::new()
        .route(
            "/accounts/{key}",
            get(|bank, Route(key)| answer(bank, Request::Balance(key))),
        )
        .route("/accounts/{key}/deposit/{cents}", post(deposit))
        .route("/accounts/{key}/transfer/{to}/{cents}", post(transfer))
        .with_state(bank)
}

async fn answer(State(bank): State<Bank>, request: Request) -> Result<String, StatusCode> {
    let balance = match bank {
        Bank::Each(connection) => {
            let work = move || commit(&mut connection.lock().unwrap(), &[request])[0];
            tokio::task::spawn_blocking(work).await.unwrap()
        }
        Bank::Grouped(queue) => {
            let (reply, balance) = oneshot::channel();
            queue.send((request, reply)).unwrap();
            balance.await.unwrap()
        }
    };
    balance
        .map(|cents| cents.to_string())
        .ok_or(StatusCode::CONFLICT)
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
    match request {
        Request::Deposit(key, cents) => add(key, *cents),
        Request::Transfer(key, to, cents) => add(key, -cents).inspect(|_| _ = add(to, *cents)),
        Request::Balance(key) => Some(read(key)),
    }
}
