//! A replicated key-value store. Run `cargo run -p zctor-raft --example kv serve a` in one
//! terminal, and `b` and `c` in two more. They answer on the ports 8501 to 8503, also after one of
//! them is killed:
//!
//! ```sh
//! curl -i -X PUT -d red 127.0.0.1:8501/keys/colour           # version: 1
//! curl -i 127.0.0.1:8502/keys/colour                         # red
//! curl -i '127.0.0.1:8503/keys/colour?after=1' &             # a watch
//! curl -i -X PUT -d blue '127.0.0.1:8502/keys/colour?if=1'   # compare-and-swap
//! curl 127.0.0.1:8501/status
//! ```
//!
//! `store.rs` is the actor, `node.rs` starts its replica, and `http.rs` lists all requests.
//! `scripts/kv-with-faults` records a history while nodes fail, and `history.rs` checks it.

mod history;
mod http;
mod linearizability;
mod node;
mod store;

use std::process::ExitCode;

use clap::Parser;

/// A replicated key-value store
#[derive(Parser)]
#[command(name = "kv")]
enum Command {
    /// Run one node, until it is killed
    Serve(node::Options),
    /// Check that the history on stdin is linearizable
    Check,
}

fn main() -> ExitCode {
    let result = match Command::parse() {
        Command::Serve(options) => node::run(&options),
        Command::Check => history::check(std::io::stdin().lock())
            .map(|count| println!("{count} operations are linearizable")),
    };
    if let Err(error) = result {
        eprintln!("kv: {error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}
