//! The threads of tokio that poll the tasks of a system: what each polls, and which of them must not wait.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crossbeam_utils::CachePadded;
use tokio::runtime::{Handle, RuntimeFlavor};

use crate::block_on::as_worker;
use crate::load::{set_worker_index, worker_index};
use crate::task::TaskTag;
use crate::threads::{BorrowedThreads, Progress};
use crate::ticker::Ticker;
use crate::util::lock::lock;

/// A runtime that polls no new task for so long has no thread that drives it.
const UNDRIVEN_AFTER: Duration = Duration::from_secs(1);

thread_local! {
    /// One entry for each system whose tasks this thread has polled.
    static LOCALS: RefCell<Vec<Rc<Local>>> = const { RefCell::new(Vec::new()) };
}

/// A thread of tokio, as the driver thread sees it.
#[derive(Default)]
struct Worker {
    progress: Progress,
    /// The turn of `progress` in which the driver thread has last woken another worker.
    nudged_at: AtomicUsize,
    has_ended: AtomicBool,
    /// The row of this thread in the counters of the metrics, or `usize::MAX`.
    row: usize,
}

type WorkerRef = Arc<CachePadded<Worker>>;

struct Local {
    workers: Arc<Workers>,
    worker: WorkerRef,
}

impl Drop for Local {
    fn drop(&mut self) {
        self.worker.has_ended.store(true, SeqCst);
    }
}

/// The threads that poll, or have polled, the tasks of one system.
pub(super) struct Workers {
    pub(super) runtime: Handle,
    pub(super) has_one_thread: bool,
    ticker: Arc<Ticker>,
    all: Mutex<Vec<WorkerRef>>,
    /// The address of the worker that has last driven a runtime with one thread.
    last: AtomicUsize,
    /// The tasks run on our own threads from now on.
    has_left: AtomicBool,
}

impl Workers {
    pub(super) fn new(runtime: Handle, ticker: Arc<Ticker>) -> Arc<Workers> {
        Arc::new(Workers {
            has_one_thread: runtime.runtime_flavor() == RuntimeFlavor::CurrentThread,
            runtime,
            ticker,
            all: Mutex::default(),
            last: AtomicUsize::new(0),
            has_left: AtomicBool::new(false),
        })
    }

    /// Runs one poll of a task where the driver thread can see it. `poll` must not panic.
    #[inline]
    pub(super) fn run<T>(self: &Arc<Workers>, task: TaskTag, poll: impl FnOnce() -> T) -> T {
        let local = self.enter();
        let (progress, outer) = (&local.worker.progress, worker_index());
        set_worker_index(local.worker.row);
        progress.count_turn();
        progress.begin(task);
        self.ticker.notice_task();
        let polled = as_worker(poll);
        progress.rest();
        set_worker_index(outer);
        polled
    }

    /// Notes that this thread drives the runtime.
    pub(super) fn add_this_thread(self: &Arc<Workers>) {
        self.enter();
    }

    #[inline]
    fn enter(self: &Arc<Workers>) -> Rc<Local> {
        let local = self.local().unwrap_or_else(|| self.add());
        if self.has_one_thread {
            self.last.store(Arc::as_ptr(&local.worker).addr(), Relaxed);
        }
        local
    }

    /// Returns the entry of this thread, if it has one. It takes no lock, and does not panic.
    #[inline]
    fn local(self: &Arc<Workers>) -> Option<Rc<Local>> {
        let find = |locals: &RefCell<Vec<Rc<Local>>>| {
            let locals = locals.try_borrow().ok()?;
            let is_ours = |local: &&Rc<Local>| Arc::ptr_eq(&local.workers, self);
            let first = locals.first().filter(is_ours);
            first.or_else(|| locals.iter().find(is_ours)).cloned()
        };
        LOCALS.try_with(find).ok().flatten()
    }

