//! The bank, beside orders whose jobs do not end until a request lets them.

use axum::Router;
use axum::extract::{Path, State};
use axum::routing::{get, post};
use tokio::task::JoinSet;
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::http;
use crate::load::mix;
use crate::orders::Orders;
use crate::wallet::{Wallet, WalletState};

/// The tasks that place a backlog.
const TASKS: u64 = 1_024;

/// Places the orders `from..to`, each with one step, and does not wait for their jobs.
async fn place(State(orders): State<Orders>, Path((from, to)): Path<(u64, u64)>) {
    let tasks = (from..from + TASKS).map(|first| {
        let orders = orders.clone();
        async move {
            for number in (first..to).step_by(TASKS as usize) {
                orders.place(format!("{:016x}", mix(number)), 1, 1).await;
            }
        }
    });
    JoinSet::from_iter(tasks).join_all().await;
}

pub async fn router(system: &System, location: &str) -> Router {
    type Shared = State<Orders>;
    let store = Store::open(system, location).await.unwrap();
    let wallets = Wallet::durable(&store, |_| WalletState::default());
    let (wallets, orders) = (wallets.await.unwrap(), Orders::start(&store).await);
    let run = async |orders: Shared, Path((key, steps, width)): Path<(String, u64, u64)>| {
        orders.run(&key, steps, width).await.to_string()
    };
    let blocked = async |orders: Shared| orders.blocked().to_string();
    let ended = async |orders: Shared| orders.ended().to_string();
    let system = system.clone();
    let shutdown = async move || system.shutdown().await.unwrap();
    Router::new()
        .route("/place/{from}/{to}", post(place))
        .route("/run/{key}/{steps}/{width}", post(run))
        .route("/open", post(async |orders: Shared| orders.open()))
        .route("/blocked", get(blocked))
        .route("/ended", get(ended))
        .route("/shutdown", post(shutdown))
        .with_state(orders)
        .merge(http::router(wallets))
}
