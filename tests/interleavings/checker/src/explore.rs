//! Runs a scenario once for each seed, and ends the process at the first failure.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::Range;

use shuttle::scheduler::{Schedule, Scheduler, Task, TaskId};
use shuttle::{Config, FailurePersistence, MaxSteps, Runner};

use crate::dice::Dice;
use crate::schedule::{Choice, Strategy, strategy};
use crate::trace::{Trace, note};
use crate::world::{self, World, with};

/// Enough for the runtime without optimization.
const STACK_SIZE: usize = 1 << 20;

pub struct Options {
    pub seeds: Range<u64>,
    /// Prints each step, which is slow.
    pub traces: bool,
    /// Delays stores: see [`buffers`](crate::buffers).
    pub has_buffers: bool,
}

#[derive(Default)]
struct Progress {
    seed: u64,
    steps: u64,
    outcomes: BTreeMap<String, u64>,
}

std::thread_local! {
    static PROGRESS: RefCell<Progress> = RefCell::default();
}

/// Runs `scenario` in one schedule for each seed, and prints the outcomes that it [`saw`].
pub fn explore(scenario: fn(), options: Options) {
    let mut config = Config::new();
    config.stack_size = STACK_SIZE;
    config.max_steps = MaxSteps::None;
    config.failure_persistence = FailurePersistence::None;
    let seeds = Seeds {
        options,
        strategy: strategy(0),
        runnable: Vec::new(),
    };
    let runs = Runner::new(seeds, config).run(move || {
        // The runtime would take the panic of a debug assertion for the crash of an actor. Shuttle sets a hook when
        // it starts, so this comes afterwards.
        std::panic::set_hook(Box::new(|panic| fail(&panic.to_string())));
        world::run_thread(world::add_thread(Some("main".to_owned())), scenario);
    });
    let Progress {
        steps, outcomes, ..
    } = PROGRESS.take();
    let outcomes = Vec::from_iter(
        outcomes
            .iter()
            .map(|(outcome, count)| format!("{outcome} {count}")),
    );
    println!(
        "{runs} runs of {} steps: {}",
        steps / runs.max(1) as u64,
        outcomes.join(", ")
    );
}

/// Reports a broken promise, and exits. `scripts/check-interleavings` reads the seed from this line.
pub fn fail(why: &str) -> ! {
    println!("seed {} fails: {why}", PROGRESS.with_borrow(|it| it.seed));
    std::process::exit(1)
}

/// Counts an outcome, to show that some runs reach it.
pub fn saw(outcome: &str) {
    PROGRESS.with_borrow_mut(|it| *it.outcomes.entry(outcome.to_owned()).or_default() += 1);
    note(|| format!("sees {outcome}"));
}

/// The scheduler that shuttle asks. Each run has a new world and a new strategy.
struct Seeds {
    options: Options,
    strategy: Box<dyn Strategy>,
    runnable: Vec<usize>,
}

impl Scheduler for Seeds {
    fn new_execution(&mut self) -> Option<Schedule> {
        let last = with(std::mem::take);
        PROGRESS.with_borrow_mut(|it| it.steps += last.steps);
        let seed = self.options.seeds.next()?;
        PROGRESS.with_borrow_mut(|it| it.seed = seed);
        self.strategy = strategy(seed);
        with(|world| {
            *world = World {
                dice: Dice::new(seed),
                trace: self.options.traces.then(Trace::default),
                delayed: self.options.has_buffers.then(Vec::new),
                ..World::default()
            }
        });
        Some(Schedule::new(seed))
    }

    fn next_task(&mut self, tasks: &[&Task], last: Option<TaskId>, yields: bool) -> Option<TaskId> {
        self.runnable.clear();
        self.runnable
            .extend(tasks.iter().map(|it| usize::from(it.id())));
        let last = last.map(usize::from).zip(with(|world| world.site));
        self.strategy
            .choose(&Choice {
                runnable: &self.runnable,
                last,
                yields,
            })
            .map(TaskId::from)
    }

    fn next_u64(&mut self) -> u64 {
        with(|world| world.dice.number())
    }
}
