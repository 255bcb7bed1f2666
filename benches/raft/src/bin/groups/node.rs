//! One node. It prints its address, then a line when all its groups work, and then its counts for
//! each line of its input.

use std::io;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use zctor::Metrics;
use zctor::prelude::*;
use zctor_cluster::Cluster;
use zctor_cluster::link::Direct;
use zctor_raft::{Config, Storage};

use crate::{NODES, Options};

#[actor(replicated)]
enum Counter {
    #[reply(u64)]
    Add,
}

#[derive(Serialize, Deserialize)]
struct CounterState(u64);

#[handlers]
impl CounterActor for CounterState {
    fn add(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }
}

pub fn run(name: &str, options: &Options) -> crate::Result<()> {
    let deadline = Instant::now() + Duration::from_secs(options.patience);
    let system = System::builder()
        .metrics(Metrics::Sampled)
        .quiet()
        .build()?;
    let config = zctor_cluster::Config::new(name, Direct::new("127.0.0.1:0"));
    let cluster = Cluster::join(&system, config.seeds(options.seed.clone())).wait()?;
    println!("{}", cluster.address());

    let (folder, groups) = (options.data.clone().unwrap_or_default(), options.groups[0]);
    let timeout = Duration::from_millis(options.election_timeout);
    let late = |step: &str, done: usize| {
        let patience = options.patience;
        format!("after {patience} s, only {done} of {groups} groups on {name} have {step}")
    };
    let mut replicas = Vec::new();
    for group in (0..groups).map(|it| format!("group-{it}")) {
        if Instant::now() > deadline {
            return Err(late("started", replicas.len()).into());
        }
        let config = Config::new(NODES, Storage::directory(folder.join(&group)))
            .election_timeout(timeout)
            .heartbeat(timeout / 10);
        replicas.push(Counter::replicate(&cluster, &group, config, CounterState(0)).wait()?);
    }
    let left = deadline.saturating_duration_since(Instant::now());
    let asks = replicas
        .iter()
        .map(|it| it.handle().add().timeout(left).send());
    let asks: Vec<_> = asks.collect();
    let committed = asks.into_iter().filter_map(|it| it.wait().ok()).count();
    if committed < replicas.len() {
        return Err(late("committed a command", committed).into());
    }
    println!("ready");

    for _ in io::stdin().lines().map_while(Result::ok) {
        // The only actors are the endpoints of the replicas.
        let requests = system.metrics().map_or(0, |it| it.handled());
        let terms: u64 = replicas.iter().map(|it| it.status().term).sum();
        println!("{requests} {terms}");
    }
    Ok(())
}
