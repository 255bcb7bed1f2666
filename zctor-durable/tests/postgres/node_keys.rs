//! The keys that a node accepts. All nodes keep to loopback; `tests/bank` has nodes on several machines.

use std::thread;
use std::time::{Duration, Instant};

use zctor::System;
use zctor_cluster::link::Direct;
use zctor_cluster::link::pinned::{Dial, KeyPair, Keyring, Peer, Pinned};
use zctor_cluster::{Cluster, Config};
use zctor_durable::{SpawnDurable, Store, StoreBuilder};

use crate::postgres::{Server, url_as};
use crate::rig::{Node, has, is_refused, program, succeeds, system};
use crate::support::{HANG, eventually};
use crate::wallet::Wallet;

fn on_network(url: &str) -> StoreBuilder {
    Store::builder(url)
        .on_private_network()
        .node_host("127.0.0.1")
}

fn open(builder: StoreBuilder) -> Node {
    let system = system();
    Node::on(builder.open(&system).wait().unwrap(), system)
}

fn join(builder: StoreBuilder, name: &str) -> Node {
    let system = system();
    // With this name, the cluster cannot link with a store's own.
    let config = Config::new(name, Direct::new("127.0.0.1:0")).cluster_name("bank");
    let cluster = Cluster::join(&system, config.leave_at_shutdown())
        .wait()
        .unwrap();
    Node::on(builder.join(&cluster).wait().unwrap(), system)
}

fn refusal(builder: StoreBuilder) -> String {
    let system = system();
    let error = builder.open(&system).wait().unwrap_err();
    system.shutdown().wait().unwrap();
    error.to_string()
}

/// Asserts that each node reaches the keys of both.
fn assert_linked(server: &Server, nodes: [&Node; 2]) {
    let owners = "SELECT count(DISTINCT node) FROM zctor.zctor_shards JOIN zctor.zctor_nodes ON id = node WHERE NOT revoked";
    eventually("both have shards", || server.sql(owners) == "2");
    for key in (0..16).map(|number| number.to_string()) {
        assert_eq!(nodes[0].deposit(&key, 1), nodes[1].balance(&key));
    }
}

/// Returns what any role that can read knows about the one node.
fn only_node(server: &Server) -> Peer {
    let column = |name| server.sql(&format!("SELECT {name} FROM zctor.zctor_node_keys"));
    let key = column("encode(key, 'hex')");
    let byte = |at| u8::from_str_radix(&key[at..at + 2], 16).unwrap();
    Peer {
        name: column("name"),
        key: (0..key.len()).step_by(2).map(byte).collect(),
        addresses: vec![column("'127.0.0.1:' || port")],
    }
}

/// Returns true if `node` accepts the key, and false if it refuses it.
fn accepts(system: &System, node: &Peer, keys: KeyPair) -> bool {
    let keyring = Keyring::default();
    keyring.set(vec![node.clone()]);
    let link = Pinned::bind(keys, keyring.clone(), &[], 0).unwrap();
    let cluster = Cluster::join(system, Config::new("guest", link).secondary())
        .wait()
        .unwrap();
    let mut dial = None;
    eventually("the node decides", || {
        cluster.connect(&node.name, &node.addresses[0]);
        dial = keyring.last_dial(&node.name);
        matches!(dial, Some(Dial::Accepted { .. } | Dial::Refused { .. }))
    });
    cluster.leave().wait().unwrap();
    matches!(dial, Some(Dial::Accepted { .. }))
}

/// Gives a key the rows of a live node.
fn enrol(server: &Server, schema: &str, keys: &KeyPair) {
    let key = Vec::from_iter(keys.public_key().iter().map(|byte| format!("{byte:02x}"))).concat();
    server.sql(&format!(
        "BEGIN; INSERT INTO {schema}.zctor_nodes (id, clock, process, slot, name, address, host)
         SELECT 1, 0, 6975330, 9, 'guest', address, host FROM zctor.zctor_nodes LIMIT 1;
         SELECT {schema}.zctor_publish_key_1(6975330, 'guest', '\\x{key}', '{{}}', 0, false); COMMIT"
    ));
}

fn add_role(server: &Server, name: &str, privileges: &str) -> String {
    server.sql(&format!(
        "CREATE ROLE {name} LOGIN PASSWORD '{}'; GRANT USAGE ON SCHEMA zctor TO {name};
         GRANT {privileges} ON ALL TABLES IN SCHEMA zctor TO {name};
         GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA zctor TO {name}",
        server.password()
    ));
    url_as(name, &[server.port()])
}

