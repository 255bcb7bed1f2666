//! Nodes that have only the database's URL, each with its own host name and network namespace.

use std::collections::VecDeque;
use std::net::TcpStream;
use std::path::Path;
use std::thread;
use std::time::Duration;

use zctor_rig::bank::{Balancer, Load, Node, Tables};
use zctor_rig::network::{Family, Network, Pod};
use zctor_rig::{Authority, Replication, succeeds, wait_until};

use crate::setup::{balance, current, keys, last_release, start_all};

const PORT: u16 = 7400;

fn on_network(family: Family, test: fn(Network)) {
    Network::run(family, &[("ZCTOR_BANK", current())], test);
}

fn beside_last_release(test: fn(Network)) {
    let programs = [
        ("ZCTOR_BANK", current()),
        ("ZCTOR_LAST_BANK", last_release()),
    ];
    Network::run(Family::V4, &programs, test);
}

fn with_fixed_port(pod: &Pod) -> Node {
    let mut node = Node::in_pod(pod);
    node.argument(format!("--node-port={PORT}"));
    node
}

#[track_caller]
fn assert_refused(node: &mut Node, url: &str, parts: &[&str]) {
    let refusal = node.try_start(current(), url).expect_err("it has started");
    println!("{refusal}");
    for part in parts {
        assert!(refusal.contains(part), "the refusal lacks {part:?}");
    }
}

/// Reads them together, because the load costs processor time for as long as this takes.
fn read_all_keys(node: &Node) {
    thread::scope(|scope| {
        for key in keys() {
            scope.spawn(move || assert_eq!(node.answer(&balance(&key)).number(), Some(0)));
        }
    });
}

/// Nodes under load, with the oldest first.
struct Deployment {
    load: Load,
    balancer: Balancer,
    nodes: VecDeque<Node>,
}

impl Deployment {
    fn start<const N: usize>(mut nodes: [Node; N], program: &Path, url: &str) -> Deployment {
        start_all(&mut nodes, program, url);
        let balancer = Balancer::of(&nodes);
        Deployment {
            load: Load::start(&balancer),
            balancer,
            nodes: nodes.into(),
        }
    }

    fn admit(&mut self, mut node: Node, program: &Path, url: &str) {
        node.start(program, url);
        self.balancer.admit(&node);
        self.load.wait_slowly_until("the new node has shards", || {
            // A scrape takes more processor time than many requests.
            thread::sleep(Duration::from_millis(500));
            node.shards() > 0
        });
        self.nodes.push_back(node);
    }

    /// Starts a node of this tree, and checks that it reaches the keys of all others.
    fn add(&mut self, node: Node, url: &str) {
        self.admit(node, current(), url);
        read_all_keys(self.nodes.back().unwrap());
    }

    /// Returns the node while the clients have their full pace.
    fn withdraw_oldest(&mut self) -> Node {
        self.load.wait_for_more(1);
        let node = self.nodes.pop_front().unwrap();
        self.balancer.withdraw(&node);
        wait_until("a node has read its requests", || {
            node.has_read_all_requests()
        });
        node
    }

    /// Replaces all nodes as Kubernetes does with `maxSurge: 1`, and checks that no call has failed.
    #[track_caller]
    fn roll(&mut self, mut node: impl FnMut() -> Node, program: &Path, url: &str) {
        for _ in 0..self.nodes.len() {
            self.admit(node(), program, url);
            self.withdraw_oldest().terminate();
        }
        self.load.stop();
        let failed = self.load.attempts().failed;
        assert!(failed.is_empty(), "{failed:?}");
        self.load.resume();
    }
}

#[test]
#[ignore = "needs root, PostgreSQL and PgBouncer"]
fn pods_behind_pgbouncer_survive_update_and_reused_address() {
    on_network(Family::V4, |network| {
        let server = network.server();
        let bouncer = network.bouncer(&server);
        let url = network.url(&[bouncer.port()]);
        let nodes = [2, 3, 4].map(|number| Node::in_pod(&network.pod(number)));
        let mut bank = Deployment::start(nodes, current(), &url);
        let mut pods = (5..8).map(|number| network.pod(number));
        bank.roll(|| with_fixed_port(&pods.next().unwrap()), current(), &url);

        bank.withdraw_oldest().kill();
        bank.add(with_fixed_port(&network.pod(5)), &url);

        let pod = network.pod(8);
        let mut caller = Node::in_pod(&pod);
        caller.argument("--caller-only");
        caller.start(current(), &url);
        read_all_keys(&caller);

        let (account, cents) = Load::SAVER;
        let mut program = pod.command(env!("CARGO_BIN_EXE_zctor-durable"));
        program.env("DATABASE_URL", &url);
        let report = succeeds(program.args(["key", "Wallet", account]));
        assert!(report.contains(&cents.to_string()), "{report}");
        assert!(
            bank.nodes.iter().any(|node| report.contains(node.name())),
            "{report}"
        );
        bank.load.audit(&server);
        server.audit_entries();
    });
}

