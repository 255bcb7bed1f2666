//! The places on other nodes: a supervisor or a pool on the node "a", with its actors on "b" and "c".

use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::{BoxFuture, FutureExt};
use zctor::events::Stats;
use zctor::prelude::*;
use zctor::sim::SimSystem;
use zctor::{ActorPool, HandledBy, Spawn};
use zctor_cluster::link::Simulated;
use zctor_cluster::{Cluster, Config, Remote};

use crate::places::{Place, Where, is_given_up};
use crate::programs::{MS, State, Target};

pub const HOME: &str = "a";
const HOSTS: [&str; 2] = ["b", "c"];

/// An event of a node. Each ends with the node in the cluster again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Incident {
    /// It shuts down in order.
    Update,
    /// Like `Update`, but the new release cannot spawn the actor. Only "c" gets such a release.
    BadUpdate,
    Death,
    /// It is cut off for 8 s, which is longer than the failure timeout.
    Isolation,
    /// The pool spreads its workers again.
    Rebalance,
}

impl Incident {
    pub fn loses_node(self) -> bool {
        matches!(self, Incident::Death | Incident::Isolation)
    }
}

#[supervisor]
enum Parent<P: Spawn + Remote> {
    #[child]
    Away(P),
}

struct ParentState(Cluster);

impl<P: Spawn + Remote> ParentChildren<P> for ParentState {
    fn away(&mut self, _: &ParentHandle<P>) -> Child<P> {
        self.0.child_on(HOSTS[0], "subject", ())
    }
}

/// Registers the kind on a node. It is the only generic part of a host.
type Offer = fn(&Cluster, State, bool);

fn offer<P: Spawn + Remote + HandledBy<State>>(cluster: &Cluster, state: State, is_bad: bool) {
    let spawn = move |system: &System, ()| match is_bad {
        true => Err(Failure::msg("a setting is missing")),
        false => Ok(P::spawn(system, state.clone())),
    };
    (cluster.register_fallible_kind::<P, ()>("subject", spawn)).unwrap();
}

struct Hosts {
    sim: SimSystem,
    state: State,
    offer: Offer,
    /// The systems of all hosts that have run.
    systems: Mutex<Vec<System>>,
    /// One incident happens at a time.
    turn: futures_util::lock::Mutex<()>,
    /// Each incident has a clone until it has ended.
    incidents: Arc<()>,
}

pub async fn join(sim: &SimSystem, name: &str) -> Cluster {
    let node = sim.node(name);
    let config = Config::new(name, Simulated::new(&node)).seeds([HOME, name]);
    let joined = Cluster::join(&node.system(), config.leave_at_shutdown()).await;
    joined.unwrap()
}

impl Hosts {
    async fn boot(&self, name: &str, is_bad: bool) {
        let cluster = join(&self.sim, name).await;
        let (system, mut state) = (cluster.system().clone(), self.state.clone());
        state.ledger.system = system.unowned();
        state.providers = state.ledger.spawn_providers();
        (self.offer)(&cluster, state, is_bad);
        self.systems.lock().unwrap().push(system);
    }

    async fn shut_down(&self, name: &str) {
        let has_failed = self.sim.node(name).system().shutdown().await.is_err();
        self.state.ledger.entries().has_failed_shutdown |= has_failed;
    }

    async fn suffer(&self, incident: Incident, way: u8) {
        let is_bad = incident == Incident::BadUpdate;
        let name = HOSTS[if is_bad { 1 } else { usize::from(way % 2) }];
        let node = self.sim.node(name);
        if incident == Incident::Isolation {
            self.sim.partition([&node]);
            self.sim.sleep(Duration::from_secs(8)).await;
            self.sim.heal();
            // The time for the reconnect.
            return self.sim.sleep(Duration::from_secs(8)).await;
        }
        if incident != Incident::Death {
            self.shut_down(name).await;
        }
        node.kill();
        self.sim.sleep(20 * MS).await;
        node.restart();
        self.boot(name, is_bad).await;
        self.sim.sleep(20 * MS).await;
    }
}

