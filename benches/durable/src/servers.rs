//! Starts each contender as a process of its own, and speaks its dialect of the bank's routes.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use tokio::net::TcpListener;
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::client::Client;
use crate::wallet::{Wallet, WalletState};
use crate::{http, restate, sql};

/// Restate's default ports.
const INGRESS: u16 = 8080;
const ADMIN: u16 = 9070;

/// The main function of a server's process.
pub async fn serve(name: &str, folder: &Path) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    println!("{}", listener.local_addr().unwrap().port());
    let (file, system) = (folder.join("bank.db"), System::on_tokio().unwrap());
    let router = match name {
        "zctor" => {
            let store = Store::open(&system, &file).await.unwrap();
            http::router(
                Wallet::durable(&store, |_| WalletState::default())
                    .await
                    .unwrap(),
            )
        }
        "restate" => return restate::serve(listener).await,
        _ => sql::router(&file, name == "group commit"),
    };
    axum::serve(listener, router).await.unwrap();
}

#[derive(Clone, Copy)]
pub struct Address {
    pub port: u16,
    is_restate: bool,
}

impl Address {
    /// Returns the line and the body of a request.
    pub fn deposit(self, key: u64, cents: u64) -> (String, String) {
        if self.is_restate {
            return (format!("POST /Account/k{key}/deposit"), cents.to_string());
        }
        (
            format!("POST /accounts/k{key}/deposit/{cents}"),
            String::new(),
        )
    }

    pub fn transfer(self, key: u64, to: u64) -> (String, String) {
        if self.is_restate {
            return (
                format!("POST /Account/k{key}/transfer"),
                format!("[\"k{to}\",1]"),
            );
        }
        (
            format!("POST /accounts/k{key}/transfer/k{to}/1"),
            String::new(),
        )
    }

    pub fn balance(self, key: u64) -> String {
        if self.is_restate {
            return format!("POST /Account/k{key}/balance");
        }
        format!("GET /accounts/k{key}")
    }
}

pub struct Server {
    pub address: Address,
    processes: Vec<Child>,
}

impl Server {
    pub async fn start(name: &str, folder: &Path, restate: Option<&str>) -> Server {
        let mut command = Command::new(std::env::current_exe().unwrap());
        command
            .args(["serve", name])
            .arg(folder)
            .stdout(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let line = BufReader::new(child.stdout.as_mut().unwrap())
            .lines()
            .next();
        let port = line.unwrap().unwrap().parse().unwrap();
        let mut server = Server {
            address: Address {
                port,
                is_restate: false,
            },
            processes: vec![child],
        };
        if let Some(program) = restate.filter(|_| name == "restate") {
            server.start_restate(program, folder).await;
        }
        server
    }

    async fn start_restate(&mut self, program: &str, folder: &Path) {
        let mut command = Command::new(program);
        command.args(["--bind-ip", "127.0.0.1", "--advertised-host", "127.0.0.1"]);
        command
            .env("RESTATE_DISABLE_TELEMETRY", "true")
            .env("RESTATE_LOG_FILTER", "error");
        self.processes.push(
            command
                .current_dir(folder)
                .stdout(Stdio::null())
                .spawn()
                .unwrap(),
        );
        let deployment = format!("{{\"uri\":\"http://127.0.0.1:{}\"}}", self.address.port);
        until_answered(ADMIN, "POST /deployments", &deployment).await;
        self.address = Address {
            port: INGRESS,
            is_restate: true,
        };
        until_answered(INGRESS, &self.address.balance(0), "").await;
    }

    /// Returns the resident memory of its processes, in MiB.
    pub fn memory(&self) -> u64 {
        self.processes
            .iter()
            .map(|child| resident_mib(child.id()))
            .sum()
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

/// Returns 0 on systems other than Linux.
pub fn resident_mib(process: u32) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    let kib = line.and_then(|line| line.split_whitespace().next()?.parse().ok());
    kib.unwrap_or(0) >> 10
}
