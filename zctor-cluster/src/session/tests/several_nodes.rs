//! Properties of several nodes, each for many seeds.

use std::iter::from_fn;
use std::time::Duration;

use super::model::Network;
use super::seeds;
use crate::session::end::Refusal;
use crate::session::fuzz::{TIMEOUT, hello};
use crate::session::limits::{MAX_PEERS, MAX_UNFINISHED};
use crate::session::{Action, Command, End, Event, JoinError, Membership};

const NAMES: [&str; 4] = ["a", "b", "c", "d"];

/// Returns a full mesh of three nodes, of which the first is the seed.
fn three_nodes(seed: u64) -> Network {
    let mut net = Network::new(seed);
    let mut names = NAMES;
    net.random.shuffle(&mut names);
    for name in &names[..3] {
        net.start(name, name, &names[..1]);
    }
    net.run(TIMEOUT);
    net.assert_full_mesh();
    net
}

/// Starts a second node with the name of `host`, at another address.
fn start_namesake(net: &mut Network, host: usize) -> usize {
    let (name, seed) = (
        net.hosts[host].hello.node.clone(),
        net.hosts[0].hello.address.clone(),
    );
    net.start(name.name(), "elsewhere", &[&seed])
}

#[test]
fn nodes_that_dial_one_another_at_once_join_once() {
    for mut net in seeds(300).map(Network::new) {
        for name in NAMES {
            net.start(name, name, &NAMES);
        }
        net.run(TIMEOUT * 3);
        net.assert_full_mesh();
        assert!(
            net.hosts
                .iter()
                .all(|it| it.left.is_empty() && it.problems.is_empty())
        );
    }
}

#[test]
fn chain_of_late_seeds_becomes_a_full_mesh() {
    for mut net in seeds(200).map(Network::new) {
        for (name, seed) in [("b", "d"), ("d", "a"), ("a", "c"), ("c", "c")] {
            net.start(name, name, &[seed]);
            net.run(TIMEOUT / 3);
        }
        net.run(TIMEOUT * 2);
        net.assert_full_mesh();
    }
}

fn cause_fault(net: &mut Network, hosts: &mut [usize; 4]) {
    let (one, other) = (net.random.usize(..4), net.random.usize(..4));
    let open = net
        .sockets
        .iter_mut()
        .rev()
        .filter(|it| it.inbound.len() > 1);
    let socket = net.random.choice(open.take(8).collect::<Vec<_>>());
    match (net.random.u8(..10), socket) {
        (0, Some(socket)) => socket.inbound[1].1 = None,
        (1, Some(socket)) => _ = socket.inbound.pop_front(),
        (2, Some(socket)) => socket.inbound.push_front(socket.inbound[0].clone()),
        (3, _) => net.hosts[hosts[one]].frozen_until = net.now + TIMEOUT * net.random.u32(..16) / 8,
        (4 | 5, _) => _ = net.blocked.insert((hosts[one], hosts[other])),
        (6, _) => net.kill(hosts[one]),
        (7, _) => net.hosts[hosts[one]].alive = false,
        (8, _) => net.hosts[hosts[one]].membership.leave(),
        _ => net.blocked.clear(),
    }
}

fn restart_dead(net: &mut Network, hosts: &mut [usize; 4]) {
    for (host, name) in hosts.iter_mut().zip(NAMES) {
        if !net.hosts[*host].alive {
            let moves = name != "b" && net.random.bool();
            let address = if moves {
                net.hosts.len().to_string()
            } else {
                name.to_owned()
            };
            *host = net.start(name, &address, &["b"]);
        }
    }
}

#[test]
fn random_faults_keep_payloads_in_order_and_the_mesh_heals() {
    for mut net in seeds(400).map(Network::new) {
        let mut hosts = NAMES.map(|name| net.start(name, name, &["b"]));
        for _ in 0..20 {
            let time = TIMEOUT * net.random.u32(..8) / 8;
            net.run(time);
            net.talk(4);
            net.run(Duration::from_millis(1));
            cause_fault(&mut net, &mut hosts);
            restart_dead(&mut net, &mut hosts);
        }
        net.blocked.clear();
        net.run(TIMEOUT * 5);
        restart_dead(&mut net, &mut hosts);
        net.run(TIMEOUT * 5);
        net.assert_full_mesh();
        assert!(net.sockets.iter().any(|socket| socket.received > 0));
    }
}

