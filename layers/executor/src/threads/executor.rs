//! The [`Executor`] with real threads, whose clock is the monotonic one or that of a test.

use std::hash::{BuildHasher, RandomState};
use std::io;
use std::sync::{Arc, Weak};
use std::time::{Duration, SystemTime};

use crossbeam_utils::sync::Parker;

use crate::background;
use crate::block_on::poll_until;
use crate::coarse_clock::CoarseClock;
use crate::load::{Measuring, WorkerMetrics};
use crate::task::Owner;
use crate::task::{Runnable, TaskTag};
use crate::threads::blocking_pool::BlockingPool;
use crate::threads::dedicated::DedicatedThreads;
use crate::threads::driver::Driver;
use crate::threads::scheduler::{Common, Scheduler};
use crate::threads::stall_detector::StallLimits;
use crate::threads::standby::Standby;
use crate::threads::stealing::{RunQueue, start_worker};
use crate::threads::test_clock::{ManualClock, SystemClock};
use crate::threads::thread_checks::ThreadChecks;
use crate::threads::thread_set::ThreadSet;
use crate::ticker::Ticker;
use crate::timer_queue::{TimerAction, TimerId};
use crate::tokio_context::TokioContext;
use crate::util::platform::Instant;
use crate::{Executor, Job, StallHandler};

/// A thread for blocking work ends after this time without a job.
const IDLE_LIMIT: Duration = Duration::from_secs(10);

pub(crate) struct ThreadExecutor<S> {
    queue: Arc<S>,
    dedicated: Arc<DedicatedThreads>,
    blocking: Arc<BlockingPool>,
    /// The threads for the blocking work of services, which must not wait for that of users.
    service_pool: Arc<BlockingPool>,
    /// This is the executor [for services](Executor::for_services).
    serves: bool,
    driver: Arc<Driver>,
    grace: Duration,
    /// The clock of a test, if the system has one.
    clock: Option<SystemClock>,
}

impl<S> Clone for ThreadExecutor<S> {
    fn clone(&self) -> Self {
        ThreadExecutor {
            queue: Arc::clone(&self.queue),
            dedicated: Arc::clone(&self.dedicated),
            blocking: Arc::clone(&self.blocking),
            service_pool: Arc::clone(&self.service_pool),
            driver: Arc::clone(&self.driver),
            clock: self.clock.clone(),
            ..*self
        }
    }
}

/// The settings of a system's threads.
pub struct Settings<'a> {
    pub name: &'a str,
    pub workers: usize,
    pub limits: StallLimits,
    pub stack_size: Option<usize>,
    pub clock: Option<Arc<ManualClock>>,
    pub measuring: Measuring,
}

/// Starts the driver thread and the worker threads.
pub fn start(settings: &Settings<'_>, context: TokioContext) -> io::Result<Arc<dyn Executor>> {
    let mut locals = Vec::new();
    let executor = ThreadExecutor::start(settings, context, |common| {
        let queue;
        (queue, locals) = RunQueue::new(common, settings.workers);
        queue
    })?;
    let started = locals.into_iter().try_for_each(start_worker);
    Ok(Arc::new(executor.unless_failed(started)?))
}

/// The threads of a system whose actors run on tokio.
#[cfg(all(feature = "tokio", not(target_family = "wasm")))]
pub(crate) type BesideHost = ThreadExecutor<super::plain_queue::PlainQueue>;

#[cfg(all(feature = "tokio", not(target_family = "wasm")))]
impl BesideHost {
    /// Starts the driver thread.
    pub(crate) fn new(settings: &Settings<'_>, context: TokioContext) -> io::Result<BesideHost> {
        let queue = |common| super::plain_queue::PlainQueue::new(common, settings.workers);
        ThreadExecutor::start(settings, context, queue)
    }

    /// Has the driver thread check these threads as well.
    pub(crate) fn watch(&self, threads: Weak<dyn super::BorrowedThreads>) {
        // It is set once.
        let _ = self.driver.checks.borrowed.set(threads);
    }
}

