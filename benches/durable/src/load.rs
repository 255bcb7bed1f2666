//! The rows of the comparison, on one server.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

use tokio::task::JoinSet;

use crate::client::Client;
use crate::servers::Address;

pub const KEYS: u64 = 10_000;
const CAPITAL: u64 = 1_000_000_000;

#[derive(Clone, Copy)]
pub struct Row {
    pub is_transfer: bool,
    pub keys: u64,
    pub clients: usize,
    pub has_id: bool,
}

pub struct Figures {
    pub per_second: f64,
    pub p50: Duration,
    pub p99: Duration,
}

/// A server's bank, and the money that it must have.
pub struct Bank {
    address: Address,
    requests: Arc<AtomicU64>,
    money: u64,
}

impl Bank {
    pub async fn fill(address: Address) -> Bank {
        each_key(address, move |key| address.deposit(key, CAPITAL)).await;
        Bank {
            address,
            requests: Arc::default(),
            money: KEYS * CAPITAL,
        }
    }

    pub async fn measure(&mut self, row: Row, time: Duration) -> Figures {
        let mut clients = Vec::new();
        for _ in 0..row.clients {
            clients.push(Client::connect(self.address.port).await.unwrap());
        }
        let (begun, address, mut tasks) = (Instant::now(), self.address, JoinSet::new());
        for mut client in clients {
            let requests = Arc::clone(&self.requests);
            tasks.spawn(async move {
                let mut times = Vec::new();
                while begun.elapsed() < time {
                    let random = requests
                        .fetch_add(1, Relaxed)
                        .wrapping_mul(0x9e37_79b9_7f4a_7c15);
                    let key = (random >> 40) % row.keys;
                    let (line, body) = if row.is_transfer {
                        address.transfer(key, (key + 1 + (random >> 16) % row.keys) % KEYS)
                    } else {
                        address.deposit(key, 1)
                    };
                    let sent = Instant::now();
                    client
                        .request(&line, &body, row.has_id.then_some(random))
                        .await
                        .unwrap();
                    times.push(sent.elapsed());
                }
                times
            });
        }
        let mut times = tasks.join_all().await.concat();
        let per_second = times.len() as f64 / begun.elapsed().as_secs_f64();
        self.money += if row.is_transfer {
            0
        } else {
            times.len() as u64
        };
        times.sort();
        Figures {
            per_second,
            p50: times[times.len() / 2],
            p99: times[times.len() * 99 / 100],
        }
    }

    /// Waits until all transfers have arrived, and returns how many readings of all balances that
    /// took. More than one means that the server had answered faster than it could credit.
    pub async fn audit(&self) -> u32 {
        let address = self.address;
        for readings in 1..=20 {
            if each_key(address, move |key| (address.balance(key), String::new())).await
                == self.money
            {
                return readings;
            }
        }
        panic!("the bank does not have the money that was deposited");
    }
}

/// Sends a request for each key, and returns the sum of the answers.
async fn each_key(
    address: Address,
    request: impl Fn(u64) -> (String, String) + Copy + Send + 'static,
) -> u64 {
    let tasks = (0..64).map(|first| async move {
        let (mut client, mut sum) = (Client::connect(address.port).await.unwrap(), 0);
        for (line, body) in (first..KEYS).step_by(64).map(request) {
            sum += client
                .request(&line, &body, None)
                .await
                .unwrap()
                .trim()
                .parse::<u64>()
                .unwrap();
        }
        sum
    });
    JoinSet::from_iter(tasks).join_all().await.into_iter().sum()
}
