//! Scenarios in which the real runtime runs under the checker. `scripts/check-interleavings` builds and runs them.
//!
//! - `scenarios/` has the list. Most scenarios are a `Plot`: senders do random things to an actor, which may be stopped.
//! - `stage.rs` starts a system, on zctor's workers or on tokio's, and has the steps that all scenarios share.
//! - `actors.rs` has an actor for each kind of mailbox, and `ledger.rs` records what happens to each message.

#![forbid(unsafe_code)]

mod actors;
mod ledger;
mod plot;
mod scenarios;
mod stage;

use std::process::ExitCode;

use checker::Options;

const USAGE: &str = "usage: interleavings [SCENARIO FIRST-SEED RUNS [--trace] [--buffers]]";

fn main() -> ExitCode {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    let [name, first, runs, flags @ ..] = &arguments[..] else {
        scenarios::all().for_each(|(name, _)| println!("{name} {}", scenarios::weight(name)));
        return ExitCode::SUCCESS;
    };
    let scenario = scenarios::all().find(|(known, _)| known == name);
    let (Some((_, scenario)), Ok(first), Ok(runs)) =
        (scenario, first.parse::<u64>(), runs.parse::<u64>())
    else {
        eprintln!("{USAGE}");
        return ExitCode::from(2);
    };
    let has = |flag: &str| flags.iter().any(|it| it == flag);
    let options = Options {
        seeds: first..first + runs,
        traces: has("--trace"),
        has_buffers: has("--buffers"),
    };
    checker::explore(scenario, options);
    ExitCode::SUCCESS
}
