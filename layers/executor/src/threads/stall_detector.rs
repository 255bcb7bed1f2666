//! Decides when a thread counts as blocked, and when a killed actor counts as ended.
//!
//! On a busy machine a short handler takes long, since its thread waits for a processor. That is
//! not the handler's doing, so that time does not count. All times are real, also in a system with the
//! clock of a test.

use std::sync::Mutex;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize};
use std::time::Duration;

use crate::task::TaskTag;
use crate::threads::cpu_time::{CpuTime, CpuTimeReader};

/// How long threads may be blocked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StallLimits {
    /// A killed actor that blocks a thread for so long counts as ended.
    pub grace: Duration,
    /// A worker that is blocked for so long is reported, and replaced.
    pub blocked_after: Duration,
}

impl StallLimits {
    /// When a thread has run the same task for so long, its time on a processor is first read.
    /// Most tasks take less, and to read it costs some microseconds.
    fn first_read(&self) -> Duration {
        self.grace.min(self.blocked_after) / 8
    }
}

/// The progress of a thread, written by the thread and read by the driver thread.
#[derive(Debug, Default)]
pub(crate) struct Progress {
    /// The number of times that the thread looked for a task.
    turns: AtomicUsize,
    /// The tag of the current task. Zero while the thread has none.
    task: AtomicU64,
    pub(crate) cpu_time: CpuTimeReader,
    /// The thread is blocked, and another one does its work.
    replaced: AtomicBool,
    pub(crate) detector: Mutex<StallDetector>,
}

impl Progress {
    pub(crate) fn count_turn(&self) {
        // Only the thread itself writes.
        let turn = self.turns.load(Relaxed).wrapping_add(1);
        self.turns.store(turn, Relaxed);
    }

    pub(crate) fn turns(&self) -> usize {
        self.turns.load(Relaxed)
    }

    pub(crate) fn begin(&self, task: TaskTag) {
        self.task.store(task.number(), Relaxed);
    }

    pub(crate) fn rest(&self) {
        self.task.store(0, Relaxed);
    }

    pub(crate) fn task(&self) -> Option<TaskTag> {
        TaskTag::from_number(self.task.load(Relaxed))
    }

    /// Returns true if the driver thread has found the thread blocked by its current task.
    #[cfg(all(feature = "tokio", not(target_family = "wasm")))]
    pub(crate) fn is_blocked(&self) -> bool {
        let detector = crate::util::lock::lock(&self.detector);
        detector.replaced && detector.turns == self.turns() && self.task().is_some()
    }

    /// Marks the thread as replaced. Returns false if it has no task any more: it may have ended
    /// without seeing the mark.
    pub(crate) fn set_replaced(&self) -> bool {
        self.replaced.store(true, SeqCst);
        self.task.load(SeqCst) != 0
    }

    /// Returns true to one caller after the thread was replaced. Called when the thread makes
    /// progress again.
    pub(crate) fn take_replaced(&self) -> bool {
        self.replaced.load(Relaxed) && self.replaced.swap(false, SeqCst)
    }

    /// Called when the thread ends. Returns true if it was replaced, and no thread has noticed yet that
    /// it is back.
    pub(crate) fn end(&self) -> bool {
        self.task.store(0, SeqCst);
        self.replaced.swap(false, SeqCst)
    }
}

/// Decides about one thread. It has no clock: each check is given the time since the last one.
#[derive(Debug, Default)]
pub(crate) struct StallDetector {
    turns: usize,
    /// How long the thread has run the same task.
    blocked: Duration,
    /// How long that task's actor has been killed.
    killed: Duration,
    cpu_time: Option<CpuTime>,
    /// How long ago `cpu_time` was read.
    since_read: Duration,
    /// How long the thread may have been waiting for a processor at that time, at most. The system
    /// counts such a wait only when it is over.
    may_wait: Duration,
    abandoned: bool,
    replaced: bool,
    /// When to try again to replace the thread.
    retry_at: Option<Duration>,
}

/// A thread at the time of a check.
pub(crate) struct Observation<'a> {
    pub(crate) turns: usize,
    /// The thread has a task.
    pub(crate) running: bool,
    /// It is a worker, and other tasks wait for it.
    pub(crate) shared: bool,
    /// Returns true if the task's actor was killed.
    pub(crate) killed: &'a dyn Fn() -> bool,
    pub(crate) cpu_time: &'a dyn Fn() -> Option<CpuTime>,
}

