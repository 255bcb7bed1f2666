//! Shuts random programs down at a random moment, with one ledger for the whole system.
//!
//! - `layout.rs` chooses the actors, and `order.rs` says which stop later than others.
//! - `program.rs` chooses the routes of the jobs and flushes, and the troubles.
//! - `stages.rs` and `world.rs` carry a program out, and write the `ledger.rs`.
//!
//! [`judge`] has the rules. `ZCTOR_SIM_SEED=7` repeats one seed, and on real threads its program.

mod layout;
mod ledger;
mod order;
mod program;
mod stages;
mod world;

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join;
use zctor::sim::Sim;
use zctor::{System, SystemBuilder};

use self::layout::Kind;
use self::ledger::{Feature, Ledger, What};
use self::program::{Program, Step, TROUBLES, Trouble, WAYS, WORKS};
use self::world::{Times, World};
use crate::support::{HANG, rounds, within};

/// The longest time for which a shutdown waits for quiet. Work that takes longer does not fit.
const QUIET: Duration = Duration::from_millis(2500);

struct Record {
    /// The jobs that were unfinished when `idle` returned.
    open_at_idle: Vec<What>,
    result: zctor::Result<()>,
    took: Duration,
    ledger: Ledger,
}

async fn take_steps(world: &World, steps: &[Step]) {
    for step in steps {
        match step {
            Step::Send(route) => _ = world.send(route, 0).await,
            Step::Attach(route) => world
                .peer(route[0].to, route[0].key)
                .attach(Arc::clone(route)),
            Step::Wait(ticks) => world.wait(*ticks).await,
        }
    }
}

/// `laps` repeats the rounds that end with `idle`.
async fn run(system: &System, program: &Arc<Program>, times: Times, laps: usize) -> Record {
    let world = World::new(system, Arc::clone(program), times);
    let _kept = stages::start(&world).await;
    let mut open_at_idle = Vec::new();
    for round in (0..laps).flat_map(|_| &program.rounds) {
        for route in round {
            _ = world.send(route, 0).await;
        }
        let idle = system.timeout(HANG, system.idle()).await;
        idle.unwrap_or_else(|_| panic!("broken 1 times: `idle` returns\n{program}"))
            .unwrap();
        let open = world.ledger().unfinished().into_iter();
        open_at_idle.extend(open.filter(|it| matches!(it, What::Job(_))));
    }
    world.gate.close();
    take_steps(&world, &program.before_shutdown).await;
    let began = system.now();
    let shutdown = async { (system.shutdown().await, system.now() - began) };
    let late_sender = async {
        take_steps(&world, &program.during_shutdown).await;
        if !program.during_shutdown.is_empty() {
            world.reach(Feature::Trouble(Trouble::LateSender));
        }
    };
    let ((result, took), ()) = join(shutdown, late_sender).await;
    Record {
        open_at_idle,
        result,
        took,
        ledger: world.end(),
    }
}

/// Panics with the first rule that is broken. A busy machine can make any work too slow, unless time `is_virtual`.
fn judge(program: &Program, record: &Record, is_virtual: bool) {
    let unfinished = record.ledger.unfinished();
    let excuses = &record.ledger.excuses;
    let rule = |holds: bool, rule: &str| {
        assert!(
            holds,
            "\nbroken 1 times: {rule}\n{program}after {:?}: {:?}\nopen at `idle`: {:?}\nunfinished: {unfinished:?}\n\
             excused: {excuses:#?}\nZCTOR_SIM_SEED={} repeats it",
            record.took, record.result, record.open_at_idle, program.seed
        );
    };
    rule(record.open_at_idle.is_empty(), "`idle` waits for all work");
    rule(
        record.result.is_err() || unfinished.is_empty(),
        "a shutdown that loses work fails",
    );
    if program.troubles.is_empty() && (is_virtual || record.took < QUIET) {
        rule(
            record.result.is_ok(),
            "the shutdown of a sound program succeeds",
        );
        rule(excuses.is_empty(), "a sound program meets no refusal");
        rule(
            record.took < QUIET,
            "a shutdown notices that the work is done",
        );
    }
}

/// The features and results of all programs of a test.
#[derive(Default)]
struct Coverage {
    features: BTreeSet<(Feature, bool)>,
    /// For the programs with at most one trouble, whether their shutdown has succeeded.
    results: BTreeSet<(Option<Trouble>, bool)>,
}

impl Coverage {
    fn add(&mut self, program: &Program, record: Record) {
        self.features.extend(record.ledger.reached);
        if program.troubles.len() <= 1 {
            self.results
                .insert((program.troubles.first().copied(), record.result.is_ok()));
        }
    }

