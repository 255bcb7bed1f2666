//! Clients that send requests with IDs while something else happens.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::{Duration, Instant};

use tokio::task::JoinSet;

use crate::address::Address;
use crate::load::{Figures, mix};

fn next_number() -> u64 {
    static REQUESTS: AtomicU64 = AtomicU64::new(0);
    REQUESTS.fetch_add(1, Relaxed)
}

/// Lets each client send its next request when it has an answer, until `end`. Each request must
/// succeed. `line` gets consecutive numbers.
pub async fn closed_loop(
    address: &Address,
    clients: usize,
    line: fn(u64) -> String,
    end: impl Future<Output = ()>,
) -> Figures {
    let mut connections = Vec::new();
    for client in 0..clients {
        connections.push(address.connect(client).await);
    }
    let (begun, has_ended) = (Instant::now(), Arc::new(AtomicBool::new(false)));
    let tasks = JoinSet::from_iter(connections.into_iter().map(|mut client| {
        let has_ended = Arc::clone(&has_ended);
        async move {
            let mut times = Vec::new();
            while times.is_empty() || !has_ended.load(Relaxed) {
                let (number, sent) = (next_number(), Instant::now());
                client
                    .request(&line(number), "", Some(mix(number)))
                    .await
                    .unwrap();
                times.push(sent.elapsed());
            }
            times
        }
    }));
    end.await;
    has_ended.store(true, Relaxed);
    Figures::of(tasks.join_all().await.concat(), begun)
}

pub struct Call {
    pub sent: Instant,
    pub took: Duration,
    pub error: Option<String>,
}

/// Sends `rate` requests a second until `end`. No request waits for another, because all clients
/// of a closed loop would soon wait for the keys of a dead node.
pub async fn open_loop<T>(
    address: &Address,
    rate: u32,
    line: impl Fn(u64) -> String,
    end: impl Future<Output = T>,
) -> (Vec<Call>, T) {
    let mut ticks = tokio::time::interval(Duration::from_secs(1) / rate);
    let (mut end, mut tasks) = (std::pin::pin!(end), JoinSet::new());
    loop {
        tokio::select! {
            output = &mut end => return (tasks.join_all().await, output),
            _ = ticks.tick() => {}
        }
        let (number, sent) = (next_number(), Instant::now());
        let (line, address) = (line(number), address.clone());
        tasks.spawn(async move {
            let mut client = address.connect(number as usize).await;
            let answer = client.request(&line, "", Some(mix(number))).await;
            let error = answer.err().map(|error| error.to_string());
            Call {
                sent,
                took: sent.elapsed(),
                error,
            }
        });
    }
}

/// Returns the number of calls, their times, and the first error.
pub fn describe(calls: &[Call]) -> String {
    let millis = calls.iter().map(|call| call.took.as_secs_f64() * 1e3);
    let [p50, p99] = [50, 99].map(|percent| crate::report::percentile(millis.clone(), percent));
    let errors = Vec::from_iter(
        calls
            .iter()
            .filter_map(|call| call.error.as_ref()?.lines().last()),
    );
    let first = errors
        .first()
        .map(|error| format!(" ({error})"))
        .unwrap_or_default();
    format!(
        "{} calls, p50 {p50:.1} ms, p99 {p99:.1} ms, {} failed{first}",
        calls.len(),
        errors.len()
    )
}
