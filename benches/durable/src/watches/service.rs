//! The routes of the nodes.

use std::sync::atomic::Ordering::Relaxed;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::routing::{get, post};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use super::till::{ACKNOWLEDGED, Till, TillState};
use super::{stamps, watchers};
use crate::gauges;
use crate::network::request_id;

type Tills = State<Durable<Till>>;

async fn write(tills: Tills) -> String {
    let start = stamps::now();
    let cents = tills.get(0).timed_deposit().await.unwrap();
    let acknowledged = ACKNOWLEDGED.load(Relaxed);
    assert!(acknowledged >= start, "the writer does not own the key");
    stamps::written(cents, start, acknowledged).await
}

async fn observe(tills: Tills) {
    let mut watch = tills.watch(0).balance();
    watch.next().await.unwrap().unwrap();
    stamps::observe(async move {
        while let Some(reply) = watch.next().await {
            stamps::arrive(reply.unwrap().0);
        }
    });
}

pub async fn router(system: &System, url: &str, is_owner: bool) -> Router {
    let store = Store::open(system, url).await.unwrap();
    let tills = if is_owner {
        Till::durable(&store, |_| TillState::default())
            .await
            .unwrap()
    } else {
        Till::durable_client(&store).await.unwrap()
    };
    let deposit = async |tills: Tills, Path(key): Path<u64>, headers: HeaderMap| match tills
        .get(key)
        .deposit()
        .id(request_id(&headers))
        .await
    {
        Ok(cents) => (StatusCode::OK, cents.to_string()),
        Err(error) => (StatusCode::SERVICE_UNAVAILABLE, error.to_string()),
    };
    let owner = async |tills: Tills| tills.get(0).balance().await.unwrap().1.to_string();
    Router::new()
        .route("/deposit/{key}", post(deposit))
        .route("/owner", get(owner))
        .route("/write/watch", post(write))
        .route("/observe/watch", post(observe))
        .route("/arrivals/{last}", post(stamps::arrivals))
        .merge(watchers::router())
        .with_state(tills)
        .merge(gauges::router(system))
}
