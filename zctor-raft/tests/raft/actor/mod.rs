//! Handlers, handles, states and versions of a replicated actor, on three simulated nodes.

mod buffered;
mod errors;
mod handlers;
mod handles;
mod replica_errors;
mod states;
mod versions;
mod vocabulary;

use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor::sim::{Sim, SimNode};
use zctor_cluster::Cluster;
use zctor_cluster::link::Simulated;
use zctor_raft::{Config, Halt, Pending, Replica, ReplicaError, Replicated, Role, Storage};

const NAMES: [&str; 3] = ["a", "b", "c"];

#[actor(replicated, double)]
enum Journal {
    Note(u32),
    #[reply(usize, error = String)]
    Unique(u32),
    #[reply(())]
    Parse(String),
    #[reply((SystemTime, u64))]
    Draw,
    #[reply(u32)]
    Remove(usize),
    Introduce(JournalHandle),
    #[reply(String)]
    Pad(usize),
    #[query]
    #[reply(u32)]
    At(usize),
    #[query]
    #[reply(Vec<u32>)]
    Notes,
    #[query(stale)]
    #[reply(Pages)]
    Local,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Pages {
    notes: Vec<u32>,
    draws: Vec<(SystemTime, u64)>,
}

#[handlers]
impl JournalActor for Pages {
    fn note(&mut self, value: u32) {
        self.notes.push(value);
    }

    fn unique(&mut self, value: u32) -> Result<usize, String> {
        if self.notes.contains(&value) {
            return Err(format!("{value} is taken"));
        }
        self.notes.push(value);
        Ok(self.notes.len())
    }

    fn parse(&mut self, value: String) -> Result<(), Failure> {
        self.notes.push(value.parse()?);
        Ok(())
    }

    fn draw(&mut self, ctx: &mut Context<Journal>) -> (SystemTime, u64) {
        let draw = (ctx.time(), ctx.random());
        self.draws.push(draw);
        draw
    }

    fn remove(&mut self, value: usize) -> u32 {
        self.notes.remove(value)
    }

    fn introduce(&mut self, _: JournalHandle) {}

    fn pad(&self, value: usize) -> String {
        " ".repeat(value)
    }

    fn at(&self, value: usize) -> u32 {
        self.notes[value]
    }

    fn notes(&self) -> Vec<u32> {
        self.notes.clone()
    }

    fn local(&self) -> Pages {
        self.clone()
    }
}

struct World {
    nodes: [SimNode; 3],
    clusters: [Cluster; 3],
    storages: [Storage; 3],
    sim: Sim,
}

impl World {
    fn new() -> World {
        World::with_limits([16 << 20; 3])
    }

    /// Returns nodes with these message limits.
    fn with_limits(limits: [usize; 3]) -> World {
        let mut limits = limits.into_iter();
        let sim = Sim::builder(1)
            .quiet()
            .time_limit(Duration::from_secs(300))
            .build();
        let nodes = NAMES.map(|name| sim.system().node(name));
        let clusters = nodes.each_ref().map(|node| {
            let config = zctor_cluster::Config::new(node.name(), Simulated::new(node));
            let config = config.message_limit(limits.next().unwrap());
            let config = if node.name() == "a" {
                config
            } else {
                config.seed("a")
            };
            sim.block_on(Cluster::join(&node.system(), config))
                .unwrap()
                .unwrap()
        });
        World {
            nodes,
            clusters,
            storages: NAMES.map(|_| Storage::memory()),
            sim,
        }
    }

    fn run<F: IntoFuture>(&self, future: F) -> F::Output {
        self.sim.block_on(future.into_future()).unwrap()
    }

    /// Starts a replica on a node, as one of the first `voters` nodes.
    fn start<P: Replicated, S>(
        &self,
        (node, voters): (usize, usize),
        replicate: fn(&Cluster, &str, Config, S) -> Pending<Replica<P>>,
        state: S,
    ) -> Result<Replica<P>, ReplicaError> {
        let config = Config::new(NAMES.into_iter().take(voters), self.storages[node].clone());
        self.run(replicate(&self.clusters[node], "main", config, state))
    }

    /// Returns three replicas, of which the first leads.
    fn journals(&self) -> [Replica<Journal>; 3] {
        let start = |node| self.start((node, 3), Journal::replicate_checked, Pages::default());
        let replicas = [0, 1, 2].map(|node| start(node).unwrap());
        self.lead(&replicas[0]);
        replicas
    }

    fn lead<P: Replicated>(&self, replica: &Replica<P>) {
        self.run(replica.transfer_leadership(&replica.status().node))
            .unwrap();
        self.settle();
        assert_eq!(replica.status().role, Role::Leader);
    }

    fn settle(&self) {
        self.sim.advance(Duration::from_secs(1));
    }

    fn halt_of<P: Replicated>(&self, replica: &Replica<P>) -> Halt {
        match self.run(replica.stopped()) {
            Err(ReplicaError::Halted(halt)) => halt,
            other => panic!("{other:?}"),
        }
    }
}

/// The place of the only voter of a group.
const ALONE: (usize, usize) = (0, 1);

#[track_caller]
fn assert_says(error: &impl ToString, part: &str) {
    let text = error.to_string();
    assert!(text.contains(part), "{text}");
}
