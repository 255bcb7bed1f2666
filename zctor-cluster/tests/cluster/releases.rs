//! Nodes of the last release, which are admitted, and older ones, which are refused.

use std::time::Duration;

use zctor::prelude::*;
use zctor::sim::Sim;
use zctor_cluster::link::{Lane, Link, Simulated};
use zctor_cluster::{Cluster, ClusterError, ClusterEvent, Config};
use zctor_health::collect;

use crate::disguise::disguised;
use crate::joining::{config, frame, last_words, link, start};
use crate::links::support::{PATIENCE, receive, send, within};
use crate::strangers::problems;

const MINUTE: Duration = Duration::from_secs(60);
const ACCEPT: u8 = 3;
const PAYLOAD: u8 = 0;

fn text(text: &str) -> Vec<u8> {
    [&[text.len() as u8], text.as_bytes()].concat()
}

/// Returns a hello up to its address. That is the whole hello of 0.1.1.
fn hello_start(name: &str, address: &str) -> Vec<u8> {
    let mut hello = b"zctor\x01\x00".to_vec();
    hello.extend(7u64.to_le_bytes());
    hello.extend(3_600_000_000_000u64.to_le_bytes());
    hello.extend(1_000_000u32.to_le_bytes());
    [hello, text(name), text(address)].concat()
}

/// Plays the handshake of 0.1.2 to 0.1.7 as the node with the lower name, and sends a payload with these records.
async fn begin(lane: &mut Box<dyn Lane>, name: &str, address: &str, records: &[u8]) {
    let hello = [hello_start(name, address), text("")].concat();
    send(lane, &hello).await.unwrap();
    send(lane, &frame(b"", 1, ACCEPT)).await.unwrap();
    let accept = receive(lane).await.unwrap();
    assert!(matches!(accept[..], [1, 0, 0, 0, _, ACCEPT]));
    let payload = [&[0; 8], records].concat();
    send(lane, &frame(&payload, 2, PAYLOAD)).await.unwrap();
}

#[test]
fn last_release_gets_the_bytes_that_it_needs() {
    within(async {
        let (_m, node) = start(config("m", link()).cluster_name("shop")).await;
        let first = link().listen("a").await.unwrap();
        let second = link().listen("b").await.unwrap();
        let listed = [text("a"), text(first.address()), 7u64.to_le_bytes().into()].concat();
        let mut lanes = Vec::new();
        for (name, peer, kind, list) in [("a", first, 5, Vec::new()), ("b", second, 10, listed)] {
            let mut lane = peer.open(&node.address()).await.unwrap();
            let hello = receive(&mut lane).await.unwrap();
            assert!(hello.starts_with(b"zctor\x01\x00"));
            let texts = ["m", &node.address(), "shop", env!("CARGO_PKG_VERSION")];
            assert_eq!(hello[27..], texts.map(text).concat());

            begin(&mut lane, name, peer.address(), &[5, 0, 1, 3]).await;
            let level = receive(&mut lane).await.unwrap();
            assert!(matches!(level[8..], [5, 0, 1, 3, 2, 0, 0, 0, _, PAYLOAD]));
            let peers = receive(&mut lane).await.unwrap();
            assert_eq!(peers[..peers.len() - 6], list);
            assert_eq!(peers.last(), Some(&kind));
            node.wait_for_node(name).await.unwrap();
            lanes.push(lane);
        }
    });
}

#[test]
fn each_older_release_is_told_the_remedy_and_reported() {
    within(async {
        let (system, node) = start(config("m", link())).await;
        let problems = problems(&system, &node);
        // The record after the level would register the name "x".
        for (name, records) in [
            ("0.1.1", None),
            ("0.1.4", Some(&[5, 0, 0, 13, 1, b'x', 1, 0][..])),
            ("0.1.5", Some(&[5, 0, 1, 1, 13, 1, b'x', 1, 0])),
            ("0.1.6", Some(&[5, 0, 1, 2, 13, 1, b'x', 1, 0])),
        ] {
            let peer = link().listen(name).await.unwrap();
            let mut lane = peer.open(&node.address()).await.unwrap();
            receive(&mut lane).await.unwrap();
            match records {
                Some(records) => begin(&mut lane, name, peer.address(), records).await,
                None => send(&mut lane, &hello_start(name, peer.address()))
                    .await
                    .unwrap(),
            }
            let remedy = format!("upgrade node `{name}` to 0.1.7 first");
            let abort = last_words(lane).await;
            assert!(
                abort.contains(&remedy) && abort.ends_with('\x09'),
                "{abort}"
            );
            let problem = problems.recv_timeout(PATIENCE).unwrap();
            assert!(problem.ends_with(&remedy), "{problem}");
            assert_eq!(node.nodes(), []);
        }
    });
}

