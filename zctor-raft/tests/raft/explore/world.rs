//! The nodes of a run: replicas with clients beside them, and one node with clients alone.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, Weak};

use futures_util::future::{join, join_all};
use zctor::sim::{SimNode, SimSystem};
use zctor_cluster::Cluster;
use zctor_cluster::link::Simulated;
use zctor_raft::{Config, Replica, ReplicaError, Role, Status, Storage, StorageError};

use super::clients::History;
use super::faults::Fault;
use super::invariants::Invariants;
use super::operator::change_members;
use super::registers::{Applied, Registers, State, Step};
use super::sickness::sicken_a_minority;
use super::{ELECTION, MS, generator};

const NAMES: [&str; 6] = ["a", "b", "c", "d", "e", "f"];
const GROUP: &str = "registers";

#[derive(Clone, Copy)]
pub struct Plan {
    pub voters: usize,
    /// Faults that end by themselves. Without any, a minority is sick until commands have committed.
    pub faults: &'static [Fault],
    /// The number of changes of the members.
    pub changes: usize,
}

impl Plan {
    /// Runs the plan with all checks, and returns the states that the replicas went through.
    pub async fn run(self, system: SimSystem) -> Applied {
        let (mut applied, mut invariants) = (Applied::new(), Invariants::default());
        let world = World::start(&system, self);
        let mut script = pin!(self.script(&world));
        let mut checked = BTreeMap::new();
        let last = loop {
            let end = system.timeout(10 * MS, &mut script).await;
            for (status, storage) in world.statuses() {
                invariants.check_leader(&status);
                let progress = (status.term, status.role, status.last_index, status.applied);
                if checked.insert(status.node.clone(), progress) != Some(progress) {
                    invariants.check_log(&status, &storage);
                }
            }
            applied.check();
            if let Ok(last) = end {
                break last;
            }
            assert!(
                system.elapsed() < 100 * ELECTION,
                "the group does not recover: {:?}",
                world.statuses()
            );
        };
        assert!(
            last.iter()
                .all(|step| applied.0[step.number] == *step && *step == last[0]),
            "the last states differ: {last:?}"
        );
        world.history.check(&applied);
        invariants.assert_observed();
        applied
    }

    /// Injects the faults, waits for the group to recover, and returns the state of each voter.
    async fn script(self, world: &World) -> Vec<Step> {
        let mut random = generator(&world.system);
        let changes = change_members(world, self.changes, random.fork());
        let faults = async {
            if self.faults.is_empty() {
                sicken_a_minority(world, random.fork()).await;
            } else {
                let count = random.usize(3..=8);
                let inject = |_| {
                    random
                        .choice(self.faults)
                        .unwrap()
                        .inject(world, random.fork())
                };
                join_all((0..count).map(inject)).await;
            }
            // A replica may stop a little after the error of its disk.
            world.system.sleep(ELECTION).await;
            world.revive();
        };
        let ((), voters) = join(faults, changes).await;
        world.is_working.store(false, Relaxed);
        loop {
            world.system.sleep(ELECTION / 6).await;
            world.revive();
            let Some(index) = world.settled_at(&voters) else {
                continue;
            };
            let mut last = Vec::new();
            for node in &voters {
                let handle = world.replica(node).unwrap().handle();
                last.push(
                    node.spawn(async move { handle.latest().await.unwrap() })
                        .await
                        .unwrap(),
                );
            }
            if world.settled_at(&voters) == Some(index) {
                return last;
            }
        }
    }
}

type Running = BTreeMap<String, (Weak<Replica<Registers>>, Storage)>;

#[derive(Clone)]
pub struct World {
    pub system: SimSystem,
    pub founders: &'static [&'static str],
    /// The first voters, and a spare node if the members change.
    pub servers: Vec<SimNode>,
    outsider: SimNode,
    /// The seed of the settings, which all nodes share.
    settings: u64,
    running: Arc<Mutex<Running>>,
    pub history: History,
    is_working: Arc<AtomicBool>,
    /// A token to which each process has a weak reference until its clients are done.
    clients: Arc<()>,
}

impl World {
    fn start(system: &SimSystem, plan: Plan) -> World {
        let mut random = generator(system);
        let names = &NAMES[..plan.voters + plan.changes.min(1)];
        let world = World {
            system: system.clone(),
            founders: &NAMES[..plan.voters],
            servers: names.iter().map(|name| system.node(name)).collect(),
            outsider: system.node("x"),
            settings: random.u64(..),
            running: Arc::default(),
            history: History::new(system),
            is_working: Arc::new(AtomicBool::new(true)),
            clients: Arc::default(),
        };
        // With equal delays many things happen at one instant, in an order that the schedule picks.
        let delays = [(0, 0), (1, 1), (0, 5), (2, 15)].map(|(least, most)| least * MS..=most * MS);
        let (link, disk) = (
            random.choice(&delays).unwrap(),
            random.choice(&delays).unwrap(),
        );
        for node in world.servers.iter().chain([&world.outsider]) {
            for other in world.others(node) {
                node.route_to(&other).set_delay(link.clone());
            }
            node.disk().set_sync_delay(disk.clone());
            world.boot(node);
        }
        world
    }