fn restore_store_without_keys(server: &Server) {
    server.sql(&include_str!("db44560.sql").replace("format_1", "zctor"));
    server.sql("TRUNCATE zctor.zctor_nodes, zctor.zctor_shards");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn port_accepts_only_keys_of_its_store_even_during_an_outage() {
    let (server, system) = (Server::start(), system());
    let node = Node::start(server.url());
    let (peer, keys) = (only_node(&server), KeyPair::generate().unwrap());
    let plain = Config::new("plain", Direct::new("127.0.0.1:0"));
    let plain = Cluster::join(&system, plain).wait().unwrap();
    plain.connect(&peer.name, &peer.addresses[0]);

    server.sql(&succeeds(&mut program(&["schema", "other"])));
    enrol(&server, "other", &keys);
    assert!(!accepts(&system, &peer, keys.clone()));
    enrol(&server, "zctor", &keys);
    assert!(accepts(&system, &peer, keys.clone()));

    server.stop();
    // The plain node keeps dialing, and so causes reads that fail.
    assert!(
        plain
            .wait_for_node(&peer.name)
            .timeout(Duration::from_secs(1))
            .wait()
            .is_err()
    );
    assert!(accepts(&system, &peer, keys));
    server.restart();
    node.stop();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn keys_are_read_once_in_a_tick_for_unknown_callers_and_else_not() {
    let (server, system) = (Server::start_with(&[("log_statement", "all")]), system());
    let node = Node::start(server.url());
    let reads = || server.log().matches("zctor_peers_1(CASE").count();
    let (peer, before, begun) = (only_node(&server), reads(), Instant::now());
    thread::scope(|scope| {
        for _ in 0..24 {
            scope.spawn(|| assert!(!accepts(&system, &peer, KeyPair::generate().unwrap())));
            thread::sleep(Duration::from_millis(20));
        }
    });
    let count = (reads() - before) as u128;
    assert!(
        (1..=2 + begun.elapsed().as_millis() / 300).contains(&count),
        "{count}"
    );

    let other = Node::start(server.url());
    assert_linked(&server, [&node, &other]);
    let rosters = || server.log().matches("zctor_roster_2(CASE").count();
    let (before, goal) = (reads(), rosters() + 8);
    eventually("the nodes tick", || rosters() >= goal);
    // Each node may have had a read pending.
    assert!(reads() <= before + 2);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn role_that_cannot_write_nodes_cannot_join_or_write_keys() {
    let server = Server::start();
    restore_store_without_keys(&server);
    let reader = add_role(&server, "reader", "SELECT");
    let service = add_role(&server, "bank", "ALL");
    add_role(&server, "guest", "ALL");
    server.sql(
        "ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO PUBLIC, reader;
         ALTER TABLE zctor.zctor_nodes ENABLE ROW LEVEL SECURITY;
         CREATE POLICY service ON zctor.zctor_nodes TO bank, reader USING (true)",
    );
    server.sql(&succeeds(&mut program(&["schema"])));
    for (role, cause) in [
        ("reader", "permission denied"),
        ("guest", "row-level security"),
    ] {
        let error = server.sql(&format!(
            "\\unset ON_ERROR_STOP\nSET ROLE {role};
             INSERT INTO zctor.zctor_node_keys VALUES (1, '', '', '{{}}', 0, false);\n\\echo :LAST_ERROR_MESSAGE"
        ));
        has(&error, &[cause]);
    }
    is_refused(&reader, &["`GRANT INSERT", "TO reader`"]);
    open(on_network(&service)).stop();

    // A hidden key would leave its node without links.
    server.sql("ALTER POLICY service ON zctor.zctor_node_keys USING (port = 0)");
    is_refused(&service, &["zctor_node_keys", "`USING (true)`"]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn role_without_rights_on_the_keys_does_not_start_and_is_told_its_grant() {
    let server = Server::start();
    server.sql(&succeeds(&mut program(&["schema"])));
    let url = add_role(&server, "bank", "SELECT, INSERT, UPDATE, DELETE");
    server.sql("REVOKE ALL ON zctor.zctor_node_keys FROM bank");
    let grant = "GRANT SELECT, INSERT, UPDATE, DELETE ON zctor.zctor_node_keys TO bank";
    is_refused(&url, &[grant]);
    has(&refusal(on_network(&url)), &[grant]);
    assert_eq!(server.sql("SELECT count(*) FROM zctor.zctor_nodes"), "0");

    server.sql(grant);
    let node = Node::start(&url);
    let address = server.sql("SELECT address FROM zctor.zctor_nodes");
    let visitor = Config::new("visitor", Direct::new("127.0.0.1:0")).seed(address);
    let visitor = Cluster::join(&system(), visitor).wait();
    assert!(!visitor.is_ok_and(|it| !it.nodes().is_empty()));
    node.stop();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn open_is_refused_beside_a_running_node_without_a_key_but_not_beside_its_row() {
    let server = Server::start();
    let url = &server.url();
    let plain = join(Store::builder(url), "plain");
    plain.deposit("alice", 1);
    let error = refusal(Store::builder(url));
    has(&error, &["`plain`", "has no key", "`Store::join`"]);
    assert!(!error.contains("restart it"), "{error}");
    // A node that has recorded no release may also lack its rights.
    server.sql("DELETE FROM zctor.zctor_node_releases");
    is_refused(url, &["`plain`", "restart it", "the warning at its start"]);
    assert_eq!(plain.deposit("alice", 1), 2);

    plain.stop();
    server.sql("UPDATE zctor.zctor_nodes SET revoked = false WHERE name = 'plain'");
    assert_eq!(Node::start(url).balance("alice"), 2);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn join_beside_open_is_refused_with_the_remedy() {
    let server = Server::start();
    let node = Node::start(server.url());
    node.deposit("alice", 1);
    let config = Config::new("plain", Direct::new("127.0.0.1:0"));
    let config = config.failure_timeout(Duration::from_secs(3));
    let system = system();
    let cluster = Cluster::join(&system, config).wait().unwrap();
    let error = Store::join(&cluster, server.url()).wait().unwrap_err();
    has(&error.to_string(), &["only nodes with a key", "`open`"]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn lost_key_is_stored_again_and_clients_reach_its_node() {
    let server = Server::start();
    let node = Node::start(server.url());
    node.deposit("alice", 1);
    server.sql("DELETE FROM zctor.zctor_node_keys; UPDATE zctor.zctor_nodes SET revoked = true, revoked_at = now()");
    assert_eq!(node.deposit("alice", 1), 2);
    assert!(!only_node(&server).key.is_empty());

    server.sql("DELETE FROM zctor.zctor_node_keys");
    let system = system();
    let store = on_network(&server.url()).open(&system).wait().unwrap();
    let wallets = Wallet::durable_client(&store).wait().unwrap();
    assert_eq!(
        wallets.get("alice").balance().timeout(HANG).wait().unwrap(),
        2
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn each_start_on_a_copy_fails_until_the_remedy_is_applied() {
    let (production, copy) = (Server::start(), Server::start());
    let node = Node::start(production.url());
    node.deposit("alice", 1);
    copy.sql(&production.dump());
    refusal(Store::builder(copy.url()));
    let error = refusal(on_network(&copy.url()));
    has(&error, &["another copy of the store"]);
    let remedy = error
        .split('`')
        .find(|it| it.starts_with("UPDATE"))
        .unwrap();
    copy.sql(&format!("SET search_path = zctor; {remedy}"));
    assert_eq!(Node::start(copy.url()).deposit("alice", 1), 2);
    assert_eq!(node.balance("alice"), 1);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn bridge_moves_a_service_from_join_to_open_and_back() {
    let server = Server::start();
    let url = &server.url();
    let mut running = join(Store::builder(url), "a");
    // As in a StatefulSet, the names return.
    let steps: [&dyn Fn() -> Node; 5] = [
        &|| join(on_network(url), "b"),
        &|| join(on_network(url), "a"),
        &|| open(on_network(url)),
        &|| join(on_network(url), "a"),
        &|| join(Store::builder(url), "b"),
    ];
    for start in steps {
        let next = start();
        assert_linked(&server, [&running, &next]);
        std::mem::replace(&mut running, next).stop();
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn wrong_options_name_their_remedy_and_sqlite_ignores_right_ones() {
    let server = Server::start();
    let url = &server.url();
    has(
        &refusal(Store::builder(url).node_port(7400)),
        &["`on_private_network`"],
    );
    for host in ["", "0.0.0.0", "127.0.0.1:7400", "127.0.0", "$(POD_IP)", url] {
        let error = refusal(on_network(url).node_host(host));
        assert!(
            error.contains("`node_host`") && !error.contains("secret"),
            "{error}"
        );
    }
    has(
        &refusal(on_network(url).node_port(server.port())),
        &["omit `node_port`"],
    );
    let file = server.folder().path().join("actors.db");
    open(on_network(file.to_str().unwrap()).node_port(server.port())).stop();
    has(
        &refusal(Store::builder(file.to_str().unwrap()).node_port(7400)),
        &["`on_private_network`"],
    );
}
