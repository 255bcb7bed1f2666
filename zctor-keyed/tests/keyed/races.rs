//! The scenario of `traffic`, explored in simulation and under load on threads.

use std::time::Duration;

use zctor::SystemBuilder;
use zctor::prelude::*;
use zctor::sim::{Explorer, Schedule, SimSystem};

use crate::MS;
use crate::support::{HANG, rounds, within};
use crate::traffic::{Bounded, Plan, Trouble, Unbounded, race};

const TROUBLES: [Trouble; 3] = [Trouble::IdleStops, Trouble::Exits, Trouble::FailedStarts];

fn explore(troubles: &'static [Trouble], shuts_down: bool) {
    let scenario = move |system: SimSystem| async move {
        let plan = Plan {
            trouble: troubles[system.random() as usize % troubles.len()],
            shuts_down,
            has_idle: !system.random().is_multiple_of(3),
            tick: MS,
            senders: 3,
            messages: 10,
        };
        match system.random() % 2 {
            0 => race::<Unbounded>(&system, plan).await,
            _ => race::<Bounded>(&system, plan).await,
        }
    };
    within(30, move || {
        const SEEDS: u64 = 1_200;
        let seeds = rounds(SEEDS);
        let explore = |seeds, schedule| {
            let explorer = Explorer::new(seeds).schedule(schedule);
            explorer.step_limit(50_000).check(scenario);
        };
        explore(0..seeds / 2, Schedule::Random);
        // A short run takes the first seeds of each schedule of a long run.
        let first = seeds.max(SEEDS) / 2;
        explore(first..first + seeds / 2, Schedule::pct(3, 100));
    });
}

#[test]
fn idle_stops_and_evictions_lose_nothing() {
    explore(&[Trouble::IdleStops], false);
}

#[test]
fn stops_kills_and_crashes_lose_nothing() {
    explore(&[Trouble::Exits], false);
}

#[test]
fn failed_starts_count_what_they_drop() {
    explore(&[Trouble::FailedStarts], false);
}

#[test]
fn shutdown_handles_or_refuses_each_message() {
    explore(&TROUBLES, true);
}

/// Runs each plan on a separate system. They run concurrently, so that threads are preempted.
fn load(builder: impl Fn() -> SystemBuilder + Sync) {
    let run = |trouble, tick: Duration, shuts_down, is_bounded| {
        let system = builder().quiet().shutdown_limit(HANG).build().unwrap();
        let plan = Plan {
            trouble,
            shuts_down,
            has_idle: !system.random().is_multiple_of(3),
            tick,
            senders: 6,
            messages: if tick.is_zero() { 200 } else { 30 },
        };
        let runtime = tokio::runtime::Builder::new_current_thread().build();
        runtime.unwrap().block_on(async {
            match is_bounded {
                true => race::<Bounded>(&system, plan).await,
                false => race::<Unbounded>(&system, plan).await,
            }
        });
    };
    for tick in (0..rounds(10)).flat_map(|_| [MS, Duration::ZERO]) {
        std::thread::scope(|scope| {
            for trouble in TROUBLES {
                for variant in 0..4 {
                    scope.spawn(move || run(trouble, tick, variant < 2, variant % 2 == 0));
                }
            }
        });
    }
}

#[test]
fn guarantees_hold_on_our_threads() {
    within(30, || load(|| System::builder().workers(3)));
}

#[test]
fn guarantees_hold_on_tokio() {
    within(30, || {
        let mut runtime = tokio::runtime::Builder::new_multi_thread();
        let runtime = runtime.worker_threads(3).enable_all().build().unwrap();
        let handle = runtime.handle();
        load(|| System::builder().on_tokio().tokio_handle(handle.clone()));
    });
}
