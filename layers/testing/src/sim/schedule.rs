//! The scheduler of a simulation: it decides which of the tasks that are ready runs next.
//!
//! It is pure: the caller passes the step and the ready tasks, and random numbers come from a
//! generator of its own.

use zctor_executor::util::ordered_map::OrderedMap;

/// The order in which a simulation runs the tasks that are ready.
///
/// ```
/// use zctor::sim::{Schedule, Sim};
///
/// let sim = Sim::builder(7).schedule(Schedule::pct(3, 1000)).build();
/// # drop(sim);
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
#[non_exhaustive]
pub enum Schedule {
    /// Picks one of the ready tasks at random, each with the same probability.
    #[default]
    Random,
    /// Picks the task that has been ready for the longest time.
    RoundRobin,
    /// Probabilistic concurrency testing (PCT): picks the task with the highest priority. A task
    /// gets a random priority when it is first ready. At `depth - 1` random steps among the first
    /// `steps` of the run, the task that would run gets a priority below all initial priorities.
    /// The order among tasks whose priority has dropped is random as well.
    ///
    /// A bug that shows when `depth` steps come in a certain order is found by one seed with a
    /// chance of at least 1 in `n * k^(depth - 1)`, however rare that order is otherwise
    /// (Burckhardt, Kothari, Musuvathi, Nagarakatte: *A Randomized Scheduler with Probabilistic
    /// Guarantees of Finding Bugs*, ASPLOS 2010). Here `k` is `steps`, and a run must not have more
    /// steps. `n` counts everything that is scheduled in the run: its actors, each future that runs
    /// in the background (pipes, streams, blocking work, delayed messages), and the scenario
    /// itself. The background futures of one actor share a priority, and each step picks one of
    /// them at random.
    ///
    /// With strict priorities, an actor that polls in a loop would starve the actor that it waits
    /// for. So a task that was ready while others ran for `steps` steps, or for 1000 if that is
    /// more, runs first. This does not happen in a run of at most `steps` steps.
    #[non_exhaustive]
    Pct {
        /// The number of steps that have to come in a certain order: mostly 1 to 3.
        depth: u32,
        /// The maximum number of steps of a run. [`Explored::steps`] returns the
        /// number of steps of all runs together.
        ///
        /// [`Explored::steps`]: crate::sim::Explored::steps
        steps: u64,
    },
}

impl Schedule {
    /// Returns [`Schedule::Pct`].
    #[must_use]
    pub const fn pct(depth: u32, steps: u64) -> Schedule {
        Schedule::Pct { depth, steps }
    }
}

/// A task that is ready all the time is passed over at most this often, or as often as a run has
/// steps. Then the task that would run falls behind it, so that actors which poll in a loop do not
/// stop the run.
const MAX_PASSED_OVER: u64 = 1000;

/// The lowest priority that is drawn at first. Those below are given at changes.
const DRAWN: u64 = 1 << 33;
/// The priorities below this one are given to tasks that were passed over too often.
const FALLEN: u64 = 1 << 32;

/// Applies a [`Schedule`].
pub(crate) struct Scheduler {
    schedule: Schedule,
    random: fastrand::Rng,
    /// By the number of the task's tag.
    priorities: OrderedMap<u64, u64>,
    /// The steps at which the task that would run gets another priority, with that priority.
    changes: Vec<(u64, u64)>,
    /// The lowest priority that was given.
    lowest: u64,
    /// The task that has been ready for the longest time, and how often it was passed over.
    passed_over: Option<(u64, u64)>,
    max_passed_over: u64,
}

impl Scheduler {
    pub(crate) fn new(schedule: Schedule, mut random: fastrand::Rng) -> Scheduler {
        let (mut changes, mut max_passed_over) = (Vec::new(), MAX_PASSED_OVER);
        if let Schedule::Pct { depth, steps } = schedule {
            max_passed_over = steps.max(MAX_PASSED_OVER);
            for number in 1..depth {
                let at = random.u64(1..=steps.max(1));
                changes.push((at, FALLEN + u64::from(number)));
            }
        }
        Scheduler {
            schedule,
            random,
            priorities: OrderedMap::new(),
            changes,
            lowest: FALLEN,
            passed_over: None,
            max_passed_over,
        }
    }

