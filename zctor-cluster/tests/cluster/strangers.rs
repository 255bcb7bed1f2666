//! Other clusters, health checks and scanners at the port of a node, on loopback sockets.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpStream};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use zctor::prelude::*;
use zctor_cluster::link::{Direct, Tls};
use zctor_cluster::{Cluster, ClusterEvent, Config};

use crate::joining::{config, link, refused, start, system};
use crate::links::certificates::Authority;
use crate::links::support::{PATIENCE, within};

#[actor]
enum Watcher {
    Changed(ClusterEvent),
}

struct WatcherState(Sender<String>);

#[handlers]
impl WatcherActor for WatcherState {
    fn changed(&mut self, event: ClusterEvent) {
        if let ClusterEvent::Problem { text, .. } = event {
            let _ = self.0.send(text);
        }
    }
}

pub fn problems(system: &System, cluster: &Cluster) -> Receiver<String> {
    let (sender, problems) = channel();
    let watcher = Watcher::spawn(system, WatcherState(sender));
    watcher.detach();
    cluster.subscribe(watcher.recipient(Watcher::Changed));
    problems
}

#[test]
fn node_without_a_cluster_name_is_accepted_unless_a_name_is_required() {
    within(async {
        let named = |name| config(name, link()).cluster_name("shop");
        let (_a, a) = start(named("a")).await;
        let (_b, b) = start(config("b", link()).seed(a.address())).await;
        let (_c, c) = start(named("c").seed(b.address())).await;
        c.wait_for_node("a").await.unwrap();

        let (_d, d) = start(named("d").require_cluster_name()).await;
        let words = ["node `e` without a cluster_name", "`shop` is required"];
        refused(&system(), config("e", link()).seed(d.address()), &words).await;
        let strict = named("f").require_cluster_name().seed(b.address());
        refused(&system(), strict, &["node `b` without a cluster_name"]).await;
        let (_g, g) = start(named("g").seed(d.address())).await;
        assert_eq!(d.nodes(), [g.node()]);
    });
}

#[test]
fn node_of_another_cluster_is_refused_and_both_learn_both_names() {
    within(async {
        let (own, a) = start(config("a", link()).cluster_name("production")).await;
        let problems = problems(&own, &a);
        let other = config("b", link())
            .cluster_name("staging")
            .seed(a.address());
        refused(&system(), other, &["`production` instead of `staging`"]).await;
        let problem = problems.recv_timeout(PATIENCE).unwrap();
        assert!(
            problem.contains("node `b` with the cluster_name `staging`"),
            "{problem}"
        );
        assert_eq!(a.nodes(), []);
    });
}

#[test]
fn namesake_of_another_cluster_at_the_address_of_a_dead_node_is_reported_and_not_adopted() {
    within(async {
        let brief = |name, link| Config::new(name, link).failure_timeout(Duration::from_secs(2));
        let (own, staging) = start(brief("app-0", link()).join_timeout(PATIENCE)).await;
        let (_p, production) = start(config("app-2", link())).await;
        let (_r, reused) = start(config("app-1", link()).seed(production.address())).await;
        // The pod that is about to die has the address that production's pod answers at.
        let at_reused = Direct::new("127.0.0.1:0").advertise(reused.address());
        let (pod, _) = start(config("app-1", at_reused).seed(staging.address())).await;
        let problems = problems(&own, &staging);
        pod.shutdown().await.unwrap();
        let problem = problems.recv_timeout(PATIENCE).unwrap();
        assert!(problem.contains("cannot reach node `app-1`"), "{problem}");
        assert_eq!(
            (staging.nodes(), reused.nodes()),
            (vec![], vec![production.node()])
        );
    });
}

/// Sends `bytes`, and waits until the node has closed the connection.
fn knock(address: &str, bytes: &[u8]) {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.write_all(bytes).unwrap();
    let _ = stream.shutdown(Shutdown::Write);
    let _ = stream.read_to_end(&mut Vec::new());
}

/// Connects like an HTTPS client that trusts `authority`, and has no certificate.
#[allow(deprecated, reason = "the link uses ring too")]
fn knock_with_tls(address: &str, authority: &Authority) {
    let mut roots = rustls::RootCertStore::empty();
    let root = CertificateDer::from_pem_slice(authority.pem().as_bytes());
    roots.add(root.unwrap()).unwrap();
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let config = rustls::ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();
    let name = ServerName::try_from("a").unwrap();
    let mut client = rustls::ClientConnection::new(Arc::new(config), name).unwrap();
    let mut stream = TcpStream::connect(address).unwrap();
    let _ = rustls::Stream::new(&mut client, &mut stream).read(&mut [0]);
    let _ = stream.shutdown(Shutdown::Write);
    let _ = stream.read_to_end(&mut Vec::new());
}

#[test]
fn health_checks_and_scanners_are_no_problems_and_hide_none() {
    within(async {
        let (known, unknown) = (Authority::new(), Authority::new());
        let own = unknown.issue("b");
        let foreign = Tls::from_pem(unknown.pem() + &known.pem(), own.certificate, own.key);
        for (listener, caller, words) in [
            (link(), config("a", link()), "it has the name of this node"),
            (
                link().tls(known.tls("a")),
                config("b", link().tls(foreign.unwrap())),
                "node `b`",
            ),
        ] {
            let (own, a) = start(config("a", listener)).await;
            let (problems, address) = (problems(&own, &a), a.address());
            for _ in 0..10 {
                for bytes in [
                    &b""[..],
                    b"GET /healthz HTTP/1.1\r\n\r\n",
                    b"\0\0\0\x02hi",
                    b"\0",
                ] {
                    knock(&address, bytes);
                }
                knock_with_tls(&address, &known);
                knock_with_tls(&address, &unknown);
            }
            refused(&system(), caller.seed(address), &[]).await;
            let first = problems.recv_timeout(PATIENCE).unwrap();
            assert!(first.contains(words), "{first}");
        }
    });
}
