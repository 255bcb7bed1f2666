//! Remote actors of zctor beside a bare loop, kameo, ractor_cluster and Erlang.
//!
//! ```sh
//! cargo run --profile no-lto --manifest-path benches/cluster/Cargo.toml --all-features
//! cargo run --profile no-lto --manifest-path benches/cluster/Cargo.toml -- --quick zctor bare
//! ```
//!
//! Each library runs as two processes on 127.0.0.1, over TCP without encryption. The *caller* listens
//! and measures (`caller.rs`). The *server* dials it and has the actor. This process starts both,
//! and kills the server (`round.rs`). Libraries take turns, and the table has the medians.
//! `OTHER_BUILD` names this program as built at another commit, whose zctor then takes turns too.

mod caller;
mod libraries;
mod process;
mod round;
mod table;

use std::process::ExitCode;
use std::time::{Duration, Instant};

use libraries::{ALL, Program};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// The time after which a run gives up.
const LIMIT: Duration = Duration::from_secs(175);

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let result = match arguments.as_slice() {
        [flag, name, role, port] if flag == "--node" => node(name, role, port),
        _ => compare(&arguments),
    };
    if let Err(error) = &result {
        eprintln!("error: {error}");
    }
    ExitCode::from(u8::from(result.is_err()))
}

fn node(name: &str, role: &str, port: &str) -> Result<()> {
    match (&libraries::named(name)?.program, role) {
        (Program::Rust { caller, .. }, "caller") => caller(port.parse()?),
        (Program::Rust { server, .. }, "server") => server(port.parse()?),
        _ => Err(format!("{name} has no {role} in this program").into()),
    }
}

fn compare(arguments: &[String]) -> Result<()> {
    let (quick, names): (Vec<_>, Vec<_>) = arguments.iter().partition(|word| *word == "--quick");
    let (rounds, millis) = if quick.is_empty() { (5, 700) } else { (1, 300) };
    let mut chosen: Vec<_> = match names.is_empty() {
        true => ALL.iter().collect(),
        false => names
            .iter()
            .map(|name| libraries::named(name))
            .collect::<Result<_>>()?,
    };
    if std::env::var_os("OTHER_BUILD").is_some() {
        chosen.push(&libraries::OTHER_BUILD);
    }
    let mut columns: Vec<_> = chosen
        .iter()
        .map(|library| (library.name, round::Samples::default()))
        .collect();
    let deadline = Instant::now() + LIMIT;
    let mut failed = Vec::new();
    for number in 1..=rounds {
        eprintln!("round {number} of {rounds}");
        for (library, (name, samples)) in chosen.iter().zip(&mut columns) {
            if !failed.contains(name)
                && let Err(error) = round::run(library, millis, deadline, samples)
            {
                eprintln!("{name}: {error}");
                failed.push(*name);
            }
        }
    }
    table::print(&mut columns);
    match failed.is_empty() {
        true => Ok(()),
        false => Err(format!("incomplete figures of {}", failed.join(", ")).into()),
    }
}
