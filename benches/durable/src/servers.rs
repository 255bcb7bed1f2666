//! Starts each node of a contender as a process of its own.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use crate::address::{Address, Request};
use crate::client::Client;
use crate::process::{cpu_time, resident_mib};

/// Restate's default ports.
const INGRESS: u16 = 8080;
const ADMIN: u16 = 9070;

#[derive(Default)]
pub struct Server {
    pub address: Address,
    processes: Vec<Child>,
}

impl Server {
    /// Starts processes until there are `nodes` of them. The mode `serve` gets the `arguments`.
    pub fn grow(&mut self, nodes: usize, arguments: &[&str]) {
        while self.processes.len() < nodes {
            let mut command = Command::new(std::env::current_exe().unwrap());
            command.arg("serve").args(arguments);
            command.stdin(Stdio::piped()).stdout(Stdio::piped());
            let mut child = command.spawn().unwrap();
            let output = BufReader::new(child.stdout.as_mut().unwrap());
            let line = output.lines().next();
            self.processes.push(child);
            let line = line.expect("the server has exited").unwrap();
            self.address.ports.push(line.parse().unwrap());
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
        self.processes.push(command.spawn().unwrap());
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
        self.processes.iter().map(Child::id).map(resident_mib).sum()
    }

    pub fn cpu_time(&self) -> Duration {
        self.processes.iter().map(Child::id).map(cpu_time).sum()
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
        for child in &mut self.processes {
            let _ = child.kill().and_then(|()| child.wait());
        }
    }
}
