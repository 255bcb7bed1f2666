//! Leases, names and singletons in a simulation: a, b and c have replicas, x and y have none.

mod faults;
mod leases;
mod singletons;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor::prelude::*;
use zctor::sim::{Sim, SimNode};
use zctor_cluster::Cluster;
use zctor_cluster::link::Simulated;
use zctor_raft::coordination::{Coordinator, Leases, Singleton};
use zctor_raft::{Config, Replica, Role, Storage};

const SECOND: Duration = Duration::from_secs(1);
const DURATION: Duration = Duration::from_secs(4);
const VOTERS: [&str; 3] = ["a", "b", "c"];
const NODES: [&str; 5] = ["a", "b", "c", "x", "y"];

#[actor(remote)]
enum Worker {
    #[reply(u64)]
    Token,
    Hang,
    Fail,
    Follow(WorkerHandle),
}

#[derive(Debug, Default)]
struct History {
    /// The node of each instance that exists, by token.
    running: BTreeMap<u64, &'static str>,
    /// The tokens of those whose `on_stop` has run.
    stopped: Vec<u64>,
    starts: usize,
    frozen: Option<&'static str>,
}

struct Instance(u64, Arc<Mutex<History>>);

#[handlers]
impl WorkerActor for Instance {
    fn token(&self) -> u64 {
        self.0
    }

    async fn hang(&mut self) {
        std::future::pending::<()>().await;
    }

    fn fail(&mut self, ctx: &mut Context<Worker>) {
        ctx.fail(Failure::msg("on purpose"));
    }

    fn follow(&mut self, other: WorkerHandle, ctx: &mut Context<Worker>) {
        ctx.link(&other);
    }

    fn on_stop(&mut self) {
        self.1.lock().unwrap().stopped.push(self.0);
    }
}

impl Drop for Instance {
    fn drop(&mut self) {
        self.1.lock().unwrap().running.remove(&self.0);
    }
}

struct World {
    at: BTreeMap<&'static str, Coordinator>,
    clusters: BTreeMap<&'static str, Cluster>,
    replicas: BTreeMap<&'static str, Replica<Leases>>,
    storages: BTreeMap<&'static str, Storage>,
    history: Arc<Mutex<History>>,
    sim: Sim,
}

impl World {
    fn new(seed: u64) -> World {
        let mut world = World {
            at: BTreeMap::new(),
            clusters: BTreeMap::new(),
            replicas: BTreeMap::new(),
            storages: VOTERS.map(|it| (it, Storage::memory())).into(),
            history: Arc::default(),
            sim: Sim::builder(seed).time_limit(SECOND * 300).quiet().build(),
        };
        let history = Arc::clone(&world.history);
        world.sim.system().always("one instance", move || {
            let history = history.lock().unwrap();
            history
                .running
                .values()
                .filter(|it| Some(**it) != history.frozen)
                .count()
                <= 1
        });
        NODES.into_iter().for_each(|it| world.start(it));
        world.leader();
        world
    }

    fn node(&self, node: &str) -> SimNode {
        self.sim.system().node(node)
    }

    fn start(&mut self, node: &'static str) {
        let machine = self.node(node);
        let mut config = zctor_cluster::Config::new(node, Simulated::new(&machine));
        for seed in self.at.keys().filter(|it| **it != node) {
            config = config.seed(*seed);
        }
        let cluster = Cluster::join(&machine.system(), config).wait().unwrap();
        if let Some(storage) = self.storages.get(node) {
            let config = Config::new(VOTERS, storage.clone()).heartbeat(SECOND / 4);
            let config = config.snapshot_after_bytes(4000).keep_entries(4);
            let replica = Coordinator::replicate(&cluster, "locks", config);
            self.replicas.insert(node, replica.wait().unwrap());
        }
        self.at
            .insert(node, Coordinator::connect(&cluster, "locks"));
        self.clusters.insert(node, cluster);
    }

    fn crash(&mut self, node: &str) {
        self.node(node).crash();
        self.replicas.remove(node);
        self.history
            .lock()
            .unwrap()
            .running
            .retain(|_, it| *it != node);
    }

    fn cut_off(&self, node: &str) {
        self.sim.system().partition([&self.node(node)]);
    }

    #[track_caller]
    fn until<T>(&self, find: impl Fn() -> Option<T>) -> T {
        for _ in 0..1200 {
            match find() {
                Some(found) => return found,
                None => self.sim.advance(SECOND / 20),
            }
        }
        panic!("no progress: {:?} {:#?}", self.history, self.replicas);
    }

    fn leader(&self) -> &'static str {
        let leads = |it: &&str| self.replicas[it].status().role == Role::Leader;
        self.until(|| self.replicas.keys().copied().find(leads))
    }

    fn candidate(&self, node: &'static str) -> Singleton<Worker> {
        let shared = Arc::clone(&self.history);
        let spawn = move |system: &System, token| {
            shared.lock().unwrap().running.insert(token, node);
            shared.lock().unwrap().starts += 1;
            Worker::spawn(system, Instance(token, Arc::clone(&shared)))
        };
        self.at[node].singleton("worker", DURATION, spawn).unwrap()
    }

    /// Waits for an instance with a token above `token`.
    #[track_caller]
    fn instance_after(&self, token: u64) -> (u64, &'static str) {
        self.until(|| {
            let history = self.history.lock().unwrap();
            history
                .running
                .range(token + 1..)
                .next()
                .map(|(token, node)| (*token, *node))
        })
    }
}