/// The result of a check.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub(crate) struct StallCheck {
    /// The thread has looked for no task since the last check.
    pub(crate) no_progress: bool,
    /// The number of times that it has looked for one.
    pub(crate) turns: usize,
    /// The thread has a task, and has not been found blocked by it yet.
    pub(crate) watched: bool,
    /// The task's actor was killed, and will be abandoned if it goes on blocking the thread.
    pub(crate) killed: bool,
    /// The actor has to be abandoned now.
    pub(crate) abandon: bool,
    /// Another thread has to do this one's work from now on.
    pub(crate) replace: bool,
    /// It could not be replaced before.
    pub(crate) retried: bool,
}

impl StallDetector {
    /// Checks the thread, `passed` after the last check.
    pub(crate) fn check(
        &mut self,
        thread: &Observation<'_>,
        passed: Duration,
        limits: &StallLimits,
    ) -> StallCheck {
        let turns = thread.turns.wrapping_sub(self.turns);
        let no_progress = turns == 0;
        if !no_progress || !thread.running {
            *self = StallDetector {
                turns: thread.turns,
                ..StallDetector::default()
            };
            return StallCheck {
                no_progress,
                turns,
                watched: thread.running,
                ..StallCheck::default()
            };
        }
        self.blocked = self.blocked.saturating_add(passed);
        self.since_read = self.since_read.saturating_add(passed);
        let killed = !self.abandoned && (thread.killed)();
        if killed {
            self.killed = self.killed.saturating_add(passed);
        }
        let replace_at = self.retry_at.unwrap_or(limits.blocked_after);
        let too_long = |detector: &StallDetector| {
            let blocked = detector.blocked.saturating_sub(detector.may_wait);
            let dead = detector.killed.saturating_sub(detector.may_wait);
            let replace = thread.shared && !detector.replaced && blocked >= replace_at;
            (killed && dead >= limits.grace, replace)
        };
        let (mut abandon, mut replace) = too_long(self);
        if abandon || replace {
            self.subtract_waits((thread.cpu_time)());
            (abandon, replace) = too_long(self);
        } else if self.cpu_time.is_none() && self.blocked >= limits.first_read() {
            self.cpu_time = (thread.cpu_time)();
            self.since_read = Duration::ZERO;
        }
        self.abandoned |= abandon;
        replace = !self.replaced && (abandon || replace);
        self.replaced |= replace;
        StallCheck {
            no_progress,
            turns,
            watched: !self.replaced,
            killed: killed && !abandon,
            abandon,
            replace,
            retried: self.retry_at.is_some(),
        }
    }

    /// Subtracts the time in which the thread waited for a processor, and finds out for how long it
    /// may be waiting for one now.
    fn subtract_waits(&mut self, now: Option<CpuTime>) {
        let Some(now) = now else { return };
        let before = self.cpu_time.replace(now).unwrap_or(now);
        let passed = std::mem::take(&mut self.since_read);
        let waited = now.waiting.saturating_sub(before.waiting);
        let worked = now.running.saturating_sub(before.running);
        self.blocked = self.blocked.saturating_sub(waited);
        self.killed = self.killed.saturating_sub(waited);
        // The rest of the time it slept, or waits still.
        let rest = self.may_wait.saturating_add(passed);
        let rest = rest.saturating_sub(waited).saturating_sub(worked);
        self.may_wait = match now.runnable {
            false => Duration::ZERO,
            // It has run since the last read, so no wait is older than that.
            true if !worked.is_zero() => rest.min(passed),
            true => rest,
        };
    }

    /// Called when the thread could not be replaced: that is tried again after `pause`.
    pub(crate) fn retry_after(&mut self, pause: Duration) {
        self.replaced = false;
        self.retry_at = Some(self.blocked.saturating_add(pause));
    }

