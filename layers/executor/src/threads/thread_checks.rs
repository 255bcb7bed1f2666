//! The driver thread's checks of the threads that run tasks: it rescues the tasks of a thread that
//! makes no progress, replaces a blocked worker, and abandons a killed actor that blocks its thread.

use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use crate::task::TaskTag;
use crate::threads::dedicated::DedicatedThreads;
use crate::threads::pace::Findings;
use crate::threads::scheduler::Scheduler;
use crate::threads::stall_detector::{Observation, Progress, StallCheck, StallLimits};
use crate::util::catch_panic;
use crate::util::lock::lock;
use crate::{Replacement, StallHandler};

/// The least time between two attempts to replace a worker.
const RETRY_AFTER: Duration = Duration::from_millis(50);

/// Threads of another runtime that run the tasks of this system.
pub(crate) trait BorrowedThreads: Send + Sync {
    /// Calls `is_stalled` for each thread.
    fn check(&self, is_stalled: &mut dyn FnMut(&Progress) -> bool);
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Thread {
    Worker,
    Dedicated,
    Borrowed,
}

pub(super) struct ThreadChecks {
    queue: Arc<dyn Scheduler>,
    dedicated: Arc<DedicatedThreads>,
    pub(super) limits: StallLimits,
    pub(super) stall_handler: OnceLock<Weak<dyn StallHandler>>,
    pub(super) borrowed: OnceLock<Weak<dyn BorrowedThreads>>,
}

impl ThreadChecks {
    pub(super) fn new(
        queue: &Arc<dyn Scheduler>,
        dedicated: &Arc<DedicatedThreads>,
        limits: StallLimits,
    ) -> ThreadChecks {
        ThreadChecks {
            queue: Arc::clone(queue),
            dedicated: Arc::clone(dedicated),
            limits,
            stall_handler: OnceLock::new(),
            borrowed: OnceLock::new(),
        }
    }

    /// Checks every thread, `passed` after the last check.
    pub(super) fn check_all(&self, passed: Duration) -> Findings {
        let mut found = Findings::default();
        let mut is_stalled = |progress: &Progress, thread| {
            let verdict = self.check(progress, thread, passed);
            // No other task waits for a dedicated thread, so only the metrics need ticks for it.
            if thread != Thread::Dedicated || self.queue.coarse_clock.is_some() {
                found.busy |= verdict.watched;
                found.tasks = found.tasks.saturating_add(verdict.turns);
            }
            found.busy |= verdict.killed;
            verdict.no_progress
        };
        let has_tasks = self.queue.check(&mut |it| is_stalled(it, Thread::Worker));
        for thread in self.dedicated.all() {
            is_stalled(&thread.progress, Thread::Dedicated);
        }
        if let Some(borrowed) = self.borrowed.get().and_then(Weak::upgrade) {
            borrowed.check(&mut |progress| is_stalled(progress, Thread::Borrowed));
        }
        found.busy |= has_tasks;
        found
    }

    /// Checks a thread, and replaces it or abandons its actor if need be.
    fn check(&self, progress: &Progress, thread: Thread, passed: Duration) -> StallCheck {
        let task = progress.task();
        let handler = self.stall_handler.get().and_then(Weak::upgrade);
        // The actor that the thread runs, as the system knows it.
        let actor = handler.as_ref().zip(task.and_then(TaskTag::blocks));
        let mut detector = lock(&progress.detector);
        let observed = Observation {
            turns: progress.turns(),
            running: task.is_some(),
            shared: thread != Thread::Dedicated,
            killed: &|| actor.is_some_and(|(handler, actor)| handler.is_killed(actor)),
            cpu_time: &|| progress.cpu_time.read(),
        };
        let verdict = detector.check(&observed, passed, &self.limits);
        let blocked = detector.blocked();
        drop(detector);
        if thread == Thread::Worker
            && (!verdict.no_progress || task.is_none())
            && progress.take_replaced()
        {
            // It made progress at the moment when it was replaced.
            self.queue.worker_back();
        }
        if verdict.replace
            && let Some(task) = task
        {
            let replacement = self.replace(progress, thread);
            let is_final = matches!(replacement, Replacement::Replaced | Replacement::NotOurs);
            if !is_final {
                let pause = self.limits.blocked_after.max(RETRY_AFTER);
                lock(&progress.detector).retry_after(pause);
            }
            // Reported once, however often it is tried.
            if let Some(handler) = &handler
                && observed.shared
                && (is_final || !verdict.retried)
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
    fn replace(&self, progress: &Progress, thread: Thread) -> Replacement {
        if thread == Thread::Borrowed {
            return Replacement::NotOurs;
        }
        let is_worker = thread == Thread::Worker;
        if is_worker {
            match Arc::clone(&self.queue).replace_worker() {
                Replacement::Replaced => {}
                failed => return failed,
            }
        }
        self.queue.threads.thread_blocked();
        if !progress.set_replaced() && is_worker && progress.take_replaced() {
            self.queue.worker_back();
        }
        Replacement::Replaced
    }
}
