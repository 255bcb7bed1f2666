//! A simulated group that a test drives from outside, with `.wait()`.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor::sim::{Sim, SimNode};
use zctor_cluster::Cluster;
use zctor_cluster::link::Simulated;
use zctor_raft::{Config, Replica, ReplicaError, Role, Status, Storage};

pub const SECOND: Duration = Duration::from_secs(1);
pub const ABC: [&str; 3] = ["a", "b", "c"];

#[actor(replicated)]
pub enum Journal {
    /// Returns the number of lines.
    #[reply(usize)]
    Write(String),
    #[query]
    #[reply(usize)]
    Count,
    #[query(stale)]
    #[reply(usize)]
    Guess,
}

#[derive(Default, Serialize, Deserialize)]
pub struct Lines {
    pub lines: Vec<String>,
    /// Shows whether the state was dropped.
    #[serde(skip)]
    pub _alive: Arc<()>,
}

#[handlers]
impl JournalActor for Lines {
    fn write(&mut self, value: String) -> usize {
        self.lines.push(value);
        self.lines.len()
    }

    fn count(&self) -> usize {
        self.lines.len()
    }

    fn guess(&self) -> usize {
        self.lines.len()
    }
}

pub struct World {
    replicas: BTreeMap<String, Replica<Journal>>,
    clusters: BTreeMap<String, Cluster>,
    configs: BTreeMap<String, Config>,
    /// On a node without a replica, which is the seed of the others.
    pub client: JournalHandle,
    pub sim: Sim,
}

pub fn simulate(scenario: fn(&mut World) -> zctor::Result<()>) {
    let is_long = std::env::var_os("ZCTOR_LONG_TESTS").is_some();
    for seed in 0..if is_long { 3 } else { 1 } {
        println!("seed {seed}");
        scenario(&mut World::new(seed)).unwrap();
    }
}

fn join(sim: &Sim, node: &str) -> Cluster {
    let machine = sim.system().node(node);
    let config = zctor_cluster::Config::new(node, Simulated::new(&machine));
    let config = config.seed("client").message_limit(64 << 10);
    Cluster::join(&machine.system(), config).wait().unwrap()
}

impl World {
    pub fn new(seed: u64) -> World {
        let sim = Sim::builder(seed).time_limit(SECOND * 300).quiet().build();
        World {
            replicas: BTreeMap::new(),
            clusters: BTreeMap::new(),
            configs: BTreeMap::new(),
            client: Journal::connect(&join(&sim, "client"), "journal"),
            sim,
        }
    }

    pub fn machine(&self, node: &str) -> SimNode {
        self.sim.system().node(node)
    }

    pub fn cluster(&mut self, node: &str) -> Cluster {
        let entry = self.clusters.entry(node.to_owned());
        entry.or_insert_with(|| join(&self.sim, node)).clone()
    }

    pub fn start(&mut self, node: &str, config: Config) -> Result<(), ReplicaError> {
        self.start_with(node, config, &[])
    }

    pub fn start_with(
        &mut self,
        node: &str,
        config: Config,
        lines: &[&str],
    ) -> Result<(), ReplicaError> {
        let lines = lines.iter().map(|it| (*it).to_owned()).collect();
        let replica = Journal::replicate(
            &self.cluster(node),
            "journal",
            config.clone(),
            Lines {
                lines,
                ..Lines::default()
            },
        );
        self.replicas.insert(node.to_owned(), replica.wait()?);
        self.configs.insert(node.to_owned(), config);
        Ok(())
    }

    /// Starts a, b and c in memory, and returns the leader.
    pub fn found(&mut self) -> String {
        self.found_with(|_| Config::new(ABC, Storage::memory()))
    }

    pub fn found_with(&mut self, config: fn(&SimNode) -> Config) -> String {
        for node in ABC {
            self.start(node, config(&self.machine(node))).unwrap();
        }
        // The followers learn the voters from the leader's snapshot.
        for node in ABC {
            self.until(node, |it| !it.voters.is_empty());
        }
        self.leader()
    }

    pub fn config(&self, node: &str) -> Config {
        self.configs[node].clone()
    }

    pub fn crash(&mut self, node: &str) {
        self.machine(node).crash();
        self.replicas.remove(node);
        self.clusters.remove(node);
    }

    pub fn restart(&mut self, node: &str) -> Result<(), ReplicaError> {
        self.machine(node).restart();
        self.start(node, self.config(node))
    }

    pub fn at(&self, node: &str) -> &Replica<Journal> {
        &self.replicas[node]
    }

    pub fn leader(&self) -> String {
        let find = || {
            let all = self.replicas.values().map(Replica::status);
            all.filter(|it| it.role == Role::Leader)
                .max_by_key(|it| it.term)
        };
        self.pass_until(|| find().is_some());
        find().unwrap().node
    }

    #[track_caller]
    pub fn until(&self, node: &str, holds: impl Fn(Status) -> bool) {
        self.pass_until(|| holds(self.at(node).status()));
    }

    #[track_caller]
    pub fn until_warned(&self, node: &str, text: &str) {
        self.until(node, |it| it.warnings.iter().any(|it| it.contains(text)));
    }

    /// Waits until a replica has all that the leader has, and returns its own count.
    #[track_caller]
    pub fn count_on(&self, node: &str) -> usize {
        let last = self.at(&self.leader()).status().last_index;
        self.until(node, |it| it.applied >= last);
        self.at(node).handle().guess().wait().unwrap()
    }

    #[track_caller]
    fn pass_until(&self, holds: impl Fn() -> bool) {
        let limit = self.sim.elapsed() + SECOND * 30;
        while !holds() {
            assert!(self.sim.elapsed() < limit, "{:#?}", self.replicas);
            self.sim.advance(SECOND / 100);
        }
    }

    pub fn write(&self) -> usize {
        self.client.write("x".repeat(5000)).wait().unwrap()
    }

    /// Runs `work` while the client writes, each line exactly once. Returns the number of lines.
    pub fn under_load(&mut self, work: impl FnOnce(&mut World) -> zctor::Result<()>) -> usize {
        let is_over = Arc::new(AtomicBool::new(false));
        let (client, over) = (self.client.clone(), Arc::clone(&is_over));
        let (system, mut count) = (self.machine("client").system(), self.write());
        let (done, result) = tokio::sync::oneshot::channel();
        system.clone().spawn(async move {
            while !over.load(SeqCst) {
                count += 1;
                assert_eq!(client.write("line".into()).await.unwrap(), count);
                system.sleep(SECOND / 50).await;
            }
            done.send(count).unwrap();
        });
        work(self).unwrap();
        is_over.store(true, SeqCst);
        self.sim.block_on(result).unwrap().unwrap()
    }
}

/// Returns the two of a, b and c that are not `node`.
pub fn others(node: &str) -> [&'static str; 2] {
    let others: Vec<_> = ABC.into_iter().filter(|it| *it != node).collect();
    others.try_into().unwrap()
}

#[track_caller]
pub fn assert_fails<T: std::fmt::Debug>(result: Result<T, ReplicaError>, text: &str) {
    let error = result.unwrap_err().to_string();
    assert!(error.contains(text), "{error}");
}