    /// Returns how long the thread has run the same task.
    pub(crate) fn blocked(&self) -> Duration {
        self.blocked
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STEP: Duration = Duration::from_millis(10);
    const LIMITS: StallLimits = StallLimits {
        grace: Duration::from_millis(50),
        blocked_after: Duration::from_millis(100),
    };

    /// A worker in the middle of its first task.
    fn busy<'a>(
        killed: &'a dyn Fn() -> bool,
        cpu_time: &'a dyn Fn() -> Option<CpuTime>,
    ) -> Observation<'a> {
        Observation {
            turns: 0,
            running: true,
            shared: true,
            killed,
            cpu_time,
        }
    }

    fn check(detector: &mut StallDetector, turns: usize, killed: bool, shared: bool) -> StallCheck {
        let thread = Observation {
            turns,
            running: true,
            shared,
            killed: &|| killed,
            cpu_time: &|| None,
        };
        detector.check(&thread, STEP, &LIMITS)
    }

    #[test]
    fn thread_with_progress_or_without_task_is_never_replaced() {
        let mut detector = StallDetector::default();
        for turns in 1..100 {
            assert_eq!(
                check(&mut detector, turns, true, true),
                StallCheck {
                    turns: 1,
                    watched: true,
                    ..StallCheck::default()
                }
            );
        }
        for _ in 0..100 {
            let thread = Observation {
                turns: 99,
                running: false,
                ..busy(&|| true, &|| None)
            };
            let verdict = detector.check(&thread, STEP, &LIMITS);
            assert!(verdict.no_progress && !verdict.killed && !verdict.replace);
        }
    }

    #[test]
    fn blocked_worker_is_replaced_once() {
        let mut detector = StallDetector::default();
        let replaced: Vec<_> = (0..30)
            .filter(|_| check(&mut detector, 0, false, true).replace)
            .collect();
        assert_eq!(replaced, [9]);
        assert_eq!(detector.blocked(), STEP * 30);
        check(&mut detector, 1, false, true);
        let again = (0..30).filter(|_| check(&mut detector, 1, false, true).replace);
        assert_eq!(again.collect::<Vec<_>>(), [9]);
    }

    #[test]
    fn failed_replacement_is_tried_again() {
        let mut detector = StallDetector::default();
        let mut tried = Vec::new();
        for n in 0..25 {
            if check(&mut detector, 0, false, true).replace {
                tried.push(n);
                detector.retry_after(STEP * 10);
            }
        }
        assert_eq!(tried, [9, 19]);
    }

    #[test]
    fn grace_counts_from_the_kill() {
        for shared in [false, true] {
            let mut detector = StallDetector::default();
            for _ in 0..5 {
                assert!(!check(&mut detector, 0, false, shared).abandon);
            }
            let mut replaced = 0;
            let abandoned: Vec<_> = (0..30)
                .filter(|_| {
                    let verdict = check(&mut detector, 0, true, shared);
                    replaced += usize::from(verdict.replace);
                    assert!(!verdict.abandon || replaced == 1, "its thread is left");
                    verdict.abandon
                })
                .collect();
            assert_eq!((abandoned, replaced), (vec![4], 1), "once");
        }
    }

    /// The counters of a thread after so many steps, of which it was on a processor in
    /// every tenth.
    fn starved(steps: u32) -> CpuTime {
        CpuTime {
            running: STEP * (steps / 10),
            waiting: STEP * (steps / 10 * 9),
            runnable: true,
        }
    }

    #[test]
    fn time_without_a_processor_does_not_count() {
        for killed in [false, true] {
            let mut detector = StallDetector::default();
            let mut accused = Vec::new();
            for step in 0..200 {
                let cpu_time = &|| Some(starved(step));
                let verdict = detector.check(&busy(&|| killed, cpu_time), STEP, &LIMITS);
                if verdict.replace || verdict.abandon {
                    accused.push(step);
                }
            }
            // It has run for so long then, and not before.
            let due = if killed { 40..70 } else { 80..120 };
            assert!(accused.iter().all(|step| due.contains(step)), "{accused:?}");
            assert_eq!(accused.len(), 1);
        }
    }

    #[test]
    fn thread_that_waits_for_a_processor_is_not_blocked() {
        let mut detector = StallDetector::default();
        let waits = CpuTime {
            running: STEP,
            waiting: STEP,
            runnable: true,
        };
        for _ in 0..100 {
            let verdict = detector.check(&busy(&|| true, &|| Some(waits)), STEP, &LIMITS);
            assert!(!verdict.replace && !verdict.abandon);
        }
        // One that sleeps is blocked by something else.
        let sleeps = CpuTime {
            runnable: false,
            ..waits
        };
        let verdict = detector.check(&busy(&|| true, &|| Some(sleeps)), STEP, &LIMITS);
        assert!(verdict.replace && verdict.abandon);
    }

    #[test]
    fn dedicated_thread_is_never_replaced() {
        let mut detector = StallDetector::default();
        assert!((0..100).all(|_| !check(&mut detector, 0, false, false).replace));
    }
}
