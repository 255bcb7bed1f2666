//! The [`Executor`] whose actors run on a tokio runtime.

use std::future::poll_fn;
use std::io;
use std::pin::pin;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, OnceLock, Weak};
use std::task::{Context, Waker};
use std::time::{Instant, SystemTime};

use tokio::runtime::Handle;

use crate::block_on::on_actor_thread;
use crate::coarse_clock::CoarseClock;
use crate::hosted::Host;
use crate::load::WorkerMetrics;
use crate::on_tokio::clock::PausableClock;
use crate::on_tokio::task::Tasks;
use crate::on_tokio::timers::Timers;
use crate::on_tokio::workers::Workers;
use crate::task::Owner;
use crate::task::{Runnable, TaskTag};
use crate::threads::{BesideHost, BorrowedThreads, Settings};
use crate::ticker::Ticker;
use crate::timer_queue::{TimerAction, TimerId};
use crate::tokio_context::TokioContext;
use crate::{Executor, Job, StallHandler};

struct TokioExecutor {
    tasks: Arc<Tasks>,
    timers: Arc<Timers>,
    system: OnceLock<Weak<dyn StallHandler>>,
    has_lost_runtime: AtomicBool,
}

/// Returns an executor whose actors run on `runtime`, and all else on threads of ours. None if the
/// runtime has shut down.
pub fn start(settings: &Settings<'_>, runtime: &Handle) -> io::Result<Option<Arc<dyn Executor>>> {
    let context = TokioContext::of_host(settings.name, runtime.clone());
    let own = BesideHost::new(settings, context)?;
    let workers = Workers::new(runtime.clone(), own.ticker());
    own.watch(Arc::downgrade(&workers) as Weak<dyn BorrowedThreads>);
    let clock = workers.has_one_thread.then(|| {
        workers.add_this_thread();
        PausableClock::new(runtime.clone())
    });
    let executor = Arc::new(TokioExecutor {
        timers: Timers::new(runtime, clock, own.clone()),
        tasks: Tasks::new(workers, own),
        system: OnceLock::new(),
        has_lost_runtime: AtomicBool::new(false),
    });
    // A runtime tells of its drop only by dropping its tasks.
    let watched = scopeguard::guard(Arc::clone(&executor), |it| it.timers_dropped());
    runtime.spawn(async move {
        watched.tasks.workers.add_this_thread();
        let mut sleep = None;
        poll_fn(|cx| watched.timers.poll(&mut sleep, cx)).await;
    });
    if executor.has_lost_runtime() {
        executor.terminate(true);
        executor.context().end();
        return Ok(None);
    }
    Ok(Some(executor))
}

impl TokioExecutor {
    fn own(&self) -> &BesideHost {
        &self.tasks.own
    }

    fn clock(&self) -> Option<&PausableClock> {
        self.timers.clock.as_ref()
    }

    /// Tells the system that the runtime is being dropped, unless it has left the runtime before.
    fn timers_dropped(&self) {
        if self.timers.has_left() {
            return;
        }
        self.has_lost_runtime.store(true, SeqCst);
        self.tasks.leave_dropped_runtime();
        self.leave_runtime();
        if let Some(system) = self.system.get().and_then(Weak::upgrade) {
            system.runtime_dropped();
        }
    }
}

impl Executor for TokioExecutor {
    fn now(&self) -> Instant {
        self.timers.now()
    }

    fn has_real_clock(&self) -> bool {
        self.clock().is_none()
    }

    fn time(&self) -> SystemTime {
        self.clock().map_or_else(SystemTime::now, |it| it.time())
    }

    fn random(&self) -> u64 {
        self.own().random()
    }

    fn host(&self, task: TaskTag) -> Option<&dyn Host> {
        (!task.is_dedicated()).then_some(&self.tasks)
    }

    fn schedule(&self, task: Runnable, yielded: bool) {
        self.own().schedule(task, yielded);
    }

    fn set_timer(&self, at: Instant, action: TimerAction) -> TimerId {
        self.timers.set(at, action)
    }

    fn cancel_timer(&self, id: TimerId) {
        self.timers.cancel(id);
    }

