//! The routes that read the tables of `order.rs`, and wake no actor. A real shop must check who is asking.

use axum::Router;
use axum::extract::{Path, Query, State};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use zctor_durable::{Durable, StoreError};

use crate::errors::status_of;
use crate::order::{Order, OrderRow, Step};

const PAGE: usize = 20;

#[derive(Deserialize)]
struct Paging {
    /// The `next` of the previous page.
    after: Option<String>,
}

#[derive(Deserialize)]
struct Age {
    minutes: Option<u16>,
}

pub fn router(orders: Durable<Order>) -> Router {
    Router::new()
        .route("/orders/{order}/history", get(history))
        .route("/customers/{customer}/orders", get(my_orders))
        .route("/unpaid", get(unpaid))
        .with_state(orders)
}

/// Returns the orders of a customer, newest first.
async fn my_orders(
    State(orders): State<Durable<Order>>,
    Path(customer): Path<String>,
    Query(paging): Query<Paging>,
) -> Response {
    let rows = orders.rows().by(OrderRow::BY_CUSTOMER_PLACED);
    let mine = rows.equal(customer).descending();
    json(mine.after(paging.after).page(PAGE).await)
}

/// Returns the orders that have been unpaid for an hour, or for `?minutes=`, newest first.
async fn unpaid(
    State(orders): State<Durable<Order>>,
    Query(age): Query<Age>,
    Query(paging): Query<Paging>,
) -> Response {
    let age = SignedDuration::from_mins(age.minutes.unwrap_or(60).into());
    let rows = orders.rows().by(OrderRow::BY_IS_UNPAID_PLACED);
    let unpaid = rows.equal(true).range(..Timestamp::now() - age);
    json(unpaid.descending().after(paging.after).page(PAGE).await)
}

/// Returns the steps of an order, oldest first.
async fn history(State(orders): State<Durable<Order>>, Path(order): Path<u64>) -> Response {
    json(orders.rows::<Step>().of(order).page(PAGE).await)
}

fn json(page: Result<impl Serialize, StoreError>) -> Response {
    match page {
        Ok(page) => {
            let body = format!("{:#}\n", serde_json::json!(page));
            ([("content-type", "application/json")], body).into_response()
        }
        Err(error) => (status_of(error.kind()), format!("{error}\n")).into_response(),
    }
}
