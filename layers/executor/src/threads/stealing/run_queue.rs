//! The run queue: the tasks that are ready, and the workers that sleep until there are some.
//!
//! A task that is scheduled on a worker goes to that worker's slot and runs next, which keeps a
//! pair of actors on one worker. The task that was in the slot before goes to the worker's own
//! queue, from which other workers steal. A task from any other thread goes to the shared queue.
//!
//! A worker is *busy* (it runs tasks), *searching* (for tasks to steal) or *asleep*. One atomic
//! word counts the last two:
//!
//! - A thread that schedules a task first queues it and then reads the word: if no worker searches
//!   and one sleeps, it wakes one, which becomes a searcher. So a burst of tasks wakes at most one
//!   worker.
//! - A searcher that finds a task and was the last searcher wakes another worker if there are more
//!   tasks, so that the burst spreads.
//! - A searcher that finds no task first counts itself as asleep, and then looks at the queues once
//!   more. Either it sees the task, or the thread that queued the task sees it asleep.
//!
//! While steals do not pay (`steal_backoff.rs`) a thief *pauses*: it sleeps for a limited time, and
//! searches after it. Meanwhile the tasks of a worker with a high message rate wake no other.
//!
//! Other workers do not steal from a slot. If the worker is blocked, the driver thread gives them
//! the task in its slot. It checks at each tick, so a worker that keeps a task from the others
//! requests ticks (`ticker.rs`).
//!
//! The tasks of services have a queue of their own, which goes first (`../service_queue.rs`).

use std::cell::{Cell, OnceCell};
use std::ops::Deref;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicUsize, fence};
use std::sync::{Arc, Mutex};

use crossbeam_deque::{Injector, Steal, Worker as Deque};
use crossbeam_utils::CachePadded;
use crossbeam_utils::sync::Parker;

use crate::Replacement;
use crate::load::WorkerMetrics;
use crate::task::Runnable;
use crate::threads::scheduler::{Common, MAX_SPARES, Scheduler};
use crate::threads::stall_detector::Progress;
use crate::threads::stealing::steal_backoff::StealBackoff;
use crate::threads::stealing::worker::start_worker;
use crate::threads::stealing::workers::{OwnParts, Worker, WorkerRef, Workers};
use crate::util::catch_panic;
use crate::util::lock::lock;
use crate::util::platform::{Instant, park_until};

const SEARCHING: usize = 1 << 16;
const ASLEEP: usize = 1;
const BACK_OFF_SPINS: u32 = 64;
/// The shared queue goes first after so many other tasks, and after a yield.
pub(super) const SHARED_FIRST: u32 = 60;

pub(crate) struct RunQueue {
    /// Tasks from threads that are no workers, and of blocked workers.
    shared: Injector<Runnable>,
    common: Common,
    pub(crate) workers: Workers,
    /// The number of searching workers, and of those that sleep.
    idle: AtomicUsize,
    sleepers: Mutex<Vec<WorkerRef>>,
    /// True while a thief waits for the end of a pause. It searches after it has cleared this flag.
    paused: AtomicBool,
    pub(crate) steal_backoff: CachePadded<Mutex<StealBackoff>>,
}

impl Deref for RunQueue {
    type Target = Common;

    #[inline]
    fn deref(&self) -> &Common {
        &self.common
    }
}

impl RunQueue {
    pub(crate) fn new(common: Common, workers: usize) -> (Arc<RunQueue>, Vec<LocalQueue>) {
        let (workers, parts) = Workers::new(workers);
        let queue = Arc::new(RunQueue {
            shared: Injector::new(),
            common,
            workers,
            idle: AtomicUsize::new(0),
            sleepers: Mutex::default(),
            paused: AtomicBool::new(false),
            steal_backoff: Mutex::new(StealBackoff::new(Instant::now())).into(),
        });
        let mut locals = Vec::new();
        for own in parts {
            locals.push(LocalQueue::new(&queue, own));
        }
        (queue, locals)
    }

    /// Calls `work` if the current thread is a worker of this queue. It is none any more at the
    /// very end of the thread, when its storage is gone.
    fn with_local<T>(&self, work: impl FnOnce(&LocalQueue) -> T) -> Option<T> {
        let with_local = |local: &OnceCell<LocalQueue>| {
            let local = local.get()?;
            std::ptr::eq(&*local.queue, self).then(|| work(local))
        };
        LOCAL.try_with(with_local).ok().flatten()
    }

    #[inline(never)]
    fn push_shared(&self, task: Runnable) {
        self.shared.push(task);
        self.wake_worker();
        if self.is_closed() {
            self.drop_tasks();
        }
    }

    pub(crate) fn start_searching(&self) {
        self.idle.fetch_add(SEARCHING, SeqCst);
    }

    /// Called by a worker that has found a task or ends. The last searcher wakes another worker if
    /// there are more tasks.
    pub(crate) fn stop_searching(&self) {
        if self.idle.fetch_sub(SEARCHING, SeqCst) < 2 * SEARCHING && self.has_tasks() {
            self.wake_worker();
        }
    }

