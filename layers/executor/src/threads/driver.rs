//! The driver thread: it fires timers, ticks, and has the other threads checked.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crossbeam_utils::sync::Parker;

use crate::block_on::mark_worker_thread;
use crate::coarse_clock;
use crate::threads::pace::{Findings, Pace, Sleep};
use crate::threads::scheduler::Scheduler;
use crate::threads::standby::Standby;
use crate::threads::thread_checks::ThreadChecks;
use crate::ticker::end_marks;
use crate::timer_queue::{TimerAction, TimerId, TimerQueue};
use crate::util::lock::lock;
use crate::util::platform::{Instant, park_until};

/// The time between two checks of a busy system, and so the longest turn of an actor.
const TICK: Duration = Duration::from_millis(2);
/// The longest time between two checks of a system that has little to do.
const DOZE: Duration = Duration::from_millis(250);
/// The most time that a check counts for, however late it comes: if the process was stopped for a
/// while, its actors did not block their threads.
const MAX_INTERVAL: Duration = Duration::from_millis(50);

pub(crate) struct Driver {
    queue: Arc<dyn Scheduler>,
    pub(super) checks: ThreadChecks,
    /// An actor was killed since the last check.
    has_kill: AtomicBool,
    timers: Mutex<Timers>,
}

#[derive(Default)]
struct Timers {
    queue: TimerQueue,
    /// The driver thread sleeps until `wakes_at`, or if there is none until it is woken.
    asleep: bool,
    wakes_at: Option<Instant>,
}

impl Driver {
    pub(super) fn new(queue: &Arc<dyn Scheduler>, checks: ThreadChecks) -> Driver {
        Driver {
            queue: Arc::clone(queue),
            checks,
            has_kill: AtomicBool::new(false),
            timers: Mutex::default(),
        }
    }

    /// Has the threads checked soon, since an actor was killed and may block one.
    pub(crate) fn check_killed(&self) {
        self.has_kill.store(true, SeqCst);
        self.queue.ticker.want_ticks();
    }

    pub(crate) fn set_timer(&self, at: Instant, action: TimerAction) -> TimerId {
        let mut timers = lock(&self.timers);
        let id = timers.queue.set(at, action);
        let too_late = timers.asleep && timers.wakes_at.is_none_or(|wakes_at| at < wakes_at);
        drop(timers);
        if too_late {
            self.queue.ticker.wake_driver();
        }
        if self.queue.is_closed() {
            // The driver thread may have fired the last timers already.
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

    /// Runs the driver thread.
    pub(super) fn run(&self, parker: &Parker, mut standby: Standby) {
        // A timer may drop anything, also a system, and that must not block this thread.
        mark_worker_thread();
        let tick = match self.queue.coarse_clock {
            Some(_) => coarse_clock::TICK,
            None => TICK,
        };
        let doze = (self.checks.limits.blocked_after / 4).clamp(TICK, DOZE);
        let mut pace = Pace::new(tick, doze);
        let (mut last_check, mut last_tick) = (Instant::now(), Instant::now());
        while !self.queue.is_closed() {
            let now = Instant::now();
            // Timers wake this thread more often than it ticks. After a doze the first tick is a
            // whole one, so that the turn which has requested it is not cut short.
            if pace.sleep() != Sleep::Tick {
                last_tick = now;
            } else if now.saturating_duration_since(last_tick) >= tick {
                self.queue.ticker.tick();
                last_tick = now;
            }
            let passed = now.saturating_duration_since(std::mem::replace(&mut last_check, now));
            // Before the timers: their tasks would look like a busy system.
            self.check(&mut pace, &mut standby, passed);
            end_marks();
            if let Some(clock) = &self.queue.coarse_clock {
                clock.tick(Instant::now(), pace.sleep() == Sleep::Tick);
            }
            self.fire_timers(now);
            self.sleep(parker, pace.interval().map(|time| last_tick + time));
        }
        self.queue.ticker.set_ticking(false);
        end_marks();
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

    /// Checks all threads, and decides when to check them again.
    fn check(&self, pace: &mut Pace, standby: &mut Standby, passed: Duration) {
        let (ticker, before) = (&self.queue.ticker, pace.sleep());
        let mut look = |blocked_for| {
            let mut found = self.checks.check_all(blocked_for);
            found.busy |= standby.check(&self.queue);
            found.kill = self.has_kill.swap(false, SeqCst);
            found
        };
        let was_ticking = ticker.is_ticking();
        let mut found = look(match before {
            Sleep::Tick => passed.min(MAX_INTERVAL),
            // The task that a thread has now may have begun at any time of a long sleep.
            _ => Duration::ZERO,
        });
        let was_woken = match before {
            Sleep::Tick => false,
            Sleep::Doze => was_ticking,
            Sleep::LastLook | Sleep::Deep => was_ticking || !ticker.is_asleep(),
        };
        found.tasks += usize::from(was_woken);
        pace.update(found, passed);
        if was_ticking && pace.sleep() != Sleep::Tick {
            // A thread that needs ticks is either seen in this second look, or sees that they have
            // stopped and requests them.
            ticker.set_ticking(false);
            let Findings { busy, kill, .. } = look(Duration::ZERO);
            if busy || kill {
                let tasks = 0;
                pace.update(Findings { busy, kill, tasks }, Duration::ZERO);
            }
        }
        if pace.sleep() == Sleep::Tick && !ticker.is_ticking() {
            ticker.set_ticking(true);
        }
        let sleeps = |sleep| matches!(sleep, Sleep::LastLook | Sleep::Deep);
        if sleeps(before) != sleeps(pace.sleep()) {
            ticker.set_asleep(sleeps(pace.sleep()));
        }
    }

    /// Sleeps until the next check or the next timer, whichever is first.
    fn sleep(&self, parker: &Parker, next_check: Option<Instant>) {
        let mut timers = lock(&self.timers);
        let wakes_at = next_check.into_iter().chain(timers.queue.next()).min();
        timers.wakes_at = wakes_at;
        timers.asleep = true;
        drop(timers);
        match wakes_at {
            None => parker.park(),
            Some(wakes_at) => park_until(parker, wakes_at),
        }
    }
}
