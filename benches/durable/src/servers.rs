//! Starts each node of a contender as a process of its own.

use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use zctor_rig::bank::Node;

use crate::address::{Address, Request};
use crate::client::Client;
use crate::process::{cpu_time, resident_mib};

/// Restate's default ports.
const INGRESS: u16 = 8080;
const ADMIN: u16 = 9070;

#[derive(Default)]
pub struct Server {
    pub address: Address,
    nodes: Vec<Node>,
    restate: Option<Child>,
}

impl Server {
    /// Starts processes until there are `nodes` of them. The mode `serve` gets the `arguments`.
    pub fn grow(&mut self, nodes: usize, store: &str, arguments: &[&str]) {
        self.grow_with(&std::env::current_exe().unwrap(), nodes, store, arguments);
    }

    /// Starts processes of another program, which takes the same arguments.
    pub fn grow_with(&mut self, program: &Path, nodes: usize, store: &str, arguments: &[&str]) {
        while self.nodes.len() < nodes {
            let mut node = Node::new(&format!("node {}", self.nodes.len()));
            node.argument("serve");
            for argument in arguments {
                node.argument(*argument);
            }
            node.start(program, store);
            self.address.ports.push(node.port());
            self.nodes.push(node);
        }
    }

    /// Kills the newest node.
    pub fn kill_last(&mut self) {
        self.address.ports.pop();
        self.nodes.pop().unwrap().kill();
    }

    /// Sends a request to one node, and returns the numbers of its answer.
    pub async fn ask(&self, node: usize, line: &str) -> Vec<f64> {
        let mut client = self.address.connect(node).await;
        let answer = client.request(line, "", None).await;
        let answer = answer.unwrap_or_else(|error| panic!("`{line}` has failed: {error}"));
        answer
            .split_whitespace()
            .map(|word| word.parse().unwrap())
            .collect()
    }

    /// Sends a request to each node, and adds up their answers.
    pub async fn sum(&self, line: &str) -> f64 {
        let mut sum = 0.0;
        for node in 0..self.nodes.len() {
            sum += self.ask(node, line).await.iter().sum::<f64>();
        }
        sum
    }

    /// Waits until the answers of the nodes add up to `wanted`.
    pub async fn until_sum(&self, line: &str, wanted: u64) {
        let end = Instant::now() + zctor_rig::patience();
        while let sum = self.sum(line).await
            && sum != wanted as f64
        {
            assert!(
                Instant::now() < end,
                "`{line}` stays at {sum}, and not {wanted}"
            );
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    /// Puts Restate in front of the one process, which has its handlers.
    pub async fn start_restate(&mut self, program: &str, folder: &Path) {
        let mut command = Command::new(program);
        command.args(["--bind-ip", "127.0.0.1", "--advertised-host", "127.0.0.1"]);
        command
            .env("RESTATE_DISABLE_TELEMETRY", "true")
            .env("RESTATE_LOG_FILTER", "error");
        command.current_dir(folder).stdout(Stdio::null());
        self.restate = Some(command.spawn().unwrap());
        let deployment = format!("{{\"uri\":\"http://127.0.0.1:{}\"}}", self.address.ports[0]);
        until_answered(ADMIN, "POST /deployments", &deployment).await;
        self.address = Address {
            ports: vec![INGRESS],
            is_restate: true,
        };
        let (line, body) = self.address.spell(Request::Balance { key: 0 });
        until_answered(INGRESS, &line, &body).await;
    }

    /// Returns the resident memory of its processes, in MiB.
    pub fn memory(&self) -> u64 {
        self.processes().map(resident_mib).sum()
    }

    pub fn cpu_time(&self) -> Duration {
        self.processes().map(cpu_time).sum()
    }

    pub fn processes(&self) -> impl Iterator<Item = u32> {
        let nodes = self.nodes.iter().map(Node::pid);
        nodes.chain(self.restate.as_ref().map(Child::id))
    }
}

async fn until_answered(port: u16, line: &str, json: &str) {
    let mut last = None;
    for _ in 0..600 {
        let answered = async {
            Client::connect(port)
                .await?
                .request(line, json, None)
                .await
                .map(drop)
        };
        last = answered.await.err();
        if last.is_none() {
            return;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    panic!("Restate does not answer `{line}`: {last:?}");
}

impl Drop for Server {
    fn drop(&mut self) {
        if let Some(child) = &mut self.restate {
            let _ = child.kill().and_then(|()| child.wait());
        }
    }
}