    fn boot(&self, node: &SimNode) {
        let (world, node, token) = (self.clone(), node.clone(), Arc::downgrade(&self.clients));
        node.clone().spawn(async move {
            let mut settings = fastrand::Rng::with_seed(world.settings);
            let config = zctor_cluster::Config::new(node.name(), Simulated::new(&node))
                .seeds(world.servers.iter().map(SimNode::name))
                .failure_timeout(ELECTION * settings.choice([3, 10]).unwrap())
                .join_timeout(100 * ELECTION);
            let cluster = Cluster::join(&node.system(), config).await.unwrap();
            // Readers have their own handles, so that no stuck command delays them.
            let clients = join_all([true, false].map(|writes| {
                let handle = Registers::connect(&cluster, GROUP);
                world
                    .history
                    .client(&node, handle, writes, || world.is_working.load(Relaxed))
            }));
            let clients = async {
                clients.await;
                drop(token);
            };
            let replica = async {
                if node.name() == world.outsider.name() {
                    return;
                }
                match world.serve(&node, &cluster, settings).await {
                    Ok(()) => {}
                    Err(ReplicaError::Storage(
                        StorageError::Io { .. } | StorageError::Full { .. },
                    )) => node.crash(),
                    Err(other) => panic!("the replica on {} has failed: {other}", node.name()),
                }
            };
            join(clients, replica).await;
            std::future::pending::<()>().await;
        });
    }

    async fn serve(
        &self,
        node: &SimNode,
        cluster: &Cluster,
        mut settings: fastrand::Rng,
    ) -> Result<(), ReplicaError> {
        let storage = Storage::simulated(node);
        let config = match self.founders.contains(&node.name()) {
            true => Config::new(self.founders, storage.clone()),
            false => Config::join(storage.clone()),
        };
        let config = config
            .heartbeat(ELECTION / 5)
            .election_timeout(ELECTION)
            .snapshot_after_bytes(settings.choice([400, 2000, 1 << 20]).unwrap())
            .snapshot_after(ELECTION * settings.choice([3, 100]).unwrap())
            .keep_entries(settings.choice([0, 2, 20]).unwrap())
            .snapshot_part(settings.choice([64, 4096]).unwrap());
        let replica =
            Arc::new(Registers::replicate(cluster, GROUP, config, State::default()).await?);
        self.running
            .lock()
            .unwrap()
            .insert(node.name().into(), (Arc::downgrade(&replica), storage));
        replica.stopped().await
    }

    /// Starts the nodes that are down.
    pub fn revive(&self) {
        for node in self.servers.iter().filter(|node| !node.is_alive()) {
            node.restart();
            self.boot(node);
        }
    }

    /// Restarts a node with an empty disk.
    pub fn wipe(&self, node: &SimNode) {
        node.restart();
        let disk = node.disk();
        disk.heal();
        for file in disk.files() {
            disk.remove(&file).unwrap();
        }
        disk.sync_now().unwrap();
        self.boot(node);
    }

    pub fn others(&self, node: &SimNode) -> Vec<SimNode> {
        let all = self.servers.iter().chain([&self.outsider]);
        all.filter(|other| other.name() != node.name())
            .cloned()
            .collect()
    }

    pub fn replica(&self, node: &SimNode) -> Option<Arc<Replica<Registers>>> {
        self.running.lock().unwrap().get(node.name())?.0.upgrade()
    }

    pub fn statuses(&self) -> Vec<(Status, Storage)> {
        let running = self.running.lock().unwrap();
        running
            .values()
            .filter_map(|(replica, storage)| Some((replica.upgrade()?.status(), storage.clone())))
            .collect()
    }

    /// Returns the latest term that has a running leader, and its node.
    pub fn leader(&self) -> Option<(u64, SimNode)> {
        let statuses = self.statuses().into_iter().map(|(status, _)| status);
        let leader = statuses
            .filter(|status| status.role == Role::Leader)
            .max_by_key(|status| status.term)?;
        Some((leader.term, self.system.node(&leader.node)))
    }

    /// Returns the end of the log, if all clients are done, and `voters` have applied all of it.
    fn settled_at(&self, voters: &[SimNode]) -> Option<u64> {
        let mut names: Vec<_> = voters.iter().map(SimNode::name).collect();
        names.sort_unstable();
        let end = self.replica(&self.leader()?.1)?.status().last_index;
        let has_settled = |node| {
            let status = self.replica(node).map(|replica| replica.status());
            status.is_some_and(|it| {
                it.applied == end && it.voters == names && it.role != Role::Outside
            })
        };
        (Arc::weak_count(&self.clients) == 0 && voters.iter().all(has_settled)).then_some(end)
    }
}
