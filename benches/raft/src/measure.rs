//! The two measurements: writes in a closed loop, and the pause after the leader's death.

use std::time::{Duration, Instant};

use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::client::{Client, Result};
use crate::group::{Group, NODES, PATIENCE};

const KEYS: usize = 10_000;
const WARM_UP: Duration = Duration::from_millis(200);
const PROBE_INTERVAL: Duration = Duration::from_millis(10);

pub struct Load {
    /// In milliseconds, and never empty.
    pub latencies: Vec<f64>,
    pub per_second: f64,
}

/// Lets each client write, one value at a time. A write that fails ends the benchmark.
pub async fn load(clients: Vec<Client>, length: Duration) -> Result<Load> {
    let begin = Instant::now() + WARM_UP;
    let count = clients.len();
    let mut tasks = JoinSet::<Result<_>>::new();
    for (mut key, mut client) in clients.into_iter().enumerate() {
        tasks.spawn(async move {
            let mut latencies = Vec::new();
            loop {
                let sent = Instant::now();
                client.put(key % KEYS).await?;
                let now = Instant::now();
                if now >= begin {
                    latencies.push((now - sent).as_secs_f64() * 1e3);
                }
                if now >= begin + length {
                    return Ok(latencies);
                }
                key += count;
            }
        });
    }
    let results = timeout(length + PATIENCE, tasks.join_all()).await?;
    let seconds = begin.elapsed().as_secs_f64();
    let latencies = results.into_iter().collect::<Result<Vec<_>>>()?.concat();
    Ok(Load {
        per_second: latencies.len() as f64 / seconds,
        latencies,
    })
}

/// Kills the leader, and returns the time until another node acknowledges a write.
pub async fn failover(group: &mut Group) -> Result<Duration> {
    let leader = group.leader().await?;
    group.kill(leader)?;
    let killed = Instant::now();
    let mut probes = JoinSet::new();
    // New writes all the time: one that was forwarded to the dead leader may wait for seconds.
    while killed.elapsed() < PATIENCE {
        sleep(PROBE_INTERVAL).await;
        let mut client = group.connect((leader + 1) % NODES).await?;
        probes.spawn(timeout(Duration::from_millis(500), async move {
            client.put(0).await.map(|()| killed.elapsed())
        }));
        while let Some(probe) = probes.try_join_next() {
            if let Ok(Ok(pause)) = probe? {
                return Ok(pause);
            }
        }
    }
    Err("no write was acknowledged after the leader's death".into())
}