#[test]
fn node_that_was_declared_dead_handles_nothing_old_and_is_a_new_incarnation() {
    for mut net in seeds(1000).map(three_nodes) {
        let before = net.hosts[0].peers.clone();
        let offset = TIMEOUT * net.random.u32(..10) / 80;
        net.run(offset);
        let pause = TIMEOUT * net.random.u32(30..90) / 80;
        // For a part of the pause, the node may still run and hear, but not be heard.
        let unheard = Duration::from_millis(10) * net.random.u32(..2) * net.random.u32(..30);
        if !unheard.is_zero() {
            net.blocked.insert((1, 0));
            net.run(unheard);
        }
        if net.random.bool() {
            net.hosts[1].frozen_until = net.now + pause - unheard;
        } else {
            net.blocked.extend([(0, 1), (1, 0)]);
        }
        net.talk(4);
        net.run(pause - unheard);
        net.blocked.clear();
        net.run(TIMEOUT * 2);
        net.assert_full_mesh();
        assert_eq!(net.stale, 0);
        let survived = net.hosts[0].peers == before;
        assert!(
            if survived {
                pause < TIMEOUT
            } else {
                pause > TIMEOUT / 2
            },
            "{pause:?}"
        );
    }
}

#[test]
fn leave_delivers_all_queued_payloads_both_ways() {
    for mut net in seeds(300).map(three_nodes) {
        net.talk(60);
        net.hosts[1].membership.leave();
        net.hosts[net.random.usize(1..3)].membership.leave();
        let dials = net.hosts[0].dials;
        net.run(TIMEOUT * 2);
        assert!(!net.hosts[1].alive);
        for (index, socket) in net.sockets.iter().enumerate() {
            assert_eq!(socket.received, net.sockets[index ^ 1].queued);
        }
        assert_eq!(net.hosts[0].left[0], End::PeerLeft);
        assert_eq!(net.hosts[0].dials, dials);
        net.assert_full_mesh();
    }
}

#[test]
fn name_of_a_running_node_is_refused_and_that_node_stays() {
    for mut net in seeds(300).map(three_nodes) {
        let original = net.random.usize(..3);
        let second = start_namesake(&mut net, original);
        net.run(TIMEOUT);
        assert!(matches!(
            net.hosts[second].joined,
            Some(Err(JoinError::NameTaken { .. }))
        ));
        assert!(net.hosts.iter().all(|host| host.left.is_empty()));
        assert!(net.hosts[0].problems[0].contains("at elsewhere"));
        net.assert_full_mesh();
    }
}

#[test]
fn restart_before_the_death_is_noticed_gets_the_name() {
    for mut net in seeds(300).map(three_nodes) {
        net.hosts[1].alive = false;
        let second = start_namesake(&mut net, 1);
        net.run(TIMEOUT * 3);
        assert!(net.hosts[second].alive);
        net.assert_full_mesh();
    }
}

#[test]
fn stranger_at_the_address_of_a_dead_node_is_not_drawn_in() {
    for mut net in seeds(100).map(three_nodes) {
        net.kill(1);
        let address = net.hosts[1].hello.address.clone();
        let stranger = net.start("b2", &address, &[]);
        net.run(TIMEOUT * 2);
        assert!(net.hosts[stranger].peers.is_empty() && net.hosts[stranger].left.is_empty());
    }
}

#[test]
fn dead_seed_is_dialed_with_backoff_and_reported_once() {
    let mut net = Network::new(0);
    net.start("a", "a", &["a", "gone"]);
    net.run(Duration::from_secs(10));
    assert!((40..110).contains(&net.hosts[0].dials));
    assert_eq!(
        net.hosts[0].problems,
        ["node `a` has no link with seed gone: refused"]
    );
}

#[test]
fn unfinished_hellos_beyond_the_limit_evict_the_oldest() {
    let mut membership = Membership::new(hello("a", 1), &[], TIMEOUT);
    let lanes: Vec<_> = from_fn(|| membership.accepted("x"))
        .take(MAX_UNFINISHED + 3)
        .collect();
    let evicted = from_fn(|| match membership.next_action()? {
        Action::Command(lane, Command::Evict) => Some(lane),
        other => panic!("{other:?}"),
    });
    assert_eq!(evicted.collect::<Vec<_>>(), lanes[..3]);
}

#[test]
fn peer_beyond_the_limit_is_refused() {
    let mut membership = Membership::new(hello("a", 1), &[], TIMEOUT);
    for index in 0..=MAX_PEERS {
        let lane = membership.accepted("x").unwrap();
        membership.event(
            TIMEOUT,
            lane,
            Event::Greeted(hello(&format!("n{index}"), 2)),
        );
        membership.event(TIMEOUT, lane, Event::Candidate);
        match membership.next_action().unwrap() {
            Action::Command(_, Command::Admit(_)) => assert!(index < MAX_PEERS),
            Action::Command(_, Command::Refuse(Refusal::Full)) => assert_eq!(index, MAX_PEERS),
            other => panic!("{other:?}"),
        }
    }
}
