//! The watched actors, and the routes of their nodes.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use super::{stamps, watchers};
use crate::gauges;
use crate::network::request_id;

/// The time at which this process has learned of the commit of its last `TimedDeposit`.
static ACKNOWLEDGED: AtomicU64 = AtomicU64::new(0);

#[actor(durable, key = u64)]
pub enum Till {
    #[reply(u64)]
    Deposit,
    #[reply(u64)]
    TimedDeposit,
    /// Replies with the cents and the answering process, so that a takeover changes the reply.
    #[query]
    #[reply((u64, u32))]
    Balance,
}

#[derive(Default, Serialize, Deserialize)]
struct TillState {
    cents: u64,
}

#[handlers]
impl TillActor for TillState {
    fn deposit(&mut self) -> u64 {
        self.cents += 1;
        self.cents
    }

    fn timed_deposit(&mut self, ctx: &mut Context<Till>) -> u64 {
        ctx.after_commit(|| ACKNOWLEDGED.store(stamps::now(), Relaxed));
        self.cents += 1;
        self.cents
    }

    fn balance(&self) -> (u64, u32) {
        (self.cents, std::process::id())
    }
}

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
