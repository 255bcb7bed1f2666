//! The timers of a system on tokio.
//!
//! One task with one `Sleep` fires them. So the actors that they wake go to a worker's own queue, as sleeping tasks do,
//! and a paused clock jumps to the first timer. That task can be stuck behind a handler that blocks its worker, so our
//! driver thread has an *alarm* for the first timer too, and fires those that are overdue.

use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Poll, Waker, ready};
use std::time::{Duration, Instant};

use tokio::runtime::Handle;
use tokio::time::{Sleep, sleep_until};

use crate::Executor;
use crate::block_on::as_worker;
use crate::on_tokio::clock::PausableClock;
use crate::threads::BesideHost;
use crate::timer_queue::{TimerAction, TimerId, TimerQueue, TimerTarget};
use crate::tokio_context::within;
use crate::util::catch_panic;
use crate::util::lock::lock;

/// The time after which a timer is overdue. It is longer than a busy machine usually keeps a worker waiting, because
/// what the driver thread wakes passes tokio's global queue, which a busy worker seldom reads.
const OVERDUE: Duration = Duration::from_millis(25);

/// The resolution of tokio's timers. An alarm is no more exact, or it would fire without a pause while the clock
/// stands still.
const RESOLUTION: Duration = Duration::from_millis(1);

pub(super) struct Timers {
    /// None on a multi-thread runtime, whose clock is the real one.
    pub(super) clock: Option<PausableClock>,
    own: BesideHost,
    state: Mutex<State>,
    /// Held by the thread that fires timers, so that they keep their order.
    firing: Mutex<()>,
}

#[derive(Default)]
struct State {
    queue: TimerQueue,
    /// The task, with the end of its `Sleep`. None from its wake until it has looked at the queue.
    sleeper: Option<(Waker, Option<Instant>)>,
    /// The real times of the alarms, the earliest one last.
    alarms: Vec<Instant>,
    /// The runtime has no timers, or the system has left it. The alarms then fire all timers on time.
    has_only_alarms: bool,
    has_left: bool,
}

impl State {
    fn patience(&self) -> Duration {
        match self.has_only_alarms {
            true => Duration::ZERO,
            false => OVERDUE,
        }
    }
}

impl Timers {
    pub(super) fn new(
        runtime: &Handle,
        clock: Option<PausableClock>,
        own: BesideHost,
    ) -> Arc<Timers> {
        // Only its panic tells of a runtime without timers.
        let sleep = || catch_panic::catch(|| sleep_until(tokio::time::Instant::now()));
        let state = State {
            has_only_alarms: within(runtime, sleep).flatten().is_none(),
            ..State::default()
        };
        Arc::new(Timers {
            clock,
            own,
            state: Mutex::new(state),
            firing: Mutex::default(),
        })
    }

    pub(super) fn now(&self) -> Instant {
        self.clock.as_ref().map_or_else(Instant::now, |it| it.now())
    }

    pub(super) fn set(self: &Arc<Self>, at: Instant, action: TimerAction) -> TimerId {
        let (id, first) = self.change(|queue| (queue.set(at, action), queue.next()));
        if first == Some(at) || self.own.is_terminated() {
            self.set_alarm();
        }
        id
    }

    pub(super) fn cancel(&self, id: TimerId) {
        // Dropped without the lock, since it may own anything.
        drop(self.change(|queue| queue.cancel(id)));
    }

    /// Ends the task, and leaves the timers to the driver thread.
    pub(super) fn leave(self: &Arc<Self>) {
        self.clock.iter().for_each(PausableClock::leave);
        let mut state = lock(&self.state);
        (state.has_left, state.has_only_alarms) = (true, true);
        let sleeper = state.sleeper.take();
        drop(state);
        sleeper.into_iter().for_each(|(task, _)| task.wake());
        self.set_alarm();
    }

    pub(super) fn has_left(&self) -> bool {
        lock(&self.state).has_left
    }

    /// Changes the queue, and wakes the task if it would sleep too long.
    fn change<T>(&self, change: impl FnOnce(&mut TimerQueue) -> T) -> T {
        let mut state = lock(&self.state);
        let result = change(&mut state.queue);
        let first = state.queue.next();
        let sleeper = state.sleeper.take_if(|(_, end)| match self.clock {
            // Even after a cancellation, or a paused clock would jump to a time that no timer waits for.
            Some(_) => first != *end,
            None => first.is_some_and(|first| end.is_none_or(|end| first < end)),
        });
        drop(state);
        sleeper.into_iter().for_each(|(task, _)| task.wake());
        result
    }

    fn fire_until(&self, time: Instant, _firing: MutexGuard<'_, ()>) {
        while let Some((id, action)) = self.change(|queue| queue.due(time)) {
            action.fire(id);
        }
    }

    /// Makes sure that the driver thread looks at the timers when the first one is overdue. If the
    /// system has ended, fires all: their futures then see that the clock has stopped.
    fn set_alarm(self: &Arc<Self>) {
        if self.own.is_terminated() {
            let left = lock(&self.state).queue.clear();
            return left.into_iter().for_each(|(id, action)| action.fire(id));
        }
        let (now, real) = (self.now(), Instant::now());
        let mut state = lock(&self.state);
        let wait = |first: Instant| (first + state.patience()).saturating_duration_since(now);
        let wait = state.queue.next().map(wait);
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

    /// Polls the task, which keeps its `sleep` between polls. Ready when the system has left the runtime.
    pub(super) fn poll(
        &self,
        sleep: &mut Option<Pin<Box<Sleep>>>,
        cx: &mut Context<'_>,
    ) -> Poll<()> {
        loop {
            // The task looks at the queue below, so the timers that it fires need not wake it.
            lock(&self.state).sleeper = None;
            // A timer may drop anything, even a system, and that must not block this thread.
            as_worker(|| self.fire_until(self.now(), lock(&self.firing)));
            let mut state = lock(&self.state);
            if state.has_left {
                return Poll::Ready(());
            }
            let first = state.queue.next();
            state.sleeper = Some((cx.waker().clone(), first));
            let first = first.filter(|_| !state.has_only_alarms);
            drop(state);
            let Some(at) = first.map(tokio::time::Instant::from_std) else {
                *sleep = None;
                return Poll::Pending;
            };
            sleep.take_if(|sleep| sleep.deadline() != at);
            let timer = sleep.get_or_insert_with(|| Box::pin(sleep_until(at)));
            ready!(timer.as_mut().poll(cx));
            *sleep = None;
        }
    }
}

/// A timer of our driver thread.
struct Alarm(Arc<Timers>);

impl TimerTarget for Alarm {
    fn timer_fired(&self, alarm: TimerId) {
        let mut state = lock(&self.0.state);
        state.alarms.retain(|at| *at > alarm.at);
        let patience = state.patience();
        drop(state);
        if let Some(overdue) = self.0.now().checked_sub(patience)
            && let Ok(firing) = self.0.firing.try_lock()
        {
            self.0.fire_until(overdue, firing);
        }
        self.0.set_alarm();
    }
}
