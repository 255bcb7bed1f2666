//! The check `nodes`, as the inspector collects it.

use std::net::TcpStream;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::task::{Context, Poll};
use std::time::Duration;

use zctor::System;
use zctor::sim::{Sim, SimNode};
use zctor_cluster::link::{Direct, Endpoint, Lane, Link, LinkError, Opening, Simulated};
use zctor_cluster::{Cluster, Config};
use zctor_health::collect;

use super::net::SECOND;
use crate::links::support::within;

const PROMPTLY: Duration = Duration::from_secs(15);

struct World(Sim);

impl World {
    fn new() -> World {
        World(Sim::builder(0).time_limit(SECOND * 7200).quiet().build())
    }

    fn machine(&self, name: &str) -> SimNode {
        self.0.system().node(name)
    }

    fn config(&self, name: &str) -> Config {
        Config::new(name, Simulated::new(&self.machine(name)))
    }

    fn join(&self, name: &str, config: Config) -> Cluster {
        let cluster = Cluster::join(&self.machine(name).system(), config);
        cluster.wait().unwrap()
    }

    fn node(&self, name: &str) -> Cluster {
        self.join(name, self.config(name).seed("a"))
    }

    /// Waits until a node has one problem for each of these beginnings.
    #[track_caller]
    fn expect(&self, node: &Cluster, beginnings: &[&str], limit: Duration) {
        let end = self.0.elapsed() + limit;
        loop {
            let found = problems(node);
            let mut pairs = found.iter().zip(beginnings);
            if found.len() == beginnings.len() && pairs.all(|(line, words)| line.starts_with(words))
            {
                return;
            }
            assert!(self.0.elapsed() < end, "{found:?}");
            self.0.advance(SECOND / 4);
        }
    }

    #[track_caller]
    fn stay_well(&self, nodes: &[&Cluster], seconds: u32) {
        for _ in 0..seconds * 4 {
            self.0.advance(SECOND / 4);
            for node in nodes {
                self.expect(node, &[], Duration::ZERO);
            }
        }
    }
}

fn problems(node: &Cluster) -> Vec<String> {
    let problems = collect(node.system()).problems.into_iter();
    let lines = problems.map(|(check, problem)| {
        assert!(check.id == "nodes" && problem.explains_unreachable);
        format!("{}: {}", problem.severity, problem.text)
    });
    lines.collect()
}

/// Returns the nodes that are connected, the nodes that are lost, and the number of losses.
fn series(node: &Cluster) -> Vec<f64> {
    let samples = collect(node.system()).samples.into_iter();
    samples.map(|sample| sample.value).collect()
}

#[test]
fn killed_node_is_named_until_it_returns_or_is_replaced() {
    let world = World::new();
    let [a, _b, _c] = ["a", "b", "c"].map(|name| world.node(name));
    for (losses, successor) in [(1.0, "b"), (2.0, "d")] {
        world.machine("b").crash();
        world.expect(&a, &["critical: node `b` is lost: "], PROMPTLY);
        assert_eq!(series(&a), [1.0, 1.0, losses]);
        world.0.advance(SECOND * 90);
        world.expect(&a, &["critical: node `b` is lost: "], Duration::ZERO);
        world.machine("b").restart();
        world.node(successor);
        world.stay_well(&[&a], 20);
        assert_eq!(series(&a), [2.0, 0.0, losses]);
    }
}

#[test]
fn node_that_stays_away_becomes_a_warning_and_is_forgotten() {
    let world = World::new();
    let [a, _b] = ["a", "b"].map(|name| world.node(name));
    world.machine("b").freeze();
    let lost = "critical: node `b` is lost: it was silent for 5s";
    world.expect(&a, &[lost], PROMPTLY);
    world.0.advance(SECOND * 300);
    world.expect(&a, &["warning: node `b` is lost"], Duration::ZERO);
    world.0.advance(SECOND * 3300);
    world.expect(&a, &[], Duration::ZERO);
}

#[test]
fn rolling_update_raises_nothing_with_or_without_goodbyes() {
    for change in [Config::leave_at_shutdown, |config| config] {
        let world = World::new();
        let start = |name| world.join(name, change(world.config(name).seeds(["a", "b"])));
        let mut nodes = ["a", "b"].map(start);
        world.stay_well(&[&nodes[0], &nodes[1]], 2);
        for (index, name) in ["a", "b"].into_iter().enumerate() {
            nodes[index].system().shutdown().wait().unwrap();
            assert!(collect(nodes[index].system()).checks.is_empty());
            world.stay_well(&[&nodes[1 - index]], 40);
            assert_eq!(series(&nodes[1 - index]), [0.0; 3]);
            world.machine(name).crash();
            world.machine(name).restart();
            nodes[index] = start(name);
            world.stay_well(&[&nodes[0], &nodes[1]], 2);
        }
    }
}

