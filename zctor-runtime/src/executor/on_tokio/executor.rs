//! The [`Executor`] whose actors run on a tokio runtime.

use std::io;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex, OnceLock, Weak, mpsc};
use std::time::{Instant, SystemTime};

use tokio::runtime::Handle;

use crate::executor::block_on::on_actor_thread;
use crate::executor::coarse_clock::CoarseClock;
use crate::executor::load::WorkerMetrics;
use crate::executor::on_tokio::clock::TokioClock;
use crate::executor::on_tokio::host::Host;
use crate::executor::task::Runnable;
use crate::executor::threads::{BorrowedThreads, ThreadExecutor};
use crate::executor::ticker::Ticker;
use crate::executor::timer_queue::{TimerAction, TimerId};
use crate::executor::tokio_context::TokioContext;
use crate::executor::{Executor, Job, StallHandler};
use crate::id::{ActorId, ActorLabel};
use crate::util::lock::lock;

struct TokioExecutor {
    host: Arc<Host>,
    /// None on a multi-thread runtime: its clock cannot be paused, so our own timers will do.
    clock: Option<Arc<TokioClock>>,
    system: OnceLock<Weak<dyn StallHandler>>,
    /// Ends the task that watches for the drop of the runtime. None once the system has left.
    watch: Mutex<Option<oneshot::Sender<()>>>,
    has_lost_runtime: AtomicBool,
}

/// Returns an executor whose actors run on `runtime`, and all else on `own`. None if the
/// runtime has shut down.
pub(crate) fn start(runtime: &Handle, own: ThreadExecutor) -> Option<Arc<dyn Executor>> {
    let host = Arc::new(Host::new(runtime.clone(), own.clone()));
    own.watch(Arc::downgrade(&host) as Weak<dyn BorrowedThreads>);
    let (watch, has_left) = oneshot::async_channel();
    let clock = host.seats.has_one_thread.then(|| {
        host.seats.sit();
        TokioClock::start(runtime.clone(), own)
    });
    let executor = Arc::new(TokioExecutor {
        host,
        clock,
        system: OnceLock::new(),
        watch: Mutex::new(Some(watch)),
        has_lost_runtime: AtomicBool::new(false),
    });
    // A runtime tells of its drop only by dropping its tasks.
    let watched = scopeguard::guard(Arc::clone(&executor), |it| it.watch_dropped());
    runtime.spawn(async move {
        watched.host.seats.sit();
        let _ = has_left.await;
    });
    if executor.has_lost_runtime() {
        executor.terminate(true);
        executor.context().end();
        return None;
    }
    Some(executor)
}

impl TokioExecutor {
    fn own(&self) -> &ThreadExecutor {
        &self.host.own
    }

    /// Tells the system that the runtime is being dropped, unless it has left the runtime before.
    fn watch_dropped(&self) {
        if lock(&self.watch).is_none() {
            return;
        }
        self.has_lost_runtime.store(true, SeqCst);
        self.host.leave_dropped_runtime();
        self.leave_runtime();
        if let Some(system) = self.system.get().and_then(Weak::upgrade) {
            system.runtime_dropped();
        }
    }
}

impl Executor for TokioExecutor {
    fn now(&self) -> Instant {
        self.clock.as_ref().map_or_else(Instant::now, |it| it.now())
    }

    fn has_real_clock(&self) -> bool {
        self.clock.is_none()
    }

    fn time(&self) -> SystemTime {
        match &self.clock {
            Some(clock) => clock.time(),
            None => self.own().time(),
        }
    }

    fn random(&self) -> u64 {
        self.own().random()
    }

    fn schedule(&self, task: Runnable, yielded: bool) {
        match task.metadata().is_dedicated() {
            true => self.own().schedule(task, yielded),
            false => self.host.schedule(task, yielded),
        }
    }

    fn set_timer(&self, at: Instant, action: TimerAction) -> TimerId {
        match &self.clock {
            Some(clock) => clock.set_timer(at, action),
            None => self.own().set_timer(at, action),
        }
    }

    fn cancel_timer(&self, id: TimerId) {
        match &self.clock {
            Some(clock) => clock.cancel_timer(id),
            None => self.own().cancel_timer(id),
        }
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

    fn start_dedicated(&self, actor: &ActorLabel) -> io::Result<()> {
        self.own().start_dedicated(actor)
    }

    fn end_dedicated(&self, actor: ActorId) {
        self.own().end_dedicated(actor);
    }

    fn terminate(&self, join: bool) {
        self.leave_runtime();
        self.own().terminate(join);
        if let Some(clock) = &self.clock {
            clock.set_alarm();
        }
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
        let metrics = self.host.seats.runtime.metrics();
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
        let seats = self.host.seats.all();
        let blocked = seats.iter().filter(|seat| seat.progress.is_blocked());
        blocked.count() + self.own().blocked_workers()
    }

    #[cfg(feature = "test")]
    fn live_threads(&self) -> Vec<String> {
        self.own().live_threads()
    }

    fn end_turn(&self) {
        if let Some(local) = self.host.seats.local() {
            local.is_turn_used_up.set(local.is_running.get());
        }
    }

    fn in_actor_task(&self) -> bool {
        if !on_actor_thread() {
            return false;
        }
        let task = self
            .host
            .seats
            .local()
            .and_then(|it| it.seat.progress.task());
        task.is_some_and(|task| task.actor().is_some()) || self.own().in_actor_task()
    }

    fn runs_this_thread(&self) -> bool {
        let local = self.host.seats.local();
        local.is_some_and(|it| it.is_running.get()) || self.own().runs_this_thread()
    }

    fn real_time(&self) -> Option<Arc<dyn Executor>> {
        self.clock.as_ref()?;
        self.for_services()
    }

    fn clock_jumps(&self) -> bool {
        self.clock.as_ref().is_some_and(|clock| clock.is_paused())
    }

    fn pin_clock(&self) -> Option<Box<dyn Send>> {
        self.clock_jumps().then(|| {
            // A paused clock stands still while the runtime has a blocking task of its own.
            let (held, released) = mpsc::channel::<()>();
            self.host
                .seats
                .runtime
                .spawn_blocking(move || released.recv());
            Box::new(held) as _
        })
    }

    fn context(&self) -> &TokioContext {
        self.own().context()
    }

    fn needs_this_thread(&self) -> bool {
        // The context alone does not recognize a worker while tokio drops its tasks.
        // Tokio fails the timers and sockets of handlers only after the last of those drops.
        let seats = &self.host.seats;
        let is_dropped_with_a_task = seats.is_closed() && tokio::task::try_id().is_some();
        self.context().needs_this_thread() || seats.need_this_thread() || is_dropped_with_a_task
    }

    fn leave_runtime(&self) {
        let watch = lock(&self.watch).take();
        if let Some(clock) = &self.clock {
            clock.leave();
        }
        self.host.leave();
        drop(watch);
    }

    fn has_lost_runtime(&self) -> bool {
        self.has_lost_runtime.load(SeqCst)
    }
}
