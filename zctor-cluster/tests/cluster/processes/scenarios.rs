//! Faults of processes, each over direct connections with TLS and over NATS.

use super::process::{Process, Site};
#[cfg(feature = "nats")]
use crate::links::nats_server::Server;

macro_rules! on_both_links {
    ($($scenario:ident)+) => {$(
        mod $scenario {
            #[test]
            #[ignore = "starts processes"]
            fn tls() {
                super::$scenario(super::Site::new());
            }

            #[test]
            #[cfg(feature = "nats")]
            #[ignore = "needs nats-server"]
            fn nats() {
                let (site, _server) = super::with_nats();
                super::$scenario(site);
            }
        }
    )+};
}

on_both_links! {
    killed_node_fails_asks_without_a_timeout_and_serves_after_a_restart
    node_that_restarts_at_once_keeps_its_name
    seed_that_restarts_without_seeds_is_found_again
    thawed_node_handles_nothing_that_was_reported_lost
    short_freeze_loses_nothing_and_delays_no_other_node
    both_directions_full_of_large_messages_lose_nothing
    node_that_leaves_and_exits_delivers_its_tells
    second_process_with_a_name_is_refused_and_the_first_stays
    frozen_node_keeps_its_name_if_it_thaws_within_the_failure_timeout
}

#[cfg(feature = "nats")]
fn with_nats() -> (Site, Server) {
    let (mut site, server) = (Site::new(), Server::start(""));
    site.nats = Some(server.url());
    (site, server)
}

fn pair(site: &Site) -> (Process, Process) {
    let a = site.start("a", "");
    let b = site.start("b", &a.address);
    (a, b)
}

fn killed_node_fails_asks_without_a_timeout_and_serves_after_a_restart(site: Site) {
    let (mut a, mut b) = pair(&site);
    let mut c = site.start("c", &b.address);
    let first = a.meet("b");
    c.meet("a");
    a.begin("hang");
    b.expect("hanging");
    drop(b);
    a.expect_result("Err(NodeLeft");
    a.expect("left b");
    c.expect("left b");
    c.run("count", "Ok(");

    let _b = site.start("b", &c.address);
    a.run("count", "Err(Unreachable");
    assert_ne!(a.meet("b"), first);
}

fn node_that_restarts_at_once_keeps_its_name(site: Site) {
    let (mut a, mut b) = pair(&site);
    let mut last = a.meet("b");
    for _ in 0..3 {
        drop(b);
        b = site.start("b", &a.address);
        let next = a.meet("b");
        assert_ne!(next, last);
        last = next;
    }
}

fn seed_that_restarts_without_seeds_is_found_again(site: Site) {
    let (a, mut b) = pair(&site);
    let (first, address) = (b.meet("a"), a.address.clone());
    drop(a);
    b.expect("left a");
    let _a = site.spawn(&[], "a", &address, "").joined();
    assert_ne!(b.meet("a"), first);
}

fn thawed_node_handles_nothing_that_was_reported_lost(mut site: Site) {
    site.timeout = 4;
    let (mut a, mut b) = pair(&site);
    let first = a.meet("b");
    b.freeze();
    a.run("tell 100", "100");
    a.run("count", "Err(NodeLeft");
    assert_eq!(a.expect("lost b"), "100");
    b.thaw();
    b.expect("left a");
    assert_ne!(a.meet("b"), first);
}

fn short_freeze_loses_nothing_and_delays_no_other_node(site: Site) {
    let (mut a, b) = pair(&site);
    let mut c = site.start("c", &a.address);
    a.meet("b");
    b.freeze();
    a.begin("flood 12 1000000");
    c.meet("a");
    c.run("flood 12 1000000", "Ok((12, 0))");
    b.thaw();
    a.expect_result("Ok((12, 0))");
}

fn both_directions_full_of_large_messages_lose_nothing(site: Site) {
    let (mut a, mut b) = pair(&site);
    a.meet("b");
    b.meet("a");
    a.begin("flood 24 1500000");
    b.run("flood 24 1500000", "Ok((24, 0))");
    a.expect_result("Ok((24, 0))");
}

fn node_that_leaves_and_exits_delivers_its_tells(site: Site) {
    let (mut a, mut b) = pair(&site);
    b.meet("a");
    b.run("tell 500\nleave", "500");
    a.expect("left b");
    a.run("count", "Ok((500, 0))");
}

fn second_process_with_a_name_is_refused_and_the_first_stays(mut site: Site) {
    site.timeout = 8;
    let (mut a, _b) = pair(&site);
    a.meet("b");
    let error = site
        .spawn(&[], "b", "127.0.0.1:0", &a.address)
        .expect("refused");
    assert!(error.contains("`b`") && error.contains("name"), "{error}");
    a.run("count", "Ok(");
}

fn frozen_node_keeps_its_name_if_it_thaws_within_the_failure_timeout(site: Site) {
    let a = site.start("a", "");
    a.freeze();
    let mut second = site.spawn(&[], "a", "127.0.0.1:0", &a.address);
    // The length of the freeze. The result must not depend on it.
    std::thread::sleep(std::time::Duration::from_secs(2));
    a.thaw();
    let first_line = second.expect("");
    assert!(first_line.contains("the name is taken"), "{first_line}");
}

#[test]
#[cfg(feature = "nats")]
#[ignore = "needs nats-server"]
fn nodes_leave_with_their_nats_server_and_join_when_it_is_back() {
    let (site, server) = with_nats();
    let (mut a, _b) = pair(&site);
    let (first, url, port) = (a.meet("b"), server.url(), server.port.clone());
    drop(server);
    assert!(a.expect("left b").contains(&url));
    a.run("count", "Err(Unreachable");
    let _server = Server::start_at(&port, "");
    assert_ne!(a.meet("b"), first);
}
