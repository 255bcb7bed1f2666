//! Calls with IDs through HTTP, to a PostgreSQL that is 0, 1 and 5 ms away, beside one hand-written
//! statement for each request.

pub mod actors;
pub mod statements;

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

use axum::http::HeaderMap;
use tokio::net::UdpSocket;
use tokio::task::JoinSet;

use crate::load::{KEYS, mix};
use crate::options::Options;
use crate::postgres::{Delay, Postgres, Tables, connect};
use crate::servers::Server;

const TIME: Duration = Duration::from_millis(700);

/// The steps of one workflow.
const STEPS: u64 = 50;

/// The bytes of a large state, and the number of keys that have one.
const LARGE: usize = 10_000;
const LARGE_KEYS: u64 = 1_000;

/// Two hot keys, and their receipts. The second has too many to keep their IDs in memory.
const HOT: [(u64, u64); 2] = [(2 * KEYS - 1, 50_000), (2 * KEYS - 2, 800_000)];

#[derive(Clone, Copy)]
enum Work {
    Deposit,
    /// To one of the hot keys.
    Hot(usize),
    LargeDeposit,
    NewKey,
    Query,
    Steps,
}

/// Each has its name, its work and its clients.
const ROWS: [(&str, Work, usize); 11] = [
    ("deposit", Work::Deposit, 1),
    ("deposit", Work::Deposit, 16),
    ("deposit", Work::Deposit, 256),
    ("one key with 50,000 receipts", Work::Hot(0), 64),
    ("one key with 800,000 receipts", Work::Hot(1), 64),
    ("deposit to a new key", Work::NewKey, 256),
    ("deposit, state of 10 KB", Work::LargeDeposit, 1),
    ("deposit, state of 10 KB", Work::LargeDeposit, 256),
    ("query", Work::Query, 1),
    ("query", Work::Query, 256),
    ("step of a workflow", Work::Steps, 1),
];

pub fn request_id(headers: &HeaderMap) -> &str {
    headers["idempotency-key"].to_str().unwrap()
}

/// Returns a string that the server cannot compress away.
fn text(bytes: usize) -> String {
    let letter = |number| char::from(b'a' + (mix(mix(number) >> 20) >> 60) as u8);
    (0..bytes as u64).map(letter).collect()
}

struct Contender {
    server: Server,
    delay: Arc<Delay>,
    /// The URL without the delay.
    url: String,
    /// Only for zctor.
    tables: Option<Tables>,
    requests: Arc<AtomicU64>,
    cents: u64,
}

/// The figures of one round. The counts are for each call.
struct Round {
    per_second: f64,
    statements: f64,
    commits: f64,
}

impl Contender {
    /// Without nodes, it starts the hand-written service.
    async fn start(postgres: &Postgres, nodes: usize, has_hot_keys: bool) -> Contender {
        let (url, delay) = (
            postgres.create_database(&format!("nodes {nodes}")),
            Delay::to(postgres.port()),
        );
        let far = delay.url(&url);
        let (mut server, mut tables) = (Server::default(), None);
        if nodes == 0 {
            server.grow(1, &far, &["statements"]);
        } else {
            server.grow(nodes, &far, &["actors"]);
            tables
                .insert(Tables::open(&url).await)
                .until_balanced(nodes)
                .await;
        }
        for (key, count) in HOT.into_iter().filter(|_| has_hot_keys) {
            let row = match nodes {
                0 => format!("receipts SELECT {key}, md5(n::text)"),
                _ => format!(
                    "zctor.zctor_receipts SELECT 'Account', '{key}', md5(n::text), 0, 9e15, ''"
                ),
            };
            let receipts = format!("INSERT INTO {row} FROM generate_series(1, {count}) n");
            connect(&url).await.batch_execute(&receipts).await.unwrap();
        }
        connect(&url)
            .await
            .batch_execute("CHECKPOINT")
            .await
            .unwrap();
        let (requests, cents) = (Arc::default(), 0);
        Contender {
            server,
            delay,
            url,
            tables,
            requests,
            cents,
        }
    }

    async fn commits(&self) -> u64 {
        match &self.tables {
            Some(tables) => tables.commits().await,
            None => 0,
        }
    }

