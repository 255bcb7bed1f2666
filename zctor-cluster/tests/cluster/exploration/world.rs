//! Three nodes that run a program through faults, and the checks of their membership.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::sync::{Arc, Mutex};

use futures_util::future::join_all;
use zctor::prelude::*;
use zctor::sim::{SimNode, SimSystem};
use zctor_cluster::link::Simulated;
use zctor_cluster::{Cluster, ClusterEvent, Config, Node};

use super::faults::Fault;
use super::{MS, TIMEOUT, generator};

pub const NAMES: [&str; 3] = ["a", "b", "c"];

/// The events that a process has seen.
#[derive(Default)]
pub struct View {
    pub present: BTreeSet<Node>,
    pub departed: BTreeSet<Node>,
    pub lost_tells: u64,
}

#[actor]
enum Watcher {
    Changed(ClusterEvent),
}

struct Watching(Arc<Mutex<View>>);

#[handlers]
impl WatcherActor for Watching {
    fn changed(&mut self, event: ClusterEvent) {
        let mut view = self.0.lock().unwrap();
        match event {
            ClusterEvent::Joined { node, .. } => {
                assert!(
                    view.present.iter().all(|other| other.name() != node.name()),
                    "{node} joined twice"
                );
                assert!(
                    !view.departed.contains(&node),
                    "{node} came back as an old incarnation"
                );
                view.present.insert(node);
            }
            ClusterEvent::Left { node, reason, .. } => {
                assert!(view.present.remove(&node), "{node} left and had not joined");
                assert!(
                    !reason.contains("it sent"),
                    "{node} broke the protocol: {reason}"
                );
                view.departed.insert(node);
            }
            ClusterEvent::Lost { count, .. } => view.lost_tells += count,
            ClusterEvent::Problem { text, .. } => assert!(!text.contains("it sent"), "{text}"),
            other => panic!("{other}"),
        }
    }
}

/// One start of a node, once it has joined.
#[derive(Clone)]
pub struct Process {
    pub cluster: Cluster,
    pub view: Arc<Mutex<View>>,
    working: Arc<AtomicBool>,
    tasks: Arc<AtomicUsize>,
}

impl Process {
    /// Returns false once the program is to start no more work.
    pub fn is_working(&self) -> bool {
        self.working.load(Relaxed)
    }

    pub fn has_ended(&self) -> bool {
        self.cluster.system().has_ended()
    }

    /// Runs a task that must be finished at the end of the run, unless the process ends.
    pub fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let tasks = Arc::clone(&self.tasks);
        tasks.fetch_add(1, Relaxed);
        self.cluster.system().spawn(async move {
            task.await;
            tasks.fetch_sub(1, Relaxed);
        });
    }
}

#[derive(Clone)]
pub struct World {
    pub system: SimSystem,
    pub nodes: [SimNode; 3],
    seeds: &'static [&'static str],
    program: Arc<dyn Fn(&Process) + Send + Sync>,
    processes: Arc<Mutex<Vec<Process>>>,
    working: Arc<AtomicBool>,
}

impl World {
    /// Starts the nodes at the same instant. Each start of a node calls `program`.
    pub fn start(system: &SimSystem, program: impl Fn(&Process) + Send + Sync + 'static) -> World {
        let mut random = generator(system);
        let world = World {
            system: system.clone(),
            nodes: NAMES.map(|name| system.node(name)),
            seeds: random
                .choice([&NAMES[..], &NAMES[..], &["a"], &["c"]])
                .unwrap(),
            program: Arc::new(program),
            processes: Arc::default(),
            working: Arc::new(AtomicBool::new(true)),
        };
        // With equal delays many things happen at one instant, in an order that the schedule picks.
        let (least, most) = random.choice([(0, 0), (1, 1), (0, 5)]).unwrap();
        for node in &world.nodes {
            for other in world
                .nodes
                .iter()
                .filter(|other| other.name() != node.name())
            {
                node.route_to(other).set_delay(least * MS..=most * MS);
            }
            world.boot(node);
        }
        world
    }

    pub fn boot(&self, node: &SimNode) {
        let (world, system) = (self.clone(), node.system());
        let config = Config::new(node.name(), Simulated::new(node))
            .seeds(self.seeds.iter().copied())
            .failure_timeout(TIMEOUT)
            .join_timeout(60 * TIMEOUT);
        node.spawn(async move {
            let cluster = Cluster::join(&system, config).await.unwrap();
            let process = Process {
                cluster,
                view: Arc::default(),
                working: world.working,
                tasks: Arc::default(),
            };
            let watcher = Watcher::spawn(&system, Watching(Arc::clone(&process.view)));
            watcher.detach();
            process
                .cluster
                .subscribe(watcher.recipient(Watcher::Changed));
            (world.program)(&process);
            world.processes.lock().unwrap().push(process);
        });
    }

    /// Returns the processes that have joined and not ended.
    pub fn processes(&self) -> Vec<Process> {
        let mut processes = self.processes.lock().unwrap().clone();
        processes.retain(|process| !process.has_ended());
        processes
    }

    pub fn has_restarted(&self, name: &str) -> bool {
        self.processes
            .lock()
            .unwrap()
            .iter()
            .any(|it| it.cluster.name() == name && it.has_ended())
    }

    pub fn cluster_of(&self, node: &SimNode) -> Option<Cluster> {
        let mut clusters = self.processes().into_iter().map(|process| process.cluster);
        clusters.find(|cluster| cluster.name() == node.name())
    }

    /// Injects up to `most` faults, which may overlap, and then [settles](Self::settle).
    pub async fn suffer(&self, kinds: &[Fault], most: usize) {
        let mut random = generator(&self.system);
        let faults = (0..random.usize(1..=most))
            .map(|_| random.choice(kinds).unwrap().inject(self, random.fork()));
        join_all(faults).await;
        self.system.sleep(TIMEOUT / 4).await;
        self.settle().await;
    }

    /// Stops the programs. Waits until all nodes have had the same two peers for longer than the
    /// failure timeout, and all tasks have finished.
    pub async fn settle(&self) {
        self.working.store(false, Relaxed);
        let limit = self.system.elapsed() + 8 * TIMEOUT;
        let (mut before, mut since) = (Vec::new(), self.system.elapsed());
        loop {
            let (processes, now) = (self.processes(), self.system.elapsed());
            let peers: Vec<_> = processes.iter().map(|it| it.cluster.nodes()).collect();
            let tasks: usize = processes.iter().map(|it| it.tasks.load(Relaxed)).sum();
            if peers != before || peers.iter().flatten().count() != 6 || tasks > 0 {
                assert!(
                    now < limit || tasks == 0,
                    "a task still waits long after the last fault"
                );
                assert!(now < limit, "the nodes do not converge: {peers:?}");
                (before, since) = (peers, now);
            } else if now > since + TIMEOUT * 3 / 2 {
                break;
            }
            self.system.sleep(TIMEOUT / 5).await;
        }
        for Process { cluster, view, .. } in self.processes() {
            assert_eq!(
                view.lock().unwrap().present,
                BTreeSet::from_iter(cluster.nodes())
            );
        }
    }

    pub fn assert_no_node_left(&self) {
        for process in self.processes() {
            assert_eq!(process.view.lock().unwrap().departed, BTreeSet::new());
        }
    }
}