    fn of_sound_programs() -> Vec<Feature> {
        use Kind::*;
        let mut all = vec![Feature::Stream, Feature::Flush];
        all.extend([Plain, Pool, Keys, Supervised, Dynamic, Task].map(Feature::Node));
        all.extend([Plain, Child, Pool, Keys].map(Feature::NodeOfAnActor));
        all.extend([Supervised, Dynamic, Task].map(Feature::NodeOfABranch));
        all.extend(WAYS.map(Feature::Way));
        all.extend(WORKS.map(Feature::Work));
        all
    }
}

fn seeds(full: u64) -> Range<u64> {
    match std::env::var("ZCTOR_SIM_SEED") {
        Ok(seed) => seed.parse().map(|seed: u64| seed..seed + 1).unwrap(),
        Err(_) => 0..rounds(full),
    }
}

#[test]
fn lose_no_work_silently() {
    within(100, || {
        let times = Times {
            tick: Duration::from_millis(1),
            limit: Duration::from_secs(10),
        };
        let seeds = seeds(4_000);
        let are_many = seeds.end - seeds.start > 1;
        let mut coverage = Coverage::default();
        for seed in seeds {
            let program = Arc::new(Program::new(seed));
            let sim = Sim::builder(seed).quiet().step_limit(1_000_000).build();
            let record = sim.block_on(run(sim.system(), &program, times, 1));
            let record = record.unwrap_or_else(|stalled| {
                panic!("\nbroken 1 times: the run ends\n{program}{stalled}")
            });
            judge(&program, &record, true);
            coverage.add(&program, record);
        }
        if are_many {
            let troubles = TROUBLES
                .map(Feature::Trouble)
                .into_iter()
                .chain([Feature::Restart]);
            for feature in Coverage::of_sound_programs().into_iter().chain(troubles) {
                assert!(
                    coverage.features.contains(&(feature, true)),
                    "no shutdown has met {feature:?}"
                );
            }
            for trouble in TROUBLES {
                let has = |is_ok| coverage.results.contains(&(Some(trouble), is_ok));
                assert!(has(true), "no shutdown has succeeded with {trouble:?}");
                // A late sender is mostly just refused, and a stop waits for the future of a hook.
                assert!(
                    has(false) || matches!(trouble, Trouble::LateSender | Trouble::FutureInHook),
                    "no shutdown has failed by {trouble:?}"
                );
            }
            assert!(coverage.results.contains(&(None, true)));
        }
    });
}

/// Runs the programs with real threads, where the races of the wait for quiet can show.
fn on_threads(build: impl Fn(SystemBuilder) -> System + Send + 'static) {
    within(100, move || {
        let seeds = seeds(1_000);
        let are_many = seeds.end - seeds.start > 1;
        let programs = Vec::from_iter(seeds.map(|seed| Arc::new(Program::new(seed))));
        let mut coverage = Coverage::default();
        // Programs with troubles mostly sleep, so several run together.
        for together in programs.chunks(8) {
            std::thread::scope(|scope| {
                let runs = together.iter().map(|program| {
                    let times = Times {
                        // Without sleeps, messages are in flight for most of a run.
                        tick: Duration::from_micros(if program.seed % 4 == 0 { 50 } else { 0 }),
                        limit: if program.troubles.is_empty() {
                            HANG
                        } else {
                            Duration::from_millis(60)
                        },
                    };
                    // Each `idle` is a chance for a race, and costs less than a program.
                    let laps = if times.tick.is_zero() { 8 } else { 1 };
                    let system = build(System::builder().quiet().shutdown_limit(times.limit));
                    scope.spawn(move || {
                        futures_executor::block_on(run(&system, program, times, laps))
                    })
                });
                for (program, run) in together.iter().zip(Vec::from_iter(runs)) {
                    let record = run.join().unwrap();
                    judge(program, &record, false);
                    coverage.add(program, record);
                }
            });
        }
        if are_many {
            // The speed of the machine decides what happens during a shutdown, and what before it.
            for feature in Coverage::of_sound_programs() {
                let is_reached = coverage.features.iter().any(|it| it.0 == feature);
                assert!(is_reached, "no program has reached {feature:?}");
            }
            assert!(coverage.results.contains(&(None, true)));
            assert!(coverage.results.contains(&(Some(Trouble::Hang), false)));
        }
    });
}

#[test]
fn lose_no_work_silently_on_zctors_workers() {
    on_threads(|builder| builder.workers(2).build().unwrap());
}

#[test]
fn lose_no_work_silently_on_tokios_workers() {
    let mut runtime = tokio::runtime::Builder::new_multi_thread();
    let runtime = runtime.worker_threads(2).enable_all().build().unwrap();
    on_threads(move |builder| {
        let _entered = runtime.enter();
        builder.on_tokio().build().unwrap()
    });
}