    #[cold]
    fn add(self: &Arc<Workers>) -> Rc<Local> {
        let mut all = lock(&self.all);
        all.retain(|worker| !worker.has_ended.load(SeqCst));
        let is_free = |row: &usize| all.iter().all(|worker| worker.row != *row);
        let row = (0..self.runtime.metrics().num_workers()).find(is_free);
        let worker = Arc::new(CachePadded::new(Worker {
            row: row.unwrap_or(usize::MAX),
            ..Worker::default()
        }));
        worker.progress.cpu_time.begin();
        all.push(Arc::clone(&worker));
        drop(all);
        let workers = Arc::clone(self);
        let local = Rc::new(Local { workers, worker });
        forget_systems_that_left();
        // At the very end of a thread its storage is gone, and the entry lasts for one poll.
        let _ = LOCALS.try_with(|locals| locals.borrow_mut().push(Rc::clone(&local)));
        local
    }

    /// Returns the task of this system that the calling thread polls.
    pub(super) fn current_task(self: &Arc<Workers>) -> Option<TaskTag> {
        self.local()?.worker.progress.task()
    }

    /// Returns the number of workers that the driver thread has found blocked.
    pub(super) fn blocked(&self) -> usize {
        let all = lock(&self.all).clone();
        all.iter().filter(|it| it.progress.is_blocked()).count()
    }

    pub(super) fn leave(&self) {
        self.has_left.store(true, SeqCst);
        forget_systems_that_left();
    }

    #[inline]
    pub(super) fn has_left(&self) -> bool {
        self.has_left.load(SeqCst)
    }

    /// Returns true if the actors may depend on this thread: it is a worker, or the runtime has one
    /// thread, and no other living thread has driven it since this one did or built the system.
    pub(super) fn need_this_thread(self: &Arc<Workers>) -> bool {
        let Some(local) = self.local().filter(|_| !self.has_left()) else {
            return false;
        };
        let drives = |worker: &WorkerRef| {
            let is_other = !Arc::ptr_eq(worker, &local.worker) && !worker.has_ended.load(SeqCst);
            is_other && Arc::as_ptr(worker).addr() == self.last.load(Relaxed)
        };
        !lock(&self.all).iter().any(drives)
    }

    /// Returns true if another thread polls a task of the runtime while this one waits.
    fn is_driven(self: &Arc<Workers>) -> bool {
        let (polled, answer) = oneshot::channel();
        let workers = Arc::clone(self);
        self.runtime.spawn(async move {
            workers.add_this_thread();
            polled.send(())
        });
        answer.recv_timeout(UNDRIVEN_AFTER) != Err(oneshot::RecvTimeoutError::Timeout)
    }
}

impl BorrowedThreads for Workers {
    fn check(&self, is_stalled: &mut dyn FnMut(&Progress) -> bool) {
        let all = lock(&self.all).clone();
        for worker in all {
            let (progress, turns) = (&worker.progress, worker.progress.turns());
            // The stalled worker may be the one that waited for sockets and timers, and then the others sleep until
            // they get a task.
            if is_stalled(progress)
                && !self.has_one_thread
                && progress.task().is_some()
                && worker.nudged_at.swap(turns, Relaxed) != turns
            {
                self.runtime.spawn(async {});
            }
        }
    }
}

/// Drops this thread's entries of systems that have left their runtimes.
fn forget_systems_that_left() {
    let left = LOCALS.try_with(|locals| {
        let mut locals = locals.borrow_mut();
        let left = locals.extract_if(.., |local| local.workers.has_left());
        left.collect::<Vec<_>>()
    });
    // Dropped without the borrow, since it may be the last handle of a runtime.
    drop(left);
}

/// Returns true if tokio polls one of our tasks on this thread. The task's next poll has a new budget.
#[cold]
pub(crate) fn polls_hosted_task() -> bool {
    let polls = |locals: &RefCell<Vec<Rc<Local>>>| {
        let locals = locals.borrow();
        locals.iter().any(|it| it.worker.progress.task().is_some())
    };
    LOCALS.try_with(polls).unwrap_or(false)
}

/// Returns true if this thread has left the `block_on` of a current-thread runtime that hosts a
/// system, and no other thread drives that runtime. A wait for one of its actors would never end.
pub(crate) fn would_stall_a_host() -> bool {
    let locals = LOCALS.try_with(|locals| locals.borrow().clone());
    let is_stalled = |local: &Rc<Local>| {
        let workers = &local.workers;
        workers.has_one_thread && workers.need_this_thread() && !workers.is_driven()
    };
    locals.is_ok_and(|locals| locals.iter().any(is_stalled))
}
