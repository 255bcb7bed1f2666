//! The rates of calls, tells and timers on stores that have been in use for long, beside a new store.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::{Duration, Instant};

use tokio::time::sleep;
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::options::Options;
use crate::postgres::{Postgres, connect};

const CLIENTS: u64 = 256;

/// The keys that the load uses. They are spread evenly over the stored ones.
const ACTIVE: u64 = 10_000;

const LOADS: [Load; 3] = [Load::Calls, Load::Tells, Load::Timers];

#[derive(Clone, Copy)]
enum Load {
    /// Each client makes calls with IDs.
    Calls,
    /// Each handler tells another key, in one chain for each client.
    Tells,
    /// Each handler sets a timer of 1 ms, in one chain for each client.
    Timers,
}

#[actor(durable, key = String)]
enum Task {
    Add,
    Pass { number: u64 },
    Ring,
}

#[derive(Default, serde::Serialize, serde::Deserialize)]
struct TaskState {
    count: u64,
}

#[derive(Default)]
struct Meter {
    /// The distance between two active keys.
    stride: u64,
    handled: AtomicU64,
    is_running: AtomicBool,
}

impl Meter {
    fn key(&self, number: u64) -> String {
        let active = (number.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32) % ACTIVE;
        format!("k{:08}", active * self.stride)
    }
}

impl TaskState {
    /// Returns the meter if the load continues.
    fn count(&mut self, ctx: &mut Context<Task>) -> Option<Arc<Meter>> {
        self.count += 1;
        let meter = Arc::clone(&*ctx.resource::<Arc<Meter>>());
        let counted = Arc::clone(&meter);
        ctx.after_commit(move || _ = counted.handled.fetch_add(1, Relaxed));
        meter.is_running.load(Relaxed).then_some(meter)
    }
}

#[handlers]
impl TaskActor for TaskState {
    fn add(&mut self, ctx: &mut Context<Task>) {
        self.count(ctx);
    }

    fn pass(&mut self, number: u64, ctx: &mut Context<Task>) {
        if let Some(meter) = self.count(ctx) {
            let number = number
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1);
            ctx.tell(meter.key(number), Task::Pass { number });
        }
    }

    fn ring(&mut self, ctx: &mut Context<Task>) {
        if self.count(ctx).is_some() {
            ctx.send_after(Duration::from_millis(1), Task::Ring);
        }
    }
}

enum Database {
    File(String),
    Server(String),
}

impl Database {
    async fn execute(&self, sql: &str) {
        match self {
            Database::File(path) => rusqlite::Connection::open(path)
                .unwrap()
                .execute_batch(sql)
                .unwrap(),
            Database::Server(url) => {
                let client = connect(url).await;
                client
                    .batch_execute("SET search_path = zctor")
                    .await
                    .unwrap();
                for statement in sql.split(';') {
                    client.batch_execute(statement).await.unwrap();
                }
            }
        }
    }

