//! The route of an order on zctor. The request's ID is the order's key.

use axum::Router;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::routing::post;
use zctor::prelude::*;
use zctor_durable::prelude::*;

use super::STEPS;
use crate::network::request_id;
use crate::orders::Orders;

pub async fn router(system: &System, url: &str) -> Router {
    let store = Store::open(system, url).await.unwrap();
    let orders = Orders::start(&store).await;
    orders.open();
    let place = async |orders: State<Orders>, headers: HeaderMap| {
        orders.run(request_id(&headers), STEPS, 1).await.to_string()
    };
    Router::new()
        .route("/Order/place", post(place))
        .with_state(orders)
}
