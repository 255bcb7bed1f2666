//! The scenarios, a file for each part of the runtime.
//!
//! Keep a scenario small, because each further kind of operation makes the runs rarer that meet in one protocol. Any
//! `panic!` ends the exploration, so crash a handler with an `Err`.

mod asks;
mod executors;
mod guards;
mod keys;
mod lifecycle;
mod mailboxes;
mod routing;
mod supervised;

/// A name, and the main thread of one run.
pub type Scenario = (&'static str, fn());

/// The scenarios whose races need many switches, and so show once in some thousand runs.
const DEEP: [&str; 4] = ["hand_over", "burst_key", "first_poll", "dropped_runtime"];

/// Returns the number of runs that a scenario needs for each run of an ordinary one.
pub fn weight(name: &str) -> u32 {
    if DEEP.contains(&name) { 8 } else { 1 }
}

pub fn all() -> impl Iterator<Item = Scenario> {
    let files = [
        mailboxes::ALL,
        asks::ALL,
        lifecycle::ALL,
        supervised::ALL,
        routing::ALL,
        keys::ALL,
        guards::ALL,
        executors::ALL,
    ];
    files.into_iter().flatten().copied()
}
