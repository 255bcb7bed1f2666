//! Explorations of the whole stack, from the framing to handles, in simulation.
//!
//! `world.rs` runs three nodes through the faults of `faults.rs`, heals them, and checks the
//! membership. `messages.rs` and `handles.rs` are the programs of the nodes, with their checks.
//! `scripts/put-bugs-back` checks that they find the bugs `tests/bugs/cluster-*`.

mod dialing;
mod faults;
mod handles;
mod messages;
mod seeds;
mod world;

use std::time::Duration;

use zctor::System;
use zctor::sim::{Explorer, Schedule, SimSystem};

const MS: Duration = Duration::from_millis(1);
/// The failure timeout of all nodes.
const TIMEOUT: Duration = Duration::from_secs(1);

/// Like [`explore_with`], but the crash of an actor is a failure.
fn explore<F: Future<Output = ()>>(seeds: u64, scenario: impl Fn(SimSystem) -> F + Sync) {
    explore_with(seeds, Explorer::fail_on_crash, scenario);
}

/// Explores a twentieth of `seeds`, or a multiple of them with `ZCTOR_LONG_TESTS`.
fn explore_with<F: Future<Output = ()>>(
    seeds: u64,
    settings: fn(Explorer) -> Explorer,
    scenario: impl Fn(SimSystem) -> F + Sync,
) {
    let count = match std::env::var("ZCTOR_LONG_TESTS") {
        Ok(times) => seeds * times.parse::<u64>().expect("a number"),
        Err(_) => seeds.div_ceil(20),
    };
    // A short run takes the first seeds of each schedule of a long run.
    let long = count.max(seeds);
    let pct = long - long / 3;
    for (seeds, schedule) in [
        (0..count - count / 3, Schedule::Random),
        (pct..pct + count / 3, Schedule::pct(3, 1000)),
    ] {
        settings(Explorer::new(seeds))
            .schedule(schedule)
            .time_limit(120 * TIMEOUT)
            .check(&scenario);
    }
}

/// Returns a generator for one task, whose numbers then do not depend on the schedule.
fn generator(system: &System) -> fastrand::Rng {
    fastrand::Rng::with_seed(system.random())
}
