//! Explorations of the guarantees of zctor: thousands of orders of execution for each, random, in
//! turn and by priorities, while actors panic, are killed and delayed, messages arrive late, and
//! the clock jumps.
//!
//! `scripts/put-bugs-back` checks that these scenarios find the bugs in `tests/bugs`.

mod asks;
mod batches;
mod breakers;
mod deadlocks;
mod deadlocks_of_starts;
mod ends;
mod mailboxes;
mod monitors;
mod ready;
mod restarts;
mod strategies;
#[path = "../support/subtasks.rs"]
mod subtasks;
#[path = "../support/mod.rs"]
mod support;
mod timers;
mod worker_budgets;

use std::future::{Future, poll_fn};
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::Duration;

use support::{rounds, within};
use zctor::sim::{Explorer, Outcome, Schedule, SimSystem};

const MS: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);

/// Explores a scenario with `seeds` seeds, divided between the schedules.
fn promise<F, O>(
    seeds: u64,
    how: impl Fn(Explorer) -> Explorer + Send + 'static,
    scenario: impl Fn(SimSystem) -> F + Send + Sync + 'static,
) where
    F: Future<Output = O>,
    O: Outcome,
{
    let (seeds, long) = (rounds(seeds), rounds(seeds).max(seeds));
    within(100, move || {
        let explore = |seeds, schedule| {
            let explorer = Explorer::new(seeds)
                .schedule(schedule)
                .time_limit(24 * 3600 * SECOND)
                .step_limit(50_000);
            how(explorer).check(&scenario);
        };
        // A short run takes the first seeds of each schedule of a long run.
        let (pct, round_robin) = (long / 2, long - long / 8);
        explore(0..seeds / 2, Schedule::Random);
        explore(
            pct..pct + seeds - seeds / 8 - seeds / 2,
            Schedule::pct(3, 100),
        );
        explore(round_robin..round_robin + seeds / 8, Schedule::RoundRobin);
    });
}

/// Returns a random number below `end`, which depends on the seed.
fn below(system: &SimSystem, end: u64) -> u64 {
    system.random() % end
}

/// Yields to other tasks once.
async fn pause() {
    let mut paused = false;
    poll_fn(|cx| {
        if std::mem::replace(&mut paused, true) {
            return Poll::Ready(());
        }
        cx.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}

/// Returns `Err` if `patience` completes first, also if both are ready.
async fn unless<T>(
    patience: impl Future<Output = ()>,
    work: impl Future<Output = T>,
) -> Result<T, ()> {
    let (mut patience, mut work) = (pin!(patience), pin!(work));
    poll_fn(|cx| {
        if patience.as_mut().poll(cx).is_ready() {
            return Poll::Ready(Err(()));
        }
        work.as_mut().poll(cx).map(Ok)
    })
    .await
}

/// Awaits all futures concurrently.
async fn together<F: Future + Unpin>(mut all: Vec<F>) -> Vec<F::Output> {
    let mut outputs: Vec<_> = all.iter().map(|_| None).collect();
    poll_fn(|cx| {
        for (one, output) in all.iter_mut().zip(&mut outputs) {
            if output.is_none()
                && let Poll::Ready(ready) = pin!(one).poll(cx)
            {
                *output = Some(ready);
            }
        }
        match outputs.iter().all(Option::is_some) {
            true => Poll::Ready(()),
            false => Poll::Pending,
        }
    })
    .await;
    outputs.into_iter().flatten().collect()
}

/// Records of the actors, for the scenario.
#[derive(Debug)]
struct Notes<T>(Arc<Mutex<Vec<T>>>);

impl<T> Clone for Notes<T> {
    fn clone(&self) -> Self {
        Notes(Arc::clone(&self.0))
    }
}

impl<T> Default for Notes<T> {
    fn default() -> Self {
        Notes(Arc::default())
    }
}

impl<T: Clone> Notes<T> {
    fn add(&self, note: T) {
        self.0.lock().unwrap().push(note);
    }

    fn all(&self) -> Vec<T> {
        self.0.lock().unwrap().clone()
    }

    fn len(&self) -> usize {
        self.0.lock().unwrap().len()
    }
}

impl Notes<String> {
    /// Returns true, or panics with the first record, which is an error.
    #[track_caller]
    fn are_none(&self) -> bool {
        let first = self.0.lock().unwrap().first().cloned();
        assert!(first.is_none(), "{}", first.unwrap_or_default());
        true
    }
}

/// Sorts the numbers.
fn sorted(mut numbers: Vec<u32>) -> Vec<u32> {
    numbers.sort_unstable();
    numbers
}

/// Returns the number of crashes in an event log that was opened before.
fn crashes(events: &mut zctor::Events) -> usize {
    let all = std::iter::from_fn(|| events.try_next());
    all.filter(|event| matches!(event.kind(), zctor::EventKind::Crashed(_)))
        .count()
}
