//! The search of a worker that has no task: it spins, steals, and sleeps.

use std::time::Instant;

use crate::executor::task::Runnable;
use crate::executor::threads::run_queue::{LocalQueue, retry};
use crate::executor::threads::search_budget::SearchBudget;
use crate::executor::threads::steal_backoff::StealBackoff;
use crate::util::lock::lock;

/// A worker, with the results of its earlier searches.
pub(super) struct Search<'a> {
    local: &'a LocalQueue,
    budget: SearchBudget,
    backoff: StealBackoff,
}

impl<'a> Search<'a> {
    pub(super) fn new(local: &'a LocalQueue) -> Search<'a> {
        Search {
            local,
            budget: SearchBudget::default(),
            backoff: StealBackoff::new(),
        }
    }

    /// Searches for a task, and sleeps until there is one. None if the worker has to end.
    #[inline(never)]
    pub(super) fn wait_for_task(&mut self) -> Option<Runnable> {
        let local = self.local;
        let progress = &local.worker.progress;
        progress.rest();
        local.queue.start_searching();
        local.set_busy(false);
        let mut pause = self.backoff.end_run(Instant::now, progress.turns());
        while !local.queue.is_closed() {
            let task = self.spin(&mut pause);
            if task.is_some() || local.must_end() {
                local.queue.stop_searching();
                local.set_busy(true);
                return task;
            }
            local.queue.sleep(local);
        }
        None
    }

    /// Looks at all queues, as often as the budget allows. It steals nothing before `pause` ends.
    fn spin(&mut self, pause: &mut Option<Instant>) -> Option<Runnable> {
        for round in 0..self.budget.rounds() {
            if let Some(task) = self.local.take_shared().or_else(|| self.steal(pause)) {
                self.budget.found(round);
                return Some(task);
            }
            for _ in 0..round {
                std::hint::spin_loop();
            }
        }
        self.budget.missed();
        None
    }

    fn steal(&mut self, pause: &mut Option<Instant>) -> Option<Runnable> {
        let (local, queue) = (self.local, &self.local.queue);
        if pause.is_some() {
            if let Some(end) = pause.take_if(|_| queue.has_tasks())
                && Instant::now() < end
            {
                queue.pause(local, end);
            }
            return None;
        }
        let task = queue.workers.find_map(local.worker.index + 1, |victim| {
            retry(|| victim.stealer.steal_batch_and_pop(&local.deque))
        })?;
        if queue.measures_load {
            lock(&local.worker.load).steals += 1;
        }
        self.backoff
            .begin_run(Instant::now(), local.worker.progress.turns());
        Some(task)
    }
}
