//! The link with pinned keys, on loopback sockets.

use std::io::Read;
use std::net::{IpAddr, Ipv6Addr, TcpListener, TcpStream};
use std::pin::pin;
use std::time::Duration;

use futures_util::future::{Either, join, pending, select};
use zctor::System;
use zctor_cluster::link::LinkErrorKind::{
    Authentication, Closed, Config as Setting, Protocol, Unreachable,
};
use zctor_cluster::link::pinned::{Dial, Failure, KeyPair, Keyring, Peer, Pinned};
use zctor_cluster::link::{Endpoint, Lane, Link, LinkError};
use zctor_cluster::{Cluster, Config};

use super::support::{
    PATIENCE, accept, assert_fails, exchange, receive, reserved_address, send, within,
};
use crate::joining::{config, hello, link, start};
use crate::strangers::problems;

type Opened = Result<Box<dyn Lane>, LinkError>;

struct Node {
    link: Pinned,
    keyring: Keyring,
    peer: Peer,
}

impl Node {
    fn at(name: &str, ips: &[IpAddr], port: u16) -> Result<Self, LinkError> {
        let (keys, keyring) = (KeyPair::generate()?, Keyring::default());
        let key = keys.public_key().to_vec();
        let link = Pinned::bind(keys, keyring.clone(), ips, port)?;
        let peer = Peer {
            name: name.into(),
            key,
            addresses: vec![format!("127.0.0.1:{}", link.port())],
        };
        Ok(Self {
            link,
            keyring,
            peer,
        })
    }

    fn new(name: &str) -> Self {
        Self::at(name, &[], 0).unwrap()
    }

    async fn listening(name: &str) -> (Self, Box<dyn Endpoint>) {
        let node = Self::new(name);
        let endpoint = node.link.listen(name).await.unwrap();
        (node, endpoint)
    }

    fn config(&self) -> Config {
        Config::new(&self.peer.name, self.link.clone()).failure_timeout(PATIENCE * 10)
    }

    fn listed_at(&self, addresses: &[&str]) -> Peer {
        Peer {
            addresses: addresses.iter().map(|&it| it.into()).collect(),
            ..self.peer.clone()
        }
    }

    /// Runs `work`, while each read that the keyring wants finds `peers`.
    async fn reading<T>(&self, peers: &[Peer], work: impl Future<Output = T>) -> T {
        beside(work, async {
            loop {
                self.keyring.wanted().await;
                self.keyring
                    .finish_read(self.keyring.begin_read(), peers.to_vec());
            }
        })
        .await
    }
}

async fn beside<T>(work: impl Future<Output = T>, background: impl Future<Output = ()>) -> T {
    match select(pin!(work), pin!(join(background, pending::<()>()))).await {
        Either::Left((result, _)) => result,
        Either::Right(_) => unreachable!(),
    }
}

async fn call(from: &dyn Endpoint, name: &str, to: &dyn Endpoint) -> (Opened, Opened) {
    join(from.open(name), next_lane(to)).await
}

/// Skips the handshakes that were broken off.
async fn next_lane(endpoint: &dyn Endpoint) -> Opened {
    loop {
        match accept(endpoint).await {
            Err(error) if error.kind() == Protocol => {}
            result => return result,
        }
    }
}

async fn until(system: &System, is_done: impl Fn() -> bool) {
    while !is_done() {
        system.sleep(Duration::from_millis(2)).await;
    }
}

