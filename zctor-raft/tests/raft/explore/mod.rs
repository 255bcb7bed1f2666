//! Explorations of replicas on redb, over the simulated disk and network.
//!
//! `world.rs` runs the nodes through the faults of `faults.rs` and the changes of `operator.rs`.
//! `invariants.rs` watches terms and logs, `registers.rs` the states, and `clients.rs` the replies.
//! `sickness.rs` checks that a healthy majority commits while the others stay sick.
//! `scripts/put-bugs-back` checks that they find the bugs `tests/bugs/raft-*`.

mod checker;
mod clients;
mod faults;
mod invariants;
#[path = "../../../examples/kv/linearizability.rs"]
mod linearizability;
mod operator;
mod registers;
mod sickness;
mod world;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use faults::Fault;
use world::Plan;
use zctor::System;
use zctor::sim::{Schedule, Sim};

const MS: Duration = Duration::from_millis(1);
/// The election timeout of all replicas.
const ELECTION: Duration = Duration::from_millis(300);

/// Explores one seed, or a multiple of `seeds` with `ZCTOR_LONG_TESTS`. `ZCTOR_SIM_SEED` selects one
/// seed, and adds the trace to its failure.
///
/// `Explorer` would shrink a failed run for many minutes, and cannot leave out faults of nodes.
fn explore(seeds: u64, plan: Plan) {
    let count = variable("ZCTOR_LONG_TESTS").map_or(1, |times| seeds * times);
    run_seeds(0..count, plan);
}

fn variable(name: &str) -> Option<u64> {
    Some(std::env::var(name).ok()?.parse().expect("a number"))
}

fn run_seeds(seeds: std::ops::Range<u64>, plan: Plan) {
    let only = variable("ZCTOR_SIM_SEED");
    for seed in only.map_or(seeds, |seed| seed..seed + 1) {
        let schedule = match seed % 3 {
            2 => Schedule::pct(3, 10_000),
            _ => Schedule::Random,
        };
        let sim = Sim::builder(seed)
            .schedule(schedule)
            .step_limit(1_000_000)
            .quiet()
            .trace(only.is_some())
            .build();
        let run = AssertUnwindSafe(|| sim.run(|system| plan.run(system)).unwrap());
        assert!(
            catch_unwind(run).is_ok(),
            "seed {seed} fails after {} steps: ZCTOR_SIM_SEED={seed} repeats it\n{}",
            sim.steps(),
            sim.trace(),
        );
    }
}

/// Returns a generator for one task, whose numbers then do not depend on the schedule.
fn generator(system: &System) -> fastrand::Rng {
    fastrand::Rng::with_seed(system.random())
}

const THREE: Plan = Plan {
    voters: 3,
    faults: Fault::ALL,
    changes: 0,
};

#[test]
fn three_replicas_survive_all_faults() {
    explore(6, THREE);
}

/// A short run of the other tests has only a random schedule.
#[test]
fn three_replicas_survive_a_schedule_by_priorities() {
    run_seeds(2..3, THREE);
}

#[test]
fn five_replicas_survive_all_faults() {
    explore(3, Plan { voters: 5, ..THREE });
}

#[test]
fn three_members_change_during_faults() {
    explore(
        3,
        Plan {
            changes: 3,
            ..THREE
        },
    );
}

#[test]
fn five_members_change_during_faults() {
    explore(
        2,
        Plan {
            voters: 5,
            changes: 3,
            ..THREE
        },
    );
}

#[test]
fn power_losses_keep_commands_and_votes() {
    let faults = &[
        Fault::Blackout,
        Fault::CrashAfterElection,
        Fault::CrashInWrite,
        Fault::SlowDisk,
    ];
    explore(6, Plan { faults, ..THREE });
}

#[test]
fn broken_links_keep_histories_linearizable() {
    let faults = &[Fault::Isolate, Fault::Partition, Fault::OneWay, Fault::Cut];
    explore(6, Plan { faults, ..THREE });
}

#[test]
fn isolated_leader_serves_no_old_value() {
    let faults = &[Fault::Isolate, Fault::Clock];
    explore(6, Plan { faults, ..THREE });
}

#[test]
fn majority_of_three_commits_whatever_the_other_does() {
    explore(
        4,
        Plan {
            faults: &[],
            ..THREE
        },
    );
}

#[test]
fn majority_of_five_commits_whatever_the_others_do() {
    explore(
        3,
        Plan {
            voters: 5,
            faults: &[],
            ..THREE
        },
    );
}

#[test]
fn same_seed_gives_same_run() {
    let run = |seed| {
        let sim = Sim::builder(seed).quiet().build();
        let applied = sim
            .run(|system| {
                Plan {
                    changes: 1,
                    ..THREE
                }
                .run(system)
            })
            .unwrap();
        (
            applied,
            sim.steps(),
            sim.elapsed(),
            sim.system().node("a").disk().operations(),
        )
    };
    for seed in 0..if std::env::var_os("ZCTOR_LONG_TESTS").is_some() {
        2
    } else {
        1
    } {
        let elsewhere = std::thread::spawn(move || run(seed));
        assert_eq!(run(seed), elsewhere.join().unwrap());
    }
}