    fn run_blocking(&self, job: Job) {
        let Some(held) = self.pin_clock() else {
            return self.own().run_blocking(job);
        };
        self.own().run_blocking(Box::new(move || {
            job();
            drop(held);
        }));
    }

    fn start_dedicated(&self, actor: Owner, name: &str) -> io::Result<()> {
        self.own().start_dedicated(actor, name)
    }

    fn end_dedicated(&self, actor: Owner) {
        self.own().end_dedicated(actor);
    }

    fn terminate(&self, join: bool) {
        self.own().terminate(join);
        // Our threads have ended, so this drops the futures, in the context that handlers have.
        self.context().enter(|| self.leave_runtime());
    }

    fn is_terminated(&self) -> bool {
        self.own().is_terminated()
    }

    fn await_release(&self, done: &mut dyn FnMut() -> bool) {
        self.own().await_release(done);
    }

    fn set_stall_handler(&self, stall_handler: Weak<dyn StallHandler>) {
        // It is set once.
        let _ = self.system.set(Weak::clone(&stall_handler));
        self.own().set_stall_handler(stall_handler);
    }

    fn check_killed(&self) {
        self.own().check_killed();
    }

    fn for_services(&self) -> Option<Arc<dyn Executor>> {
        self.own().for_services()
    }

    fn ticker(&self) -> Arc<Ticker> {
        self.own().ticker()
    }

    fn coarse_clock(&self) -> Option<Arc<CoarseClock>> {
        self.own().coarse_clock()
    }

    fn workers(&self) -> Vec<WorkerMetrics> {
        let metrics = self.tasks.workers.runtime.metrics();
        let worker = |index| WorkerMetrics {
            index,
            #[cfg(target_has_atomic = "64")]
            busy: metrics.worker_total_busy_duration(index),
            #[cfg(not(target_has_atomic = "64"))]
            busy: std::time::Duration::ZERO,
            steals: 0,
        };
        (0..metrics.num_workers()).map(worker).collect()
    }

    fn blocked_workers(&self) -> usize {
        self.tasks.workers.blocked() + self.own().blocked_workers()
    }

    #[cfg(feature = "test")]
    fn live_threads(&self) -> Vec<String> {
        self.own().live_threads()
    }

    fn end_turn(&self, task: &Waker) {
        // Unlike a plain wake, this lets tokio poll its sockets and timers first.
        let _ = pin!(tokio::task::yield_now()).poll(&mut Context::from_waker(task));
    }

    fn in_actor_task(&self) -> bool {
        let task = || self.tasks.workers.current_task();
        on_actor_thread()
            && (task().and_then(TaskTag::actor).is_some() || self.own().in_actor_task())
    }

    fn runs_this_thread(&self) -> bool {
        self.tasks.workers.current_task().is_some() || self.own().runs_this_thread()
    }

    fn real_time(&self) -> Option<Arc<dyn Executor>> {
        self.clock()?;
        self.for_services()
    }

    fn clock_jumps(&self) -> bool {
        self.clock().is_some_and(PausableClock::is_paused)
    }

    fn pin_clock(&self) -> Option<Box<dyn Send>> {
        self.clock_jumps().then(|| {
            // A paused clock stands still while the runtime has a blocking task of its own.
            let (held, released) = oneshot::channel::<()>();
            let runtime = &self.tasks.workers.runtime;
            runtime.spawn_blocking(move || released.recv());
            Box::new(held) as _
        })
    }

    fn context(&self) -> &TokioContext {
        self.own().context()
    }

    fn needs_this_thread(&self) -> bool {
        // The context alone does not recognize a worker while tokio drops its tasks.
        // Tokio fails the timers and sockets of handlers only after the last of those drops.
        let workers = &self.tasks.workers;
        let is_dropped_with_a_task = workers.has_left() && tokio::task::try_id().is_some();
        self.context().needs_this_thread() || workers.need_this_thread() || is_dropped_with_a_task
    }

    fn leave_runtime(&self) {
        self.timers.leave();
        self.tasks.leave();
    }

    fn has_lost_runtime(&self) -> bool {
        self.has_lost_runtime.load(SeqCst)
    }
}