    /// Puts a searching worker to sleep until there is a task or it has to end. It searches again
    /// when this returns.
    pub(crate) fn sleep(&self, local: &LocalQueue) {
        self.begin_sleep(local);
        if !self.has_tasks() && !self.is_closed() {
            local.parker.park();
        }
        self.end_sleep(local);
    }

    /// Like [`sleep`](RunQueue::sleep), but leaves workers with a high rate their tasks until `end`.
    /// One worker at a time keeps the time, and wakes others if it finds more tasks than one.
    pub(crate) fn pause(&self, local: &LocalQueue, end: Instant) {
        self.begin_sleep(local);
        let keeps_time = !self.paused.swap(true, SeqCst);
        if !self.has_tasks() && !self.is_closed() {
            match keeps_time {
                true => park_until(&local.parker, end),
                false => local.parker.park(),
            }
        }
        if keeps_time {
            self.paused.store(false, SeqCst);
        }
        self.end_sleep(local);
    }

    fn begin_sleep(&self, local: &LocalQueue) {
        let mut sleepers = lock(&self.sleepers);
        sleepers.push(Arc::clone(&local.worker));
        self.idle.fetch_sub(SEARCHING - ASLEEP, SeqCst);
        drop(sleepers);
        fence(SeqCst);
    }

    /// Makes a sleeping worker a searching one, unless the thread that woke it has done so.
    fn end_sleep(&self, local: &LocalQueue) {
        let mut sleepers = lock(&self.sleepers);
        let position = |sleeper: &WorkerRef| Arc::ptr_eq(sleeper, &local.worker);
        if let Some(position) = sleepers.iter().position(position) {
            sleepers.swap_remove(position);
            self.idle.fetch_add(SEARCHING - ASLEEP, SeqCst);
        }
    }

    /// Returns true during a pause of the steals from this worker.
    fn keeps_its_tasks(&self, worker: &Worker) -> bool {
        self.paused.load(SeqCst) && worker.rate.is_high()
    }

    /// Returns true if there is a task for a searcher.
    fn has_tasks(&self) -> bool {
        let queued =
            |it: &Worker| (!it.stealer.is_empty() && !self.keeps_its_tasks(it)).then_some(());
        !self.shared.is_empty()
            || self.services.has_tasks()
            || self.workers.find_map(0, queued).is_some()
    }

    /// Leaves the tasks of a worker that makes no progress to the others.
    fn rescue(&self, worker: &Worker) {
        if let Some(task) = worker.slot.take() {
            self.push_shared(task);
        }
        if !worker.stealer.is_empty() {
            self.wake_worker();
        }
    }
}

impl Scheduler for RunQueue {
    #[inline(always)]
    fn schedule(&self, task: Runnable, yielded: bool) {
        if self.is_closed() {
            return drop(task);
        }
        let mut task = Some(task);
        self.with_local(|local| {
            if let Some(task) = task.take() {
                local.push(task, yielded);
            }
        });
        if let Some(task) = task {
            self.push_shared(task);
        }
    }

    fn schedule_service(&self, task: Runnable) {
        // A worker takes a single task itself, which is faster than to wake another worker for it.
        let stays_here = self.services.push(task) && self.on_worker();
        if !stays_here {
            self.wake_worker();
        }
        if stays_here || self.idle.load(SeqCst) == 0 {
            self.ticker.want_ticks();
        }
        if self.closed.load(SeqCst) {
            self.drop_tasks();
        }
    }

    /// Does nothing if another worker searches already.
    fn wake_worker(&self) {
        // The task must be visible before this look: see `sleep`.
        fence(SeqCst);
        let idle = self.idle.load(SeqCst);
        if idle == 0 || idle >= SEARCHING {
            return;
        }
        let mut sleepers = lock(&self.sleepers);
        if self.idle.load(SeqCst) >= SEARCHING {
            return;
        }
        let Some(worker) = sleepers.pop() else { return };
        self.idle.fetch_add(SEARCHING - ASLEEP, SeqCst);
        drop(sleepers);
        worker.unparker.unpark();
    }

    fn back_off(&self) {
        if self.with_local(|local| local.deque.is_empty()) != Some(false) {
            (0..BACK_OFF_SPINS).for_each(|_| std::hint::spin_loop());
        }
    }

    fn in_actor_task(&self) -> bool {
        let task = self.with_local(|local| local.worker.progress.task());
        task.flatten().is_some_and(|task| task.actor().is_some())
    }

    fn on_worker(&self) -> bool {
        self.with_local(|_| ()).is_some()
    }

    fn loads(&self) -> Vec<WorkerMetrics> {
        self.workers.loads()
    }

    fn check(&self, is_stalled: &mut dyn FnMut(&Progress) -> bool) -> bool {
        self.workers.for_each(|worker| {
            if is_stalled(&worker.progress) {
                self.rescue(worker);
            }
        });
        false
    }

