//! The example `bank` through HTTP, beside the same routes on plain SQL and on Restate:
//! `cargo run --release --manifest-path benches/durable/Cargo.toml [-- SERVER…|scale]`.
//!
//! The servers take turns, each on a new store in the folder `TMPDIR`, which must be on a real disk.
//! Restate runs only if `RESTATE_SERVER` names its program: see benches/README.md.

#![forbid(unsafe_code)]

mod client;
#[path = "../../../zctor-durable/examples/bank/http.rs"]
mod http;
mod load;
mod restate;
mod scale;
mod servers;
mod sql;
#[path = "../../../zctor-durable/examples/bank/wallet.rs"]
mod wallet;

use std::path::Path;
use std::time::Duration;

use tokio::runtime::{Builder, Runtime};

use crate::load::{Bank, Figures, KEYS, Row};
use crate::servers::Server;

const ROUNDS: usize = 5;
const TIME: Duration = Duration::from_millis(500);

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let threads = || Runtime::new().unwrap();
    let folder = std::env::temp_dir().join(format!("zctor-bank-{}", std::process::id()));
    match arguments[..] {
        ["serve", name, folder] => {
            return threads().block_on(servers::serve(name, folder.as_ref()));
        }
        ["start", keys, file] => {
            return threads().block_on(scale::start(keys.parse().unwrap(), file.as_ref()));
        }
        ["scale"] => {
            std::fs::create_dir(&folder).unwrap();
            scale::curve(&folder);
        }
        _ => {
            let client = Builder::new_current_thread().enable_all().build().unwrap();
            client.block_on(compare(&arguments, &folder));
        }
    }
    std::fs::remove_dir_all(folder).unwrap();
}

fn rows() -> Vec<Row> {
    let mut rows = Vec::new();
    for is_transfer in [false, true] {
        for keys in [KEYS, 1] {
            for clients in [1, 16, 256] {
                rows.push(Row {
                    is_transfer,
                    keys,
                    clients,
                    has_id: false,
                });
            }
        }
    }
    rows.insert(
        3,
        Row {
            has_id: true,
            ..rows[2]
        },
    );
    rows
}

async fn compare(wanted: &[&str], folder: &Path) {
    let restate = std::env::var("RESTATE_SERVER").ok();
    let mut names = vec!["zctor", "transaction", "group commit"];
    names.extend(restate.is_some().then_some("restate"));
    names.retain(|name| wanted.is_empty() || wanted.contains(name));
    // Restate goes on working after its last answer, so it has the machine to itself.
    let mut columns = Vec::new();
    for names in names.chunk_by(|_, next| *next != "restate") {
        columns.extend(take_turns(names, folder, restate.as_deref()).await);
    }
    println!("\nrequests/s (the first server's divided by it); p50, p99 in ms\n");
    println!("| request | keys | clients | {} |", names.join(" | "));
    for (index, row) in rows().into_iter().enumerate() {
        let request = match (row.is_transfer, row.has_id) {
            (true, _) => "transfer",
            (false, true) => "deposit with an ID",
            (false, false) => "deposit",
        };
        print!("| {request} | {} | {} |", row.keys, row.clients);
        let mut first = None;
        for column in &columns {
            if let Some(figures) = &column[index] {
                let ratio = *first.get_or_insert(figures.per_second) / figures.per_second;
                let [p50, p99] = [figures.p50, figures.p99].map(|time| time.as_secs_f64() * 1e3);
                print!(
                    " {:.0} ({ratio:.2}); {p50:.1}, {p99:.1}",
                    figures.per_second
                );
            }
            print!(" |");
        }
        println!();
    }
}

/// Returns the median round of each server in each row, or None if it has no such request.
async fn take_turns(
    names: &[&str],
    folder: &Path,
    restate: Option<&str>,
) -> Vec<Vec<Option<Figures>>> {
    let mut banks = Vec::new();
    for name in names {
        let folder = folder.join(name);
        std::fs::create_dir_all(&folder).unwrap();
        let server = Server::start(name, &folder, restate).await;
        banks.push((*name, Bank::fill(server.address).await, server));
    }
    let mut columns = Vec::from_iter(names.iter().map(|_| Vec::new()));
    for row in rows() {
        let mut rounds = Vec::from_iter(names.iter().map(|_| Vec::new()));
        for _ in 0..ROUNDS {
            for ((name, bank, _), rounds) in banks.iter_mut().zip(&mut rounds) {
                if !row.has_id || matches!(*name, "zctor" | "restate") {
                    rounds.push(bank.measure(row, TIME).await);
                }
            }
        }
        for (column, mut rounds) in columns.iter_mut().zip(rounds) {
            rounds.sort_by(|a, b| a.per_second.total_cmp(&b.per_second));
            column.push(rounds.into_iter().nth(ROUNDS / 2));
        }
    }
    for (name, bank, server) in banks {
        let (memory, readings) = (server.memory(), bank.audit().await);
        println!("{name}: {memory} MiB; all money found in reading {readings}");
    }
    columns
}
