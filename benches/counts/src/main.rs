//! Counts the instructions of a message and the bytes of an actor, and exits with 1 above a limit.
//!
//! ```sh
//! cargo run --release --manifest-path benches/counts/Cargo.toml   # needs valgrind
//! ```
//!
//! Unlike times, these counts vary by less than 3 % on a busy machine, so CI checks them. The limits are for
//! x86-64 and the Rust of `.ci/rust-version`. On other processors only the bytes are checked.

#![forbid(unsafe_code)]

mod callgrind;
mod work;

use std::process::ExitCode;

use work::Executor::{self, Own, Tokio};
use work::Work;

/// Each limit is at most about 3 % above the measured count. Lower it when you have saved instructions.
const INSTRUCTIONS: [(&str, Work, Executor, u64); 11] = [
    ("tell to a busy actor", Work::Burst, Own, 212),
    ("tell to an idle actor", Work::PingPong, Own, 636),
    ("ask from an actor", Work::ActorAsks, Own, 1_700),
    ("tell to a busy actor on tokio", Work::Burst, Tokio, 222),
    ("tell to an idle actor on tokio", Work::PingPong, Tokio, 835),
    ("ask from an actor on tokio", Work::ActorAsks, Tokio, 2_080),
    ("ask from a task on tokio", Work::TaskAsks, Tokio, 1_620),
    ("ask with a timeout", Work::Timeout, Tokio, 2_050),
    ("ask with a breaker", Work::Breaker, Tokio, 2_360),
    ("ask with a limit", Work::Limit, Tokio, 2_180),
    ("ask with all options", Work::AllOptions, Tokio, 3_110),
];

const IDLE_BYTES: [(&str, Executor, u64); 2] = [
    ("idle actor", Own, 745),
    ("idle actor on tokio", Tokio, 1_000),
];

const MESSAGES: u64 = 20_000;

fn main() -> zctor::Result<ExitCode> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let [name, messages] = &arguments[..]
        && let Some((_, work, executor, _)) = INSTRUCTIONS.iter().find(|row| row.0 == name)
    {
        work::run(*work, *executor, messages.parse()?)?;
        return Ok(ExitCode::SUCCESS);
    }
    if !arguments.is_empty() {
        return Err("this program takes no arguments".into());
    }
    let mut passes = true;
    for (name, executor, limit) in IDLE_BYTES {
        passes &= report(name, work::idle_bytes(executor)?, "bytes", limit);
    }
    let rows = if cfg!(target_arch = "x86_64") {
        &INSTRUCTIONS[..]
    } else {
        &[]
    };
    for &(name, _, _, limit) in rows {
        // The start of the process cancels in the difference of two runs.
        let few = callgrind::instructions(name, MESSAGES)?;
        let many = callgrind::instructions(name, 2 * MESSAGES)?;
        let count = many.saturating_sub(few) / MESSAGES;
        passes &= report(name, count, "instructions", limit);
    }
    Ok(ExitCode::from(u8::from(!passes)))
}

/// Prints a count, and returns true if it passes. One far below its limit fails too, because such a
/// limit guards nothing.
fn report(name: &str, count: u64, unit: &str, limit: u64) -> bool {
    let problem = if count > limit {
        ": TOO MANY"
    } else if count < limit * 9 / 10 {
        concat!(": LOWER THE LIMIT in benches/", file!())
    } else {
        ""
    };
    println!("{name}: {count} {unit}, limit {limit}{problem}");
    problem.is_empty()
}
