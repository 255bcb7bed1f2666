//! Partitions and lost packets, in the network namespaces that `scripts/test-partitions` makes.

mod deployment;
mod service;

use crate::processes::process::{Process, Site, shell};

const NODES: [&str; 3] = ["a", "b", "c"];

macro_rules! on_both_links {
    ($($scenario:ident)+) => {$(
        mod $scenario {
            #[test]
            #[ignore = "run scripts/test-partitions"]
            fn tls() {
                super::$scenario(super::Site::new());
            }

            #[test]
            #[ignore = "run scripts/test-partitions"]
            fn nats() {
                let mut site = super::Site::new();
                site.nats = Some(format!("nats://{}:4222", super::host("hub")));
                super::$scenario(site);
            }
        }
    )+};
}

on_both_links! {
    node_that_was_cut_off_handles_nothing_that_was_reported_lost
    silence_one_way_ends_the_session_at_both_ends
    lost_packets_lose_no_message
}

fn variable(name: &str) -> String {
    std::env::var(name).expect("this test is started by scripts/test-partitions")
}

fn namespace(node: &str) -> String {
    format!("{}-{node}", variable("ZCTOR_NAMESPACES"))
}

fn host(node: &str) -> String {
    variable(&format!("ZCTOR_HOST_{node}"))
}

fn nft(node: &str, command: &str) -> String {
    shell(&format!(
        "ip netns exec {} nft '{command}'",
        namespace(node)
    ))
}

/// Drops the packets to `node` that match `condition`.
fn drop_packets(node: &str, condition: &str) {
    nft(
        node,
        &format!("add rule ip faults input {condition} counter drop"),
    );
}

fn drop_packets_from(node: &str) {
    for other in NODES.into_iter().chain(["hub"]) {
        drop_packets(other, &format!("ip saddr {}", host(node)));
    }
}

fn heal() {
    for node in NODES.into_iter().chain(["hub"]) {
        nft(node, "flush chain ip faults input");
    }
}

fn start(site: &Site) -> [Process; 3] {
    heal();
    let mut seed = String::new();
    NODES.map(|node| {
        let wrapper = ["ip", "netns", "exec", &namespace(node)];
        let process = site
            .spawn(&wrapper, node, &format!("{}:0", host(node)), &seed)
            .joined();
        seed.clone_from(&process.address);
        process
    })
}

fn node_that_was_cut_off_handles_nothing_that_was_reported_lost(mut site: Site) {
    site.timeout = 3;
    let [mut a, mut b, mut c] = start(&site);
    let first = [a.meet("c"), c.meet("a")];
    b.meet("a");
    drop_packets("c", "");
    drop_packets_from("c");
    a.run("tell 100", "100");
    c.run("tell 100", "100");
    a.run("count", "Err(NodeLeft");
    assert_eq!([a.expect("lost c"), c.expect("lost a")], ["100", "100"]);
    b.expect("left c");
    b.run("count", "Ok((0, 0))");
    heal();
    assert_ne!(a.meet("c"), first[0]);
    assert_ne!(c.meet("a"), first[1]);
}

fn silence_one_way_ends_the_session_at_both_ends(mut site: Site) {
    site.timeout = 3;
    let [mut a, _b, mut c] = start(&site);
    let first = a.meet("c");
    c.meet("a");
    drop_packets_from("c");
    c.run("tell 100", "100");
    a.expect("left c");
    c.expect("left a");
    heal();
    assert_ne!(a.meet("c"), first);
    c.meet("a");
}

fn lost_packets_lose_no_message(site: Site) {
    let [mut a, mut b, _c] = start(&site);
    a.meet("b");
    b.meet("a");
    for node in ["a", "b", "hub"] {
        drop_packets(node, "numgen random mod 100 < 5");
    }
    a.begin("flood 100 50000");
    b.run("flood 100 50000", "Ok((100, 0))");
    a.expect_result("Ok((100, 0))");
    let rules = nft("a", "list chain ip faults input");
    assert!(
        rules.contains("packets") && !rules.contains("packets 0 "),
        "{rules}"
    );
    heal();
}

#[test]
#[ignore = "run scripts/test-partitions"]
fn cut_between_two_nodes_leaves_both_with_the_third() {
    let mut site = Site::new();
    site.timeout = 3;
    let [mut a, mut b, mut c] = start(&site);
    let first = a.meet("c");
    b.meet("a");
    c.meet("b");
    drop_packets("a", &format!("ip saddr {}", host("c")));
    drop_packets("c", &format!("ip saddr {}", host("a")));
    a.expect("left c");
    c.expect("left a");
    b.run("count", "Ok(");
    c.run("count", "Ok(");
    heal();
    assert_ne!(a.meet("c"), first);
}
