//! Joins that fail, and peers that break the protocol, on loopback sockets.

use std::net::TcpListener;
use std::time::Duration;

use zctor::System;
use zctor_cluster::link::{Direct, Endpoint, Lane, Link, MAX_FRAME, Tls};
use zctor_cluster::{Cluster, ClusterError, Config, JoinError};

use crate::executors;
use crate::links::certificates::Authority;
use crate::links::support::{PATIENCE, accept, receive, send, within};

pub fn link() -> Direct {
    Direct::new("127.0.0.1:0")
}

/// Returns settings whose time limits outlast the test, so that no result comes from one.
pub fn config(name: &str, link: Direct) -> Config {
    Config::new(name, link).failure_timeout(PATIENCE * 10)
}

pub fn system() -> System {
    executors::builder_with(1).build().unwrap()
}

pub async fn start(config: Config) -> (System, Cluster) {
    let system = system();
    let cluster = Cluster::join(&system, config).await.unwrap();
    (system, cluster)
}

pub async fn refused(system: &System, config: Config, words: &[&str]) -> JoinError {
    let Err(ClusterError::Join(error)) = Cluster::join(system, config).await else {
        panic!("no error of the join, expected {words:?}")
    };
    let text = error.to_string();
    assert!(
        words.iter().all(|word| text.contains(word)),
        "{words:?} in: {text}"
    );
    error
}

/// Opens a lane to `node`, and reads its hello.
async fn open(from: &dyn Endpoint, node: &Cluster) -> Box<dyn Lane> {
    let mut lane = from.open(&node.address()).await.unwrap();
    assert!(
        receive(&mut lane)
            .await
            .unwrap()
            .starts_with(b"zctor\x01\x00")
    );
    lane
}

/// Returns the hello of node `a`, which has no cluster name.
pub fn hello(address: &str) -> Vec<u8> {
    let mut hello = b"zctor\x01\x00".to_vec();
    hello.extend(7u64.to_le_bytes());
    hello.extend(3_600_000_000_000u64.to_le_bytes());
    hello.extend(1_000_000u32.to_le_bytes());
    hello.extend([1, b'a', address.len() as u8]);
    hello.extend(address.bytes());
    hello.extend(b"\x00\x050.2.0");
    hello
}

pub fn frame(body: &[u8], number: u32, kind: u8) -> Vec<u8> {
    [body, &number.to_le_bytes(), &[0, kind]].concat()
}

/// Reads to the end of the lane, and returns the last frame as text.
pub async fn last_words(mut lane: Box<dyn Lane>) -> String {
    let mut last = Vec::new();
    while let Ok(frame) = receive(&mut lane).await {
        last = frame;
    }
    String::from_utf8_lossy(&last).into_owned()
}

#[test]
fn silent_seed_is_named_and_the_system_can_join_afterwards() {
    within(async {
        let (system, silent) = (system(), TcpListener::bind("127.0.0.1:0").unwrap());
        let seed = silent.local_addr().unwrap().to_string();
        let hasty = config("a", link())
            .seed(&seed)
            .join_timeout(Duration::from_millis(100));
        let error = refused(&system, hasty, &["node `a`", &seed, "did not answer"]).await;
        assert!(matches!(error, JoinError::NoSeed { .. }));
        Cluster::join(&system, config("a", link())).await.unwrap();
    });
}

#[test]
fn taken_name_is_refused_and_its_node_stays() {
    within(async {
        let (_a, a) = start(config("a", link())).await;
        let (_b, b) = start(config("b", link()).seed(a.address())).await;
        for (name, seed) in [("a", &a), ("a", &b), ("b", &a)] {
            let twin = config(name, link()).seed(seed.address());
            let error = refused(&system(), twin, &[&format!("`{name}`"), &seed.address()]).await;
            assert!(matches!(error, JoinError::NameTaken { .. }), "{error}");
        }
        assert_eq!((a.nodes(), b.nodes()), (vec![b.node()], vec![a.node()]));
    });
}

#[test]
fn second_join_of_a_system_is_refused_until_it_has_left() {
    within(async {
        let (_a, a) = start(config("a", link())).await;
        let config = config("b", link()).seed(a.address());
        let (system, first) = start(config.clone()).await;
        let error = refused(&system, config.clone(), &["node `b`", "already"]).await;
        assert!(matches!(error, JoinError::AlreadyJoined { .. }));
        first.leave().await.unwrap();
        assert_eq!(a.nodes(), []);
        let second = Cluster::join(&system, config).await.unwrap();
        assert_ne!(first.node().incarnation(), second.node().incarnation());
        assert_eq!(a.nodes(), [second.node()]);
    });
}

