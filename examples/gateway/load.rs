//! The load generator: clients with one connection each, which request pages one after the other.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::time::{Duration, Instant};

use hyper::header::RETRY_AFTER;
use tokio::task::JoinSet;
use tokio::time::sleep;
use zctor::prelude::*;

use crate::http::{Connection, connect, get};
use crate::site::page;

/// The average pause between two requests of a client, in milliseconds. The actual pause is random.
const PAUSE: u64 = 100;

pub(crate) struct Load {
    shared: Arc<Shared>,
    clients: JoinSet<Vec<Sample>>,
}

#[derive(Default)]
struct Shared {
    hurry: AtomicBool,
    stop: AtomicBool,
    finished_requests: AtomicUsize,
}

/// The result of one request.
#[derive(Clone, Copy)]
pub(crate) struct Sample {
    pub(crate) begun: Instant,
    pub(crate) took: Duration,
    /// `None` if the gateway has not answered.
    pub(crate) answer: Option<Answer>,
}

#[derive(Clone, Copy)]
pub(crate) struct Answer {
    pub(crate) status: u16,
    /// True if the answer contains the requested page, or a `Retry-After`.
    pub(crate) is_sound: bool,
}

impl Load {
    pub(crate) fn start(gateway: SocketAddr, clients: u64) -> Load {
        let shared = Arc::new(Shared::default());
        let client = |number| client(gateway, number, Arc::clone(&shared));
        Load {
            clients: (0..clients).map(client).collect(),
            shared,
        }
    }

    /// Starts or stops sending requests without pauses.
    pub(crate) fn hurry(&self, hurry: bool) {
        self.shared.hurry.store(hurry, Relaxed);
    }

    /// Waits for `time`, and until the clients have finished four requests each, on average. A pause of
    /// the machine delays one request of each client, so those requests remain a minority.
    pub(crate) async fn run_for(&self, time: Duration) {
        let finished = &self.shared.finished_requests;
        let enough = finished.load(Relaxed) + 4 * self.clients.len();
        sleep(time).await;
        while finished.load(Relaxed) < enough {
            sleep(Duration::from_millis(10)).await;
        }
    }

    /// Stops all clients after their current request, and returns the results.
    pub(crate) async fn stop(self) -> Vec<Sample> {
        self.shared.stop.store(true, Relaxed);
        self.clients.join_all().await.concat()
    }
}

async fn client(gateway: SocketAddr, number: u64, shared: Arc<Shared>) -> Vec<Sample> {
    let mut random = fastrand::Rng::with_seed(number);
    let mut connection = None;
    let mut samples = Vec::new();
    while !shared.stop.load(Relaxed) {
        if !shared.hurry.load(Relaxed) {
            sleep(Duration::from_millis(random.u64(0..2 * PAUSE))).await;
        }
        let path = format!("/page/{}", random.u8(..));
        let begun = Instant::now();
        let answer = ask(&mut connection, gateway, &path).await;
        samples.push(Sample {
            begun,
            took: begun.elapsed(),
            answer: answer.ok(),
        });
        shared.finished_requests.fetch_add(1, Relaxed);
    }
    samples
}

async fn ask(
    kept: &mut Option<Connection>,
    gateway: SocketAddr,
    path: &str,
) -> Result<Answer, Failure> {
    let mut connection = match kept.take() {
        Some(connection) => connection,
        None => connect(gateway).await?,
    };
    let mut body = Vec::new();
    let head = get(&mut connection, path, &mut body).await?;
    *kept = Some(connection);
    let status = head.status.as_u16();
    let is_sound = match status {
        200 => body == page(path).as_bytes(),
        429 | 503 => head.headers.contains_key(RETRY_AFTER),
        _ => true,
    };
    Ok(Answer { status, is_sound })
}
