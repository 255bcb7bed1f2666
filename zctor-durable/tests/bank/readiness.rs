//! One of three nodes is cut off: it stops being ready, and the others serve its keys.

use std::thread;
use std::time::{Duration, Instant};

use zctor_rig::Server;
use zctor_rig::bank::{Balancer, Load, Node, wait_for_even_shards};
use zctor_rig::proxy::{Links, Proxy};

use crate::setup::{assert_all_keys_have, current, start_all};

#[test]
#[ignore = "needs PostgreSQL"]
fn node_without_database_is_unready_unless_all_are_without() {
    let server = Server::start();
    let proxy = Proxy::to(server.port());
    let mut nodes = ["cut-off", "b", "c"].map(Node::linked);
    nodes[0].start(current(), &zctor_rig::url(&[proxy.port()]));
    start_all(&mut nodes[1..], current(), &server.url());
    let mut load = Load::start(&Balancer::of(&nodes[1..]));
    wait_until_all_serve(&nodes);

    load.progress();
    proxy.refuse(Links::All);
    let reaction = wait_until_others_serve(&nodes, &load);
    proxy.heal();
    wait_until_all_serve(&nodes);
    load.progress();

    // The outage lasts longer than a node needs to find that it is cut off.
    server.stop();
    let end = Instant::now() + reaction + Duration::from_secs(5);
    while Instant::now() < end {
        nodes.iter().for_each(assert_probes_pass);
        thread::sleep(Duration::from_millis(100));
    }
    server.restart();
    load.progress();
    load.audit(&server);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn node_that_no_peer_reaches_gives_up_its_keys_until_partition_ends() {
    let server = Server::start();
    let mut nodes = ["cut-off", "b", "c"].map(Node::linked);
    let proxies = nodes.each_mut().map(|node| {
        let proxy = Proxy::to(node.link());
        node.argument(format!("--advertise=127.0.0.1:{}", proxy.port()));
        proxy
    });
    start_all(&mut nodes, current(), &server.url());
    let mut load = Load::start(&Balancer::of(&nodes[1..]));
    wait_until_all_serve(&nodes);

    load.progress();
    proxies[0].black_hole(Links::All);
    for proxy in &proxies[1..] {
        proxy.black_hole(Links::From("cut-off"));
    }
    wait_until_others_serve(&nodes, &load);
    proxies.iter().for_each(Proxy::heal);
    wait_until_all_serve(&nodes);
    load.progress();
    load.audit(&server);
}

#[track_caller]
fn wait_until_all_serve(nodes: &[Node]) {
    wait_for_even_shards(nodes);
    for node in nodes {
        let what = format!("{} is ready", node.name());
        zctor_rig::wait_until(&what, || node.readyz() == Some(200));
        assert_all_keys_have(node, 0);
    }
}

/// Waits until the first node is out of service, and returns the time until its `/readyz` failed.
#[track_caller]
fn wait_until_others_serve(nodes: &[Node; 3], load: &Load) -> Duration {
    let ([cut_off, others @ ..], begun) = (nodes, Instant::now());
    load.wait_slowly_until("the node that is cut off fails /readyz", || {
        others.iter().for_each(assert_probes_pass);
        thread::sleep(Duration::from_millis(100));
        cut_off.readyz() == Some(503)
    });
    let reaction = begun.elapsed();
    for node in others {
        assert_all_keys_have(node, 0);
        assert_probes_pass(node);
    }
    load.visit_all_shards();
    // A restart would not help.
    assert_eq!(
        (cut_off.healthz(), cut_off.readyz()),
        (Some(200), Some(503))
    );
    reaction
}

fn assert_probes_pass(node: &Node) {
    let (name, probes) = (node.name(), [node.healthz(), node.readyz()]);
    assert_eq!(probes, [Some(200); 2], "{name}: {:?}", node.health());
}