    /// Adds the states and receipts `from..to`, a tenth as many tells in backoff and timers, and a
    /// hundredth as many dead letters. Nothing of that is due within a day.
    async fn grow(&self, from: u64, to: u64) {
        Node::start(self, 1).await.system.shutdown().await.unwrap();
        let tomorrow = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() + 86_400_000;
        let (numbers, key, bytes) = match self {
            Database::File(_) => (
                "(WITH RECURSIVE n(i) AS (SELECT {from} UNION ALL SELECT i + {step} FROM n
                  WHERE i + {step} < {to}) SELECT i FROM n)",
                "printf('k%08d', i)",
                "zeroblob(24)",
            ),
            Database::Server(_) => (
                "generate_series({from}::bigint, {to} - 1, {step}) i",
                "'k' || lpad(i::text, 8, '0')",
                "repeat('0', 24)::bytea",
            ),
        };
        let numbers = numbers
            .replace("{from}", &from.to_string())
            .replace("{to}", &to.to_string());
        let [all, tenth, hundredth] =
            ["1", "10", "100"].map(|step| numbers.replace("{step}", step));
        let (sender, due) = ("'Task/provider'", format!("{tomorrow} + i / 10"));
        self.execute(&format!(
            "INSERT INTO zctor_states SELECT 'Task', {key}, 1, '{{\"count\":1}}' FROM {all} WHERE true
                ON CONFLICT DO NOTHING;
            INSERT INTO zctor_receipts SELECT 'Task', {key}, 'old', 0, {due}, {bytes} FROM {all};
            INSERT INTO zctor_messages SELECT 'Task', false, {key}, {sender}, i + 1, i % 256, i + 1, {due},
                NULL, 11, {bytes} FROM {tenth};
            INSERT INTO zctor_failures SELECT i + 1, 'Task', false, {key}, {sender}, i % 256, {due}, 0, 0,
                0, 0, 0, 'the provider is down' FROM {tenth};
            INSERT INTO zctor_messages SELECT 'Task', true, {key}, 'later', 0, i % 256, i + 2, {due},
                NULL, 0, {bytes} FROM {tenth};
            INSERT INTO zctor_dead_letters SELECT i + 3, 'Task', false, {key}, {sender}, 12, 0,
                'the provider is down', {bytes} FROM {hundredth}"
        ))
        .await;
        if let Database::Server(_) = self {
            self.execute("VACUUM ANALYZE; CHECKPOINT").await;
        }
    }

    /// Returns the rows and index entries that the server has read. Of a file, returns the pages that
    /// this process has read, which are those that SQLite did not have in its own cache.
    async fn reads(&self) -> u64 {
        let Database::Server(url) = self else {
            let io = std::fs::read_to_string("/proc/self/io").unwrap_or_default();
            let bytes = io.lines().find_map(|line| line.strip_prefix("rchar: "));
            return bytes.map_or(0, |bytes| bytes.parse::<u64>().unwrap() / 4_096);
        };
        // A connection reports its counts about once a second.
        sleep(Duration::from_millis(1_400)).await;
        let sum = "SELECT ((SELECT sum(idx_tup_read) FROM pg_stat_user_indexes)
            + (SELECT sum(seq_tup_read) FROM pg_stat_user_tables))::bigint";
        let row = connect(url).await.query_one(sum, &[]).await.unwrap();
        row.get::<_, i64>(0).cast_unsigned()
    }
}

struct Node {
    system: System,
    tasks: Durable<Task>,
    meter: Arc<Meter>,
}

impl Node {
    async fn start(database: &Database, stride: u64) -> Node {
        let (Database::File(location) | Database::Server(location)) = database;
        let system = System::on_tokio().unwrap();
        let store = Store::open(&system, location).await.unwrap();
        let meter = Arc::new(Meter {
            stride,
            ..Meter::default()
        });
        let builder = Task::durable_builder()
            .timer_rate(u32::MAX)
            .resource(Arc::clone(&meter));
        let tasks = builder
            .build(&store, |_| TaskState::default())
            .await
            .unwrap();
        Node {
            system,
            tasks,
            meter,
        }
    }

    /// Returns the number of messages that were handled in this time.
    async fn run(&self, load: Load, time: Duration) -> u64 {
        self.meter.is_running.store(true, Relaxed);
        let first = std::time::UNIX_EPOCH.elapsed().unwrap().as_nanos() as u64;
        let before = self.meter.handled.load(Relaxed);
        let clients = Vec::from_iter((0..CLIENTS).map(|client| {
            let (tasks, meter) = (self.tasks.clone(), Arc::clone(&self.meter));
            let mut number = first + client;
            tokio::spawn(async move {
                match load {
                    Load::Tells => tasks.get(meter.key(number)).pass(number).await.unwrap(),
                    Load::Timers => tasks.get(meter.key(number)).ring().await.unwrap(),
                    Load::Calls => {
                        while meter.is_running.load(Relaxed) {
                            number += CLIENTS;
                            tasks.get(meter.key(number)).add().id(number).await.unwrap();
                        }
                    }
                }
            })
        }));
        sleep(time).await;
        let handled = self.meter.handled.load(Relaxed) - before;
        self.meter.is_running.store(false, Relaxed);
        for client in clients {
            client.await.unwrap();
        }
        sleep(Duration::from_millis(200)).await;
        handled
    }
}

