//! One server of orders, its clients, and the audit of its tables.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

use tokio::task::JoinSet;
use tokio::time::sleep;

use super::STEPS;
use crate::load::{Figures, mix};
use crate::postgres::{Delay, Postgres, Tables, connect};
use crate::servers::Server;

/// Each query returns a row for each order: whether it has ended, and its stored steps.
const ZCTOR_ORDERS: &str = "SELECT state::json ->> 'done' = state::json ->> 'steps',
    (state::json ->> 'done')::bigint FROM zctor.zctor_states WHERE kind = 'Order'";
const DURARE_ORDERS: &str = "SELECT status = 'SUCCESS', count(output_of.workflow_uuid)
    FROM dbos.workflow_status LEFT JOIN dbos.operation_outputs output_of USING (workflow_uuid)
    GROUP BY workflow_status.workflow_uuid";

struct Database {
    /// The URL without the proxy.
    url: String,
    delay: Option<Arc<Delay>>,
    orders: &'static str,
}

impl Database {
    /// Also returns the URL for the server.
    fn create(place: Place, name: &str, orders: &'static str) -> (Database, String) {
        let millis = place.millis.map_or("direct".into(), |ms| ms.to_string());
        let url = place.postgres.create_database(&format!("{name} {millis}"));
        let delay = place.millis.map(|millis| {
            let delay = Delay::to(place.postgres.port());
            delay.set(Duration::from_millis(millis));
            delay
        });
        let far = delay.as_ref().map_or(url.clone(), |delay| delay.url(&url));
        (Database { url, delay, orders }, far)
    }
}

/// A PostgreSQL server, and the round trip that a proxy adds. Without `millis` there is no proxy.
#[derive(Clone, Copy)]
pub struct Place<'a> {
    pub postgres: &'a Postgres,
    pub millis: Option<u64>,
}

pub struct Round {
    pub figures: Figures,
    /// The round trips to PostgreSQL for each order, if a proxy has counted them.
    pub statements: Option<f64>,
}

pub struct Contender {
    pub name: String,
    server: Server,
    database: Option<Database>,
    orders: Arc<AtomicU64>,
}

impl Contender {
    pub async fn zctor(place: Place<'_>) -> Contender {
        let (database, url) = Database::create(place, "zctor", ZCTOR_ORDERS);
        let mut server = Server::default();
        server.grow(1, &url, &["orders"]);
        Tables::open(&database.url).await.until_balanced(1).await;
        Contender::new("zctor", server, Some(database))
    }

    pub fn durare(place: Place, program: &Path, pool: &str) -> Contender {
        let (database, url) = Database::create(place, &format!("durare {pool}"), DURARE_ORDERS);
        let mut server = Server::default();
        server.grow_with(program, 1, &url, &["--pool", pool]);
        Contender::new(&format!("durare, pool of {pool}"), server, Some(database))
    }

    pub async fn restate(program: &str, folder: &Path) -> Contender {
        let mut server = Server::default();
        server.grow(1, "", &["restate"]);
        server.start_restate(program, folder).await;
        Contender::new("restate", server, None)
    }

    fn new(name: &str, server: Server, database: Option<Database>) -> Contender {
        Contender {
            name: name.to_owned(),
            server,
            database,
            orders: Arc::default(),
        }
    }

    fn round_trips(&self) -> Option<u64> {
        Some(self.database.as_ref()?.delay.as_ref()?.round_trips())
    }

    /// Lets each client place its next order when its last one has ended.
    pub async fn measure(&self, clients: usize, time: Duration) -> Round {
        let mut connections = Vec::new();
        for client in 0..clients {
            connections.push(self.server.address.connect(client).await);
        }
        let (before, begun, mut tasks) = (self.round_trips(), Instant::now(), JoinSet::new());
        for mut client in connections {
            let orders = Arc::clone(&self.orders);
            tasks.spawn(async move {
                let mut times = Vec::new();
                while begun.elapsed() < time {
                    let (id, sent) = (mix(orders.fetch_add(1, Relaxed)), Instant::now());
                    let answer = client.request("POST /Order/place", "", Some(id)).await;
                    assert_eq!(answer.unwrap().parse(), Ok(STEPS), "the order's steps");
                    times.push(sent.elapsed());
                }
                times
            });
        }
        let figures = Figures::of(tasks.join_all().await.concat(), begun);
        let counts = self.round_trips().zip(before);
        let statements =
            counts.map(|(after, before)| (after - before) as f64 / figures.requests as f64);
        self.until_quiet().await;
        Round {
            figures,
            statements,
        }
    }

    /// Waits for up to 10 s until the server uses at most a tenth of a core. Restate continues to
    /// work after its last answer, and the next server must not pay for that.
    async fn until_quiet(&self) {
        const PAUSE: Duration = Duration::from_millis(200);
        for _ in 0..50 {
            let before = self.server.cpu_time();
            sleep(PAUSE).await;
            if self.server.cpu_time() - before <= PAUSE / 10 {
                return;
            }
        }
    }

    /// Panics unless the tables have each order, with all of its steps. Of Restate, only the answers
    /// are checked.
    pub async fn audit(&self) {
        let Some(Database { url, orders, .. }) = &self.database else {
            return;
        };
        let counts = format!(
            "SELECT count(*), count(*) FILTER (WHERE has_ended AND steps = {STEPS})
            FROM ({orders}) orders (has_ended, steps)"
        );
        let row = connect(url).await.query_one(&counts, &[]).await.unwrap();
        let counts = [0, 1].map(|column| row.get::<_, i64>(column).cast_unsigned());
        let (name, placed) = (&self.name, self.orders.load(Relaxed));
        assert_eq!(counts, [placed; 2], "stored and complete orders of {name}");
    }
}
