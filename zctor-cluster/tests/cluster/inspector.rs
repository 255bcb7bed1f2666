//! The inspectors of real nodes on loopback.

use crate::executors;
use crate::joining::{frame, hello};
use crate::links::support::{send, within};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use zctor::Metrics;
use zctor::prelude::*;
use zctor_cluster::link::{Direct, Link};
use zctor_cluster::{Cluster, ClusterError, Config};
use zctor_inspector::Inspector;

const PATIENCE: Duration = Duration::from_secs(60);

#[actor]
enum Bank {
    Charge,
}

#[derive(Debug)]
struct Vault;

#[handlers(inspect)]
impl BankActor for Vault {
    fn charge(&mut self) {}
}

fn node(name: &str, seed: Option<&Cluster>) -> (System, Cluster) {
    let system = executors::builder_with(2)
        .metrics(Metrics::Sampled)
        .build()
        .unwrap();
    let config = Config::new(name, Direct::new("127.0.0.1:0"))
        .failure_timeout(PATIENCE)
        .seeds(seed.map(Cluster::address));
    let cluster = Cluster::join(&system, config).wait().unwrap();
    (system, cluster)
}

fn inspect(cluster: &Cluster) -> Inspector {
    let inspector = Inspector::builder()
        .interval(Duration::from_millis(50))
        .stuck_after(Duration::from_millis(300))
        .controls(true)
        .serve(cluster.system(), "127.0.0.1:0")
        .unwrap();
    cluster.inspect(&inspector).unwrap();
    inspector
}

fn request(inspector: &Inspector, line: &str) -> Value {
    let mut stream = TcpStream::connect(inspector.address()).unwrap();
    write!(stream, "{line} HTTP/1.0\r\nHost: localhost\r\n\r\n").unwrap();
    let mut text = String::new();
    stream.read_to_string(&mut text).unwrap();
    serde_json::from_str(text.split_once("\r\n\r\n").unwrap().1).unwrap()
}

#[track_caller]
fn until(inspector: &Inspector, path: &str, condition: impl Fn(&Value) -> bool) -> Value {
    let begun = Instant::now();
    loop {
        let answer = request(inspector, &format!("GET {path}"));
        if condition(&answer) {
            return answer;
        }
        assert!(begun.elapsed() < PATIENCE, "the last answer: {answer}");
        thread::sleep(Duration::from_millis(20));
    }
}

/// Waits until the nodes have these values in a field, and returns their list.
#[track_caller]
fn listed(inspector: &Inspector, field: &str, values: &[&str]) -> Value {
    let mut list = until(inspector, "/api/nodes", |list| {
        let nodes = list["nodes"].as_array().unwrap().iter();
        nodes
            .map(|node| node[field].as_str().unwrap())
            .eq(values.iter().copied())
    });
    list["nodes"].take()
}

#[test]
fn one_inspector_lists_all_nodes_and_reads_their_actors() {
    let (_a, a) = node("a", None);
    let ((system, b), _c) = (node("b", Some(&a)), node("c", Some(&a)));
    let (page, _other) = (inspect(&a), inspect(&b));
    let bank = Bank::builder(Vault).name("bank").spawn(&system).unwrap();
    system.pause_actor(bank.id());
    let path = format!("/api/actors/{}", bank.id().get());
    until(&page, &format!("{path}/state?node=b"), |state| {
        state["text"] == "Vault"
    });
    (0..7).for_each(|_| bank.charge().unwrap());

    let lines = [
        "All well: 12 checks",
        "bank is paused",
        "it has no inspector: call `cluster.inspect` there",
    ];
    let nodes = listed(&page, "text", &lines);
    assert_eq!(
        json!([nodes[1]["name"], nodes[1]["status"]]),
        json!(["b", "wrong"])
    );
    until(&page, "/api/nodes", |list| {
        list["nodes"][1]["figures"]["mail"] == 7
    });
    until(&page, "/api/live?node=b", |news| {
        news["frame"]["lists"]["mail"][0]["actor"]["name"] == "bank"
    });
    assert_eq!(
        request(&page, &format!("POST {path}/kill?node=b"))["error"],
        "read_only"
    );
    until(&page, "/api/frames/0?node=b", |answer| {
        answer["error"] == "no_such_frame"
    });
}

#[test]
fn node_that_left_is_named_with_the_reason_until_it_joins_again() {
    let (_a, a) = node("a", None);
    let (_b, b) = node("b", Some(&a));
    let (page, _other) = (inspect(&a), inspect(&b));
    listed(&page, "status", &["well", "well"]);
    b.leave().wait().unwrap();
    let nodes = listed(&page, "status", &["well", "left"]);
    assert_eq!(nodes[1]["text"], "it has left the cluster");
    assert_eq!(
        request(&page, "GET /api/live?node=b")["error"],
        "unreachable"
    );

    let (_b, b) = node("b", Some(&a));
    inspect(&b);
    listed(&page, "status", &["well", "well"]);
}

#[test]
fn node_takes_another_inspector_only_after_the_first_has_stopped() {
    let (_a, a) = node("a", None);
    let (_b, b) = node("b", Some(&a));
    let (page, first) = (inspect(&a), inspect(&b));
    assert!(matches!(
        b.inspect(&first),
        Err(ClusterError::NameTaken { .. })
    ));
    listed(&page, "status", &["well", "well"]);
    first.stop();
    listed(&page, "status", &["well", "unknown"]);
    inspect(&b);
    listed(&page, "status", &["well", "well"]);
}

#[test]
fn node_is_marked_as_lost_if_it_vanishes_and_not_if_it_shuts_down() {
    let (_m, m) = node("m", None);
    let (page, (system, _b)) = (inspect(&m), node("b", Some(&m)));
    system.shutdown().wait().unwrap();
    // Node `a` completes the handshake, and drops its connection.
    within(async move {
        let endpoint = Direct::new("127.0.0.1:0").listen("a").await.unwrap();
        let mut lane = endpoint.open(&m.address()).await.unwrap();
        send(&mut lane, &hello(endpoint.address())).await.unwrap();
        send(&mut lane, &frame(b"", 1, 3)).await.unwrap();
        m.wait_for_node("a").await.unwrap();
    });

    let mut list = until(&page, "/api/nodes", |list| {
        (0..2).all(|row| list["nodes"][row]["status"] == "left")
    });
    let nodes = list["nodes"].take();
    let marks = [0, 1].map(|row| json!([nodes[row]["lost"], nodes[row]["severity"]]));
    assert_eq!(json!(marks), json!([[true, "critical"], [false, "ok"]]));
    assert!(nodes[2]["severity"].is_string());
    assert_eq!(nodes[1]["text"], "it has shut down");
}
