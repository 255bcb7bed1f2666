//! [`Scheduler`]: the ready tasks of a system, and the worker threads that run them.

use std::ops::Deref;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Acquire;

use crossbeam_utils::CachePadded;
use crossbeam_utils::sync::Unparker;

use crate::Replacement;
use crate::coarse_clock::CoarseClock;
use crate::load::{Measuring, WorkerMetrics};
use crate::task::Runnable;
use crate::threads::service_queue::ServiceQueue;
use crate::threads::stall_detector::Progress;
use crate::threads::test_clock::Activity;
use crate::threads::thread_set::ThreadSet;
use crate::ticker::Ticker;
use crate::util::catch_panic;
use crate::util::platform::Instant;

/// The most workers that are blocked and replaced at a time.
pub(super) const MAX_SPARES: usize = 512;

/// Implemented in `stealing/` for actors, and in `plain_queue.rs` for a system whose actors run on tokio.
pub(crate) trait Scheduler: Deref<Target = Common> + Send + Sync + 'static {
    /// Queues a task that is ready to run. A task that has `yielded` goes behind all others.
    fn schedule(&self, task: Runnable, yielded: bool);

    /// Queues the task of a service.
    fn schedule_service(&self, task: Runnable);

    /// Wakes a worker for a task that was queued.
    fn wake_worker(&self);

    /// Returns true if the caller is one of the workers.
    fn on_worker(&self) -> bool;

    /// Returns true if the caller is one of the workers, and runs the task of an actor.
    fn in_actor_task(&self) -> bool;

    /// Spins for about a microsecond, unless the current worker has other tasks.
    fn back_off(&self) {}

    /// Returns the load of the workers, if it is measured.
    fn loads(&self) -> Vec<WorkerMetrics> {
        Vec::new()
    }

    /// Calls `is_stalled` for each worker, and finds others for the tasks of those that are. Returns true if it has to be
    /// called again soon.
    fn check(&self, is_stalled: &mut dyn FnMut(&Progress) -> bool) -> bool;

    /// Starts a worker in place of a blocked one.
    fn replace_worker(self: Arc<Self>) -> Replacement;

    /// Called when a worker that was replaced is back.
    fn worker_back(&self);

    /// Returns the number of workers that are blocked and replaced.
    fn blocked(&self) -> usize;

    /// Makes every thread end.
    fn close(&self);

    /// Drops the queued tasks, also those of blocked workers.
    fn drop_tasks(&self);
}

/// The parts that each scheduler has.
pub(crate) struct Common {
    pub(super) services: CachePadded<ServiceQueue>,
    pub(super) closed: AtomicBool,
    pub(super) ticker: Arc<Ticker>,
    pub(super) threads: Arc<ThreadSet>,
    /// Counts the tasks for the clock of a test.
    pub(super) activity: Option<Activity>,
    pub(super) measures_load: bool,
    pub(super) coarse_clock: Option<Arc<CoarseClock>>,
}

impl Common {
    pub(super) fn new(
        driver: Unparker,
        threads: ThreadSet,
        activity: Option<Activity>,
        measuring: Measuring,
    ) -> Common {
        let coarse_clock = || Arc::new(CoarseClock::new(Instant::now()));
        Common {
            services: CachePadded::default(),
            closed: AtomicBool::new(false),
            ticker: Arc::new(Ticker::new(Some(driver))),
            threads: Arc::new(threads),
            activity,
            measures_load: measuring.load,
            coarse_clock: measuring.coarse_clock.then(coarse_clock),
        }
    }

    #[inline]
    pub(super) fn is_closed(&self) -> bool {
        self.closed.load(Acquire)
    }

    /// Takes the task of a service, unless the actors go first. They do in every second tick, so that a flood from other
    /// nodes cannot starve them.
    #[inline]
    pub(super) fn urgent_service(&self) -> Option<Runnable> {
        match self.services.has_tasks() && self.ticker.count().is_multiple_of(2) {
            true => self.services.pop(),
            false => None,
        }
    }

    /// Runs a task on this thread, in the context that handlers have by now.
    #[inline(always)]
    pub(super) fn run(&self, task: Runnable) {
        let is_plain = self.activity.is_none() && !self.threads.context.is_replaced();
        let ran = catch_unwind(AssertUnwindSafe(|| match is_plain {
            true => task.run(),
            false => self.run_in_context(task),
        }));
        // An actor catches its own panics. This is for those that it cannot catch, such as a panic in
        // the drop of its future's last waker.
        if let Err(panic) = ran {
            catch_panic::dispose(panic);
        }
    }

    /// Runs a task for the clock of a test, or in another context than the thread began with.
    #[inline(never)]
    fn run_in_context(&self, task: Runnable) -> bool {
        let (tag, context) = (*task.metadata(), &self.threads.context);
        let _running = self.activity.as_ref().map(|it| it.begin(Some(tag)));
        match context.is_replaced() {
            false => task.run(),
            true => context.enter(|| task.run()),
        }
    }
}
