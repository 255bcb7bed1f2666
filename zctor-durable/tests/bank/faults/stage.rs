//! [`Stage`]: PostgreSQL, three nodes and their clients, on which a test causes faults.

use std::thread;
use std::time::{Duration, Instant};

use zctor_rig::bank::{Balancer, Load, Node, Tables, wait_for_even_shards};
use zctor_rig::http::Request;
use zctor_rig::{Server, fastrand, wait_until};

use super::run::{self, Times};
use crate::setup::{current, start_all};

pub const GONE_BACK: &str = "the database has gone back";
/// The default of zctor-cluster.
pub const FAILURE_TIMEOUT: Duration = Duration::from_secs(5);
/// The nodes that run wallets. Any further node only calls them.
const OWNERS: usize = 3;

/// Starts a server on which the role `bank` may create a schema, and nothing else.
pub fn server() -> Server {
    let server = Server::start_with(&[("log_line_prefix", "%m %u ")]);
    // SCRAM would take most of the time of each new connection in a build without optimization.
    let access = "host all,replication all 127.0.0.1/32 password\n";
    server.folder().write("data/pg_hba.conf", access);
    server.sql(&format!(
        "SELECT pg_reload_conf();
         CREATE ROLE bank LOGIN PASSWORD '{}';
         GRANT CREATE ON DATABASE postgres TO bank",
        password(&server)
    ));
    server
}

/// Returns the password of `bank`. Its last characters have to be encoded in a URL.
pub fn password(server: &Server) -> String {
    format!("{}@/", server.password())
}

pub fn plain_nodes() -> Vec<Node> {
    Vec::from_iter((0..OWNERS).map(|number| Node::new(&format!("bank-{number}"))))
}

pub struct Stage {
    pub load: Load,
    pub balancer: Balancer,
    pub nodes: Vec<Node>,
    /// The primary. A failover replaces it.
    pub server: Server,
    pub times: Times,
    pub was_restored: bool,
    url: String,
}

impl Stage {
    /// Causes a fault in each round, on nodes that reach a new server directly.
    pub fn run(fault: impl FnMut(&mut Stage)) {
        let server = server();
        let port = server.port();
        Stage::start(server, &[port], plain_nodes()).repeat(fault);
    }

    /// Starts nodes that reach the database at `ports`, and their clients.
    pub fn start(server: Server, ports: &[u16], mut nodes: Vec<Node>) -> Stage {
        run::seed();
        let url = zctor_rig::url_as("bank", ports).replace('@', "%40%2F@") + "?sslmode=disable";
        // The nodes start together, so all of them try to create the tables.
        start_all(&mut nodes, current(), &url);
        let balancer = Balancer::of(&nodes);
        let stage = Stage {
            load: Load::start_at(&balancer, run::pace(4, 120)),
            balancer,
            nodes,
            server,
            times: Times::default(),
            was_restored: false,
            url,
        };
        if run::is_soak() {
            stage.load.keep_full_pace();
        }
        wait_for_even_shards(&stage.nodes[..OWNERS]);
        stage
    }

    /// Causes a fault in each round, and then checks the balances, the logs and the times.
    pub fn repeat(mut self, mut fault: impl FnMut(&mut Stage)) {
        for _ in run::rounds() {
            self.load.progress();
            fault(&mut self);
        }
        self.load.progress();
        self.server.audit_entries();
        self.load.audit(&self.server);
        self.server.audit_entries();
        let stored = self.server.balances();
        self.terminate(&self.nodes);
        assert_eq!(
            self.server.balances(),
            stored,
            "the shutdown has changed balances"
        );
        // A dropped node looks for panics and the password in its log.
        for node in &self.nodes {
            assert!(
                self.was_restored || !node.log().contains(GONE_BACK),
                "{} says that {GONE_BACK}, but no commit was lost",
                node.name()
            );
        }
        self.times.check();
    }

    /// Returns the index of a node that runs wallets.
    pub fn any_owner(&self) -> usize {
        fastrand::usize(..OWNERS)
    }

    /// Starts these nodes together, and puts them into service.
    pub fn start_nodes(&mut self, indices: &[usize]) {
        for &index in indices {
            self.nodes[index].spawn(current(), &self.url);
        }
        for &index in indices {
            assert_eq!(self.nodes[index].started(), Ok(()));
            self.admit(index);
        }
    }

    pub fn admit(&self, index: usize) {
        let node = &self.nodes[index];
        assert_eq!(node.answer(&Request::get("/healthz")).status(), Some(200));
        self.balancer.admit(node);
    }

    /// Stops nodes as Kubernetes does: the last requests arrive, and may be open at SIGTERM.
    pub fn terminate(&self, nodes: &[Node]) {
        for node in nodes {
            self.balancer.withdraw(node);
            wait_until("a node has read its requests", || {
                node.has_read_all_requests()
            });
        }
        thread::scope(|scope| {
            for node in nodes {
                scope.spawn(|| node.terminate());
            }
        });
    }

    pub fn restart(&mut self, index: usize) {
        self.terminate(&self.nodes[index..=index]);
        self.start_nodes(&[index]);
    }

    /// Reports the time from `begun` until keys on all nodes have taken a deposit.
    pub fn time_recovery(&mut self, what: &str, begun: Instant, target: Option<Duration>) {
        self.load.visit_all_shards();
        self.times.report(what, begun.elapsed(), target);
    }

    pub fn wait_for_even_shards(&mut self) {
        let begun = Instant::now();
        wait_for_even_shards(&self.nodes[..OWNERS]);
        let time = begun.elapsed();
        let shards = Vec::from_iter(self.nodes.iter().map(Node::shards));
        let callers = &shards[OWNERS..];
        assert!(callers.iter().all(|count| *count == 0), "{shards:?}");
        let what = format!("the nodes have {shards:?} shards after");
        self.times.report(&what, time, None);
    }
}

impl Drop for Stage {
    fn drop(&mut self) {
        if thread::panicking() {
            let log = self.server.log();
            let lines = Vec::from_iter(log.lines().map(|line| format!("{line:.400}")));
            let last = &lines[lines.len().saturating_sub(15)..];
            eprintln!("--- the log of PostgreSQL\n{}", last.join("\n"));
        }
    }
}
