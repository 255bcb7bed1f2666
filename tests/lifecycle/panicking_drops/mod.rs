//! User values whose `Drop` panics, in each place where the runtime drops them: other actors and
//! the process continue.

mod beside;
mod ends;
mod left;
mod worker;

use std::panic::{self, AssertUnwindSafe, catch_unwind};
use std::sync::Once;

use crate::executors;
use crate::support::{Gate, within};
use worker::{Fragile, MS, Worker, pending_with, spawn, take};
use zctor::prelude::*;
use zctor::sim::Sim;

/// Silences panics, which are on purpose here.
fn quiet() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let before = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            let payload = info.payload();
            let formatted = payload.downcast_ref().map(String::as_str);
            let text = formatted
                .or(payload.downcast_ref().copied())
                .unwrap_or_default();
            if !["on purpose", "is not content"]
                .iter()
                .any(|known| text.contains(known))
            {
                before(info);
            }
        }));
    });
}

type Case = fn(&System);

const CASES: &[(&str, Case)] = &[
    ("piped_futures", beside::piped_futures),
    ("aborted_pipes", beside::aborted_pipes),
    ("streams", beside::streams),
    (
        "results_of_pipes_that_wait",
        beside::results_of_pipes_that_wait,
    ),
    ("timers_and_monitors", beside::timers_and_monitors),
    ("blocking_work", beside::blocking_work),
    ("messages_that_are_left", left::messages_that_are_left),
    ("keys_of_messages", left::keys_of_messages),
    (
        "messages_that_are_collected",
        left::messages_that_are_collected,
    ),
    ("answers", left::answers),
    ("wakers_of_asks", beside::wakers_of_asks),
    ("wakers_of_clocks", beside::wakers_of_clocks),
    ("states_that_never_begin", ends::states_that_never_begin),
    ("topics", left::topics),
    ("object_pools", left::object_pools),
    (
        "states_of_handlers_that_panic",
        ends::states_of_handlers_that_panic,
    ),
    ("arguments_and_factories", ends::arguments_and_factories),
    (
        "arguments_of_refused_starts",
        ends::arguments_of_refused_starts,
    ),
    ("pools_of_actors", ends::pools_of_actors),
    ("scripts_of_doubles", left::scripts_of_doubles),
    ("errors_and_listeners", left::errors_and_listeners),
    ("shutdowns", ends::shutdowns),
];

/// `CASE=name` runs only that case, to find the one that aborts.
#[test]
fn panicking_drop_does_not_affect_another_actor() {
    quiet();
    let only = std::env::var("CASE").ok();
    for (name, case) in CASES {
        if only.as_ref().is_some_and(|only| only != name) {
            continue;
        }
        within(60, || {
            let system = executors::builder_with(1).quiet().build().unwrap();
            let other = spawn(&system);
            case(&system);
            assert_eq!(other.ping().wait().unwrap(), 1, "the worker lives");
            system.shutdown().wait().unwrap();
        });
    }
}

/// A simulated system drops the remaining values when it ends.
#[test]
fn panicking_drop_does_not_affect_a_simulated_system() {
    quiet();
    within(60, || {
        for seed in 0..100 {
            let sim = Sim::new(seed);
            let (other, first, second) = (
                spawn(sim.system()),
                spawn(sim.system()),
                spawn(sim.system()),
            );
            for worker in [&first, &second] {
                let fill = |ctx: &mut Context<Worker>| {
                    ctx.pipe(pending_with(Fragile), take(Fragile));
                    ctx.spawn(pending_with(Fragile));
                    ctx.send_after(MS, Worker::Take(Fragile));
                };
                worker.r#do(Box::new(fill)).unwrap();
                worker.hang(Fragile, Gate::default()).unwrap();
                (0..3).for_each(|_| worker.take(Fragile).unwrap());
            }
            if seed % 2 == 0 {
                sim.run_until_idle();
            }
            first.kill();
            assert_eq!(sim.block_on(other.ping()).unwrap().unwrap(), 1);
        }
    });
}

#[test]
fn simultaneous_panicking_drops_do_not_affect_busy_actors() {
    quiet();
    within(300, || {
        let system = executors::builder_with(3).quiet().build().unwrap();
        let others: Vec<_> = (0..4).map(|_| spawn(&system)).collect();
        std::thread::scope(|scope| {
            for thread in 0..4 {
                let (system, others) = (&system, &others);
                scope.spawn(move || {
                    for turn in 0..4 * CASES.len() {
                        for other in others {
                            assert_eq!(other.ping().wait().unwrap(), 1);
                        }
                        let (name, case) = CASES[(turn + thread * 5) % CASES.len()];
                        let done = catch_unwind(AssertUnwindSafe(|| case(system)));
                        assert!(done.is_ok(), "{name} reaches its caller");
                    }
                });
            }
        });
        system.shutdown().wait().unwrap();
    });
}