/// Prints a row. The stores take turns, so that both meet the same noise.
async fn compare(title: &str, stores: [(&Database, &Node); 2], rounds: u32) {
    const TIME: Duration = Duration::from_secs(1);
    print!("| {title} |");
    for load in LOADS {
        let (mut handled, mut reads) = ([0.0; 2], [0.0; 2]);
        for (side, (database, node)) in stores.iter().enumerate() {
            let before = (database.reads().await, node.meter.handled.load(Relaxed));
            node.run(load, TIME).await;
            let messages = node.meter.handled.load(Relaxed) - before.1;
            reads[side] = (database.reads().await - before.0) as f64 / messages as f64;
        }
        for _ in 0..rounds {
            for (side, (_, node)) in stores.iter().enumerate() {
                handled[side] += node.run(load, TIME).await as f64 / f64::from(rounds);
            }
        }
        let ([new, old], [new_reads, old_reads]) = (handled, reads);
        print!(
            " {old:.0} ({:.2}); {old_reads:.1} ({new_reads:.1}) |",
            old / new
        );
    }
    println!();
}

/// Compares one store at each size with a new one.
async fn curve(create: impl Fn(&str) -> Database, options: &Options) {
    let (sizes, rounds) = if options.is_quick { (2, 1) } else { (4, 3) };
    println!("\nmessages/s (divided by a new store's); reads for each message (a new store's)\n");
    println!("| states | calls with IDs | tells | timers |");
    let (aged, mut before) = (create("old"), 0);
    for size in (0..sizes).map(|step| ACTIVE * 10_u64.pow(step)) {
        let fresh = create(&format!("new {size}"));
        aged.grow(before, size).await;
        before = size;
        // Keys that lie next to one another share their pages, as all keys of a new store do.
        let is_last = size == ACTIVE * 10_u64.pow(sizes - 1);
        let layouts = [(size / ACTIVE, ""), (1, ", adjacent keys")];
        for (stride, layout) in &layouts[..=usize::from(is_last)] {
            let nodes = [
                Node::start(&fresh, 1).await,
                Node::start(&aged, *stride).await,
            ];
            warm_up(&nodes, &aged, size).await;
            let stores = [(&fresh, &nodes[0]), (&aged, &nodes[1])];
            compare(&format!("{size}{layout}"), stores, rounds).await;
            if let (Database::Server(url), ACTIVE) = (&aged, size) {
                let report = connect(url).await;
                let begin = "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM zctor.zctor_store";
                report.batch_execute(begin).await.unwrap();
                compare(&format!("{size}, an open snapshot"), stores, rounds).await;
            }
            for node in nodes {
                node.system.shutdown().await.unwrap();
            }
        }
    }
}

/// Loads the active keys, and outlasts the sweep and the surveys of a start. The last survey comes after
/// 30 s, and an idle connection to PostgreSQL reports its counts up to 10 s later.
async fn warm_up(nodes: &[Node], database: &Database, size: u64) {
    let late = if let Database::Server(_) = database {
        38
    } else {
        0
    };
    sleep(Duration::from_secs(late)).await;
    let end = Instant::now() + Duration::from_secs(4 + size / 1_000_000);
    while Instant::now() < end {
        for node in nodes {
            node.run(Load::Tells, Duration::from_secs(1)).await;
        }
    }
}

pub async fn on_sqlite(folder: &Path, options: &Options) {
    let path = |name: &str| folder.join(format!("{}.db", name.replace(' ', "-")));
    curve(
        |name| Database::File(path(name).to_str().unwrap().to_owned()),
        options,
    )
    .await;
}

pub async fn on_postgres(options: &Options) {
    let server = Postgres::start();
    curve(
        |name| Database::Server(server.create_database(name)),
        options,
    )
    .await;
}