impl<S: Scheduler> ThreadExecutor<S> {
    /// Starts the driver thread.
    fn start(
        settings: &Settings<'_>,
        context: TokioContext,
        scheduler: impl FnOnce(Common) -> Arc<S>,
    ) -> io::Result<Self> {
        let limits = settings.limits;
        let clock = settings
            .clock
            .clone()
            .map(|it| it.join(limits.blocked_after));
        let activity = clock.as_ref().map(|clock| clock.activity.clone());
        let threads = ThreadSet::new(settings.name, settings.stack_size, context);
        let parker = Parker::new();
        let unparker = parker.unparker().clone();
        let queue = scheduler(Common::new(unparker, threads, activity, settings.measuring));
        let any_queue: Arc<dyn Scheduler> = Arc::<S>::clone(&queue);
        let dedicated = Arc::new(DedicatedThreads::default());
        let checks = ThreadChecks::new(&any_queue, &dedicated, limits);
        let driver = Arc::new(Driver::new(&any_queue, checks));
        let service_pool = Arc::new(BlockingPool::new("service", IDLE_LIMIT));
        let standby = Standby::new(Arc::clone(&service_pool));
        let executor = ThreadExecutor {
            queue,
            dedicated,
            blocking: Arc::new(BlockingPool::new("blocking", IDLE_LIMIT)),
            service_pool,
            serves: false,
            driver: Arc::clone(&driver),
            grace: limits.grace,
            clock,
        };
        let drive = Box::new(move || driver.run(&parker, standby));
        executor.unless_failed(any_queue.threads.start("driver", drive))
    }

    /// Ends all threads if one has not started.
    fn unless_failed(self, started: io::Result<()>) -> io::Result<Self> {
        if started.is_err() {
            self.terminate(true);
            self.context().end();
        }
        started.map(|()| self)
    }

    /// Schedules a task of a service, of a dedicated thread, or of a system with the clock of a test.
    #[inline(never)]
    fn schedule_special(&self, task: Runnable, yielded: bool) {
        if let Some(activity) = &self.queue.activity {
            activity.queued();
        }
        if self.serves {
            self.queue.schedule_service(task);
        } else if !task.metadata().is_dedicated() || self.queue.is_closed() {
            self.queue.schedule(task, yielded);
        } else if let Some(task) = self.dedicated.schedule(task) {
            self.queue.schedule(task, false);
        }
    }
}

impl<S: Scheduler> Executor for ThreadExecutor<S> {
    fn now(&self) -> Instant {
        self.clock
            .as_ref()
            .map_or_else(Instant::now, SystemClock::now)
    }

    fn has_real_clock(&self) -> bool {
        self.clock.is_none()
    }

