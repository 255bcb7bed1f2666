//! The search of a worker that has no task: it spins, steals, and sleeps.

use crate::task::Runnable;
use crate::threads::search_budget::SearchBudget;
use crate::threads::stealing::run_queue::{LocalQueue, RunQueue, retry};
use crate::util::lock::lock;
use crate::util::platform::Instant;

/// Searches for a task, and sleeps until there is one. None if the worker has to end.
#[inline(never)]
pub(super) fn wait_for_task(local: &LocalQueue, budget: &mut SearchBudget) -> Option<Runnable> {
    local.worker.progress.rest();
    local.queue.start_searching();
    local.set_busy(false);
    while !local.queue.is_closed() {
        let task = match search(local, budget) {
            Found::Task(task) => Some(task),
            _ if local.must_end() => None,
            Found::Nothing => {
                local.queue.sleep(local);
                continue;
            }
            Found::PauseUntil(end) => {
                local.queue.pause(local, end);
                continue;
            }
        };
        local.queue.stop_searching();
        local.set_busy(true);
        return task;
    }
    None
}

pub(super) enum Found {
    Task(Runnable),
    PauseUntil(Instant),
    Nothing,
}

/// Looks at all queues, as often as the budget allows.
fn search(local: &LocalQueue, budget: &mut SearchBudget) -> Found {
    let found = budget.search(|| {
        let task = local.queue.services.pop().or_else(|| local.take_shared());
        let found = task.map_or_else(|| steal(local), Found::Task);
        (!matches!(found, Found::Nothing)).then_some(found)
    });
    found.unwrap_or(Found::Nothing)
}

pub(super) fn steal(local: &LocalQueue) -> Found {
    let (queue, mut otherwise) = (&local.queue, Found::Nothing);
    let found = queue.workers.find_map(local.worker.index + 1, |victim| {
        if victim.stealer.is_empty() {
            return None;
        }
        if let Some(end) = pause_end(queue)
            && victim.rate.is_high()
        {
            otherwise = Found::PauseUntil(end);
            return None;
        }
        let task = retry(|| victim.stealer.steal_batch_and_pop(&local.deque))?;
        if queue.measures_load {
            lock(&local.worker.load).steals += 1;
        }
        Some(Found::Task(task))
    });
    found.unwrap_or(otherwise)
}

/// Returns the end of the current pause. None also if another thief has the lock: a steal is always
/// allowed.
fn pause_end(queue: &RunQueue) -> Option<Instant> {
    let rate = |passed| {
        let mut sum = 0.0;
        queue.workers.for_each(|it| sum += it.rate.sample(passed));
        sum
    };
    let now = Instant::now();
    queue.steal_backoff.try_lock().ok()?.pause_end(now, rate)
}
