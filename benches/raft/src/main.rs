//! The example kv beside etcd: three processes each, on loopback, with fsync and equal time limits.
//!
//! This process is the client of both. Each round starts a fresh group of each, loads its leader
//! with writes, and kills it. etcd gets gRPC: with a connection for each client, as kv has, and
//! with one for all. The table has the medians of the rounds.

mod client;
mod group;
mod grpc;
mod measure;
mod table;

#[path = "../../../zctor-raft/examples/kv/http.rs"]
mod http;
#[path = "../../../zctor-raft/examples/kv/node.rs"]
mod node;
#[path = "../../../zctor-raft/examples/kv/store.rs"]
mod store;

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::{Parser, Subcommand, value_parser};

use crate::client::{Product, Result};
use crate::group::Group;
use crate::table::Table;

/// Measures the example kv beside etcd, which must be on the PATH (Debian: etcd-server)
#[derive(Parser)]
struct Options {
    #[arg(long, default_value_t = 5, value_parser = value_parser!(u32).range(1..))]
    rounds: u32,
    /// The numbers of clients, each with one write on its way
    #[arg(long, value_delimiter = ',', default_value = "1,16,256", value_parser = value_parser!(u16).range(1..))]
    clients: Vec<u16>,
    /// The length of one measurement
    #[arg(long, default_value_t = 1200)]
    millis: u32,
    /// A directory on the disk to measure [default: that of this program]
    #[arg(long)]
    data: Option<PathBuf>,
    #[command(subcommand)]
    child: Option<Child>,
}

#[derive(Subcommand)]
enum Child {
    #[command(hide = true)]
    Serve(node::Options),
}

fn main() -> ExitCode {
    let options = Options::parse();
    let result = match &options.child {
        Some(Child::Serve(node)) => node::run(node).map_err(|it| it.to_string().into()),
        None => compare(&options),
    };
    if let Err(error) = result {
        eprintln!("error: {error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

#[tokio::main(flavor = "current_thread")]
async fn compare(options: &Options) -> Result<()> {
    println!("{}\n", group::etcd_version()?);
    let mut table = Table::default();
    for number in 1..=options.rounds {
        eprintln!("round {number} of {}", options.rounds);
        for product in [Product::Zctor, Product::Etcd] {
            // The drop of a round ends its processes, and removes their data.
            tokio::select! {
                result = round(product, options, &mut table) => result?,
                _ = tokio::signal::ctrl_c() => return Err("interrupted".into()),
            }
        }
    }
    table.print();
    Ok(())
}

async fn round(product: Product, options: &Options, table: &mut Table) -> Result<()> {
    let mut group = Group::start(product, options.data.as_deref())?;
    let length = Duration::from_millis(options.millis.into());
    let column = product as usize;
    for &count in &options.clients {
        let leader = group.leader().await?;
        let mut clients = Vec::new();
        for _ in 0..count {
            clients.push(group.connect(leader).await?);
        }
        let shared: Option<Vec<_>> = (0..count).map(|_| clients[0].share()).collect();
        table.add_load(column, count, &measure::load(clients, length).await?);
        if let Some(clients) = shared.filter(|_| count > 1) {
            table.add_load(column + 1, count, &measure::load(clients, length).await?);
        }
    }
    table.add_failover(column, measure::failover(&mut group).await?);
    Ok(())
}
