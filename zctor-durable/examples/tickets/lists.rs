//! The routes that read the tables of `order.rs`, and wake no actor. A real shop must check who is asking.

use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use zctor_durable::StoreError;

use crate::http::Shop;
use crate::order::{OrderRow, Step};

const PAGE: usize = 20;

#[derive(Deserialize)]
pub struct Paging {
    /// The `next` of the previous page.
    after: Option<String>,
}

#[derive(Deserialize)]
pub struct Age {
    minutes: Option<u16>,
}

/// Returns the orders of a customer, newest first.
pub async fn my_orders(
    State(shop): State<Shop>,
    Path(customer): Path<String>,
    Query(paging): Query<Paging>,
) -> Response {
    let orders = shop.orders.rows().by(OrderRow::BY_CUSTOMER_PLACED);
    let mine = orders.equal(customer).descending();
    json(mine.after(paging.after).page(PAGE).await)
}

/// Returns the orders that have been unpaid for an hour, or for `?minutes=`, newest first.
pub async fn unpaid(
    State(shop): State<Shop>,
    Query(age): Query<Age>,
    Query(paging): Query<Paging>,
) -> Response {
    let age = SignedDuration::from_mins(age.minutes.unwrap_or(60).into());
    let orders = shop.orders.rows().by(OrderRow::BY_IS_UNPAID_PLACED);
    let unpaid = orders.equal(true).range(..Timestamp::now() - age);
    json(unpaid.descending().after(paging.after).page(PAGE).await)
}

/// Returns the steps of an order, oldest first.
pub async fn history(State(shop): State<Shop>, Path(order): Path<u64>) -> Response {
    json(shop.orders.rows::<Step>().of(order).page(PAGE).await)
}

fn json(page: Result<impl Serialize, StoreError>) -> Response {
    match page {
        Ok(page) => {
            let body = format!("{:#}\n", serde_json::json!(page));
            ([("content-type", "application/json")], body).into_response()
        }
        Err(error) => {
            let status = if error.is_invalid_input() {
                StatusCode::BAD_REQUEST
            } else {
                StatusCode::SERVICE_UNAVAILABLE
            };
            (status, format!("{error}\n"))
        }
        .into_response(),
    }
}