    #[allow(
        clippy::disallowed_methods,
        reason = "a browser never starts this executor"
    )]
    fn time(&self) -> SystemTime {
        self.clock
            .as_ref()
            .map_or_else(SystemTime::now, SystemClock::time)
    }

    fn random(&self) -> u64 {
        // The operating system seeds a thread's first `RandomState`, and each further one has other keys. So each
        // hash is a new random number.
        RandomState::new().hash_one(())
    }

    fn schedule(&self, task: Runnable, yielded: bool) {
        if self.serves || task.metadata().is_dedicated() || self.queue.activity.is_some() {
            return self.schedule_special(task, yielded);
        }
        self.queue.schedule(task, yielded);
    }

    fn set_timer(&self, at: Instant, action: TimerAction) -> TimerId {
        let Some(clock) = &self.clock else {
            return self.driver.set_timer(at, action);
        };
        let (id, due) = clock.set_timer(at, action);
        if let Some(action) = due {
            // A task fires the timer, because the caller may hold a lock. The guard fires it even if that task is
            // dropped without running.
            let due = scopeguard::guard(action, move |action| action.fire(id));
            let fire = Box::pin(async move { drop(due) });
            background::spawn(Arc::new(self.clone()), TaskTag::BACKGROUND, fire).detach();
        }
        if self.is_terminated()
            && let Some(action) = clock.cancel_timer(id)
        {
            action.fire(id);
        }
        id
    }

    fn cancel_timer(&self, id: TimerId) {
        match &self.clock {
            // Dropped without the lock, since it may own anything.
            Some(clock) => drop(clock.cancel_timer(id)),
            None => self.driver.cancel_timer(id),
        }
    }

    fn terminate(&self, join: bool) {
        // What is dropped here may be the user's, and finds the context that handlers have.
        self.context().enter(|| {
            self.queue.close();
            self.queue.ticker.wake_driver();
            self.dedicated.end_all();
            self.blocking.close();
            self.service_pool.close();
            // Futures that wait for a time see that the clock has stopped.
            for (id, action) in self.clock.iter().flat_map(SystemClock::leave) {
                action.fire(id);
            }
            if join && !self.queue.on_worker() {
                self.queue.threads.join(self.grace);
            }
            self.queue.drop_tasks();
        });
    }

    fn is_terminated(&self) -> bool {
        self.queue.is_closed()
    }

    fn context(&self) -> &TokioContext {
        &self.queue.threads.context
    }

    fn await_release(&self, done: &mut dyn FnMut() -> bool) {
        poll_until(self.grace, done);
    }

    fn start_dedicated(&self, actor: Owner, name: &str) -> io::Result<()> {
        let queue: Arc<dyn Scheduler> = Arc::<S>::clone(&self.queue);
        self.dedicated.start(actor, name, &queue)
    }

    fn end_dedicated(&self, actor: Owner) {
        self.dedicated.end(actor);
    }

    fn run_blocking(&self, job: Job) {
        let pool = if self.serves {
            &self.service_pool
        } else {
            &self.blocking
        };
        let Some(activity) = self.queue.activity.clone() else {
            return pool.run(job, &self.queue.threads);
        };
        activity.queued();
        // It counts as queued until it begins or is dropped.
        let queued = scopeguard::guard(activity, |activity| activity.dropped());
        let counted = move || {
            let _running = scopeguard::ScopeGuard::into_inner(queued).begin(None);
            job();
        };
        pool.run(Box::new(counted), &self.queue.threads);
    }

    fn check_killed(&self) {
        self.driver.check_killed();
    }

    fn set_stall_handler(&self, stall_handler: Weak<dyn StallHandler>) {
        if let Some(activity) = &self.queue.activity {
            activity.set_stall_handler(Weak::clone(&stall_handler));
        }
        // It is set once.
        let _ = self.driver.checks.stall_handler.set(stall_handler);
    }

    fn back_off(&self) {
        self.queue.back_off();
    }

    fn in_actor_task(&self) -> bool {
        self.queue.in_actor_task()
    }

    fn runs_this_thread(&self) -> bool {
        self.queue.threads.has_this_thread()
    }

    fn real_time(&self) -> Option<Arc<dyn Executor>> {
        self.clock.as_ref()?;
        let mut real = self.clone();
        real.clock = None;
        Some(Arc::new(real))
    }

    fn for_services(&self) -> Option<Arc<dyn Executor>> {
        let mut services = self.clone();
        services.serves = true;
        Some(Arc::new(services))
    }

    fn ticker(&self) -> Arc<Ticker> {
        Arc::clone(&self.queue.ticker)
    }

    fn coarse_clock(&self) -> Option<Arc<CoarseClock>> {
        self.queue.coarse_clock.clone()
    }

    fn workers(&self) -> Vec<WorkerMetrics> {
        self.queue.loads()
    }

    fn blocked_workers(&self) -> usize {
        self.queue.blocked()
    }

    #[cfg(feature = "test")]
    fn live_threads(&self) -> Vec<String> {
        self.queue.threads.live()
    }
}
