//! The routes of a node with either release of the purses.

use axum::Router;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::routing::post;
use zctor::prelude::*;
use zctor_durable::prelude::*;

use super::purse::{BarePurse, Purse, PurseState};
use super::reads;
use crate::gauges;
use crate::network::request_id;

fn unavailable(error: impl ToString) -> (StatusCode, String) {
    (StatusCode::SERVICE_UNAVAILABLE, error.to_string())
}

pub async fn without_rows(system: &System, location: &str) -> Router {
    let store = Store::open(system, location).await.unwrap();
    let purses = BarePurse::durable(&store, |_| PurseState::default());
    let deposit =
        async |purses: State<Durable<BarePurse>>, Path(key): Path<u64>, headers: HeaderMap| {
            let cents = purses.get(key).deposit().id(request_id(&headers)).await;
            cents.map(|cents| cents.to_string()).map_err(unavailable)
        };
    let system = system.clone();
    let shutdown = async move || system.shutdown().await.unwrap();
    Router::new()
        .route("/deposit/{key}", post(deposit))
        .route("/shutdown", post(shutdown))
        .with_state(purses.await.unwrap())
}

pub async fn with_rows(system: &System, location: &str, max_active: Option<u64>) -> Router {
    type Purses = State<Durable<Purse>>;
    let store = Store::open(system, location).await.unwrap();
    let mut builder = Purse::durable_builder();
    if let Some(keys) = max_active {
        builder = builder.max_active(keys as usize);
    }
    let purses = builder.build(&store, |_| PurseState::default());
    let deposit = async |purses: Purses, Path(key): Path<u64>, headers: HeaderMap| {
        let cents = purses.get(key).deposit().id(request_id(&headers)).await;
        cents.map(|cents| cents.to_string()).map_err(unavailable)
    };
    let close = async |purses: Purses, Path(key): Path<u64>, headers: HeaderMap| {
        purses
            .get(key)
            .close()
            .id(request_id(&headers))
            .await
            .map_err(unavailable)
    };
    Router::new()
        .route("/deposit/{key}", post(deposit))
        .route("/close/{key}", post(close))
        .route("/seek/{read}/{rows}", post(reads::seek))
        .route("/time/{read}", post(reads::time))
        .with_state(purses.await.unwrap())
        .merge(gauges::router(system))
}
