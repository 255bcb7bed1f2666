//! The routes. Each command can be repeated without harm, so a client retries after status 202 or 503.

use std::convert::Infallible;
use std::time::Duration;

use axum::Router;
use axum::extract::{Path, Query, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::sse::{self, KeepAlive, Sse};
use axum::response::{Html, IntoResponse};
use axum::routing::{get, post};
use futures_util::StreamExt;
use zctor::supervising::StopSignal;
use zctor_durable::prelude::*;

use crate::errors::failure;
use crate::event::{Event, EventState};
use crate::lists;
use crate::order::{Cart, Order, Status};

#[derive(Clone)]
pub struct Shop {
    pub events: Durable<Event>,
    pub orders: Durable<Order>,
    /// The timeout of a request that awaits its checkout.
    pub wait: Duration,
    /// Completes at SIGTERM. axum then waits for all open responses, so each long one must end itself.
    pub closing: StopSignal,
}

type Response<T = String> = Result<T, (StatusCode, String)>;

pub fn router(shop: Shop) -> Router {
    let script = (
        [("content-type", "text/javascript")],
        include_str!("page.js"),
    );
    Router::new()
        .route("/", get(Html(include_str!("page.html"))))
        .route("/page.js", get(script))
        .route("/events/{event}", get(seats))
        .route("/events/{event}/live", get(live_seats))
        .route("/events/{event}/open/{seats}", post(open))
        .route("/orders/{order}", get(status).post(place))
        .route("/webhooks/payment/{order}/{is_paid}", post(webhook))
        .with_state(shop.clone())
        .merge(lists::router(shop.orders))
}

async fn open(State(shop): State<Shop>, Path((event, seats)): Path<(u64, u32)>) -> Response {
    shop.events.get(event).open(seats).await.map_err(failure)?;
    Ok(String::new())
}

async fn seats(State(shop): State<Shop>, Path(event): Path<u64>) -> Response {
    let seats = shop.events.get(event).seats().await.map_err(failure)?;
    Ok(describe(seats) + "\n")
}

/// Sends the seats now and after each change, as server-sent events.
async fn live_seats(State(shop): State<Shop>, Path(event): Path<u64>) -> impl IntoResponse {
    let updates = shop.events.watch(event).seats().map(|seats| {
        // A watch continues after an outage, so an error must not end the response.
        let text = seats.map_or_else(|_| "Reconnecting…".to_owned(), describe);
        Ok::<_, Infallible>(sse::Event::default().data(text))
    });
    Sse::new(updates.take_until(shop.closing)).keep_alive(KeepAlive::default())
}

fn describe(EventState { free, held, sold }: EventState) -> String {
    format!("{free} free, {held} held, {sold} sold")
}

/// Starts the checkout, and awaits its end. After status 202 the checkout continues without the request.
async fn place(
    State(shop): State<Shop>,
    Path(order): Path<u64>,
    Query(cart): Query<Cart>,
    headers: HeaderMap,
) -> Response<(StatusCode, String)> {
    if cart.seats == 0 || !cart.customer.contains('@') {
        let rule = "an order needs a seat or more, and an e-mail address as `customer`\n";
        return Err((StatusCode::BAD_REQUEST, rule.to_owned()));
    }
    let mut ask = shop.orders.get(order).place(cart);
    if let Some(id) = headers.get("idempotency-key") {
        let rule = "an Idempotency-Key has only ASCII characters\n";
        let id = id
            .to_str()
            .map_err(|_| (StatusCode::BAD_REQUEST, rule.to_owned()))?;
        ask = ask.id(id);
    }
    let placed = ask.await.map_err(failure)?;
    let ended = shop.orders.watch(order).status().until(Status::has_ended);
    let status = tokio::select! {
        // The order is stored, so it stays accepted even if the watch fails.
        ended = ended.timeout(shop.wait) => ended.unwrap_or(placed),
        () = shop.closing => placed,
    };
    if status.has_ended() {
        Ok((StatusCode::OK, format!("{status:?}\n")))
    } else {
        Ok((StatusCode::ACCEPTED, "Pending\n".to_owned()))
    }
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