#[test]
#[ignore = "needs root, PostgreSQL and socat"]
fn ipv6_pods_with_loopback_proxies_need_only_one_direction() {
    on_network(Family::V6, |network| {
        let server = network.server();
        let [first, second, third, fourth] = [2, 3, 4, 5].map(|number| network.pod(number));
        // The running node has to dial the new ones.
        first.block_port(PORT);
        let nodes = [with_fixed_port(&first)];
        let mut bank = Deployment::start(nodes, current(), &first.proxy(&server));
        let blocked = (first.address(), PORT).into();
        assert!(TcpStream::connect_timeout(&blocked, Duration::from_millis(200)).is_err());
        for pod in [&second, &third] {
            bank.add(Node::in_pod(pod), &pod.proxy(&server));
        }
        bank.withdraw_oldest().terminate();

        // The new node has to dial the running ones.
        fourth.block_port(PORT);
        bank.add(with_fixed_port(&fourth), &network.url(&[server.port()]));
        bank.load.audit(&server);
    });
}

#[test]
#[ignore = "needs root and PostgreSQL"]
fn isolated_pod_is_refused_until_any_interface_connects_it() {
    on_network(Family::V4, |network| {
        let server = network.server();
        let url = network.url(&[server.port()]);
        let [first, second, third] = [2, 3, 4].map(|number| network.pod(number));
        for pod in [&first, &second, &third] {
            pod.isolate();
            // Docker's bridge has the same address on each host, so a node that dials it reaches itself.
            pod.shell(
                "ip link add name docker0 up type veth peer name container
                 ip link set dev container up; ip address add 172.17.0.1/16 dev docker0",
            );
        }
        first.add_interface(&["192.168.7.2/24", "203.0.113.2/24"]);
        let mut bank = Deployment::start([with_fixed_port(&first)], current(), &url);
        let listening = first.shell(&format!("ss -Hltn sport = :{PORT}"));
        for public in ["203.0.113.2", "0.0.0.0", "*", "[::]"] {
            assert!(
                !listening.contains(&format!("{public}:{PORT}")),
                "{listening}"
            );
        }

        let mut node = with_fixed_port(&second);
        let parts = [
            "10.77.0.2:7400",
            "192.168.7.2:7400",
            "node_port",
            "node_host",
        ];
        assert_refused(&mut node, &url, &parts);
        read_all_keys(&bank.nodes[0]);
        second.add_interface(&["192.168.7.3/24", "203.0.113.3/24"]);
        bank.add(node, &url);

        third.add_interface(&["203.0.113.4/24"]);
        let mut node = with_fixed_port(&third);
        node.argument("--node-host=203.0.113.4");
        bank.add(node, &url);
        bank.load.audit(&server);
    });
}

#[test]
#[ignore = "needs root and PostgreSQL"]
fn pods_survive_failover_and_pod_on_former_primary_is_refused() {
    on_network(Family::V4, |network| {
        let old = network.server();
        let new = old.replica(Replication::Synchronous);
        let url = network.url(&[old.port(), new.port()]);
        let nodes = [2, 3, 4].map(|number| Node::in_pod(&network.pod(number)));
        let mut bank = Deployment::start(nodes, current(), &url);
        bank.load.progress();
        old.kill();
        new.promote();
        bank.load.visit_all_shards();

        old.restart();
        old.set("synchronous_standby_names", "");
        let mut late = Node::in_pod(&network.pod(5));
        assert_refused(
            &mut late,
            &network.url(&[old.port()]),
            &["another copy of the store"],
        );
        bank.add(late, &url);
        bank.load.audit(&new);
        new.audit_entries();
    });
}

#[test]
#[ignore = "needs root, PostgreSQL, openssl and the Git history"]
fn move_from_join_of_last_release_and_back_fails_no_call() {
    beside_last_release(|network| {
        let (server, authority) = (network.server(), Authority::create());
        let url = network.url(&[server.port()]);
        let mut pods = (2..u8::MAX).map(|number| network.pod(number));
        let mut node = |joins: bool| {
            let pod = pods.next().unwrap();
            let mut node = Node::in_pod(&pod);
            if joins {
                node.argument(format!("--node={}", pod.name()));
                node.argument(format!("--link={}:{PORT}", pod.address()));
                node.argument(format!("--tls={}", authority.issue(&pod.name())));
            }
            node
        };
        let mut bank = Deployment::start([node(true), node(true)], last_release(), &url);
        bank.roll(|| node(true), current(), &url);
        bank.roll(|| node(false), current(), &url);
        bank.roll(|| node(true), current(), &url);
        bank.roll(|| node(true), last_release(), &url);
        bank.load.audit(&server);
    });
}

#[test]
#[ignore = "needs root, PostgreSQL and the Git history"]
fn pods_of_last_release_are_updated_and_rolled_back_without_a_failed_call() {
    beside_last_release(|network| {
        let server = network.server();
        let url = network.url(&[server.port()]);
        let mut pods = (2..u8::MAX).map(|number| network.pod(number));
        let mut node = || Node::in_pod(&pods.next().unwrap());
        let mut bank = Deployment::start([node(), node()], last_release(), &url);
        bank.roll(&mut node, current(), &url);
        bank.roll(&mut node, last_release(), &url);
        bank.load.audit(&server);
    });
}
