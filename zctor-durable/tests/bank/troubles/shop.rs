//! [`Shop`]: PostgreSQL behind a proxy, nodes of `tickets`, and a few customers.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use zctor_rig::bank::Node;
use zctor_rig::http::{Call, Request};
use zctor_rig::proxy::Proxy;
use zctor_rig::{Server, wait_until};

use super::verdicts::until_well;
use crate::setup::start_all;
use crate::tickets::program;

/// All tests of the process may have only 1,024 files together.
const MAX_OPEN: usize = 200;

pub struct Shop {
    _customers: Clients,
    pub nodes: Vec<Node>,
    pub link: Proxy,
    pub server: Server,
    url: String,
}

impl Shop {
    /// Starts the nodes with a role that is no superuser, as on a managed database, and waits until
    /// orders are paid and all is well.
    pub fn open(nodes: usize) -> Shop {
        let server = Server::start();
        // SCRAM is slow in a build without optimization.
        let access = "host all,replication all 127.0.0.1/32 password\n";
        server.folder().write("data/pg_hba.conf", access);
        server.sql(&format!(
            "SELECT pg_reload_conf();
             CREATE ROLE shop LOGIN PASSWORD '{}';
             GRANT CREATE ON DATABASE postgres TO shop",
            server.password()
        ));
        let link = Proxy::to(server.port());
        let url = zctor_rig::url_as("shop", &[link.port()]) + "?sslmode=disable";
        let mut nodes = Vec::from_iter(["a", "b", "c"][..nodes].iter().copied().map(Node::new));
        for node in &mut nodes {
            node.argument("--provider-delay=0");
        }
        start_all(&mut nodes, program(), &url);
        nodes[0].answer(&Request::post("/events/1/open/1000000"));
        let customers = Clients::start(&nodes, 2, |order| {
            Request::post(format!(
                "/orders/{order}?event=1&seats=1&customer=c{order}@example.org"
            ))
        });
        let paid = || {
            nodes
                .iter()
                .map(|node| node.log().matches(": Paid").count())
        };
        wait_until("each node has mailed tickets", || {
            paid().all(|count| count >= 2)
        });
        until_well(&nodes, "at the start");
        Shop {
            _customers: customers,
            nodes,
            link,
            server,
            url,
        }
    }

    pub fn restart(&mut self, node: usize) {
        self.nodes[node].terminate();
        self.nodes[node].start(program(), &self.url);
    }

    pub fn end_sessions(&self, condition: &str) {
        self.server.sql(&format!(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE {condition}"
        ));
    }
}

/// Sends requests to the nodes in turn, until it is dropped.
pub struct Clients {
    _stop: mpsc::Sender<()>,
}

impl Clients {
    /// Sends each request whether or not earlier ones are answered.
    pub fn start(nodes: &[Node], per_second: u32, request: fn(usize) -> Request) -> Clients {
        Clients::with_limit(nodes, per_second, MAX_OPEN, request)
    }

    /// Skips a request while `max_open` others are unanswered.
    pub fn with_limit(
        nodes: &[Node],
        per_second: u32,
        max_open: usize,
        request: fn(usize) -> Request,
    ) -> Clients {
        let ports = Vec::from_iter(nodes.iter().map(Node::port));
        let (stop, stopped) = mpsc::channel();
        thread::spawn(move || {
            let (mut open, pause) = (Vec::new(), Duration::from_secs(1) / per_second);
            for (number, port) in ports.iter().cycle().enumerate() {
                open.retain(|call: &Call| !call.is_answered());
                if open.len() < max_open {
                    open.push(request(number).send(*port));
                }
                if stopped.recv_timeout(pause) != Err(RecvTimeoutError::Timeout) {
                    return;
                }
            }
        });
        Clients { _stop: stop }
    }
}
