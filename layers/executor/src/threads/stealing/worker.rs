//! The loop of a worker thread: it takes a task, runs it, and searches when there is none.

use std::io;
use std::sync::Arc;

use crate::block_on::mark_worker_thread;
use crate::load::{handled, set_worker_index};
use crate::task::Runnable;
use crate::threads::scheduler::Scheduler;
use crate::threads::search_budget::SearchBudget;
use crate::threads::stealing::run_queue::{LocalQueue, SHARED_FIRST};
use crate::threads::stealing::search::wait_for_task;

/// The most tasks in a row that are taken from the slot while others wait. Under load the slowest
/// asks wait for one round of the worker's queue, whose time grows with this number.
const SLOT_STREAK: u32 = 5;

/// Starts the thread of a worker.
pub(crate) fn start_worker(local: LocalQueue) -> io::Result<()> {
    let threads = Arc::clone(&local.queue.threads);
    let role = local.worker.index.to_string();
    threads.start(&role, Box::new(move || local.enter(work)))
}

fn work(local: &LocalQueue) {
    mark_worker_thread();
    let (queue, worker) = (&*local.queue, &**local.worker);
    let progress = &worker.progress;
    progress.cpu_time.begin();
    set_worker_index(worker.index);
    local.set_busy(true);
    let mut budget = SearchBudget::default();
    while !queue.is_closed() && !local.must_end() {
        let Some(task) = next(local).or_else(|| wait_for_task(local, &mut budget)) else {
            break;
        };
        // This comes before the announcement. If the thread lost its processor between the two in
        // the other order, the driver thread could find no task and fall asleep, and would then
        // never replace this worker.
        progress.begin(*task.metadata());
        if !queue.ticker.is_ticking() {
            announce_task(local);
        }
        queue.run(task);
        worker.rate.set_handled(handled());
        if progress.take_replaced() {
            queue.worker_back();
        }
    }
    local.set_busy(false);
    // The driver may have replaced it after its last task, and does not look at it any more.
    if progress.end() {
        queue.worker_back();
    }
    if queue.is_closed() {
        queue.drop_tasks();
    }
}

/// Tells a driver thread that does not tick of a task, which may block this worker.
#[cold]
fn announce_task(local: &LocalQueue) {
    let queue = &local.queue;
    queue.ticker.notice_task();
    if !local.deque.is_empty() || queue.services.has_tasks() {
        queue.ticker.want_ticks();
    }
}

/// Takes a task of a service, of this worker's own, or of the shared queue.
#[inline]
pub(super) fn next(local: &LocalQueue) -> Option<Runnable> {
    local.worker.progress.count_turn();
    let queue = &*local.queue;
    if let Some(task) = queue.urgent_service() {
        return Some(task);
    }
    let left = local.until_shared.get().checked_sub(1);
    local.until_shared.set(left.unwrap_or(SHARED_FIRST));
    if left.is_none()
        && let Some(task) = local.take_shared()
    {
        return Some(task);
    }
    if let Some(task) = local.worker.slot.take() {
        if local.streak.get() < SLOT_STREAK {
            local.streak.set(local.streak.get() + 1);
            return Some(task);
        }
        if local.deque.is_empty() {
            local.streak.set(0);
            return Some(task);
        }
        local.deque.push(task);
    }
    local.streak.set(0);
    let task = local.deque.pop().or_else(|| local.take_shared());
    task.or_else(|| queue.services.pop())
}
