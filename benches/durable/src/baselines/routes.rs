//! The routes that the hand-written banks share, and their tables on PostgreSQL.

use axum::Router;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::routing::{get, post};

/// The index is for a job that deletes old receipts. No run is long enough to need that job.
pub const TABLES: &str = "CREATE TABLE accounts (key text PRIMARY KEY, cents bigint NOT NULL);
    CREATE TABLE receipts (
        id text PRIMARY KEY,
        reply bigint,
        expires timestamptz NOT NULL DEFAULT now() + interval '1 day'
    );
    CREATE INDEX ON receipts (expires)";

pub const READ: &str = "SELECT cents FROM accounts WHERE key = $1";

/// A deposit, or a transfer if it has a receiver.
pub struct Order {
    pub key: String,
    pub to: Option<String>,
    pub cents: i64,
    pub id: Option<String>,
}

/// The new balance, or None if the account is overdrawn.
pub type Balance = Option<i64>;

pub trait Ledger: Clone + Send + Sync + 'static {
    /// Returns when the order is committed.
    fn apply(&self, order: Order) -> impl Future<Output = Balance> + Send;
    /// Reads a balance from the database.
    fn read(&self, key: String) -> impl Future<Output = i64> + Send;
}

pub fn router<L: Ledger>(ledger: L) -> Router {
    let balance =
        |State(ledger): State<L>, Path(key)| async move { ledger.read(key).await.to_string() };
    let deposit =
        |ledger: State<L>, Path((key, cents)), headers| answer(ledger, key, None, cents, headers);
    let transfer = |ledger: State<L>, Path((key, to, cents)), headers| {
        answer(ledger, key, Some(to), cents, headers)
    };
    Router::new()
        .route("/accounts/{key}", get(balance))
        .route("/accounts/{key}/deposit/{cents}", post(deposit))
        .route("/accounts/{key}/transfer/{to}/{cents}", post(transfer))
        .with_state(ledger)
}

async fn answer<L: Ledger>(
    State(ledger): State<L>,
    key: String,
    to: Option<String>,
    cents: i64,
    headers: HeaderMap,
) -> Result<String, StatusCode> {
    let id = headers.get("idempotency-key");
    let id = id.map(|id| String::from_utf8_lossy(id.as_bytes()).into_owned());
    let balance = ledger.apply(Order { key, to, cents, id }).await;
    Ok(balance.ok_or(StatusCode::CONFLICT)?.to_string())
}
