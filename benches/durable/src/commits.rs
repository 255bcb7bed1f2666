//! The processor time of a commit, for states and messages with and without defaults.
//!
//! One process calls its own keys on SQLite, without HTTP, so that little else hides the encoding.

use std::path::Path;

use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::process::cpu_time;

const CLIENTS: u64 = 64;

#[actor(durable, key = u64)]
enum Cart {
    #[reply(u64)]
    Pay { cents: u64 },
    #[reply(u64)]
    Put {
        line: Line,
        #[default]
        coupon: u64,
    },
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Line {
    article: String,
    cents: u64,
    count: u32,
    #[serde(default)]
    discount: u32,
}

#[derive(Default, Serialize, Deserialize)]
struct CartState {
    owner: String,
    paid: u64,
    lines: Vec<Line>,
    #[serde(default)]
    points: u64,
}

#[handlers]
impl CartActor for CartState {
    fn pay(&mut self, cents: u64) -> u64 {
        self.paid += cents;
        self.paid
    }

    fn put(&mut self, line: Line, coupon: u64) -> u64 {
        self.paid += line.cents - coupon;
        self.paid
    }
}

fn line() -> Line {
    Line {
        article: "green tea, 250 g".into(),
        cents: 499,
        count: 2,
        discount: 0,
    }
}

/// Makes so many calls with IDs, each of which changes a state that has so many lines.
pub async fn run(folder: &Path, message: &str, lines: usize, calls: u64) {
    let system = System::on_tokio().unwrap();
    let file = folder.join("carts.db").display().to_string();
    let store = Store::open(&system, &file).await.unwrap();
    let factory = move |_| CartState {
        owner: "Ada Lovelace".into(),
        lines: vec![line(); lines],
        ..CartState::default()
    };
    let carts = Cart::durable(&store, factory).await.unwrap();
    let has_defaults = message == "put";
    let before = cpu_time(std::process::id());
    let mut clients = JoinSet::new();
    for key in 0..CLIENTS {
        let cart = carts.get(key);
        clients.spawn(async move {
            for number in 0..calls / CLIENTS {
                let id = number.to_string();
                if has_defaults {
                    cart.put(line(), 0).id(id).await.unwrap();
                } else {
                    cart.pay(499).id(id).await.unwrap();
                }
            }
        });
    }
    clients.join_all().await;
    let seconds = (cpu_time(std::process::id()) - before).as_secs_f64();
    println!(
        "{:.2} µs of CPU for each call",
        seconds * 1e6 / calls as f64
    );
    system.shutdown().await.unwrap();
}
