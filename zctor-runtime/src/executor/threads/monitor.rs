//! The monitor thread: it fires timers, replaces workers that are blocked, and advances the coarse
//! clock.

use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::fence;
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::time::{Duration, Instant};

use crossbeam_utils::sync::Parker;

use crate::executor::block_on::mark_worker_thread;
use crate::executor::coarse_clock::TICK;
use crate::executor::threads::dedicated::DedicatedThreads;
use crate::executor::threads::run_queue::RunQueue;
use crate::executor::threads::stall_detector::{Observation, Progress, StallCheck, StallLimits};
use crate::executor::threads::worker::start_worker;
use crate::executor::threads::workers::MAX_SPARES;
use crate::executor::timer_queue::{TimerAction, TimerId, TimerQueue};
use crate::executor::{Replacement, StallHandler};
use crate::util::catch_panic;
use crate::util::lock::lock;

/// How often the threads are checked while a worker is awake.
const CHECK_INTERVAL: Duration = Duration::from_millis(2);
/// After so many checks with all workers asleep the monitor thread rests until it is woken, so that
/// an idle system uses no processor time at all.
const IDLE_CHECKS: u32 = 50;
/// The number of those checks in which the coarse clock goes on. Workers that keep up with a fast
/// sender often sleep for a moment, and with a stopped clock each message is timed.
const IDLE_TICKS: u32 = 4;
/// The most time that a check counts for, however late it comes: if the process was stopped for a
/// while, its actors did not block their threads.
const MAX_INTERVAL: Duration = Duration::from_millis(50);

pub(crate) struct Monitor {
    queue: Arc<RunQueue>,
    dedicated: Arc<DedicatedThreads>,
    limits: StallLimits,
    stall_handler: OnceLock<Weak<dyn StallHandler>>,
    timers: Mutex<Timers>,
}

#[derive(Default)]
struct Timers {
    queue: TimerQueue,
    /// The monitor thread sleeps until `wakes_at`, or if there is none until it is woken.
    asleep: bool,
    wakes_at: Option<Instant>,
}

impl Monitor {
    pub(crate) fn new(
        queue: &Arc<RunQueue>,
        dedicated: &Arc<DedicatedThreads>,
        limits: StallLimits,
    ) -> Monitor {
        Monitor {
            queue: Arc::clone(queue),
            dedicated: Arc::clone(dedicated),
            limits,
            stall_handler: OnceLock::new(),
            timers: Mutex::default(),
        }
    }

    pub(crate) fn set_stall_handler(&self, stall_handler: Weak<dyn StallHandler>) {
        // It is set once.
        let _ = self.stall_handler.set(stall_handler);
    }

    /// Has the threads checked soon, since an actor was killed and may block one.
    pub(crate) fn check_killed(&self) {
        // The monitor thread must see the kill before it rests.
        fence(SeqCst);
        self.queue.wake_monitor();
    }

    pub(crate) fn set_timer(&self, at: Instant, action: TimerAction) -> TimerId {
        let mut timers = lock(&self.timers);
        let id = timers.queue.set(at, action);
        let too_late = timers.asleep && timers.wakes_at.is_none_or(|wakes_at| at < wakes_at);
        drop(timers);
        if too_late {
            self.queue.monitor.unpark();
        }
        if self.queue.is_closed() {
            // The monitor thread may have fired the last timers already.
            let action = lock(&self.timers).queue.cancel(id);
            if let Some(action) = action {
                action.fire(id);
            }
        }
        id
    }

    pub(crate) fn cancel_timer(&self, id: TimerId) {
        let cancelled = lock(&self.timers).queue.cancel(id);
        // Dropped without the lock, since it may own anything.
        drop(cancelled);
    }

    /// Runs the monitor thread.
    pub(crate) fn run(&self, parker: &Parker) {
        // A timer may drop anything, also a system, and that must not block this thread.
        mark_worker_thread();
        let mut idle_checks = 0;
        let mut last_check = Instant::now();
        while !self.queue.is_closed() {
            let now = Instant::now();
            self.fire_timers(now);
            let passed = now.saturating_duration_since(last_check).min(MAX_INTERVAL);
            last_check = now;
            let busy = self.check_threads(passed);
            idle_checks = if busy { 0 } else { idle_checks + 1 };
            if let Some(clock) = &self.queue.coarse_clock {
                clock.tick(Instant::now(), idle_checks <= IDLE_TICKS);
            }
            self.sleep(parker, idle_checks > IDLE_CHECKS);
        }
        // Futures that wait for a time see that the clock has stopped.
        let left = lock(&self.timers).queue.clear();
        for (id, action) in left {
            action.fire(id);
        }
    }