#[actor]
enum Log {
    Add(ClusterEvent),
    #[reply(Vec<String>)]
    Lines,
}

struct LogState(Vec<String>);

#[handlers]
impl LogActor for LogState {
    fn add(&mut self, event: ClusterEvent) {
        self.0.push(event.to_string());
    }

    fn lines(&self) -> Vec<String> {
        self.0.clone()
    }
}

fn log_of(node: &Cluster) -> LogHandle {
    let log = Log::spawn(node.system(), LogState(Vec::new()));
    node.subscribe(log.recipient(Log::Add));
    log
}

/// Starts a node of this release, or with a `level` one that looks like an earlier release.
fn join(sim: &Sim, name: &str, level: Option<u8>, seeds: &[&str]) -> Result<Cluster, ClusterError> {
    let machine = sim.system().node(name);
    if !machine.is_alive() {
        machine.restart();
    }
    let config = match level {
        Some(level) => Config::new(name, disguised(&machine, level)),
        None => Config::new(name, Simulated::new(&machine)),
    };
    Cluster::join(&machine.system(), config.seeds(seeds.iter().copied())).wait()
}

fn simulation() -> Sim {
    Sim::builder(0).time_limit(MINUTE * 60).quiet().build()
}

fn health(node: &Cluster) -> Vec<String> {
    let problems = collect(node.system()).problems.into_iter();
    problems.map(|(_, problem)| problem.text).collect()
}

/// The names of the old node sort before and after the name of the new one, so each of the two decides first.
const OLD_NAMES: [&str; 2] = ["a", "z"];

#[test]
fn join_between_this_release_and_an_older_one_fails_immediately_with_the_remedy() {
    for old in OLD_NAMES {
        for [(seed, seed_level), (name, level)] in
            [[(old, Some(2)), ("m", None)], [("m", None), (old, Some(2))]]
        {
            let sim = simulation();
            let _seed = join(&sim, seed, seed_level, &[]).unwrap();
            // Even a node that is among its own seeds must not start a second cluster.
            for seeds in [&[seed][..], &[seed, name]] {
                let error = join(&sim, name, level, seeds).unwrap_err().to_string();
                let remedy = format!("upgrade node `{old}` to 0.1.7 first");
                assert!(error.ends_with(&remedy), "{error}");
            }
            assert!(sim.elapsed() < Duration::from_secs(1));
        }
    }
}

#[test]
fn older_node_that_keeps_dialing_is_reported_rarely_until_it_is_upgraded() {
    for name in OLD_NAMES {
        let sim = simulation();
        let old = join(&sim, name, Some(2), &[name, "m"]).unwrap();
        let old_log = log_of(&old);
        let new = join(&sim, "m", None, &[]).unwrap();
        let new_log = log_of(&new);
        sim.advance(MINUTE * 3);

        let remedy = format!("upgrade node `{name}` to 0.1.7 first");
        let lines = new_log.lines().wait().unwrap();
        assert!((3..=4).contains(&lines.len()), "{lines:#?}");
        assert!(lines.iter().all(|it| it.ends_with(&remedy)), "{lines:#?}");
        let lines = old_log.lines().wait().unwrap();
        let joins = lines.iter().filter(|it| it.contains("has joined"));
        assert!(joins.count() <= 1 && lines.len() <= 10, "{lines:#?}");
        assert!(lines.last().unwrap().ends_with(&remedy), "{lines:#?}");
        let found = health(&new);
        assert!(
            matches!(&found[..], [it] if it.ends_with(&remedy)),
            "{found:?}"
        );

        sim.system().node(name).kill();
        let upgraded = join(&sim, name, Some(3), &["m"]).unwrap();
        assert_eq!(new.nodes(), [upgraded.node()]);
        assert_eq!(health(&new), [""; 0]);
    }
}

#[test]
fn older_node_that_has_stopped_is_no_problem_after_a_minute() {
    let sim = simulation();
    let new = join(&sim, "m", None, &[]).unwrap();
    join(&sim, "a", Some(2), &["m"]).unwrap_err();
    assert_eq!(health(&new).len(), 1);
    sim.advance(MINUTE);
    assert_eq!(health(&new), [""; 0]);
}