enum Owner<P: Spawn + Remote> {
    Supervisor(ParentHandle<P>),
    Pool(ActorPool<P>),
}

struct Away<P: Spawn + Remote> {
    owner: Owner<P>,
    home: Cluster,
    hosts: Arc<Hosts>,
}

impl<P: Spawn<Handle: Target> + Remote> Away<P> {
    fn pool(&self) -> Option<&ActorPool<P>> {
        match &self.owner {
            Owner::Pool(pool) => Some(pool),
            Owner::Supervisor(_) => None,
        }
    }
}

impl<P: Spawn<Handle: Target> + Remote> Place for Away<P> {
    fn choose(&self, way: u8) -> Box<dyn Target> {
        match &self.owner {
            Owner::Pool(pool) => pool.choose(way),
            Owner::Supervisor(parent) => Box::new(parent.away()),
        }
    }

    fn workers(&self) -> Vec<Box<dyn Target>> {
        self.pool().map(Place::workers).unwrap_or_default()
    }

    fn resize(&self, size: usize) -> BoxFuture<'static, ()> {
        (self.pool()).map_or(async {}.boxed(), |pool| Place::resize(pool, size))
    }

    fn stats(&self) -> Option<Stats> {
        self.pool().is_none().then(|| self.choose(0).stats())
    }

    fn has_given_up(&self) -> bool {
        match &self.owner {
            Owner::Pool(pool) => pool.has_given_up(),
            Owner::Supervisor(parent) => is_given_up(parent.stopped().now_or_never()),
        }
    }

    fn suffer(&self, incident: Incident, way: u8) -> BoxFuture<'static, ()> {
        let (hosts, home, pool) = (self.hosts.clone(), self.home.clone(), self.pool().cloned());
        let token = Arc::clone(&hosts.incidents);
        Box::pin(async move {
            let (_token, _turn) = (token, hosts.turn.lock().await);
            match (incident, pool) {
                // It fails beside a bad release, and during the shutdown.
                (Incident::Rebalance, Some(pool)) => drop(home.rebalance(&pool).await),
                (Incident::Rebalance, None) => {}
                _ => hosts.suffer(incident, way).await,
            }
        })
    }

    fn calm(&self) -> BoxFuture<'static, ()> {
        let hosts = self.hosts.clone();
        Box::pin(async move {
            while Arc::strong_count(&hosts.incidents) > 1 {
                hosts.sim.sleep(100 * MS).await;
            }
            // A child that waits for its node tries twice a second.
            hosts.sim.sleep(600 * MS).await;
        })
    }

    fn shut_down_hosts(&self) -> BoxFuture<'static, Vec<System>> {
        let hosts = self.hosts.clone();
        Box::pin(async move {
            for name in HOSTS {
                hosts.shut_down(name).await;
            }
            std::mem::take(&mut *hosts.systems.lock().unwrap())
        })
    }
}

pub async fn start<P>(place: Where, sim: Option<SimSystem>, state: State) -> Box<dyn Place>
where
    P: Spawn<Handle: Target> + HandledBy<State> + Remote,
{
    let sim = sim.expect("nodes are simulated");
    let home = join(&sim, HOME).await;
    let hosts = Arc::new(Hosts {
        sim,
        state,
        offer: offer::<P>,
        systems: Mutex::default(),
        turn: Default::default(),
        incidents: Arc::default(),
    });
    for name in HOSTS {
        hosts.boot(name, false).await;
    }
    hosts.sim.sleep(20 * MS).await;
    let owner = if place == Where::RemotePool {
        let builder = home.pool::<P>("subject", ()).size(3);
        let pool = builder.spawn(home.system()).unwrap();
        pool.started().await.unwrap();
        Owner::Pool(pool)
    } else {
        let parent = Parent::<P>::start(home.system(), ParentState(home.clone()));
        Owner::Supervisor(parent.await.unwrap())
    };
    Box::new(Away { owner, home, hosts })
}
