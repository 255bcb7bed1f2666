//! [`Fleet`]: simulated nodes that share a database.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use zctor::System;
use zctor::sim::{Sim, SimNode, SimSystem};
use zctor_cluster::link::Simulated;
use zctor_cluster::{Cluster, Config};
use zctor_durable::DurableBuilder;
use zctor_durable::prelude::*;
use zctor_durable::sim::Database;
use zctor_health::collect;

use crate::health::sample;
use crate::notebook::{Notebook, NotebookState, Step, World, run};
use crate::support::rounds;
use crate::{MINUTE, MS, SECOND};

pub const SHARDS: u32 = 256;
/// The default of a cluster.
pub const FAILURE_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone)]
pub struct Fleet {
    pub sim: SimSystem,
    pub database: Database,
    pub failure_timeout: Duration,
}

/// A process that has started `Notebook`.
#[derive(Clone)]
pub struct Host {
    pub node: SimNode,
    pub store: Store,
    pub notebooks: Durable<Notebook>,
    /// Only the handlers of this process write to it.
    pub world: Arc<World>,
}

impl Fleet {
    pub fn new(sim: SimSystem) -> Fleet {
        Fleet {
            sim,
            database: Database::new(),
            failure_timeout: FAILURE_TIMEOUT,
        }
    }

    /// Starts a cluster without seeds on a node. A node whose process has ended is restarted.
    pub async fn cluster(&self, name: &str) -> Cluster {
        let node = self.sim.node(name);
        if !node.is_alive() {
            node.restart();
        }
        let config = Config::new(name, Simulated::new(&node)).failure_timeout(self.failure_timeout);
        Cluster::join(&node.system(), config).await.unwrap()
    }

    pub async fn join(&self, name: &str) -> Store {
        self.database.join(&self.cluster(name).await).await.unwrap()
    }

    pub async fn host(&self, name: &str) -> Host {
        self.host_with(name, |builder| builder).await
    }

    pub async fn host_with(
        &self,
        name: &str,
        set: fn(DurableBuilder<Notebook>) -> DurableBuilder<Notebook>,
    ) -> Host {
        let (store, world) = (self.join(name).await, Arc::<World>::default());
        let builder = set(Notebook::durable_builder().resource(Arc::clone(&world)));
        let notebooks = builder.build(&store, |_| NotebookState::default());
        Host {
            notebooks: notebooks.await.unwrap(),
            node: self.sim.node(name),
            store,
            world,
        }
    }

    /// Starts hosts, and waits until they have equal shares.
    pub async fn hosts<const N: usize>(&self, names: [&str; N]) -> [Host; N] {
        let mut hosts = Vec::new();
        for name in names {
            hosts.push(self.host(name).await);
        }
        self.until_even("Notebook", &names).await;
        std::array::from_fn(|index| hosts[index].clone())
    }

    pub async fn caller(&self, name: &str) -> Durable<Notebook> {
        let store = self.join(name).await;
        Notebook::durable_client(&store).await.unwrap()
    }

    pub fn system(&self, name: &str) -> System {
        self.sim.node(name).system()
    }

    pub async fn shut_down(&self, name: &str) {
        self.system(name).shutdown().await.unwrap();
    }

    pub async fn sleep(&self, duration: Duration) {
        self.sim.sleep(duration).await;
    }

    /// Waits until `holds` returns true, and panics after `limit`.
    pub async fn until(&self, what: &str, limit: Duration, mut holds: impl FnMut() -> bool) {
        let end = self.sim.elapsed() + limit;
        while !holds() {
            assert!(self.sim.elapsed() < end, "not within {limit:?}: {what}");
            self.sleep(100 * MS).await;
        }
    }

    /// Returns the value of the series `zctor_durable_{series}` on a node.
    pub fn series(&self, name: &str, series: &str) -> u32 {
        let report = collect(&self.system(name));
        sample(&report, &format!("zctor_durable_{series}")) as u32
    }

