//! A pool whose workers run on other nodes. Run `cargo run -p zctor-cluster --example jobs` for the coordinator,
//! and add `-- --worker NAME` in more terminals.
//!
//! Stop a worker's node with Ctrl-C, and no job is lost, even with `--trouble slow` or `--trouble held`. Kill it, and
//! the coordinator counts the jobs that it had. `scripts/jobs-with-faults` checks all of this over TLS.

use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use clap::{Parser, ValueEnum};
use zctor::ActorPool;
use zctor::prelude::*;
use zctor_cluster::link::{Direct, Tls};
use zctor_cluster::{Cluster, Config};

#[actor(remote, evolvable, mailbox = 64)]
enum Worker {
    Job(u64),
}

/// The trouble that begins after the first 200 jobs of a node, which take no time.
#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Trouble {
    /// Each takes half a second, as if a database had turned slow
    Slow,
    /// They wait, as if a database were away
    Held,
}

/// The jobs that this node has done.
static DONE: AtomicU64 = AtomicU64::new(0);

fn trouble_has_begun() -> bool {
    DONE.load(Relaxed) >= 200
}

struct WorkerState(Option<Trouble>);

#[handlers]
impl WorkerActor for WorkerState {
    fn ready(&self, _: WorkerKind) -> bool {
        !(self.0 == Some(Trouble::Held) && trouble_has_begun())
    }

    async fn job(&mut self, number: u64, ctx: &mut Context<Worker>) {
        let millis = match self.0 {
            None => 20,
            Some(Trouble::Slow) if trouble_has_begun() => 500,
            Some(_) => 0,
        };
        ctx.system().sleep(Duration::from_millis(millis)).await;
        DONE.fetch_add(1, Relaxed);
        println!("done {number}");
    }
}

#[derive(Parser)]
#[command(name = "jobs")]
struct Options {
    /// Run workers on a node with this name, instead of the coordinator
    #[arg(long)]
    worker: Option<String>,
    /// Let the jobs of this node get into trouble
    #[arg(long, requires = "worker")]
    trouble: Option<Trouble>,
    /// The loopback address of the coordinator
    #[arg(long, default_value = "127.0.0.1:7500")]
    coordinator: String,
    /// Use TLS, with ca.pem, NAME.pem and NAME.key from this directory
    #[arg(long)]
    certificates: Option<PathBuf>,
}

#[tokio::main]
async fn main() -> zctor::Result<()> {
    let (options, system) = (Options::parse(), System::on_tokio()?);
    let cluster = Cluster::join(&system, config(&options)?).await?;
    if options.worker.is_some() {
        let trouble = options.trouble;
        cluster.register_kind::<Worker, ()>("worker", move |system, ()| {
            Worker::spawn(system, WorkerState(trouble))
        })?;
        tokio::signal::ctrl_c().await?;
    } else {
        println!(
            "listening at {}; start a worker within 15 s",
            cluster.address()
        );
        let pool = cluster
            .pool::<Worker>("worker", ())
            .size(6)
            .spawn(&system)?;
        tokio::select! {
            result = submit(&pool) => result?,
            () = watch(&cluster, &pool) => {}
            result = tokio::signal::ctrl_c() => result?,
        }
        pool.stop();
        pool.stopped().await;
        println!("in the end: {}", pool.stats());
    }
    system.shutdown().await
}

/// Sends jobs as fast as the pool takes them.
async fn submit(pool: &ActorPool<Worker>) -> zctor::Result<()> {
    for number in 0.. {
        // To wait for one worker's mailbox would leave the others idle while that worker is in trouble.
        while let Err(error) = pool.least_loaded().job(number).try_now() {
            if !error.is_full() {
                return Err(error.into());
            }
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
        println!("accepted {number}");
    }
    Ok(())
}

/// Shows the pool's counts, and gives each new node its share of the workers.
async fn watch(cluster: &Cluster, pool: &ActorPool<Worker>) {
    loop {
        cluster.system().sleep(Duration::from_secs(1)).await;
        match cluster.rebalance(pool).await {
            Ok(moved) => eprintln!("{}; {moved} workers have moved", pool.stats()),
            Err(error) => eprintln!("{error}"),
        }
    }
}

fn config(options: &Options) -> zctor::Result<Config> {
    let (name, address) = match &options.worker {
        Some(name) => (name.as_str(), "127.0.0.1:0"),
        None => ("coordinator", options.coordinator.as_str()),
    };
    let mut link = Direct::new(address);
    if let Some(directory) = &options.certificates {
        let file = |extension| directory.join(format!("{name}.{extension}"));
        link = link.tls(Tls::from_files(
            directory.join("ca.pem"),
            file("pem"),
            file("key"),
        )?);
    }
    let seed = options.worker.iter().map(|_| &options.coordinator);
    Ok(Config::new(name, link).seeds(seed).leave_at_shutdown())
}
