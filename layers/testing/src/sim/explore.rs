//! Exploration: runs a scenario for many seeds, over all cores, and reports the first that fails.

use std::num::NonZeroUsize;
use std::sync::Mutex;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU64, AtomicUsize};
use std::time::Duration;

use zctor_executor::util::lock::lock;

use crate::sim::faults::Faults;
use crate::sim::panic_hook::Failure;
use crate::sim::replay::Replay;
use crate::sim::report::{Found, REPLAY, Repeats, SEED};
use crate::sim::run::{Outcome, Run, run_once};
use crate::sim::schedule::Schedule;
use crate::sim::setup::{Limits, Setup};
use crate::sim::shrink::{Budget, shrink};
use crate::sim::system::SimSystem;

/// The default limit of the steps of a run.
const STEP_LIMIT: u64 = 1_000_000;
/// The limits of the search for the shortest run.
const BUDGET: Budget = Budget {
    tries: 2000,
    steps: 3_000_000,
};

/// Runs a scenario in a simulation, once for each seed. The seeds run in parallel on all cores.
///
/// A scenario fails if it panics, returns an error, breaks an invariant ([`SimSystem::always`]), or
/// never ends. Exploration stops at the first seed that fails, looks for the shortest run that
/// fails in the same way, and panics with a report: the failure, the scheduling choices that the
/// failure needs, each message in order, and the command that repeats the run. See [Reading a
/// report](crate::sim#reading-a-report).
///
/// To run only one seed, set the environment variable `ZCTOR_SIM_SEED`. To repeat the shortest run
/// of a report, set `ZCTOR_SIM_REPLAY` as the report shows.
///
/// Use [`Explorer`] to inject faults, choose another schedule, or set limits.
///
/// # Panics
/// If a seed fails.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::sim;
///
/// #[actor]
/// enum Counter { Add { by: i64 }, #[reply(i64)] Get }
/// #[derive(Default)]
/// struct CounterState(i64);
/// #[handlers]
/// impl CounterActor for CounterState {
///     fn add(&mut self, by: i64) { self.0 += by }
///     fn get(&self) -> i64 { self.0 }
/// }
///
/// sim::explore(0..100, |system| async move {
///     let counter = Counter::spawn(&system, CounterState::default());
///     counter.add(5).unwrap();
///     assert_eq!(counter.get().await.unwrap(), 5);
/// });
/// ```
#[track_caller]
pub fn explore<F, O>(seeds: impl IntoIterator<Item = u64>, scenario: impl Fn(SimSystem) -> F + Sync)
where
    F: Future<Output = O>,
    O: Outcome,
{
    Explorer::new(seeds).check(scenario);
}

/// Runs a scenario for many seeds, like [`explore`], with settings.
///
/// ```
/// use std::time::Duration;
/// use zctor::prelude::*;
/// use zctor::sim::{Explorer, Faults, Schedule};
///
/// #[actor]
/// enum Worker { #[reply(u32)] Work(u32) }
/// struct WorkerState;
/// #[handlers]
/// impl WorkerActor for WorkerState {
///     fn work(&mut self, piece: u32) -> u32 { piece * 2 }
/// }
///
/// let explored = Explorer::new(0..100)
///     .schedule(Schedule::pct(2, 50))
///     .faults(Faults::new().panic::<Worker>(20))
///     .time_limit(Duration::from_secs(60))
///     .run(|system| async move {
///         let worker = Worker::spawn(&system, WorkerState);
///         for piece in 0..5 {
///             match worker.work(piece).await {
///                 Ok(done) => assert_eq!(done, piece * 2),
///                 Err(error) => assert!(matches!(error, AskError::Crashed { .. } | AskError::Stopped { .. })),
///             }
///         }
///     })
///     .unwrap_or_else(|found| panic!("{found}"));
/// assert_eq!(explored.runs(), 100);
/// ```
#[derive(Debug, Clone)]
#[must_use = "nothing runs before `check` or `run`"]
pub struct Explorer {
    seeds: Vec<u64>,
    setup: Setup,
    threads: Option<NonZeroUsize>,
    fail_on_crash: bool,
}

