//! The start of a node: its cluster, its replica and its HTTP server.

use std::error::Error;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use tokio::net::TcpListener;
use zctor::System;
use zctor_cluster::Cluster;
use zctor_cluster::link::Direct;
use zctor_raft::{Config, Storage};

use crate::http;
use crate::store::{Items, Store};

const NODES: [&str; 3] = ["a=127.0.0.1:7501", "b=127.0.0.1:7502", "c=127.0.0.1:7503"];

#[derive(clap::Args)]
pub struct Options {
    /// The name of this node
    name: String,
    /// A voter and its loopback address, once for each
    #[arg(long = "node", value_name = "NAME=ADDRESS", value_parser = parse_node, default_values = NODES)]
    nodes: Vec<(String, SocketAddr)>,
    /// The address to listen on, if that of --node is a proxy
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<SocketAddr>,
    /// The HTTP port on 127.0.0.1 [default: that of --node plus 1000]
    #[arg(long, value_name = "PORT")]
    http: Option<u16>,
    /// The directory in which each node has its own
    #[arg(long, default_value = "target/kv")]
    data: PathBuf,
    /// The silence of the leader after which an election begins: ten heartbeats
    #[arg(long, value_name = "MS", default_value_t = 1000)]
    election_timeout: u64,
    /// Take a snapshot after this growth of the log, and keep few entries behind it
    #[arg(long, value_name = "BYTES")]
    snapshot_after: Option<u64>,
}

fn parse_node(text: &str) -> Result<(String, SocketAddr), &'static str> {
    text.split_once('=')
        .and_then(|(name, address)| Some((name.to_owned(), address.parse().ok()?)))
        .ok_or("write a node like a=127.0.0.1:7501")
}

impl Options {
    fn address(&self) -> Result<SocketAddr, String> {
        let own = self.nodes.iter().find(|(name, _)| *name == self.name);
        own.map(|(_, address)| *address)
            .ok_or_else(|| format!("{:?} is not among the nodes {:?}", self.name, self.nodes))
    }

    fn cluster(&self, address: SocketAddr) -> zctor_cluster::Config {
        let listen = self.listen.unwrap_or(address);
        let link = Direct::new(listen.to_string()).advertise(address.to_string());
        let seeds = self.nodes.iter().map(|(_, address)| address.to_string());
        zctor_cluster::Config::new(&self.name, link).seeds(seeds)
    }

    fn replica(&self) -> Config {
        let voters = self.nodes.iter().map(|(name, _)| name);
        let timeout = Duration::from_millis(self.election_timeout);
        let config = Config::new(voters, Storage::directory(self.data.join(&self.name)))
            .election_timeout(timeout)
            .heartbeat(timeout / 10);
        match self.snapshot_after {
            Some(bytes) => config.snapshot_after_bytes(bytes).keep_entries(10),
            None => config,
        }
    }
}

/// Serves until the replica fails. An orderly end is not needed: acknowledged writes are on disk.
pub fn run(options: &Options) -> Result<(), Box<dyn Error>> {
    let address = options.address()?;
    let port = options.http.or(address.port().checked_add(1000));
    let port = port.ok_or("choose a port with --http")?;

    let system = System::new()?;
    let cluster = Cluster::join(&system, options.cluster(address)).wait()?;
    let replica = Store::replicate(&cluster, "kv", options.replica(), Items::default()).wait()?;

    let tokio = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    tokio.block_on(async {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))
            .await
            .map_err(|error| format!("cannot serve HTTP on port {port}: {error}"))?;
        println!("{} serves http://{}", options.name, listener.local_addr()?);
        let reader = Store::connect(&cluster, "kv");
        tokio::spawn(http::serve(listener, replica.clone(), reader));
        Ok(replica.stopped().await?)
    })
}