    /// Returns the position of the task that runs at this step. `ready` has the numbers of the ready
    /// tasks, in the order in which they became ready.
    ///
    /// Priorities change also while a single task is ready, since others come later.
    pub(crate) fn pick(&mut self, step: u64, ready: impl ExactSizeIterator<Item = u64>) -> usize {
        match self.schedule {
            Schedule::Random if ready.len() == 1 => 0,
            Schedule::Random => self.random.usize(..ready.len()),
            Schedule::RoundRobin => 0,
            Schedule::Pct { .. } => self.by_priority(step, &ready.collect::<Vec<_>>()),
        }
    }

    /// Removes a task that has ended.
    pub(crate) fn remove(&mut self, number: u64) {
        self.priorities.remove(&number);
    }

    fn by_priority(&mut self, step: u64, ready: &[u64]) -> usize {
        let mut chosen = self.highest(ready);
        for change in 0..self.changes.len() {
            let (at, priority) = self.changes[change];
            if at == step {
                self.priorities.insert(ready[chosen], priority);
                chosen = self.highest(ready);
            }
        }
        let first = ready[0];
        let before = self.passed_over.filter(|(number, _)| *number == first);
        let times = before.map_or(1, |(_, times)| times + 1);
        self.passed_over = (chosen != 0).then_some((first, times));
        if chosen != 0 && times > self.max_passed_over {
            self.lowest -= 1;
            self.priorities.insert(ready[chosen], self.lowest);
            self.passed_over = None;
            chosen = self.highest(ready);
        }
        chosen
    }

