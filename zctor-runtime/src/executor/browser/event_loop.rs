//! Runs all systems of the program in slices of time, between which the page handles input and renders.
//!
//! Each slice begins in a new task of the host. Within a slice, work is resumed by a microtask, which is far cheaper.
//! The slice also covers the time between such microtasks. Otherwise a future outside the system that asks in a loop
//! would keep the page from ever having a turn.

use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::task::{Context, Waker};
use std::time::Duration;

use crate::executor::browser::host::{self, Callback, NextTask, Timeout};
use crate::util::platform::Instant;

/// Less than a third of a frame at 60 Hz.
const SLICE: Duration = Duration::from_millis(5);

/// The executor of a system, as the loop sees it.
pub(super) trait Work {
    /// Fires the timers that are due, and runs one task. Returns false if there was nothing to do.
    fn step(&self, now: Instant) -> bool;
    fn next_timer(&self) -> Option<Instant>;
    fn has_ended(&self) -> bool;
}

struct EventLoop {
    systems: RefCell<Vec<Arc<dyn Work>>>,
    slice_ends: Cell<Instant>,
    /// True from the request of a run until the systems are idle. After a panic it stays true, so nothing runs again.
    is_awake: Cell<bool>,
    /// The timeout for the earliest timer of all systems.
    alarm: RefCell<Option<(Instant, Timeout)>>,
    /// The tasks that wait for the next slice.
    yielded: RefCell<Vec<Waker>>,
    next_slice: RefCell<NextTask>,
    on_microtask: Callback,
    on_alarm: Callback,
}

thread_local! {
    static LOOP: EventLoop = EventLoop {
        systems: RefCell::default(),
        slice_ends: Cell::new(Instant::now()),
        is_awake: Cell::new(false),
        alarm: RefCell::default(),
        yielded: RefCell::default(),
        next_slice: RefCell::new(NextTask::new(Callback::new(|| LOOP.with(EventLoop::begin_slice)))),
        on_microtask: Callback::new(|| LOOP.with(EventLoop::run)),
        on_alarm: Callback::new(|| {
            LOOP.with(|it| it.alarm.take());
            wake();
        }),
    };
}

/// Runs a system until it has ended.
pub(super) fn add(system: Arc<dyn Work>) {
    LOOP.with(|it| it.systems.borrow_mut().push(system));
}

/// Has the loop look for work soon, but not within this call.
pub(super) fn wake() {
    LOOP.with(|it| {
        if !it.is_awake.replace(true) {
            host::queue_microtask(&it.on_microtask);
        }
    });
}

/// Returns true if an actor with a backlog has to yield.
pub(crate) fn slice_has_expired() -> bool {
    Instant::now() >= LOOP.with(|it| it.slice_ends.get())
}

/// Returns true if the slice has expired, and then wakes the task in the next one. It may be a task outside of any
/// system, which an immediate wake would resume before the page has had its turn.
pub(crate) fn must_yield(cx: &mut Context<'_>) -> bool {
    let has_expired = slice_has_expired();
    if has_expired {
        LOOP.with(|it| it.yielded.borrow_mut().push(cx.waker().clone()));
        wake();
    }
    has_expired
}

impl EventLoop {
    fn begin_slice(&self) {
        let now = Instant::now();
        self.slice_ends.set(now + SLICE);
        self.yielded.take().into_iter().for_each(Waker::wake);
        // At least one step, so that work continues even if the clock is coarser than a slice.
        self.step(now);
        self.run();
    }

    fn run(&self) {
        loop {
            let now = Instant::now();
            if now >= self.slice_ends.get() {
                return self.next_slice.borrow_mut().request();
            }
            if !self.step(now) && self.yielded.borrow().is_empty() {
                return self.sleep(now);
            }
        }
    }

    /// Gives each system one step. Returns false if all are idle.
    fn step(&self, now: Instant) -> bool {
        // The list is not borrowed during a step, because a handler may start another system.
        let system = |index| self.systems.borrow().get(index).cloned();
        let systems = (0..).map_while(system);
        systems.filter(|system| system.step(now)).count() > 0
    }

    fn sleep(&self, now: Instant) {
        let mut systems = self.systems.borrow_mut();
        systems.retain(|system| !system.has_ended());
        let next = systems.iter().filter_map(|it| it.next_timer()).min();
        let mut alarm = self.alarm.borrow_mut();
        if next != alarm.as_ref().map(|(at, _)| *at) {
            let timeout =
                |at: Instant| Timeout::new(&self.on_alarm, at.saturating_duration_since(now));
            *alarm = next.map(|at| (at, timeout(at)));
        }
        self.is_awake.set(false);
    }
}
