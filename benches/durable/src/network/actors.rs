//! The service on durable actors.

use std::net::UdpSocket;
use std::sync::Arc;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::HeaderMap;
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use super::{STEPS, request_id};

#[actor(durable, key = u64)]
enum Account {
    /// Adds a cent, and keeps a string of so many bytes.
    #[reply(u64)]
    Deposit { bytes: usize },
    #[query]
    #[reply(u64)]
    Balance,
    /// Adds a cent, and tells the next key. The last step sends a datagram to `port`.
    Step { left: u64, port: u16 },
}

#[derive(Default, Serialize, Deserialize)]
struct AccountState {
    cents: u64,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    text: String,
}

#[handlers]
impl AccountActor for AccountState {
    fn deposit(&mut self, bytes: usize) -> u64 {
        if self.text.len() < bytes {
            self.text = super::text(bytes);
        }
        self.cents += 1;
        self.cents
    }

    fn balance(&self) -> u64 {
        self.cents
    }

    fn step(&mut self, left: u64, port: u16, ctx: &mut Context<Account>) {
        self.cents += 1;
        if left > 1 {
            let left = left - 1;
            ctx.tell(*ctx.key() + 1, Account::Step { left, port });
        } else {
            let socket = ctx.resource::<Arc<UdpSocket>>();
            ctx.after_commit(move || _ = socket.send_to(&[], ("127.0.0.1", port)));
        }
    }
}

pub async fn router(system: &System, url: &str) -> Router {
    type Accounts = State<Durable<Account>>;
    let store = Store::open(system, url).await.unwrap();
    let socket = Arc::new(UdpSocket::bind("127.0.0.1:0").unwrap());
    let builder = Account::durable_builder().resource(socket);
    let accounts = builder.build(&store, |_| AccountState::default());
    let balance = async |accounts: Accounts, Path(key): Path<u64>| {
        accounts.get(key).balance().await.unwrap().to_string()
    };
    let deposit =
        async |accounts: Accounts, Path((key, bytes)): Path<(u64, usize)>, headers: HeaderMap| {
            let deposit = accounts.get(key).deposit(bytes).id(request_id(&headers));
            deposit.await.unwrap().to_string()
        };
    let steps =
        async |accounts: Accounts, Path((key, port)): Path<(u64, u16)>, headers: HeaderMap| {
            let first = accounts.get(key).step(STEPS, port).id(request_id(&headers));
            first.await.unwrap();
        };
    Router::new()
        .route("/{key}", get(balance))
        .route("/{key}/deposit/{bytes}", post(deposit))
        .route("/{key}/steps/{port}", post(steps))
        .with_state(accounts.await.unwrap())
}