    fn highest(&mut self, ready: &[u64]) -> usize {
        let (mut best, mut equal) = ((0, 0), 0);
        for (position, key) in ready.iter().enumerate() {
            let random = &mut self.random;
            let new = || random.u64(DRAWN..=u64::MAX);
            let priority = *self.priorities.get_or_insert_with(*key, new);
            if priority > best.1 {
                (best, equal) = ((position, priority), 1);
            } else if priority == best.1 {
                // Background tasks of one actor share its priority.
                equal += 1;
                if self.random.u32(..equal) == 0 {
                    best.0 = position;
                }
            }
        }
        best.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn scheduler(schedule: Schedule, seed: u64) -> Scheduler {
        Scheduler::new(schedule, fastrand::Rng::with_seed(seed))
    }

    #[test]
    fn round_robin_picks_first_task() {
        let mut scheduler = scheduler(Schedule::RoundRobin, 3);
        assert_eq!(scheduler.pick(1, [5, 6].into_iter()), 0);
    }

    #[test]
    fn random_picks_all_tasks_equally_often() {
        let mut scheduler = scheduler(Schedule::Random, 3);
        let mut counts = [0_u32; 3];
        for step in 0..3000 {
            counts[scheduler.pick(step, [1, 2, 3].into_iter())] += 1;
        }
        assert!(counts.iter().all(|&count| count > 900), "{counts:?}");
    }

    #[test]
    fn pct_picks_one_task_until_its_priority_drops() {
        for seed in 0..200 {
            let mut scheduler = scheduler(Schedule::pct(2, 50), seed);
            let chosen: Vec<_> = (1..=100)
                .map(|step| scheduler.pick(step, [1, 2, 3].into_iter()))
                .collect();
            let changes = chosen.windows(2).filter(|two| two[0] != two[1]).count();
            assert!(changes <= 1, "{chosen:?}");
        }
    }

    /// Two steps of three in a certain order are found by at least the promised
    /// part of the seeds.
    #[test]
    fn pct_finds_rare_order_with_promised_probability() {
        // A bug that shows if actor 1 is overtaken by actor 2 right after its
        // 40th of 50 steps.
        let found = |seed| {
            let mut scheduler = scheduler(Schedule::pct(2, 100), seed);
            let (mut first, mut second) = (0, 0);
            for step in 1..=100 {
                let ready: &[u64] = match (first < 50, second < 50) {
                    (true, true) => &[1, 2],
                    (true, false) => &[1],
                    _ => &[2],
                };
                if ready[scheduler.pick(step, ready.iter().copied())] == 1 {
                    first += 1;
                } else if first == 40 && second == 0 {
                    return true;
                } else {
                    second += 1;
                }
            }
            false
        };
        let times = (0..20_000).filter(|&seed| found(seed)).count();
        // 1 in 2 * 100.
        assert!(times >= 100, "{times}");
    }

    /// Runs two actors: the first has `first` steps, the second one, which is
    /// ready from the step `from` of the first on. Returns after how many steps of
    /// the first the second came.
    fn step_of_second(seed: u64, schedule: Schedule, first: u64, from: u64) -> u64 {
        let mut scheduler = scheduler(schedule, seed);
        for done in 0..first {
            let ready: &[u64] = if done < from { &[1] } else { &[2, 1] };
            if ready[scheduler.pick(done + 1, ready.iter().copied())] == 2 {
                return done;
            }
        }
        first
    }

    #[test]
    fn pct_finds_long_run_of_one_actor_with_promised_probability() {
        // The second comes behind all 1,100 steps of the first: 1 in 2 runs.
        let all = |seed| step_of_second(seed, Schedule::pct(1, 1_101), 1_100, 0) == 1_100;
        let times = (0..200).filter(|&seed| all(seed)).count();
        assert!((70..130).contains(&times), "{times}");
        // It comes right behind step 1,050 of 1,100: 1 in 2 * 1,101 runs.
        let late = |seed| step_of_second(seed, Schedule::pct(2, 1_101), 1_100, 0) == 1_050;
        let times = (0..10_000).filter(|&seed| late(seed)).count();
        assert!(times >= 2, "{times}");
    }

    #[test]
    fn pct_changes_priority_while_one_actor_is_ready() {
        // The first falls back in one of the 50 steps that it takes alone, so the
        // second goes first whatever was drawn for it: 1 in 2 runs, and a half of
        // the others.
        let first = |seed| step_of_second(seed, Schedule::pct(2, 100), 100, 50) == 50;
        let times = (0..1_000).filter(|&seed| first(seed)).count();
        assert!((680..820).contains(&times), "{times}");
    }

    #[test]
    fn task_that_is_always_ready_does_not_starve_others() {
        let mut scheduler = scheduler(Schedule::pct(1, 10), 1);
        let mut ready = vec![1, 2];
        let chosen: Vec<_> = (0..5000)
            .map(|step| {
                let position = scheduler.pick(step, ready.iter().copied());
                // The task that ran is ready again, behind the others.
                let ran = ready.remove(position);
                ready.push(ran);
                ran
            })
            .collect();
        assert!(chosen.contains(&1) && chosen.contains(&2));
    }

    /// Two actors ask each other until a third one has run.
    #[test]
    fn pair_that_is_always_ready_does_not_starve_others() {
        for seed in 0..20 {
            let mut scheduler = scheduler(Schedule::pct(1, 10), seed);
            let ran = (0..5000).any(|step| {
                let ready = [3, 1 + step % 2];
                ready[scheduler.pick(step, ready.into_iter())] == 3
            });
            assert!(ran, "{seed}");
        }
    }

    #[test]
    fn background_tasks_of_one_actor_run_in_any_order() {
        let second = |seed| scheduler(Schedule::pct(1, 10), seed).pick(1, [7, 7].into_iter()) == 1;
        let times = (0..200).filter(|&seed| second(seed)).count();
        assert!((60..140).contains(&times), "{times}");
    }

    /// The actor whose priority drops first has to run last.
    #[test]
    fn pct_finds_order_of_three_that_reverses_later() {
        let wanted: Vec<u64> = [[1; 3].as_slice(), &[2; 3], &[3; 5], &[2; 2], &[1; 2]].concat();
        let found = |seed| {
            let mut scheduler = scheduler(Schedule::pct(3, 15), seed);
            let mut left = [(1, 5), (2, 5), (3, 5)];
            wanted.iter().zip(1..).all(|(&wanted, step)| {
                let ready: Vec<u64> = left
                    .iter()
                    .filter(|one| one.1 > 0)
                    .map(|one| one.0)
                    .collect();
                let ran = ready[scheduler.pick(step, ready.iter().copied())];
                left.iter_mut()
                    .filter(|one| one.0 == ran)
                    .for_each(|one| one.1 -= 1);
                ran == wanted
            })
        };
        // Of the priorities 1 in 6, of the steps 1 in 15 * 15.
        let times = (0..20_000).filter(|&seed| found(seed)).count();
        assert!((5..40).contains(&times), "{times}");
    }
}
