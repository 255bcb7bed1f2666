//! The route of the statement of account. It reads the table `entries`, and wakes no wallet.

use axum::Router;
use axum::extract::{Path, Query, State};
use axum::response::IntoResponse;
use axum::routing::get;
use serde::Deserialize;
use zctor_durable::prelude::*;

use crate::http::{Error, account, status_of};
use crate::wallet::{Entry, Wallet};

pub fn router(wallets: Durable<Wallet>) -> Router {
    Router::new()
        .route("/accounts/{key}/statement", get(statement))
        .with_state(wallets)
}

#[derive(Deserialize)]
struct Paging {
    /// The `next` of the previous page.
    after: Option<String>,
}

/// Returns 20 entries, newest first.
async fn statement(
    State(wallets): State<Durable<Wallet>>,
    Path(key): Path<String>,
    Query(paging): Query<Paging>,
) -> Result<impl IntoResponse, Error> {
    let entries = wallets.rows::<Entry>().of(account(key)?).descending();
    let page = entries.after(paging.after).page(20).await;
    let page = page.map_err(|error| (status_of(error.kind()), format!("{error}\n")))?;
    let json = serde_json::json!(page);
    Ok((
        [("content-type", "application/json")],
        format!("{json:#}\n"),
    ))
}
