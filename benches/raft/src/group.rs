//! Three processes of one product, with ports and directories of their own.

use std::fs::{self, File};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::{Duration, Instant};
use std::{env, io};

use tokio::time::{sleep, timeout};
use zctor_rig::free_port;

use crate::client::{Client, Product, Result};

pub const NODES: usize = 3;
pub const PATIENCE: Duration = Duration::from_secs(30);
/// In milliseconds, and ten heartbeats: the default of both.
const ELECTION_TIMEOUT: u32 = 1000;

pub struct Group {
    product: Product,
    folder: PathBuf,
    peers: Vec<SocketAddr>,
    fronts: Vec<SocketAddr>,
    processes: Vec<Child>,
}

impl Group {
    pub fn start(product: Product, data: Option<&Path>) -> Result<Group> {
        // Not the temporary directory, which may be in memory.
        let name = format!("raft-data-{}", std::process::id());
        let folder = match data {
            Some(data) => data.join(name),
            None => env::current_exe()?.with_file_name(name),
        };
        fs::create_dir(&folder).map_err(|error| format!("cannot create {folder:?}: {error}"))?;
        let mut group = Group {
            product,
            folder,
            peers: free_addresses(),
            fronts: free_addresses(),
            processes: Vec::new(),
        };
        for node in 0..NODES {
            let mut command = match product {
                Product::Zctor => group.kv(node)?,
                Product::Etcd => group.etcd(node),
            };
            let log = File::create(group.log(node))?;
            command
                .arg(format!("--election-timeout={ELECTION_TIMEOUT}"))
                .env_clear()
                .envs(env::var_os("PATH").map(|path| ("PATH", path)))
                .current_dir(&group.folder)
                .stdout(log.try_clone()?)
                .stderr(log);
            group.processes.push(command.spawn()?);
        }
        Ok(group)
    }

    fn kv(&self, node: usize) -> Result<Command> {
        let mut command = Command::new(env::current_exe()?);
        command
            .args(["serve", &format!("n{node}"), "--data=."])
            .arg(format!("--http={}", self.fronts[node].port()))
            .args((0..NODES).map(|it| format!("--node=n{it}={}", self.peers[it])));
        Ok(command)
    }

    fn etcd(&self, node: usize) -> Command {
        let (peer, front) = (self.peers[node], self.fronts[node]);
        let all: Vec<_> = (0..NODES)
            .map(|it| format!("n{it}=http://{}", self.peers[it]))
            .collect();
        let mut command = Command::new("etcd");
        command.args(["--pre-vote", "--logger=zap", "--log-level=error"]);
        command.args([
            format!("--name=n{node}"),
            format!("--data-dir=n{node}"),
            format!("--listen-peer-urls=http://{peer}"),
            format!("--initial-advertise-peer-urls=http://{peer}"),
            format!("--listen-client-urls=http://{front}"),
            format!("--advertise-client-urls=http://{front}"),
            format!("--initial-cluster={}", all.join(",")),
            format!("--heartbeat-interval={}", ELECTION_TIMEOUT / 10),
        ]);
        command
    }

    fn log(&self, node: usize) -> PathBuf {
        self.folder.join(format!("n{node}.log"))
    }

    pub async fn connect(&self, node: usize) -> Result<Client> {
        Client::connect(self.product, self.fronts[node]).await
    }

    /// Waits until each node has acknowledged a write, and one of them leads.
    pub async fn leader(&mut self) -> Result<usize> {
        let deadline = Instant::now() + PATIENCE;
        loop {
            sleep(Duration::from_millis(50)).await;
            for node in 0..NODES {
                if let Some(status) = self.processes[node].try_wait()? {
                    let log = fs::read_to_string(self.log(node))?;
                    return Err(format!("a node has ended with {status}:\n{log}").into());
                }
            }
            match timeout(Duration::from_secs(2), self.ask_all()).await {
                Ok(Ok(leader)) => return Ok(leader),
                last if Instant::now() > deadline => {
                    return Err(format!("{:?} is not ready: {last:?}", self.product).into());
                }
                _ => {}
            }
        }
    }

    async fn ask_all(&self) -> Result<usize> {
        let mut leader = None;
        for node in 0..NODES {
            let mut client = self.connect(node).await?;
            client.put(0).await?;
            if client.is_leader().await? {
                leader = Some(node);
            }
        }
        Ok(leader.ok_or("no node leads")?)
    }

    pub fn kill(&mut self, node: usize) -> io::Result<()> {
        self.processes[node].kill()
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        for process in &mut self.processes {
            process.kill().ok();
            process.wait().ok();
        }
        fs::remove_dir_all(&self.folder).ok();
    }
}

fn free_addresses() -> Vec<SocketAddr> {
    let address = |_| (Ipv4Addr::LOCALHOST, free_port()).into();
    (0..NODES).map(address).collect()
}

pub fn etcd_version() -> Result<String> {
    let output = Command::new("etcd").arg("--version").output();
    let output =
        output.map_err(|error| format!("cannot run etcd (Debian: etcd-server): {error}"))?;
    Ok(str::from_utf8(&output.stdout)?.lines().take(1).collect())
}
