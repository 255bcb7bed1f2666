//! The routes. Each command can be repeated without harm, so a client retries after status 503.

use std::fmt::Debug;

use axum::Router;
use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use axum::routing::{get, post};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::event::{Event, EventState};
use crate::order::{Cart, Order, Status};

#[derive(Clone)]
pub struct Shop {
    pub events: Durable<Event>,
    pub orders: Durable<Order>,
}

type Response = Result<String, (StatusCode, String)>;

pub fn router(shop: Shop) -> Router {
    Router::new()
        .route("/events/{event}", get(seats))
        .route("/events/{event}/open/{seats}", post(open))
        .route("/orders/{order}", get(status).post(place))
        .route("/webhooks/payment/{order}/{is_paid}", post(webhook))
        .with_state(shop)
}

async fn open(State(shop): State<Shop>, Path((event, seats)): Path<(u64, u32)>) -> Response {
    shop.events.get(event).open(seats).await.map_err(failure)?;
    Ok(String::new())
}

async fn seats(State(shop): State<Shop>, Path(event): Path<u64>) -> Response {
    let EventState { free, held, sold } = shop.events.get(event).seats().await.map_err(failure)?;
    Ok(format!("{free} free, {held} held, {sold} sold\n"))
}

/// Returns when the first step is stored.
async fn place(
    State(shop): State<Shop>,
    Path(order): Path<u64>,
    Query(cart): Query<Cart>,
) -> Response {
    if cart.seats == 0 || !cart.customer.contains('@') {
        let rule = "an order needs a seat or more, and an e-mail address as `customer`\n";
        return Err((StatusCode::BAD_REQUEST, rule.to_owned()));
    }
    let status = shop.orders.get(order).place(cart).await.map_err(failure)?;
    Ok(format!("{status:?}\n"))
}

async fn status(State(shop): State<Shop>, Path(order): Path<u64>) -> Response {
    match shop.orders.get(order).status().await.map_err(failure)? {
        Status::Unknown => Err((StatusCode::NOT_FOUND, "no such order\n".to_owned())),
        status => Ok(format!("{status:?}\n")),
    }
}

/// Anyone can call this route, so a real shop must verify the provider's signature first.
async fn webhook(State(shop): State<Shop>, Path((order, is_paid)): Path<(u64, bool)>) -> Response {
    shop.orders
        .get(order)
        .settled(is_paid)
        .await
        .map_err(failure)?;
    Ok(String::new())
}

fn failure<E: Debug>(error: AskError<E>) -> (StatusCode, String) {
    match error {
        AskError::Failed(refusal) => (StatusCode::CONFLICT, format!("{refusal:?}\n")),
        error => (StatusCode::SERVICE_UNAVAILABLE, format!("{error}\n")),
    }
}