/// The result of an exploration that found no failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Explored {
    runs: u64,
    steps: u64,
}

impl Explored {
    /// Returns the number of seeds that were run.
    #[must_use]
    pub fn runs(&self) -> u64 {
        self.runs
    }

    /// Returns the number of steps of all runs together.
    #[must_use]
    pub fn steps(&self) -> u64 {
        self.steps
    }
}

impl Explorer {
    /// Makes an explorer that runs these seeds.
    pub fn new(seeds: impl IntoIterator<Item = u64>) -> Explorer {
        Explorer {
            seeds: seeds.into_iter().collect(),
            setup: Setup {
                limits: Limits {
                    time: None,
                    steps: Some(STEP_LIMIT),
                },
                quiet: true,
                ..Setup::default()
            },
            threads: None,
            fail_on_crash: false,
        }
    }

    /// Sets the order in which ready tasks run. [`Schedule::Random`] by default.
    pub fn schedule(mut self, schedule: Schedule) -> Explorer {
        self.setup.schedule = schedule;
        self
    }

    /// Sets the faults that are injected at random. None by default.
    pub fn faults(mut self, faults: Faults) -> Explorer {
        self.setup.faults = faults;
        self
    }

    /// Sets a timeout for each run, in virtual time. A run that takes longer fails. By default
    /// there is no timeout.
    pub fn time_limit(mut self, limit: Duration) -> Explorer {
        self.setup.limits.time = Some(limit);
        self
    }

    /// Limits the number of steps in each run. A run that reaches the limit fails, so that an
    /// endless loop of messages does not hang the test. The default is 1,000,000.
    pub fn step_limit(mut self, limit: u64) -> Explorer {
        self.setup.limits.steps = Some(limit);
        self
    }

    /// Sets the number of threads. The default is one for each core, and 0 is treated as 1.
    pub fn threads(mut self, threads: usize) -> Explorer {
        self.threads = Some(NonZeroUsize::new(threads).unwrap_or(NonZeroUsize::MIN));
        self
    }

    /// Makes a run fail when an actor crashes, unless an injected fault caused the crash. Use this
    /// if your handlers contain assertions, because otherwise a failed assertion only crashes its
    /// actor.
    pub fn fail_on_crash(mut self) -> Explorer {
        self.fail_on_crash = true;
        self
    }

    /// Runs all seeds.
    ///
    /// # Panics
    /// If a seed fails. The panic message is the report.
    #[track_caller]
    pub fn check<F, O>(self, scenario: impl Fn(SimSystem) -> F + Sync)
    where
        F: Future<Output = O>,
        O: Outcome,
    {
        if let Err(found) = self.run(scenario) {
            panic!("{found}");
        }
    }

    /// Runs all seeds.
    ///
    /// # Errors
    /// Returns the report of the first seed that fails. "First" refers to the order in which the
    /// seeds were given, so the result does not depend on the number of threads.
    ///
    /// # Panics
    /// If `ZCTOR_SIM_SEED` or `ZCTOR_SIM_REPLAY` is set to a value that cannot be parsed.
    pub fn run<F, O>(
        mut self,
        scenario: impl Fn(SimSystem) -> F + Sync,
    ) -> Result<Explored, Box<Found>>
    where
        F: Future<Output = O>,
        O: Outcome,
    {
        let fail_on_crash = self.fail_on_crash;
        let run = |setup| run_once(&scenario, fail_on_crash, setup);
        if let Some(replay) = variable(REPLAY) {
            match replay.parse() {
                Ok(replay) => return self.repeat(&run, replay),
                Err(error) => panic!("{REPLAY}: {error}"),
            }
        }
        if let Some(seed) = variable(SEED) {
            match seed.trim().parse() {
                Ok(seed) => self.seeds = vec![seed],
                Err(error) => panic!("{SEED}: `{seed}` is no seed: {error}"),
            }
        }
        let steps = AtomicU64::new(0);
        match self.first_failing(&run, &steps) {
            None => Ok(Explored {
                runs: self.seeds.len() as u64,
                steps: steps.into_inner(),
            }),
            Some(failed) => Err(self.report(&run, failed)),
        }
    }