#[test]
fn seed_of_another_version_fails_the_join_with_both_versions() {
    within(async {
        let (system, seed) = (system(), link().listen("seed").await.unwrap());
        let config = config("a", link()).seed(seed.address());
        system.spawn(async move {
            let mut lane = accept(&*seed).await.unwrap();
            send(&mut lane, b"zctor\x07\x00 and other fields")
                .await
                .unwrap();
            last_words(lane).await;
        });
        let error = refused(&system, config, &["version 7", "version 1"]).await;
        assert!(matches!(
            error,
            JoinError::Version {
                ours: 1,
                theirs: 7,
                ..
            }
        ));
    });
}

#[test]
fn name_other_than_that_of_the_certificate_is_refused() {
    within(async {
        let authority = Authority::new();
        let (_m, node) = start(config("m", link().tls(authority.tls("m")))).await;
        let peer = link().tls(authority.tls("b")).listen("b").await.unwrap();
        let mut lane = open(&*peer, &node).await;
        send(&mut lane, &hello(peer.address())).await.unwrap();
        assert!(
            last_words(lane)
                .await
                .contains("the name `a` with a certificate for `b`")
        );
        let (_b, b) = start(config("b", link().tls(authority.tls("b"))).seed(node.address())).await;
        assert_eq!(node.nodes(), [b.node()]);
    });
}

#[test]
fn certificate_that_the_seed_refuses_fails_the_join_at_once() {
    within(async {
        let (known, unknown) = (Authority::new(), Authority::new());
        let (_a, a) = start(config("a", link().tls(known.tls("a")))).await;
        let own = unknown.issue("b");
        let tls = Tls::from_pem(unknown.pem() + &known.pem(), own.certificate, own.key).unwrap();
        let config = config("b", link().tls(tls)).seed(a.address());
        refused(
            &system(),
            config,
            &["node `b`", &a.address(), "certificate"],
        )
        .await;
    });
}

#[test]
fn invalid_setting_is_named() {
    within(async {
        let (system, valid) = (system(), || config("a", link()));
        for (config, word) in [
            (config("", link()), "a name must"),
            (config("a b", link()), "a name must"),
            (config(&"a".repeat(256), link()), "a name must"),
            (valid().seed("no port"), "no port"),
            (valid().seed(""), "seed ``"),
            (valid().cluster_name(""), "cluster_name ``"),
            (valid().cluster_name("shop/eu"), "cluster_name `shop/eu`"),
            (valid().require_cluster_name(), "needs a cluster_name"),
            (valid().failure_timeout(Duration::MAX), "failure_timeout"),
            (valid().join_timeout(Duration::ZERO), "join_timeout"),
            (valid().message_limit(usize::MAX), "message_limit"),
            (valid().queue_limit(0), "queue_limit"),
        ] {
            refused(&system, config, &[word]).await;
        }
        Cluster::join(&system, valid().join_timeout(Duration::MAX))
            .await
            .unwrap();
    });
}

#[test]
fn join_after_the_shutdown_is_an_error() {
    within(async {
        let system = system();
        system.shutdown().await.unwrap();
        refused(&system, config("a", link()), &["has shut down"]).await;
    });
}

#[test]
fn bad_frames_end_only_their_link() {
    within(async {
        let (system, node) = start(config("m", link()).message_limit(100_000)).await;
        let other = Cluster::join(&system, config("z", link()).seed(node.address()))
            .await
            .unwrap();
        let peer = link().listen("a").await.unwrap();
        for (bad, words) in [
            (vec![1, 2], "truncated"),
            (frame(b"", 2, 200), "unknown kind 200"),
            (frame(b"", 9, 2), "frame 9 instead of frame 2"),
            (
                frame(&vec![0; MAX_FRAME - 6], 2, 1),
                "message_limit of 100000",
            ),
            (frame(&[0xff; 100], 2, 0), "cannot be read"),
        ] {
            let mut lane = open(&*peer, &node).await;
            send(&mut lane, &hello(peer.address())).await.unwrap();
            send(&mut lane, &frame(b"", 1, 3)).await.unwrap();
            assert!(matches!(
                receive(&mut lane).await.unwrap()[..],
                [1, 0, 0, 0, _, 3]
            ));
            send(&mut lane, &bad).await.unwrap();
            let reason = last_words(lane).await;
            assert!(reason.contains(words), "{reason}");
            assert_eq!(node.nodes(), [other.node()]);
        }
    });
}

#[test]
fn idle_connections_are_dropped_and_keep_no_node_out() {
    within(async {
        let (_a, a) = start(config("a", link())).await;
        let idler = link().listen("idler").await.unwrap();
        let mut lanes = Vec::new();
        for _ in 0..129 {
            lanes.push(open(&*idler, &a).await);
        }
        assert!(receive(&mut lanes[0]).await.is_err());
        let (_b, b) = start(config("b", link()).seed(a.address())).await;
        assert_eq!(a.nodes(), [b.node()]);
    });
}
