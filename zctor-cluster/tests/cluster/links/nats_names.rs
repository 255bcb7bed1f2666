//! Two nodes with one name over NATS, where both can listen at the same address.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::pin::pin;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{join_all, maybe_done};
use zctor_cluster::link::LinkErrorKind::Closed;
use zctor_cluster::link::{Link, Nats};
use zctor_cluster::{Cluster, ClusterError, Config, JoinError};

use super::nats_server::Server;
use super::support::{PATIENCE, assert_fails, receive, within};
use crate::joining::{refused, start, system};

/// Returns settings whose timeouts outlast the test, so that no result comes from one.
fn config(name: &str, server: &Server) -> Config {
    Config::new(name, Nats::new(server.url())).failure_timeout(PATIENCE * 10)
}

/// A subscriber that never answers, which is all that the server sees of a lost machine.
struct Silent(BufReader<TcpStream>);

impl Silent {
    fn subscribe(server: &Server, subject: &str) -> Self {
        let mut stream = TcpStream::connect(format!("127.0.0.1:{}", server.port)).unwrap();
        write!(stream, "CONNECT {{}}\r\nSUB {subject} 1\r\nPING\r\n").unwrap();
        let mut silent = Self(BufReader::new(stream));
        silent.wait_for("PONG");
        silent
    }

    fn wait_for(&mut self, line: &str) {
        assert!((&mut self.0).lines().any(|it| it.unwrap() == line));
    }
}

#[test]
#[ignore = "needs nats-server"]
fn taken_name_fails_the_join_of_a_node_that_may_start_alone() {
    within(async {
        let server = Server::start("");
        let a = || config("a", &server);
        let _first = start(a().seed("a")).await;
        let hasty = a().join_timeout(Duration::from_nanos(1));
        for config in [a().seed("a"), a().seeds(["a", "gone"]), a(), hasty] {
            refused(&system(), config, &["the name is taken"]).await;
        }
    });
}

#[test]
#[ignore = "needs nats-server"]
fn at_most_one_of_the_nodes_that_join_together_gets_the_name() {
    within(async {
        let server = Server::start("");
        let systems = [(); 3].map(|()| system());
        for round in 0..10 {
            let join = |system| Cluster::join(system, config(&format!("n{round}"), &server));
            let results = join_all(systems.iter().map(join)).await;
            assert!(results.iter().flatten().count() <= 1);
            for result in results {
                match result {
                    Ok(node) => node.leave().await.unwrap(),
                    Err(ClusterError::Join(JoinError::NameTaken { .. })) => {}
                    Err(error) => panic!("{error}"),
                }
            }
        }
    });
}

#[test]
#[ignore = "needs nats-server"]
fn lane_that_is_accepted_while_its_endpoint_is_dropped_is_closed() {
    within(async {
        let server = Server::start("");
        let link = Nats::new(server.url());
        let a = link.listen("a").await.unwrap();
        let b = link.listen("b").await.unwrap();
        let mut observer = Silent::subscribe(&server, "zctor.a.open");
        // A node delays a lane to its own name, which leaves time for the drop.
        let mut opening = pin!(maybe_done(a.open("a")));
        opening.as_mut().now_or_never();
        observer.wait_for("zctor lane 1?");
        // Requests are served in order, so after this one `a` has begun to accept its own.
        let mut queued = b.open("a").await.unwrap();
        drop(a);
        opening.as_mut().await;
        let mut late = opening.take_output().unwrap().unwrap();
        assert_fails(receive(&mut queued).await, Closed, &["node `a`"]);
        assert_fails(receive(&mut late).await, Closed, &["node `a`"]);
    });
}

#[test]
#[ignore = "needs nats-server"]
fn name_of_a_node_that_has_left_is_free_without_a_timeout() {
    within(async {
        let server = Server::start("");
        for _ in 0..3 {
            let (_system, node) = start(config("a", &server)).await;
            node.leave().await.unwrap();
        }
    });
}

#[test]
#[ignore = "needs nats-server"]
fn join_waits_for_a_silent_namesake_until_the_server_drops_it() {
    within(async {
        let server = Server::start("");
        let mut namesake = Silent::subscribe(&server, "zctor.a.open");
        let config = config("a", &server);
        let joining = std::thread::spawn(|| futures_executor::block_on(start(config)));
        for _ in 0..2 {
            namesake.wait_for("zctor lane 1?");
        }
        assert!(!joining.is_finished());
        drop(namesake);
        joining.join().unwrap();
    });
}

#[test]
#[ignore = "needs nats-server"]
fn lost_machine_or_wildcard_subscriber_does_not_keep_the_name() {
    within(async {
        for subject in ["zctor.a.open", ">"] {
            let server = Server::start("");
            let _silent = Silent::subscribe(&server, subject);
            let config = config("a", &server);
            let _a = start(config.clone().failure_timeout(Duration::from_secs(1))).await;
            refused(&system(), config, &["the name is taken"]).await;
        }
    });
}