#[test]
fn new_key_is_accepted_after_a_read_and_loses_its_lane_when_forgotten() {
    within(async {
        let ((a, from), (b, to)) = join(Node::listening("a"), Node::listening("b")).await;
        a.keyring.set(vec![b.peer.clone()]);
        let (stale, peers) = (b.keyring.begin_read(), [a.peer.clone()]);
        let (one, other) = b.reading(&peers, call(&*from, "b", &*to)).await;
        let (mut one, mut other) = (one.unwrap(), other.unwrap());
        assert_eq!(
            (one.certified_name(), other.certified_name()),
            (Some("b"), Some("a"))
        );
        b.keyring.finish_read(stale, Vec::new());
        b.keyring.set(vec![a.listed_at(&[])]);
        exchange(&mut one, &mut other).await;

        let (ended, ()) = join(receive(&mut other), async { b.keyring.set(Vec::new()) }).await;
        assert_fails(ended, Closed, &["no longer a node"]);
        assert_fails(receive(&mut other).await, Closed, &["no longer a node"]);
        assert_fails(receive(&mut one).await, Closed, &[]);
        assert_fails(to.open("a").await, Unreachable, &["no known address"]);
    });
}

#[test]
fn stranger_is_refused_only_by_a_read_that_began_after_its_call() {
    within(async {
        let ((a, from), (b, to)) = join(Node::listening("a"), Node::listening("b")).await;
        a.keyring.set(vec![b.peer.clone()]);
        let (one, other) = b.reading(&[], call(&*from, "b", &*to)).await;
        assert_fails(one, Authentication, &["refused this node's key"]);
        assert_fails(other, Authentication, &["not a node of this store"]);
        assert!(matches!(
            a.keyring.last_dial("b"),
            Some(Dial::Refused { .. })
        ));

        let early = b.keyring.begin_read();
        let (one, other) = beside(join(from.open("b"), accept(&*to)), async {
            b.keyring.wanted().await;
            b.keyring.finish_read(early, Vec::new());
        })
        .await;
        assert_fails(one, Unreachable, &["not yet looked up"]);
        assert_fails(other, Protocol, &[]);
        assert!(matches!(
            a.keyring.last_dial("b"),
            Some(Dial::Undecided { .. })
        ));
    });
}

#[test]
fn silent_closed_and_reused_addresses_are_listed_and_do_not_hide_the_right_one() {
    within(async {
        let ((a, from), (b, to)) = join(Node::listening("a"), Node::listening("b")).await;
        let (system, namesake) = start(Node::new("b").config()).await;
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let silent = listener.local_addr().unwrap().to_string();
        let addresses = [
            &silent,
            &reserved_address(),
            "typo",
            &namesake.address(),
            to.address(),
        ];
        a.keyring.set(vec![b.listed_at(&addresses[..4])]);
        let is_listed = || {
            use Failure::{Error, OtherKey, Silent};
            let Some(Dial::Failed(all)) = a.keyring.last_dial("b") else {
                return false;
            };
            let failures: Vec<_> = all.into_iter().map(|it| it.1).collect();
            matches!(failures[..], [Silent, Error(_), Error(_), OtherKey])
        };
        beside(until(&system, is_listed), async {
            drop(from.open("b").await)
        })
        .await;
        assert!(is_listed());

        a.keyring.set(vec![b.listed_at(&addresses)]);
        assert_eq!(a.keyring.last_dial("b"), None);
        b.keyring.set(vec![a.peer.clone()]);
        let (one, _other) = call(&*from, "b", &*to).await;
        assert_eq!(one.unwrap().peer_address(), to.address());
    });
}

#[test]
fn caller_in_plain_text_is_refused_even_under_a_listed_name() {
    within(async {
        let (b, to) = Node::listening("b").await;
        b.keyring.set(vec![Node::new("a").peer]);
        let from = link().listen("a").await.unwrap();
        let mut one = from.open(to.address()).await.unwrap();
        send(&mut one, &hello(from.address())).await.unwrap();
        assert_fails(accept(&*to).await, Protocol, &["handshake"]);
        assert!(receive(&mut one).await.is_err());
        assert!(!b.keyring.is_wanted());
    });
}