#[test]
fn node_that_shuts_down_at_any_step_of_a_handshake_is_not_lost() {
    let delay = Duration::from_millis(10);
    // The node with the lower name admits the other first.
    for [old, new] in [["a", "b"], ["b", "a"]] {
        for step in 0..20 {
            let world = World::new();
            let [leaver, stayer] = [old, new].map(|name| world.join(name, world.config(name)));
            for [from, to] in [[old, new], [new, old]] {
                let route = world.machine(from).route_to(&world.machine(to));
                route.set_delay(delay..=delay);
            }
            stayer.connect(old, &leaver.address());
            world.0.advance(delay * step / 2);
            leaver.system().shutdown().wait().unwrap();
            world.0.advance(SECOND * 6);
            assert_eq!(series(&stayer), [0.0; 3], "`{old}` stops at step {step}");
        }
    }
}

#[test]
fn node_that_is_cut_off_blames_itself_until_the_partition_heals() {
    let world = World::new();
    let [a, _b, c] = ["a", "b", "c"].map(|name| world.node(name));
    world.0.system().partition([&world.machine("c")]);
    let cut_off = "critical: this node, `c`, is cut off from all other nodes";
    world.expect(&c, &[cut_off], PROMPTLY);
    world.expect(&a, &["critical: node `c` is lost: it was silent"], SECOND);
    world.0.system().heal();
    world.expect(&c, &[], PROMPTLY);
    world.expect(&a, &[], PROMPTLY);
}

#[test]
fn node_that_only_others_reach_is_a_warning() {
    let world = World::new();
    let [_a, b] = ["a", "b"].map(|name| world.node(name));
    let (one, other) = (world.machine("b"), world.machine("c"));
    one.route_to(&other).silence();
    other.route_to(&one).silence();
    let c = world.node("c");
    let unreached = "warning: node `b` is reached only by other nodes";
    world.expect(&c, &[unreached], PROMPTLY);
    world.0.system().heal();
    world.expect(&c, &[], PROMPTLY);
    world.expect(&b, &[], PROMPTLY);
}

#[test]
fn node_without_a_seed_that_answers_is_a_warning_until_one_starts() {
    let world = World::new();
    let b = world.join("b", world.config("b").seeds(["a", "b"]));
    let alone = "warning: this node, `b`, is alone and reaches none of its seeds";
    world.expect(&b, &[alone], PROMPTLY);
    assert!(collect(b.system()).problems[0].1.detail.starts_with("a: "));
    world.node("a");
    world.expect(&b, &[], PROMPTLY);
    b.leave().wait().unwrap();
    assert!(collect(b.system()).checks.is_empty());
}

/// A link whose endpoint panics once the flag is set.
#[derive(Debug)]
struct Faulty<T>(T, Arc<AtomicBool>);

impl Link for Faulty<Direct> {
    fn listen(&self, node: &str) -> Opening<Box<dyn Endpoint>> {
        let (endpoint, is_broken) = (self.0.listen(node), Arc::clone(&self.1));
        Box::pin(async move { Ok(Box::new(Faulty(endpoint.await?, is_broken)) as _) })
    }
}

impl Endpoint for Faulty<Box<dyn Endpoint>> {
    fn address(&self) -> &str {
        self.0.address()
    }

    fn open(&self, address: &str) -> Opening<Box<dyn Lane>> {
        self.0.open(address)
    }

    fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<Result<Box<dyn Lane>, LinkError>> {
        assert!(!self.1.load(SeqCst), "the link is broken");
        self.0.poll_accept(cx)
    }
}

/// This test has real threads, because a simulation ends with the first panic of a task.
#[test]
fn node_whose_link_panics_is_critical_until_it_is_dropped() {
    within(async {
        let (system, is_broken) = (System::new().unwrap(), Arc::new(AtomicBool::new(false)));
        let link = Faulty(Direct::new("127.0.0.1:0"), Arc::clone(&is_broken));
        let a = Cluster::join(&system, Config::new("a", link))
            .await
            .unwrap();
        is_broken.store(true, SeqCst);
        // A caller wakes the node, unless the node has failed already.
        let _caller = TcpStream::connect(a.address());
        while problems(&a) != ["critical: this node, `a`, has failed"] {
            system.sleep(SECOND / 100).await;
        }
        drop(a);
        while !collect(&system).checks.is_empty() {
            system.sleep(SECOND / 100).await;
        }
    });
}
