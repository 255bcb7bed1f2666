//! The clock and the timers of actors on a current-thread runtime, whose clock a test can pause.
//!
//! Two alarms watch the first timer. A `Sleep` of tokio lets a paused clock jump to it. A timer of
//! our driver thread fires it even if a handler blocks the runtime's only thread.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, OnceLock};
use std::task::{Context, Poll, Waker, ready};
use std::time::{Duration, Instant, SystemTime};

use tokio::runtime::Handle;
use tokio::time::{Sleep, sleep_until};

use crate::executor::Executor;
use crate::executor::threads::ThreadExecutor;
use crate::executor::timer_queue::{TimerAction, TimerId, TimerQueue, TimerTarget};
use crate::executor::tokio_context::within;
use crate::util::catch_panic;
use crate::util::lock::lock;

/// The resolution of tokio's timers. Our own alarm is no more exact, or it would fire without a
/// pause while the clock stands still.
const RESOLUTION: Duration = Duration::from_millis(1);

pub(super) struct TokioClock {
    runtime: Handle,
    own: ThreadExecutor,
    /// The time by this clock and the real time at which the system has left the runtime.
    left_at: OnceLock<(Instant, Instant)>,
    /// The time by this clock and the wall-clock time at which the system has started.
    origin: (Instant, SystemTime),
    /// This clock was seen to differ from real time, so a test has paused it.
    was_paused: AtomicBool,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    timers: TimerQueue,
    /// The task with tokio's `Sleep`.
    task: Option<Waker>,
    /// The real times for which our driver thread has a timer, the earliest one last.
    alarms: Vec<Instant>,
}

impl TokioClock {
    pub(super) fn start(runtime: Handle, own: ThreadExecutor) -> Arc<TokioClock> {
        let clock = Arc::new(TokioClock {
            origin: (now_in(&runtime), own.time()),
            was_paused: AtomicBool::new(false),
            runtime,
            own,
            left_at: OnceLock::new(),
            state: Mutex::default(),
        });
        let (watched, mut sleep) = (Arc::clone(&clock), None);
        let task = poll_fn(move |cx| watched.poll_timers(&mut sleep, cx));
        clock.runtime.spawn(task);
        clock
    }

    pub(super) fn now(&self) -> Instant {
        match self.left_at.get() {
            Some((then, real)) => *then + real.elapsed(),
            None => now_in(&self.runtime),
        }
    }

    /// Returns the time of day: the real one, unless a test has paused this clock.
    pub(super) fn time(&self) -> SystemTime {
        if !self.was_paused() {
            return self.own.time();
        }
        let (began, time) = self.origin;
        let elapsed = self.now().saturating_duration_since(began);
        time.checked_add(elapsed).unwrap_or(time)
    }

    /// Returns true if the clock is paused, or was. Until its first pause it reads the monotonic
    /// clock, so its time is between the real times before and after the reading.
    fn was_paused(&self) -> bool {
        if self.left_at.get().is_none() {
            let (before, now, after) = (Instant::now(), now_in(&self.runtime), Instant::now());
            let skew = now.duration_since(after).max(before.duration_since(now));
            // A small step of a faulty monotonic clock must not be taken for a pause.
            if skew > Duration::from_secs(1) || !skew.is_zero() && self.is_paused() {
                self.was_paused.store(true, Relaxed);
            }
        }
        self.was_paused.load(Relaxed)
    }

    /// Returns true if the clock stands still, and so jumps when the runtime has nothing to do.
    pub(super) fn is_paused(&self) -> bool {
        let (before, real) = (self.now(), Instant::now());
        while Instant::now() == real {
            std::hint::spin_loop();
        }
        self.now() == before
    }

    pub(super) fn set_timer(self: &Arc<Self>, at: Instant, action: TimerAction) -> TimerId {
        let id = self.change(|timers| timers.set(at, action));
        self.set_alarm();
        id
    }

    pub(super) fn cancel_timer(&self, id: TimerId) {
        // Dropped without the lock, since it may own anything.
        drop(self.change(|timers| timers.cancel(id)));
    }

    /// Lets the clock go on in real time, since the runtime will not advance it any more.
    pub(super) fn leave(self: &Arc<Self>) {
        // Afterwards the runtime cannot tell any more.
        self.was_paused();
        let _ = self.left_at.set((self.now(), Instant::now()));
        let task = lock(&self.state).task.take();
        task.into_iter().for_each(Waker::wake);
        self.set_alarm();
    }

    /// Changes the timers. The `Sleep` follows the first timer even if that is cancelled, or a paused
    /// clock would jump to a time that no timer waits for.
    fn change<T>(&self, change: impl FnOnce(&mut TimerQueue) -> T) -> T {
        let mut state = lock(&self.state);
        let first = state.timers.next();
        let result = change(&mut state.timers);
        let has_moved = state.timers.next() != first;
        let task = state.task.take_if(|_| has_moved);
        drop(state);
        task.into_iter().for_each(Waker::wake);
        result
    }

    fn fire_due(&self) {
        let now = self.now();
        while let Some((id, action)) = self.change(|timers| timers.due(now)) {
            action.fire(id);
        }
    }

    /// Makes sure that our driver thread looks at the timers when the first one is due. If the
    /// system has ended, fires all: their futures then see that the clock has stopped.
    pub(super) fn set_alarm(self: &Arc<Self>) {
        if self.own.is_terminated() {
            let left = lock(&self.state).timers.clear();
            return left.into_iter().for_each(|(id, action)| action.fire(id));
        }
        let (now, real) = (self.now(), Instant::now());
        let mut state = lock(&self.state);
        let wait = state
            .timers
            .next()
            .map(|at| at.saturating_duration_since(now));
        let Some(at) = wait.and_then(|wait| real.checked_add(wait.max(RESOLUTION))) else {
            return;
        };
        let is_in_time = |alarm: &Instant| alarm.saturating_duration_since(at) < RESOLUTION;
        if !state.alarms.last().is_some_and(is_in_time) {
            state.alarms.push(at);
            drop(state);
            let alarm = Arc::new(Alarm(Arc::clone(self)));
            self.own.set_timer(at, TimerAction::Notify(alarm));
        }
    }

    fn poll_timers(&self, sleep: &mut Option<Pin<Box<Sleep>>>, cx: &mut Context<'_>) -> Poll<()> {
        loop {
            self.fire_due();
            let mut state = lock(&self.state);
            if self.left_at.get().is_some() {
                return Poll::Ready(());
            }
            state.task = Some(cx.waker().clone());
            let first = state.timers.next();
            drop(state);
            let Some(at) = first.map(tokio::time::Instant::from_std) else {
                *sleep = None;
                return Poll::Pending;
            };
            if sleep.as_ref().is_none_or(|sleep| sleep.deadline() != at) {
                // It panics on a runtime without timers. Our own alarm is enough there.
                *sleep = catch_panic::catch(|| Box::pin(sleep_until(at)));
            }
            let Some(timer) = sleep else {
                return Poll::Ready(());
            };
            ready!(timer.as_mut().poll(cx));
            *sleep = None;
        }
    }
}

fn now_in(runtime: &Handle) -> Instant {
    within(runtime, || tokio::time::Instant::now().into_std()).unwrap_or_else(Instant::now)
}

/// A timer of our driver thread.
struct Alarm(Arc<TokioClock>);

impl TimerTarget for Alarm {
    fn timer_fired(&self, timer: TimerId) {
        lock(&self.0.state).alarms.retain(|at| *at > timer.at);
        self.0.fire_due();
        self.0.set_alarm();
    }
}
