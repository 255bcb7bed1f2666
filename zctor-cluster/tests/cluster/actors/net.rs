//! A simulated cluster that a test drives from outside, with `.wait()`.

use std::time::Duration;

use zctor::sim::{Route, Sim, SimNode};
use zctor_cluster::link::Simulated;
use zctor_cluster::{Cluster, Config};

pub const SECOND: Duration = Duration::from_secs(1);
/// Time enough for some round trips.
pub const MOMENT: Duration = Duration::from_millis(50);

pub struct Net(Sim);

/// A test with the nodes "a" and "b".
type Scenario = fn(&Net, &Cluster, &Cluster) -> zctor::Result<()>;

pub fn simulate(scenario: Scenario) {
    let is_long = std::env::var_os("ZCTOR_LONG_TESTS").is_some();
    for seed in 0..if is_long { 100 } else { 5 } {
        run(seed, scenario);
    }
}

pub fn simulate_once(scenario: Scenario) {
    run(0, scenario);
}

fn run(seed: u64, scenario: Scenario) {
    println!("seed {seed}");
    let net = Net(Sim::builder(seed).time_limit(SECOND * 600).quiet().build());
    scenario(&net, &net.node("a"), &net.node("b")).unwrap();
}

impl Net {
    pub fn node(&self, name: &str) -> Cluster {
        self.node_with(name, |config| config)
    }

    pub fn node_with(&self, name: &str, change: fn(Config) -> Config) -> Cluster {
        let machine = self.0.system().node(name);
        let config = Config::new(name, Simulated::new(&machine)).seed("a");
        Cluster::join(&machine.system(), change(config))
            .wait()
            .unwrap()
    }

    /// Starts the process of a node again.
    pub fn node_again(&self, name: &str) -> Cluster {
        let machine = self.0.system().node(name);
        machine.kill();
        machine.restart();
        self.node(name)
    }

    pub fn pass(&self, time: Duration) {
        self.0.advance(time);
    }

    /// Silences both directions.
    pub fn cut(&self, one: &Cluster, other: &Cluster) {
        self.route(one, other).silence();
        self.route(other, one).silence();
    }

    pub fn heal(&self, one: &Cluster, other: &Cluster) {
        self.route(one, other).heal();
        self.route(other, one).heal();
    }

    pub fn slow_down(&self, from: &Cluster, to: &Cluster, delay: Duration) {
        self.route(from, to).set_delay(delay..=delay);
    }

    pub fn freeze(&self, node: &Cluster) {
        self.machine(node).freeze();
    }

    pub fn thaw(&self, node: &Cluster) {
        self.machine(node).thaw();
    }

    fn route(&self, from: &Cluster, to: &Cluster) -> Route {
        self.machine(from).route_to(&self.machine(to))
    }

    fn machine(&self, node: &Cluster) -> SimNode {
        self.0.system().node(node.name())
    }
}