    /// Runs the seeds until one fails. Returns the run of the first that fails.
    fn first_failing(&self, run: &RunOnce<'_>, steps: &AtomicU64) -> Option<Run> {
        let next = AtomicUsize::new(0);
        let first = Mutex::new(None::<(usize, Run)>);
        let work = || {
            loop {
                let position = next.fetch_add(1, Relaxed);
                let Some(&seed) = self.seeds.get(position) else {
                    return;
                };
                // Seeds before one that fails are still to be run.
                if lock(&first)
                    .as_ref()
                    .is_some_and(|first| first.0 < position)
                {
                    return;
                }
                let run = run(self.setup(seed));
                steps.fetch_add(run.steps, Relaxed);
                let mut first = lock(&first);
                if run.failure.is_some() && first.as_ref().is_none_or(|first| position < first.0) {
                    *first = Some((position, run));
                }
            }
        };
        let threads = self
            .threads
            .or_else(|| std::thread::available_parallelism().ok());
        let threads = threads.map_or(1, NonZeroUsize::get).min(self.seeds.len());
        if threads <= 1 {
            work();
        } else {
            std::thread::scope(|scope| {
                for _ in 0..threads {
                    scope.spawn(work);
                }
            });
        }
        let (_, run) = lock(&first).take()?;
        Some(run)
    }

    fn setup(&self, seed: u64) -> Setup {
        Setup {
            seed,
            ..self.setup.clone()
        }
    }

    /// Runs the seed of a failed run again, and looks for the shortest run that fails.
    fn report(&self, run: &RunOnce<'_>, failed: Run) -> Box<Found> {
        let setup = Setup {
            records: true,
            ..self.setup(failed.replay.seed)
        };
        let first = run(setup.clone());
        let Some(failure) = first.failure.clone() else {
            return Box::new(Found {
                repeats: Repeats::Never,
                ..Found::new(failed)
            });
        };
        let steps = first.steps;
        let repeat = |replay, traces| {
            run(Setup {
                replay: Some(replay),
                traces,
                ..setup.clone()
            })
        };
        let shortest = Found::new(shrink(first, BUDGET, |replay| {
            let mut run = repeat(replay, false);
            run.failure = run.failure.filter(|found| found.is_like(&failure));
            run
        }));
        let again = repeat(shortest.replay.clone(), true);
        let is_like = |again: Failure| again.is_like(&shortest.failure);
        let is_same = again.steps == shortest.steps && again.failure.is_some_and(is_like);
        Box::new(Found {
            steps,
            failure,
            trace: again.trace,
            repeats: match is_same {
                true => Repeats::Always,
                false => Repeats::Sometimes,
            },
            ..shortest
        })
    }

    /// Runs the replay of a report.
    fn repeat(&self, run: &RunOnce<'_>, replay: Replay) -> Result<Explored, Box<Found>> {
        let mut run = run(Setup {
            replay: Some(replay.clone()),
            traces: true,
            ..self.setup(replay.seed)
        });
        if run.failure.is_none() {
            return Ok(Explored {
                runs: 1,
                steps: run.steps,
            });
        }
        run.replay = replay;
        Err(Box::new(Found::new(run)))
    }
}

/// Runs the scenario once. It is no generic parameter, so that users compile only `run_once` for
/// each scenario.
type RunOnce<'a> = dyn Fn(Setup) -> Run + Sync + 'a;

/// Returns the value of an environment variable, unless it is blank.
fn variable(name: &str) -> Option<String> {
    let value = std::env::var(name).ok()?;
    (!value.trim().is_empty()).then_some(value)
}
