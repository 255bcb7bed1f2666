//! A chat without a server. Run `cargo run -p zctor-cluster --example chat` in two terminals, and type.
//!
//! Each process is a node. A room is an actor on one of them, found by its name (`room.rs`). When
//! that node dies, the name is free, and the next node that needs the room starts it (`guest.rs`).
//! The lines outlive the room, since each node has an archive (`archive.rs`). Presence is a group.
//!
//! A line is acknowledged when at least `--copies` nodes have it. Until then its author sends it
//! again, and the archives recognize it by its id. During a partition each side has a room, and
//! the lines of both are merged afterwards. `scripts/chat-with-faults` tests this on five nodes.

mod archive;
mod guest;
mod room;
mod terminal;

use std::process::ExitCode;
use std::sync::mpsc::RecvTimeoutError;
use std::time::Duration;

use clap::Parser;
use zctor::System;
use zctor_cluster::link::Direct;
use zctor_cluster::{Cluster, ClusterError, Config, JoinError};

use crate::guest::{Guest, REFRESH};
use crate::terminal::show;

const MEETING_POINT: &str = "127.0.0.1:7400";
const ANY_PORT: &str = "127.0.0.1:0";
const HELP: &str = "* type a line, or /join ROOM, /who, /history, /quit";

/// A chat between terminals. Without --listen and --seed they meet at 127.0.0.1:7400.
#[derive(Parser)]
#[command(name = "chat")]
struct Options {
    /// Your name, which is also the name of the node
    #[arg(default_value_t = format!("guest-{}", std::process::id()))]
    name: String,
    /// The loopback address to listen on
    #[arg(long)]
    listen: Option<String>,
    /// The address of a running node
    #[arg(long)]
    seed: Vec<String>,
    /// The number of nodes that must have a line before it is acknowledged
    #[arg(long, default_value_t = 1)]
    copies: usize,
    /// Print each acknowledgement
    #[arg(long)]
    acks: bool,
}

fn main() -> ExitCode {
    match chat(&Options::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("chat: {error}");
            ExitCode::FAILURE
        }
    }
}

fn chat(options: &Options) -> zctor::Result<()> {
    let system = System::new()?;
    let cluster = join(&system, options)?;
    show(format!(
        "* you are {} at {}",
        cluster.name(),
        cluster.address()
    ));
    show(HELP);
    let mut guest = Guest::new(&cluster, options.copies)?;
    guest.enter("lobby")?;
    let input = terminal::read_lines();
    let mut next_refresh = system.now();
    loop {
        if system.now() >= next_refresh {
            guest.refresh()?;
            next_refresh = system.now() + REFRESH;
        }
        let line = match input.recv_timeout(REFRESH) {
            Ok(line) => line,
            Err(RecvTimeoutError::Timeout) => continue,
            Err(RecvTimeoutError::Disconnected) => break,
        };
        match line.split_whitespace().collect::<Vec<_>>()[..] {
            [] => {}
            ["/quit"] => break,
            ["/join", room] => guest.enter(room)?,
            ["/who"] => guest.show_present(),
            ["/history"] => guest.show_history()?,
            [word, ..] if word.starts_with('/') => show(HELP),
            _ => {
                guest.say(&line)?;
                if options.acks {
                    show(format!("* acknowledged: {line}"));
                }
            }
        }
    }
    guest.leave()?;
    system.shutdown().wait()
}

fn join(system: &System, options: &Options) -> Result<Cluster, ClusterError> {
    let join = |address: &str, seeds: &[String]| {
        let config = Config::new(&options.name, Direct::new(address))
            .seeds(seeds)
            .failure_timeout(Duration::from_secs(2));
        Cluster::join(system, config).wait()
    };
    if options.listen.is_some() || !options.seed.is_empty() {
        return join(options.listen.as_deref().unwrap_or(ANY_PORT), &options.seed);
    }
    // The first terminal gets the port, and is the seed of the others.
    match join(MEETING_POINT, &[]) {
        Err(ClusterError::Join(JoinError::Link { .. })) => join(ANY_PORT, &[MEETING_POINT.into()]),
        joined => joined,
    }
}