#[test]
fn silent_connections_and_strangers_neither_keep_a_peer_out_nor_fill_the_log() {
    within(async {
        let ((a, from), b) = (Node::listening("a").await, Node::new("b"));
        let (system, cluster) = start(b.config()).await;
        let problems = problems(&system, &cluster);
        let connect = |_| TcpStream::connect(cluster.address()).unwrap();
        let mut silent: Vec<_> = (0..140).map(connect).collect();
        assert_eq!(silent[0].read(&mut [0]).unwrap(), 0);
        assert!(!b.keyring.is_wanted());
        a.keyring.set(vec![b.peer.clone()]);
        for _ in 0..20 {
            assert!(b.reading(&[], from.open("b")).await.is_err());
        }
        b.keyring.set(vec![a.peer.clone()]);
        receive(&mut from.open("b").await.unwrap()).await.unwrap();
        assert!(
            problems
                .recv()
                .unwrap()
                .contains("not a node of this store")
        );
        // The problem is repeated once a minute.
        assert!(problems.try_iter().count() <= 2);
    });
}

#[test]
fn one_direction_suffices_even_if_all_nodes_are_given_one_address() {
    within(async {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let silent = listener.local_addr().unwrap().to_string();
        let nodes = ["a", "b", "c"].map(Node::new);
        let mut started = Vec::new();
        for (index, node) in nodes.iter().enumerate() {
            let (next, last) = (&nodes[(index + 1) % 3], &nodes[(index + 2) % 3]);
            node.keyring
                .set(vec![next.peer.clone(), last.listed_at(&[&silent])]);
            started.push(start(node.config()).await);
        }
        for (_, cluster) in &started {
            for node in &nodes {
                cluster.connect(&node.peer.name, &silent);
            }
        }
        for (system, cluster) in &started {
            until(system, || cluster.nodes().len() == 2).await;
            assert!(zctor_health::collect(system).problems.is_empty());
        }
    });
}

#[test]
fn secondary_cluster_shares_the_name_and_adds_no_series() {
    within(async {
        let (system, first) = start(config("a", link())).await;
        let series = zctor_health::collect(&system).samples.len();
        let (a, b) = (Node::new("a"), Node::new("b"));
        a.keyring.set(vec![b.peer.clone()]);
        b.keyring.set(vec![a.peer.clone()]);
        let second = Cluster::join(&system, a.config().secondary())
            .await
            .unwrap();
        let _b = start(b.config()).await;
        second.connect("b", "unused");
        second.wait_for_node("b").await.unwrap();
        assert_eq!(first.nodes(), []);
        assert_eq!(zctor_health::collect(&system).samples.len(), series);
    });
}

#[test]
fn ipv6_shares_the_port_and_an_unbindable_address_is_skipped() {
    within(async {
        let has_ipv6 = TcpListener::bind((Ipv6Addr::LOCALHOST, 0)).is_ok();
        // A link-local address cannot be bound without its interface.
        let ips = ["fe80::7a", "::1", "127.0.0.1", "::1"].map(|it| it.parse().unwrap());
        let ((a, from), b) = (Node::listening("a").await, Node::at("b", &ips, 0).unwrap());
        assert_eq!(b.link.addresses().len(), 1 + usize::from(has_ipv6));
        assert_fails(
            Node::at("c", &[], b.link.port()),
            Setting,
            &["cannot listen at"],
        );
        let to = b.link.listen("b").await.unwrap();
        b.keyring.set(vec![a.peer.clone()]);
        for address in b.link.addresses() {
            a.keyring.set(vec![b.listed_at(&[&address.to_string()])]);
            let (one, other) = call(&*from, "b", &*to).await;
            exchange(&mut one.unwrap(), &mut other.unwrap()).await;
        }
    });
}

#[test]
fn wildcard_stands_for_the_other_addresses_of_its_family() {
    let ips = ["127.0.0.1", "0.0.0.0"].map(|it| it.parse().unwrap());
    assert_eq!(Node::at("a", &ips, 0).unwrap().link.addresses().len(), 2);
}