    async fn measure(&mut self, work: Work, clients: usize, time: Duration, round: usize) -> Round {
        let mut connections = Vec::new();
        for client in 0..clients {
            connections.push(self.server.address.connect(round + client).await);
        }
        let (commits, statements) = (self.commits().await, self.delay.round_trips());
        let (begun, mut tasks) = (Instant::now(), JoinSet::new());
        for mut client in connections {
            let requests = Arc::clone(&self.requests);
            tasks.spawn(async move {
                let arrivals = UdpSocket::bind("127.0.0.1:0").await.unwrap();
                let (port, mut calls) = (arrivals.local_addr().unwrap().port(), 0);
                while begun.elapsed() < time {
                    let number = requests.fetch_add(1, Relaxed);
                    let line = work.line(number, port);
                    client.request(&line, "", Some(mix(number))).await.unwrap();
                    calls += 1;
                    if let Work::Steps = work {
                        arrivals.recv(&mut []).await.unwrap();
                        calls += STEPS - 1;
                    }
                }
                calls
            });
        }
        let calls = tasks.join_all().await.into_iter().sum::<u64>();
        let (took, statements) = (begun.elapsed(), self.delay.round_trips() - statements);
        if !matches!(work, Work::Query) {
            self.cents += calls;
        }
        Round {
            per_second: calls as f64 / took.as_secs_f64(),
            statements: statements as f64 / calls as f64,
            commits: (self.commits().await - commits) as f64 / calls as f64,
        }
    }

    /// Activates the keys, which stop after a while without a call.
    async fn warm_up(&mut self, has_hot_keys: bool) {
        self.delay.set(Duration::ZERO);
        // A hot key reads a page of its IDs with each round of calls.
        for (work, calls) in [
            (Work::Deposit, KEYS),
            (Work::LargeDeposit, LARGE_KEYS),
            (Work::Hot(0), 4_000),
            (Work::Hot(1), 45_000),
        ] {
            let is_paged = has_hot_keys && self.tables.is_some() || !matches!(work, Work::Hot(_));
            let end = self.requests.load(Relaxed) + calls;
            while is_paged && self.requests.load(Relaxed) < end {
                self.measure(work, 64, TIME / 4, 0).await;
            }
        }
    }

    async fn audit(self) {
        if let Some(tables) = &self.tables {
            return tables.audit(self.cents).await;
        }
        let sum = "SELECT sum(cents)::bigint FROM accounts";
        let sum = connect(&self.url).await.query_one(sum, &[]).await.unwrap();
        assert_eq!(sum.get::<_, i64>(0).cast_unsigned(), self.cents);
    }
}

impl Work {
    fn line(self, number: u64, port: u16) -> String {
        // The factor is a prime, so each key comes once in a round of all keys.
        let key = |keys| number * 7_919 % keys;
        match self {
            Work::Deposit => format!("POST /{}/deposit/0", key(KEYS)),
            Work::Hot(index) => format!("POST /{}/deposit/0", HOT[index].0),
            Work::LargeDeposit => format!("POST /{}/deposit/{LARGE}", KEYS + key(LARGE_KEYS)),
            Work::NewKey => format!("POST /{}/deposit/0", 2 * KEYS + number),
            Work::Query => format!("GET /{}", key(KEYS)),
            Work::Steps => format!("POST /{}/steps/{port}", key(KEYS - STEPS)),
        }
    }
}

pub async fn compare(options: &Options) {
    let (postgres, rounds) = (Postgres::start(), options.rounds_or(3));
    let names = options.parts(&ROWS.map(|row| row.0), &[]);
    let has_hot_keys = ROWS
        .iter()
        .any(|row| matches!(row.1, Work::Hot(_)) && names.contains(&row.0));
    let mut contenders = Vec::new();
    for nodes in [0, 1, 3] {
        contenders.push(Contender::start(&postgres, nodes, has_hot_keys).await);
    }
    let millis: &[u64] = if options.is_quick { &[1] } else { &[1, 0, 5] };
    let millis = if options.millis.is_some() {
        options.millis.as_slice()
    } else {
        millis
    };
    for millis in millis {
        println!(
            "\n{millis} ms away: calls/s (divided by the statement's); statements and commits for each call\n"
        );
        println!("| request | clients | statement | zctor | zctor on 3 nodes |");
        for contender in &mut contenders {
            contender.warm_up(has_hot_keys).await;
            contender.delay.set(Duration::from_millis(*millis));
        }
        for (name, work, clients) in ROWS.into_iter().filter(|row| names.contains(&row.0)) {
            let mut results = [const { Vec::new() }; 3];
            for round in 0..rounds {
                for (contender, results) in contenders.iter_mut().zip(&mut results) {
                    results.push(contender.measure(work, clients, TIME, round).await);
                }
            }
            let [plain, nodes @ ..] = results.map(|mut results| {
                results.sort_by(|a, b| a.per_second.total_cmp(&b.per_second));
                results.swap_remove(rounds / 2)
            });
            print!("| {name} | {clients} | {:.0} |", plain.per_second);
            for Round {
                per_second,
                statements,
                commits,
            } in nodes
            {
                let ratio = per_second / plain.per_second;
                print!(" {per_second:.0} ({ratio:.2}); {statements:.2}, {commits:.2} |");
            }
            println!();
        }
    }
    for contender in contenders {
        contender.audit().await;
    }
    println!("\nAll balances are right.");
}