    /// Returns how many shards of a kind each of these nodes says it has.
    pub fn shards(&self, kind: &str, names: &[&str]) -> Vec<u32> {
        let shards = |name: &&str| {
            let samples = collect(&self.system(name)).samples.into_iter();
            let ours = samples.filter(|sample| {
                sample.series.name == "zctor_durable_shards" && sample.labels[0].1 == kind
            });
            ours.map(|sample| sample.value as u32).sum()
        };
        names.iter().map(shards).collect()
    }

    /// Waits until these nodes have all shards of a kind, in shares that differ by one at most.
    pub async fn until_even(&self, kind: &str, names: &[&str]) {
        let (end, least) = (self.sim.elapsed() + MINUTE, SHARDS / names.len() as u32);
        loop {
            let shards = self.shards(kind, names);
            let is_fair = |share: &u32| (least..=least + 1).contains(share);
            if shards.iter().sum::<u32>() == SHARDS && shards.iter().all(is_fair) {
                return;
            }
            assert!(
                self.sim.elapsed() < end,
                "the shards stay uneven: {names:?} have {shards:?}"
            );
            self.sleep(300 * MS).await;
        }
    }

    /// Returns the text and detail of each problem that the check `store_shards` finds on a node.
    pub fn shard_problems(&self, name: &str) -> Vec<String> {
        let problems = collect(&self.system(name)).problems.into_iter();
        let ours = problems.filter(|(check, _)| check.id == "store_shards");
        ours.map(|(_, problem)| format!("{problem:?}")).collect()
    }

    /// Returns false if the store fails the node's `/readyz`.
    pub fn is_ready(&self, name: &str) -> bool {
        !collect(&self.system(name)).is_starting
    }

    /// Silences both routes between two nodes.
    pub fn separate(&self, one: &str, other: &str) {
        let (one, other) = (self.sim.node(one), self.sim.node(other));
        one.route_to(&other).silence();
        other.route_to(&one).silence();
    }

    /// Runs a future, and returns its result with the simulated time that it took.
    pub async fn timed<T>(&self, future: impl IntoFuture<Output = T>) -> (T, Duration) {
        let begun = self.sim.elapsed();
        (future.await, self.sim.elapsed() - begun)
    }

    /// Waits for up to a second, so that seeds meet the heartbeats at different points.
    pub async fn dawdle(&self) {
        let millis = self.sim.random() % 1_000;
        self.sleep(millis as u32 * MS).await;
    }
}

impl Host {
    /// Returns keys whose handlers run in this process.
    pub async fn keys<const N: usize>(&self) -> [String; N] {
        let mut keys = Vec::new();
        for number in 0..1_000 {
            let key = format!("key-{number}");
            self.world.take();
            run(&self.notebooks, &key, &[Step::NoteId]).await;
            if !self.world.take().is_empty() {
                keys.push(key);
            }
            if keys.len() == N {
                break;
            }
        }
        keys.try_into().expect("the host has shards")
    }
}

type Test<'a> = &'a dyn Fn(Fleet) -> Pin<Box<dyn Future<Output = ()> + 'a>>;

fn run_seed(seed: u64, test: Test<'_>) {
    println!("seed {seed}");
    let sim = Sim::builder(seed).quiet().time_limit(600 * SECOND).build();
    let result = sim.run(|sim| test(Fleet::new(sim)));
    result.unwrap_or_else(|error| panic!("{error}"));
}

/// Runs a test with a few seeds, on a database whose calls take up to 4 ms.
pub fn on_fleet(test: impl AsyncFn(Fleet)) {
    on_fleets(3, test);
}

/// Like [`on_fleet`], with so many seeds in a long run.
pub fn on_fleets(seeds: u64, test: impl AsyncFn(Fleet)) {
    for seed in 0..rounds(seeds) {
        run_seed(seed, &|fleet| {
            // The lowest rate only delays.
            fleet.database.set_fault_rate(1e-12);
            Box::pin(test(fleet))
        });
    }
}

/// Runs an expensive test once, on a database without delays.
pub fn on_fleet_once(test: impl AsyncFn(Fleet)) {
    run_seed(0, &|fleet| Box::pin(test(fleet)));
}
