//! The set-up of `docs/clusters/deploying.md`: a namespace is a pod, and a hosts file the headless service.

use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use axum::{Router, routing::get};
use zctor::prelude::*;
use zctor_cluster::{Cluster, ClusterEvent};

use super::{NODES, heal, host, namespace, service};
use crate::executors;
use crate::links::certificates::Authority;
use crate::links::support::{Folder, PATIENCE};

const SERVICE: &str = "shop-nodes.production.svc.cluster.local";

#[test]
fn page_shows_the_program_and_the_seed_that_are_tested() {
    let page = include_str!("../../../../docs/clusters/deploying.md");
    let (_, program) = include_str!("service.rs").split_once("\n\n").unwrap();
    assert!(page.contains(program));
    assert!(page.contains(&SERVICE.replace("production", "$(NAMESPACE)")));
}

#[actor]
enum Log {
    Event(ClusterEvent),
}

struct LogState(Arc<Mutex<String>>);

#[handlers]
impl LogActor for LogState {
    fn event(&mut self, event: ClusterEvent) {
        *self.0.lock().unwrap() += &format!("{event}\n");
    }
}

/// Serves the names of the peers, and the events of the cluster.
async fn app(cluster: Cluster) -> Router {
    let events = Arc::<Mutex<String>>::default();
    let log = Log::spawn(cluster.system(), LogState(Arc::clone(&events)));
    log.detach();
    cluster.subscribe(log.recipient(Log::Event));
    let peers = move || {
        let names: Vec<_> = cluster.nodes().iter().map(ToString::to_string).collect();
        std::future::ready(format!("[{}]", names.join(" ")))
    };
    let events = move || std::future::ready(events.lock().unwrap().clone());
    Router::new()
        .route("/peers", get(peers))
        .route("/events", get(events))
}

/// The authority and the DNS of a Kubernetes cluster.
struct Site {
    authority: Authority,
    folder: Folder,
}

impl Site {
    /// Must be the first call of a test: in the process of a pod, it does not return.
    fn new() -> Self {
        if std::env::var("ZCTOR_POD").is_ok() {
            let runtime = tokio::runtime::Runtime::new().unwrap();
            let served = runtime.block_on(service::serve(executors::system(), app));
            std::process::exit(served.inspect_err(|it| eprintln!("{it}")).map_or(1, |()| 0));
        }
        heal();
        let folder = Folder::new();
        folder.write("nsswitch.conf", "hosts: files\n");
        folder.write("hosts", "");
        let authority = Authority::new();
        Self { authority, folder }
    }

    /// Gives the service the addresses of these namespaces.
    fn publish(&self, places: &[&str]) {
        let line = |place: &&str| format!("{} {SERVICE}\n", host(place));
        let lines: String = places.iter().map(line).collect();
        self.folder.write("hosts", lines);
    }

    fn start(&self, name: &str, place: &'static str) -> Pod {
        self.start_in("shop.production", SERVICE, name, place)
    }

    fn start_in(&self, cluster: &str, seed: &str, name: &str, place: &'static str) -> Pod {
        let (tls, identity) = (Folder::new(), self.authority.issue(name));
        tls.write("ca.crt", self.authority.pem());
        tls.write("tls.crt", identity.certificate);
        tls.write("tls.key", identity.key);
        // `ip netns exec` gives the process its own mounts.
        let script = "mount --bind hosts /etc/hosts && \
                      mount --bind nsswitch.conf /etc/nsswitch.conf && exec \"$@\"";
        let child = Command::new("ip")
            .args(["netns", "exec", &namespace(place), "sh", "-c", script, "sh"])
            .arg(std::env::current_exe().unwrap())
            .arg(std::thread::current().name().unwrap())
            .args(["--exact", "--include-ignored", "--nocapture"])
            .current_dir(&self.folder.0)
            .envs([("ZCTOR_POD", "1"), ("RESOLV_MULTI", "on")])
            .envs([("NODE_NAME", name), ("NODE_IP", &host(place))])
            .envs([
                ("CLUSTER_NAME", cluster),
                ("SEEDS", &format!("{seed}:7400")),
            ])
            .env("TLS_DIR", &tls.0)
            .stdout(Stdio::null())
            .spawn()
            .unwrap();
        Pod {
            child,
            place,
            _tls: tls,
        }
    }
}

/// A pod, which gets SIGKILL when this is dropped.
struct Pod {
    child: Child,
    place: &'static str,
    _tls: Folder,
}

impl Pod {
    /// Returns the answer to a request from outside the pod, or no text.
    fn get(&self, port: u16, path: &str) -> String {
        let url = format!("http://{}:{port}{path}", host(self.place));
        let output = Command::new("ip")
            .args(["netns", "exec", &namespace("hub")])
            .args([
                "curl",
                "--silent",
                "--noproxy",
                "*",
                "--max-time",
                "10",
                &url,
            ])
            .output();
        String::from_utf8_lossy(&output.unwrap().stdout).into_owned()
    }

    #[track_caller]
    fn expect(&self, path: &str, words: &str) {
        let begun = Instant::now();
        loop {
            let answer = self.get(8080, path);
            if answer.contains(words) {
                return;
            }
            assert!(begun.elapsed() < PATIENCE, "no {words:?} in: {answer}");
            std::thread::sleep(Duration::from_millis(50));
        }
    }

    fn terminate(mut self) {
        super::shell(&format!("kill -TERM {}", self.child.id()));
        assert!(self.child.wait().unwrap().success());
    }
}

impl Drop for Pod {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[test]
#[ignore = "run scripts/test-partitions"]
fn pods_meet_through_one_name_and_a_terminated_one_returns_at_another_address() {
    let site = Site::new();
    // The pods start before the DNS knows them.
    let (first, second) = (site.start("shop-0", "a"), site.start("shop-1", "b"));
    assert_eq!(first.get(8080, "/healthz"), "");
    site.publish(&["a", "b"]);
    first.expect("/healthz", "ok");
    first.expect("/peers", "[shop-1]");
    second.expect("/healthz", "ok");
    first.get(7400, "/healthz");

    second.terminate();
    first.expect("/events", "`shop-1` has left: it has left the cluster");
    site.publish(&["a", "c"]);
    site.start("shop-1", "c").expect("/peers", "[shop-0]");
    let events = first.get(8080, "/events");
    assert!(!events.contains("could not accept"), "{events}");
}

#[test]
#[ignore = "run scripts/test-partitions"]
fn pods_that_have_each_started_alone_merge() {
    let site = Site::new();
    let pods = NODES.map(|place| {
        site.publish(&[place]);
        super::drop_packets(place, "tcp dport 7400");
        let pod = site.start(&format!("shop-{place}"), place);
        pod.expect("/peers", "[]");
        pod
    });
    site.publish(&NODES);
    heal();
    pods[0].expect("/peers", "[shop-b shop-c]");
    pods[1].expect("/peers", "[shop-a shop-c]");
    pods[2].expect("/peers", "[shop-a shop-b]");
}

#[test]
#[ignore = "run scripts/test-partitions"]
fn staging_pod_with_the_name_and_the_address_of_a_killed_pod_is_refused() {
    let site = Site::new();
    site.publish(&["a", "b"]);
    let (first, second) = (site.start("shop-0", "a"), site.start("shop-1", "b"));
    first.expect("/peers", "[shop-1]");
    drop(second);
    first.expect("/events", "cannot reach node `shop-1`");
    let staging = site.start_in("shop.staging", &host("b"), "shop-1", "b");
    first.expect("/events", "`shop.staging` instead of `shop.production`");
    first.expect("/peers", "[]");
    staging.expect("/peers", "[]");
}
