//! [`Fleet`]: the nodes of one queue on a new database.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use tokio::time::sleep;
use tokio_postgres::Client;

use super::contender::Contender;
use super::service::WORKER;
use crate::postgres::{Delay, Postgres, Tables, connect};
use crate::servers::Server;

const DATABASE: &str = "jobs";
const POLL: Duration = Duration::from_millis(10);

/// The time after which a queue without progress fails the run.
const PATIENCE: Duration = Duration::from_secs(120);

#[derive(Clone, Copy)]
pub struct Place<'a> {
    pub postgres: &'a Postgres,
    /// The round trip that a proxy adds. At 0 there is no proxy.
    pub millis: u64,
    pub nodes: usize,
    /// The jobs that each node may run at a time.
    pub concurrency: usize,
}

pub struct Fleet<'a> {
    pub server: Server,
    contender: &'a Contender,
    place: Place<'a>,
    /// It bypasses the proxy.
    sql: Client,
    backlog: u64,
    begun: Instant,
}

impl<'a> Fleet<'a> {
    /// Stores the jobs `0..backlog` while no worker runs, and then starts the clock and the workers.
    pub async fn start(contender: &'a Contender, place: Place<'a>, backlog: u64) -> Fleet<'a> {
        let url = place.postgres.create_database(DATABASE);
        let server = start_nodes(contender, place, &url);
        let (sql, tables) = (connect(&url).await, Tables::open(&url).await);
        if contender.is_zctor() {
            tables.until_balanced(place.nodes).await;
        }
        if backlog > 0 {
            server.ask(0, &format!("POST /fill/{backlog}")).await;
            for statement in ["VACUUM ANALYZE", "CHECKPOINT"] {
                sql.batch_execute(statement).await.unwrap();
            }
        }
        server.sum("POST /prepare").await;
        if contender.is_zctor() {
            tables.until_balanced_with(&[WORKER], place.nodes).await;
        }
        let mut fleet = Fleet {
            server,
            contender,
            place,
            sql,
            backlog,
            begun: Instant::now(),
        };
        assert_eq!(fleet.unfinished().await, backlog, "jobs of {contender}");
        fleet.begun = Instant::now();
        fleet.server.sum("POST /work").await;
        fleet
    }

    async fn unfinished(&self) -> u64 {
        let row = self.sql.query_one(self.contender.unfinished(), &[]).await;
        row.unwrap().get::<_, i64>(0).cast_unsigned()
    }

    pub async fn until_started(&self, jobs: u64) {
        let mut progress = (0, Instant::now());
        while let starts = self.server.sum("GET /starts").await as u64
            && starts < jobs
        {
            if starts > progress.0 {
                progress = (starts, Instant::now());
            }
            let (name, is_alive) = (self.contender, progress.1.elapsed() < PATIENCE);
            assert!(is_alive, "{name} stays at {starts} of {jobs} jobs");
            sleep(POLL).await;
        }
    }

    /// Waits until at least so many completions are committed, and returns their rate since the start.
    pub async fn rate_until(&self, jobs: u64) -> f64 {
        // Asking the nodes is much cheaper than counting rows.
        self.until_started(jobs).await;
        let end = Instant::now() + PATIENCE;
        loop {
            // A count sees the snapshot of its beginning, however long it takes.
            let took = self.begun.elapsed();
            let done = self.backlog - self.unfinished().await;
            if done >= jobs {
                return done.saturating_sub(self.head_start()) as f64 / took.as_secs_f64();
            }
            let (name, is_alive) = (self.contender, Instant::now() < end);
            assert!(is_alive, "{name} has completed only {done} of {jobs} jobs");
            sleep(POLL).await;
        }
    }

    /// Returns the jobs that were taken before the clock started, while zctor spread its shards.
    fn head_start(&self) -> u64 {
        let slots = self.place.nodes * self.place.concurrency;
        if self.contender.is_zctor() {
            slots as u64
        } else {
            0
        }
    }

    /// Returns the microseconds of an event of each job, in the order of their numbers. Panics unless
    /// each of `0..jobs` has had the event. Of a repeated event, which is reported, the first counts.
    pub async fn stamps(&self, event: &str, jobs: u64) -> Vec<f64> {
        let (name, mut times, mut events) = (self.contender, BTreeMap::new(), 0);
        for node in 0..self.place.nodes {
            let numbers = self.server.ask(node, &format!("GET /{event}")).await;
            for &[number, time] in numbers.as_chunks().0 {
                let first = times.entry(number as u64).or_insert(time);
                *first = time.min(*first);
                events += 1;
            }
        }
        let is_complete = times.keys().copied().eq(0..jobs);
        assert!(is_complete, "{name} has not {event} each job");
        if events > jobs {
            println!("REPEATED: {name} has {event} {jobs} jobs {events} times");
        }
        times.into_values().collect()
    }
}

impl Drop for Fleet<'_> {
    /// Drops the database, so that its vacuum cannot slow the next queue.
    fn drop(&mut self) {
        drop(std::mem::take(&mut self.server));
        if !std::thread::panicking() {
            self.place.postgres.drop_database(DATABASE);
        }
    }
}

fn start_nodes(contender: &Contender, place: Place, url: &str) -> Server {
    let mut url = url.to_owned();
    if place.millis > 0 {
        let delay = Delay::to(place.postgres.port());
        delay.set(Duration::from_millis(place.millis));
        url = delay.url(&url);
    }
    let concurrency = place.concurrency.to_string();
    let mut arguments = vec!["jobs", "--concurrency", &concurrency];
    if let Some(settings) = &contender.settings {
        arguments.extend(["--queue", contender.name, "--settings", settings]);
    }
    let mut server = Server::default();
    server.grow_with(&contender.program, place.nodes, &url, &arguments);
    server
}
