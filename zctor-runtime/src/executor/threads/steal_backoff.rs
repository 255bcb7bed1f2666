//! Decides when a worker stops stealing for a moment.
//!
//! Where all messages pass one actor and handlers are short, a thief runs out of tasks within
//! microseconds, again and again. Each steal moves actors to another core's cache, which takes
//! longer than their handlers, so two workers are slower than one.
//!
//! A *run* lasts from a steal until the thief has no task. The thief pauses only if both its runs and
//! their tasks are short: with longer tasks even a short run is a gain.

use std::time::{Duration, Instant};

const SHORT_RUN_NANOS: u64 = 4_000;
const SHORT_TASK_NANOS: u64 = 400;
/// The time without steals. Tasks that could run in parallel are late by as much.
const PAUSE: Duration = Duration::from_micros(100);
/// The number of runs over which the averages move.
const RUNS: u64 = 8;
/// The most that one run counts for: its thread may have lost the processor.
const LONGEST_RUN: Duration = Duration::from_millis(1);
const MOST_TASKS: usize = 1_000;

pub(super) struct StealBackoff {
    /// The time and the worker's turn at the start of the current run.
    run: Option<(Instant, usize)>,
    /// The sums of the last runs, with a weight that decays.
    nanos: u64,
    tasks: u64,
}

impl StealBackoff {
    pub(super) fn new() -> StealBackoff {
        StealBackoff {
            run: None,
            nanos: LONGEST_RUN.as_nanos() as u64,
            tasks: 0,
        }
    }

    pub(super) fn begin_run(&mut self, now: Instant, turn: usize) {
        self.run = Some((now, turn));
    }

    /// Ends the run, if there is one. Returns the time before which the worker steals nothing.
    pub(super) fn end_run(
        &mut self,
        now: impl FnOnce() -> Instant,
        turn: usize,
    ) -> Option<Instant> {
        let (begun, first_turn) = self.run.take()?;
        let now = now();
        let time = now.saturating_duration_since(begun).min(LONGEST_RUN);
        let tasks = turn.wrapping_sub(first_turn).min(MOST_TASKS);
        self.nanos = self.nanos - self.nanos / RUNS + time.as_nanos() as u64;
        self.tasks = self.tasks - self.tasks / RUNS + tasks as u64;
        let limit = (RUNS * SHORT_RUN_NANOS).min(self.tasks * SHORT_TASK_NANOS);
        (self.nanos < limit).then(|| now + PAUSE)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the number of pauses in 100 runs, each of `tasks` tasks that take `nanos`.
    fn pauses(backoff: &mut StealBackoff, tasks: usize, nanos: u64) -> usize {
        let start = Instant::now();
        let end = start + Duration::from_nanos(tasks as u64 * nanos);
        let run = |_: &u32| {
            backoff.begin_run(start, usize::MAX);
            backoff.end_run(|| end, tasks - 1) == Some(end + PAUSE)
        };
        (0..100).filter(run).count()
    }

    #[test]
    fn only_short_runs_of_short_tasks_cause_pauses() {
        let pauses = |tasks, nanos| pauses(&mut StealBackoff::new(), tasks, nanos);
        assert!((50..80).contains(&pauses(3, 100)));
        assert_eq!(pauses(3, 1_000), 0);
        assert_eq!(pauses(100, 100), 0);
    }

    #[test]
    fn first_long_task_ends_the_pauses() {
        let mut backoff = StealBackoff::new();
        pauses(&mut backoff, 3, 100);
        assert_eq!(pauses(&mut backoff, 3, 100), 100);
        assert_eq!(backoff.end_run(Instant::now, 0), None, "without a steal");
        assert_eq!(pauses(&mut backoff, 1, 20_000), 0);
    }
}