    fn replace_worker(self: Arc<Self>) -> Replacement {
        if !self.workers.take_surplus() {
            let Some(spare) = self.workers.add_spare() else {
                return Replacement::NoMore(MAX_SPARES);
            };
            if let Err(error) = start_worker(LocalQueue::new(&self, spare)) {
                return Replacement::Refused(error);
            }
        }
        self.workers.worker_blocked();
        Replacement::Replaced
    }

    fn blocked(&self) -> usize {
        self.workers.blocked()
    }

    fn worker_back(&self) {
        self.threads.thread_back();
        self.workers.worker_back();
    }

    fn close(&self) {
        self.closed.store(true, SeqCst);
        self.workers.for_each(|worker| worker.unparker.unpark());
    }

    fn drop_tasks(&self) {
        self.workers.for_each(|worker| {
            drop(worker.slot.take());
            // An attempt to steal makes crossbeam-epoch register the thread, even if there is
            // nothing to steal.
            while !worker.stealer.is_empty() {
                drop(retry(|| worker.stealer.steal()));
            }
        });
        while let Some(task) = retry(|| self.shared.steal()) {
            drop(task);
        }
        while let Some(task) = self.services.pop() {
            drop(task);
        }
    }
}

thread_local! {
    static LOCAL: OnceCell<LocalQueue> = const { OnceCell::new() };
}

/// The run queue as a worker has it, with the parts that only the worker's own thread uses.
pub(crate) struct LocalQueue {
    pub(crate) queue: Arc<RunQueue>,
    pub(crate) worker: WorkerRef,
    pub(crate) deque: Deque<Runnable>,
    parker: Parker,
    is_spare: bool,
    /// The number of tasks in a row that came from the slot.
    pub(crate) streak: Cell<u32>,
    /// The number of tasks until the shared queue goes first.
    pub(crate) until_shared: Cell<u32>,
}

impl LocalQueue {
    fn new(queue: &Arc<RunQueue>, (worker, deque, parker): OwnParts) -> LocalQueue {
        LocalQueue {
            queue: Arc::clone(queue),
            is_spare: queue.workers.is_spare(&worker),
            worker,
            deque,
            parker,
            streak: Cell::new(0),
            until_shared: Cell::new(SHARED_FIRST),
        }
    }

    /// Makes the current thread this worker, and runs `work` on it.
    pub(crate) fn enter(self, work: impl FnOnce(&LocalQueue)) {
        LOCAL.with(|local| work(local.get_or_init(|| self)));
    }

    /// Records for the metrics that the worker has a task, or has none.
    pub(crate) fn set_busy(&self, busy: bool) {
        if self.queue.measures_load {
            lock(&self.worker.load).set_busy(busy, Instant::now());
        }
    }

    /// Returns true once if this spare worker has to end, since a blocked worker is back.
    pub(crate) fn must_end(&self) -> bool {
        self.is_spare && self.queue.workers.take_surplus()
    }

    #[inline]
    fn push(&self, task: Runnable, yielded: bool) {
        let queued = match yielded {
            true => Some(task),
            false => self.worker.slot.swap(Some(task)),
        };
        if let Some(task) = queued {
            self.push_back(task, yielded);
        }
        self.queue.ticker.want_ticks();
    }

    #[inline(never)]
    fn push_back(&self, task: Runnable, yielded: bool) {
        if yielded {
            // Tasks from other threads have waited for a long turn. They never go first twice in a row.
            let went_first = self.until_shared.get() == SHARED_FIRST;
            self.until_shared.set(went_first.into());
        }
        let others_wait = !yielded || !self.deque.is_empty();
        self.deque.push(task);
        // A single task stays here: to wake another worker for it costs more than it takes.
        // A pause that ends just now may be missed; the next push or the driver makes up for that.
        if others_wait && !self.queue.keeps_its_tasks(&self.worker) {
            self.queue.wake_worker();
        }
    }

    pub(crate) fn take_shared(&self) -> Option<Runnable> {
        retry(|| self.queue.shared.steal_batch_and_pop(&self.deque))
    }
}

impl Drop for LocalQueue {
    /// Called at the end of the thread. Tasks that the thread schedules later go to the shared
    /// queue.
    fn drop(&mut self) {
        if self.is_spare {
            self.queue.workers.remove_spare(&self.worker);
        }
        // If the queue is closed this drops tasks, whose futures belong to the user.
        catch_panic::catch(|| {
            let slot = self.worker.slot.take();
            for task in slot
                .into_iter()
                .chain(std::iter::from_fn(|| self.deque.pop()))
            {
                self.queue.push_shared(task);
            }
        });
    }
}

/// Repeats an attempt to steal until it is not disturbed by another thread.
pub(crate) fn retry<T>(mut attempt: impl FnMut() -> Steal<T>) -> Option<T> {
    loop {
        match attempt() {
            Steal::Success(found) => return Some(found),
            Steal::Empty => return None,
            Steal::Retry => std::hint::spin_loop(),
        }
    }
}

#[cfg(test)]
#[path = "run_queue_tests.rs"]
mod tests;
