//! The routes, and the status of each error.

use std::fmt::Debug;

use axum::Router;
use axum::extract::{Path, Query, State};
use axum::http::{HeaderMap, StatusCode};
use axum::routing::{get, post};
use serde::Deserialize;
use zctor::Ask;
use zctor::prelude::*;
use zctor_durable::ErrorKind;
use zctor_durable::prelude::*;

use super::wallet::Wallet;

/// The most bytes in the name of an account.
const MAX_ACCOUNT: usize = 200;

pub type Error = (StatusCode, String);

pub fn router(wallets: Durable<Wallet>) -> Router {
    Router::new()
        .route("/accounts/{key}", get(balance))
        .route("/accounts/{key}/deposit/{cents}", post(deposit))
        .route("/accounts/{key}/transfer/{to}/{cents}", post(transfer))
        // For probes. It asks no wallet, because an outage of the database must not restart all nodes.
        .route("/healthz", get(async || "ok\n"))
        .with_state(wallets)
}

async fn balance(
    State(wallets): State<Durable<Wallet>>,
    Path(key): Path<String>,
) -> Result<String, Error> {
    let balance = wallets.get(account(key)?).balance().await;
    Ok(format!("{}\n", balance.map_err(failure)?))
}

// A misspelled `after_ms` must not deposit immediately.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct When {
    after_ms: Option<u64>,
}

async fn deposit(
    State(wallets): State<Durable<Wallet>>,
    Path((key, cents)): Path<(String, u64)>,
    Query(when): Query<When>,
    headers: HeaderMap,
) -> Result<String, Error> {
    let (wallet, id) = (wallets.get(account(key)?), request_id(&headers)?);
    if let Some(after_ms) = when.after_ms {
        send(wallet.deposit_later(cents, after_ms), id).await?;
        return Ok(String::new());
    }
    Ok(format!("{}\n", send(wallet.deposit(cents), id).await?))
}

async fn transfer(
    State(wallets): State<Durable<Wallet>>,
    Path((key, to, cents)): Path<(String, String, u64)>,
    headers: HeaderMap,
) -> Result<String, Error> {
    let (wallet, id) = (wallets.get(account(key)?), request_id(&headers)?);
    let balance = send(wallet.transfer(account(to)?, cents), id).await?;
    Ok(format!("{balance}\n"))
}

/// Sends a command. With an ID it is applied once, however often the client repeats it.
async fn send<T, E>(ask: Ask<Wallet, T, E>, id: Option<&str>) -> Result<T, Error>
where
    T: Send + 'static,
    E: Debug + Send + 'static,
{
    let ask = match id {
        Some(id) => ask.id(id),
        None => ask,
    };
    ask.await.map_err(failure)
}

fn failure<E: Debug>(error: AskError<E>) -> Error {
    let text = match &error {
        AskError::Failed(refusal) => format!("{refusal:?}\n"),
        error => format!("{error}\n"),
    };
    (status_of(ErrorKind::of(&error)), text)
}

/// After status 503, a client repeats its request with the same `Idempotency-Key`.
pub fn status_of(kind: ErrorKind) -> StatusCode {
    match kind {
        ErrorKind::Declared => StatusCode::CONFLICT,
        ErrorKind::InvalidInput => StatusCode::BAD_REQUEST,
        ErrorKind::ReusedId | ErrorKind::Unstorable => StatusCode::UNPROCESSABLE_ENTITY,
        ErrorKind::Unavailable => StatusCode::SERVICE_UNAVAILABLE,
        _ => StatusCode::INTERNAL_SERVER_ERROR,
    }
}

pub fn account(name: String) -> Result<String, Error> {
    if name.is_empty() || name.len() > MAX_ACCOUNT || name.contains(char::is_control) {
        let rule =
            format!("an account's name has 1 to {MAX_ACCOUNT} bytes, and no control characters\n");
        return Err((StatusCode::BAD_REQUEST, rule));
    }
    Ok(name)
}

fn request_id(headers: &HeaderMap) -> Result<Option<&str>, Error> {
    let id = headers.get("idempotency-key").map(|id| id.to_str());
    id.transpose().map_err(|_| {
        let rule = "an Idempotency-Key has only ASCII characters\n";
        (StatusCode::BAD_REQUEST, rule.to_owned())
    })
}
