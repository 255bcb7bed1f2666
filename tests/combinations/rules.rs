//! Checks the rules of `internals/promises.md` in combinations of options, places and faults.
//!
//! - `programs.rs` declares enums that have each option, and every allowed pair of options on a variant, which `coverage.rs` checks.
//! - `places.rs` runs an enum alone, supervised, as a dynamic child, in a pool or by key.
//! - `nodes.rs` runs it as a remote child or in a pool across nodes, which stop, die or are cut off.
//! - `history.rs` lets a seed choose the callers, the handlers' faults, stops and kills.
//! - `run.rs` carries a history out. Callers and handlers write what they see into the `ledger.rs`.
//! - `judge.rs` knows only the rules, and compares the ledger with them and with zctor's counts.
//!
//! `harmless.rs` needs no judge. It runs the traffic of `service.rs` with and without an option, and compares the outcomes.
//! `tree_rules.rs` has the rules for actors that call one another, in the programs of `trees.rs`.
//! `shutdowns/` shuts random programs down, with one ledger for the whole system.
//! `gateway.rs` runs a recipe of the manual under load.
//!
//! `cases.rs`, `commands.rs`, `counts.rs` and `ends.rs` check exact times, texts and counts, and `traces.rs` the spans.
//! `guards.rs`, `local_states.rs`, `recipients.rs`, `settings.rs` and `stops.rs` do the same for one feature each.
//! `replicas.rs` has the histories of a replicated actor.
//!
//! A failure prints the shortest history that breaks the same rule. `ZCTOR_SIM_SEED=7` repeats one seed.

mod attribute_macros;
mod cases;
mod commands;
mod counts;
mod coverage;
mod ends;
mod forwards;
mod gateway;
mod guards;
mod harmless;
mod history;
mod judge;
mod ledger;
mod limit_order;
mod local_states;
mod local_work;
mod nodes;
mod places;
mod programs;
mod recipients;
mod replicas;
mod reports;
mod run;
mod service;
mod settings;
mod shutdowns;
mod stops;
#[path = "../support/mod.rs"]
mod support;
mod traces;
mod tree_rules;
mod trees;

use std::collections::BTreeMap;
use std::time::Duration;

use zctor::sim::Sim;
use zctor::{Metrics, System};

use crate::history::{Caller, History, Step};
use crate::judge::Fault;
use crate::ledger::Verdict;
use crate::places::Where;
use crate::programs::{Message, PROGRAMS};
use crate::support::{rounds, within};

fn simulate(history: &History) -> Vec<Fault> {
    let sim = Sim::builder(history.seed).quiet().step_limit(200_000);
    let sim = sim.time_limit(Duration::from_secs(24 * 3600)).build();
    let nodes = history.place.is_remote().then(|| sim.system().clone());
    let home = nodes.as_ref().map(|sim| sim.node(nodes::HOME).system());
    match sim.block_on(run::run(
        home.as_ref().unwrap_or(sim.system()),
        nodes,
        history,
    )) {
        Ok(record) => judge::in_virtual_time(history, &record),
        Err(stalled) => vec![Fault::new("the history ends", stalled)],
    }
}

/// Removes steps for as long as the history still breaks the rule.
fn shorten(mut history: History, rule: &str) -> History {
    let mut chunk = history.steps.len().div_ceil(2);
    while chunk > 0 {
        let before = history.steps.len();
        for start in (0..before).step_by(chunk).rev() {
            let mut shorter = history.clone();
            let end = (start + chunk).min(shorter.steps.len());
            shorter.steps.drain(start..end);
            if simulate(&shorter).iter().any(|fault| fault.rule == rule) {
                history = shorter;
            }
        }
        if chunk > 1 || history.steps.len() == before {
            chunk /= 2;
        }
    }
    history
}

/// Fails with one history for each rule that some seed breaks.
fn explore(place: Where) {
    within(100, move || {
        let seeds = match std::env::var("ZCTOR_SIM_SEED") {
            Ok(seed) => seed.parse().map(|seed: u64| seed..seed + 1).unwrap(),
            Err(_) => 0..rounds(if place.is_remote() { 4_000 } else { 8_000 }),
        };
        let mut broken = BTreeMap::new();
        for seed in seeds {
            let history = History::new(seed, place);
            for fault in simulate(&history) {
                let (count, _) = broken.entry(fault.rule).or_insert((0, history.clone()));
                *count += 1;
            }
        }
        let report = String::from_iter(broken.into_iter().map(|(rule, (count, history))| {
            let history = shorten(history, rule);
            let fault = simulate(&history).into_iter().find(|it| it.rule == rule);
            let seen = fault.unwrap().seen;
            format!("\nbroken {count} times: {rule}\n{seen}\n{history}")
        }));
        assert!(report.is_empty(), "{report}");
    });
}

/// Runs histories with real threads, where races inside a step can show.
fn on_threads(system: impl Fn() -> System + Send + 'static) {
    within(100, move || {
        let seeds = 0..rounds(20) * PROGRAMS.len() as u64;
        let places = Where::LOCAL.iter().cycle();
        let histories = Vec::from_iter(seeds.zip(places).map(|(seed, at)| History::new(seed, *at)));
        // Histories mostly sleep, so several run together.
        for together in histories.chunks(16) {
            std::thread::scope(|scope| {
                for history in together {
                    let system = system();
                    scope.spawn(move || {
                        let record = futures_executor::block_on(run::run(&system, None, history));
                        let faults = judge::at_any_speed(history, &record);
                        assert!(faults.is_empty(), "{faults:#?}\n{history}");
                    });
                }
            });
        }
    });
}

mod rules {
    use super::*;

    #[test]
    fn hold_for_an_actor_alone() {
        explore(Where::Alone);
    }

    #[test]
    fn hold_for_a_supervised_child() {
        explore(Where::Supervised);
    }

    #[test]
    fn hold_for_a_dynamic_child() {
        explore(Where::Dynamic);
    }

    #[test]
    fn hold_in_a_pool() {
        explore(Where::Pool);
    }

    #[test]
    fn hold_for_a_key() {
        explore(Where::Keyed);
    }

    #[test]
    fn hold_for_a_remote_child() {
        explore(Where::RemoteChild);
    }

    #[test]
    fn hold_for_a_remote_child_that_drops_the_output_of_a_pipe_at_its_stop() {
        let call = |message, way, stays, takes| Step::Call {
            message,
            way,
            caller: Caller::LeavesAfter(Duration::from_millis(stays)),
            takes: Duration::from_millis(takes),
            result: Verdict::Succeeds,
        };
        for seed in 2_040..2_080 {
            let history = History {
                seed,
                place: Where::RemoteChild,
                steps: vec![
                    call(Message::Piped, 2, 2, 3),
                    call(Message::Retried, 0, 13, 35),
                ],
                settles: false,
            };
            let faults = simulate(&history);
            assert!(faults.is_empty(), "{faults:#?}\n{history}");
        }
    }

    #[test]
    fn hold_in_a_pool_across_nodes() {
        explore(Where::RemotePool);
    }

    #[test]
    fn hold_on_zctors_workers() {
        on_threads(|| {
            let builder = System::builder().workers(2).metrics(Metrics::Exact);
            builder.quiet().build().unwrap()
        });
    }

    #[test]
    fn hold_on_tokios_workers() {
        let mut runtime = tokio::runtime::Builder::new_multi_thread();
        let runtime = runtime.worker_threads(2).enable_all().build().unwrap();
        on_threads(move || {
            let _entered = runtime.enter();
            let builder = System::builder().on_tokio().metrics(Metrics::Exact);
            builder.quiet().build().unwrap()
        });
    }
}