    fn fire_timers(&self, now: Instant) {
        loop {
            let mut timers = lock(&self.timers);
            timers.asleep = false;
            let due = timers.queue.due(now);
            drop(timers);
            let Some((id, action)) = due else { return };
            action.fire(id);
        }
    }

    /// Checks every thread. Returns true if they must be checked again soon.
    fn check_threads(&self, passed: Duration) -> bool {
        let mut killed = false;
        self.queue.workers.for_each(|worker| {
            let verdict = self.check(&worker.progress, true, passed);
            if verdict.no_progress {
                self.queue.rescue(worker);
            }
            killed |= verdict.killed;
        });
        let mut ticks = false;
        for progress in self.dedicated.progress() {
            ticks |= self.queue.coarse_clock.is_some() && progress.task().is_some();
            killed |= self.check(&progress, false, passed).killed;
        }
        killed || ticks || self.queue.is_awake()
    }

    /// Checks a thread, and replaces it or abandons its actor if need be. A worker is `shared` by
    /// actors.
    fn check(&self, progress: &Progress, shared: bool, passed: Duration) -> StallCheck {
        let task = progress.task();
        let handler = self.stall_handler.get().and_then(Weak::upgrade);
        // The actor that the thread runs, as the system knows it.
        let actor = handler.as_ref().zip(task.and_then(|task| task.actor()));
        let mut detector = lock(&progress.detector);
        let thread = Observation {
            turns: progress.turns(),
            running: task.is_some(),
            shared,
            killed: &|| actor.is_some_and(|(handler, actor)| handler.is_killed(actor)),
            cpu_time: &|| progress.cpu_time.read(),
        };
        let verdict = detector.check(&thread, passed, &self.limits);
        let blocked = detector.blocked();
        drop(detector);
        if shared && (!verdict.no_progress || task.is_none()) && progress.take_replaced() {
            // It made progress at the moment when it was replaced.
            self.queue.worker_back();
        }
        if verdict.replace
            && let Some(task) = task
        {
            let replacement = self.replace(progress, shared);
            let replaced = matches!(replacement, Replacement::Replaced);
            if !replaced {
                let pause = self.limits.blocked_after.max(MAX_INTERVAL);
                lock(&progress.detector).retry_after(pause);
            }
            // Reported once, however often it is tried.
            if let Some(handler) = &handler
                && shared
                && (replaced || !verdict.retried)
            {
                handler.thread_blocked(task, blocked, &replacement);
            }
        }
        if verdict.abandon
            && let Some((handler, actor)) = actor
        {
            catch_panic::catch(|| handler.abandon(actor));
        }
        verdict
    }

    /// Starts a spare worker in place of a blocked one. A dedicated thread needs none.
    fn replace(&self, progress: &Progress, shared: bool) -> Replacement {
        if shared {
            if !self.queue.workers.take_surplus() {
                let Some(spare) = self.queue.add_spare() else {
                    return Replacement::NoMore(MAX_SPARES);
                };
                if let Err(error) = start_worker(spare) {
                    return Replacement::Refused(error);
                }
            }
            self.queue.workers.worker_blocked();
        }
        self.queue.threads.thread_blocked();
        if !progress.set_replaced() && shared && progress.take_replaced() {
            self.queue.worker_back();
        }
        Replacement::Replaced
    }

    fn sleep(&self, parker: &Parker, rest: bool) {
        // It rests only after another check: a worker that wakes either is seen in that check, or
        // sees the flag and wakes this thread.
        let rests = &self.queue.monitor_rests;
        rests.store(rest, SeqCst);
        let rest = rest && !self.check_threads(Duration::ZERO);
        let ticks = self.queue.coarse_clock.is_some();
        let next_check = Instant::now() + if ticks { TICK } else { CHECK_INTERVAL };
        let mut timers = lock(&self.timers);
        let next_timer = timers.queue.next();
        let wakes_at = if rest {
            next_timer
        } else {
            Some(next_timer.map_or(next_check, |at| at.min(next_check)))
        };
        timers.wakes_at = wakes_at;
        timers.asleep = true;
        drop(timers);
        match wakes_at {
            None => parker.park(),
            Some(wakes_at) => parker.park_deadline(wakes_at),
        }
        rests.store(false, SeqCst);
    }
}
