//! The clients of one server, and the balances that they expect.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

use tokio::task::JoinSet;

use crate::address::{Address, Request};
use crate::client::Client;

pub const KEYS: u64 = 10_000;
const CAPITAL: u64 = 1_000_000_000;

#[derive(Clone, Copy)]
pub struct Row {
    pub is_transfer: bool,
    pub keys: u64,
    pub clients: usize,
    pub has_id: bool,
}

impl Row {
    pub fn request(self, random: u64) -> Request {
        let key = key_of(random, self.keys);
        if !self.is_transfer {
            return Request::Deposit { key, cents: 1 };
        }
        let to = (key + 1 + (random >> 16) % self.keys.min(KEYS - 1)) % KEYS;
        Request::Transfer { key, to }
    }

    pub fn name(self) -> &'static str {
        match (self.is_transfer, self.has_id) {
            (false, true) => "deposit",
            (false, false) => "deposit without an ID",
            (true, true) => "transfer",
            (true, false) => "transfer without an ID",
        }
    }
}

/// Returns a number that looks random, and another for each input.
pub fn mix(number: u64) -> u64 {
    number.wrapping_mul(0x9e37_79b9_7f4a_7c15)
}

pub fn key_of(random: u64, keys: u64) -> u64 {
    (random >> 40) % keys
}

pub struct Figures {
    pub requests: usize,
    pub per_second: f64,
    pub p50: Duration,
    pub p99: Duration,
}

impl Figures {
    /// Sums up the times of all requests since `begun`.
    pub fn of(mut times: Vec<Duration>, begun: Instant) -> Figures {
        let per_second = times.len() as f64 / begun.elapsed().as_secs_f64();
        times.sort();
        Figures {
            requests: times.len(),
            per_second,
            p50: times[times.len() / 2],
            p99: times[times.len() * 99 / 100],
        }
    }
}

/// A server's bank, and the money that each account must have. Clones share the accounts.
#[derive(Clone)]
pub struct Bank {
    pub address: Address,
    requests: Arc<AtomicU64>,
    balances: Arc<[AtomicU64]>,
}

impl Bank {
    pub async fn fill(address: Address) -> Bank {
        let bank = Bank {
            address,
            requests: Arc::default(),
            balances: (0..KEYS).map(|_| AtomicU64::new(0)).collect(),
        };
        let cents = CAPITAL;
        let wrong = bank.each_key(move |key| Request::Deposit { key, cents });
        assert!(wrong.await.is_empty(), "new accounts have wrong balances");
        bank
    }

    /// Returns a number that looks random, and that no other request gets.
    pub fn random(&self) -> u64 {
        mix(self.requests.fetch_add(1, Relaxed))
    }

    /// Sends a request, which must succeed, and notes its effect. Returns the answer.
    pub async fn send<'a>(
        &self,
        client: &'a mut Client,
        request: Request,
        id: Option<u64>,
    ) -> &'a str {
        let (line, body) = self.address.spell(request);
        let answer = client.request(&line, &body, id).await;
        let answer = answer.unwrap_or_else(|error| panic!("`{line}` has failed: {error}"));
        let add = |key: u64, cents| _ = self.balances[key as usize].fetch_add(cents, Relaxed);
        match request {
            Request::Deposit { key, cents } => add(key, cents),
            Request::DepositLater { key, .. } => add(key, 1),
            Request::Transfer { key, to } => {
                self.balances[key as usize].fetch_sub(1, Relaxed);
                add(to, 1);
            }
            Request::Balance { .. } => {}
        }
        answer
    }

    /// Lets each client send its next request when it has an answer. Each `round` begins with
    /// another node, so that a lone client is not always at the owner of a lone key.
    pub async fn measure(&self, row: Row, time: Duration, round: usize) -> Figures {
        let mut clients = Vec::new();
        for client in 0..row.clients {
            clients.push(self.address.connect(round + client).await);
        }
        let (begun, mut tasks) = (Instant::now(), JoinSet::new());
        for mut client in clients {
            let bank = self.clone();
            tasks.spawn(async move {
                let mut times = Vec::new();
                while begun.elapsed() < time {
                    let (random, sent) = (bank.random(), Instant::now());
                    let id = row.has_id.then_some(random);
                    bank.send(&mut client, row.request(random), id).await;
                    times.push(sent.elapsed());
                }
                times
            });
        }
        Figures::of(tasks.join_all().await.concat(), begun)
    }

    /// Waits until each balance is right, and returns how many readings of all balances that took.
    /// More than one means that the server had answered faster than it could credit.
    pub async fn audit(&self) -> u32 {
        let mut wrong = Vec::new();
        for readings in 1..=20 {
            wrong = self.each_key(|key| Request::Balance { key }).await;
            if wrong.is_empty() {
                return readings;
            }
        }
        let (count, key) = (wrong.len(), wrong[0]);
        panic!("{count} accounts have wrong balances, such as k{key}");
    }

    /// Returns the money that all accounts must have together.
    pub fn money(&self) -> u64 {
        self.balances.iter().map(|cents| cents.load(Relaxed)).sum()
    }

    /// Sends a request for each key, and returns the keys that answer with a wrong balance.
    async fn each_key(&self, request: impl Fn(u64) -> Request + Copy + Send + 'static) -> Vec<u64> {
        let tasks = (0..64).map(|first| {
            let bank = self.clone();
            async move {
                let (mut client, mut wrong) = (bank.address.connect(first).await, Vec::new());
                for key in (first as u64..KEYS).step_by(64) {
                    let answer = bank.send(&mut client, request(key), None).await;
                    if answer.trim().parse() != Ok(bank.balances[key as usize].load(Relaxed)) {
                        wrong.push(key);
                    }
                }
                wrong
            }
        });
        JoinSet::from_iter(tasks).join_all().await.concat()
    }
}
