//! The loop of a worker thread: it takes a task, runs it, and sleeps when there is none.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Instant;

use crate::executor::block_on::mark_worker_thread;
use crate::executor::load::set_worker_index;
use crate::executor::task::Runnable;
use crate::executor::threads::run_queue::{LocalQueue, RunQueue, retry};
use crate::executor::threads::search_budget::SearchBudget;
use crate::executor::threads::stall_detector::Progress;
use crate::util::catch_panic;
use crate::util::lock::lock;

/// One task in so many is taken from the shared queue first.
const SHARED_FIRST: usize = 61;
/// The most tasks in a row that are taken from the slot.
const SLOT_STREAK: u32 = 16;

/// Starts the thread of a worker.
pub(crate) fn start_worker(local: LocalQueue) -> io::Result<()> {
    let threads = Arc::clone(&local.queue.threads);
    let role = local.worker.index.to_string();
    threads.start(&role, Box::new(move || local.enter(work)))
}

fn work(local: &LocalQueue) {
    mark_worker_thread();
    let (queue, progress) = (&*local.queue, &local.worker.progress);
    progress.cpu_time.begin();
    set_worker_index(local.worker.index);
    set_busy(local, true);
    let mut budget = SearchBudget::default();
    let is_spare = local.is_spare();
    while !(queue.is_closed() || is_spare && local.must_end()) {
        let Some(task) = next(local).or_else(|| wait_for_task(local, &mut budget)) else {
            break;
        };
        run(task, progress, queue);
        if progress.take_replaced() {
            queue.worker_back();
        }
    }
    set_busy(local, false);
    // The monitor may have replaced it after its last task, and does not look at it any more.
    if progress.end() {
        queue.worker_back();
    }
    if queue.is_closed() {
        queue.drop_tasks();
    }
}

fn set_busy(local: &LocalQueue, busy: bool) {
    if local.queue.measures_load {
        lock(&local.worker.load).set_busy(busy, Instant::now());
    }
}

/// Takes a task of this worker's own, or of the shared queue.
fn next(local: &LocalQueue) -> Option<Runnable> {
    let turn = local.worker.progress.count_turn();
    if turn.is_multiple_of(SHARED_FIRST)
        && let Some(task) = local.take_shared()
    {
        return Some(task);
    }
    if let Some(task) = local.worker.slot.take() {
        if local.streak.get() < SLOT_STREAK {
            local.streak.set(local.streak.get() + 1);
            return Some(task);
        }
        local.deque.push(task);
    }
    local.streak.set(0);
    local.deque.pop().or_else(|| local.take_shared())
}

/// Searches for a task, and sleeps until there is one. None if the worker has to end.
fn wait_for_task(local: &LocalQueue, budget: &mut SearchBudget) -> Option<Runnable> {
    local.worker.progress.rest();
    local.queue.start_searching();
    set_busy(local, false);
    loop {
        let task = search(local, budget);
        if task.is_some() || local.must_end() {
            local.queue.stop_searching();
            set_busy(local, true);
            return task;
        }
        local.queue.sleep(local);
        if local.queue.is_closed() {
            return None;
        }
    }
}

fn search(local: &LocalQueue, budget: &mut SearchBudget) -> Option<Runnable> {
    let next_worker = local.worker.index + 1;
    for round in 0..budget.rounds() {
        let stolen = local.take_shared().or_else(|| {
            local.queue.workers.find_map(next_worker, |victim| {
                let task = retry(|| victim.stealer.steal_batch_and_pop(&local.deque))?;
                if local.queue.measures_load {
                    lock(&local.worker.load).steals += 1;
                }
                Some(task)
            })
        });
        if stolen.is_some() {
            budget.found(round);
            return stolen;
        }
        for _ in 0..round {
            std::hint::spin_loop();
        }
    }
    budget.missed();
    None
}

/// Runs a task on this thread, in the context that handlers have by now.
#[inline(always)]
pub(crate) fn run(task: Runnable, progress: &Progress, queue: &RunQueue) {
    progress.begin(*task.metadata());
    let context = &queue.threads.context;
    let ran = catch_unwind(AssertUnwindSafe(|| {
        match queue.activity.is_none() && !context.is_replaced() {
            true => task.run(),
            false => run_in_context(task, queue),
        }
    }));
    // An actor catches its own panics. This is for those that it cannot catch, such as a panic in
    // the drop of its future's last waker.
    if let Err(panic) = ran {
        catch_panic::dispose(panic);
    }
}

/// Runs a task for the clock of a test, or in another context than the thread began with.
#[inline(never)]
fn run_in_context(task: Runnable, queue: &RunQueue) -> bool {
    let (tag, context) = (*task.metadata(), &queue.threads.context);
    let _running = queue.activity.as_ref().map(|it| it.begin(Some(tag)));
    match context.is_replaced() {
        false => task.run(),
        true => context.enter(|| task.run()),
    }
}
