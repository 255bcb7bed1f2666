//! Runs all systems of the program on the host's event loop.
//!
//! Tasks that an *event* of the host wakes run in the microtasks of that event, and so do the tasks that they wake.
//! They cannot wait, because IndexedDB ends a transaction with its event, and a page runs no task after `pagehide`.
//!
//! The *backlog* is the work that exceeds the budget of an event. It runs in *slices*, each in a new task of the
//! host, and the page handles input and renders between them. Timers fire in slices too.
//!
//! Whatever is woken in the microtasks of a slice joins the backlog. So an endless loop takes the budget of only
//! one event, even if it passes through a promise or a future outside the system.

use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::task::{Context, Waker};
use std::time::Duration;

use crate::browser::host::{self, Callback, Event, NextTask, Timeout};
use crate::util::platform::Instant;

/// Less than a third of a frame at 60 Hz.
const SLICE: Duration = Duration::from_millis(5);

/// The polls and messages that an event gets however long they take, so that a page which works on a fast machine
/// also works on a slow one. A message takes at most three, so these cover the ten that the manual promises.
const SURE_STEPS: u8 = 32;

/// The executor of a system, as the loop sees it.
pub(super) trait Work {
    /// Runs one task that an event has woken. Returns false if there is none.
    fn step_in_event(&self) -> bool;
    /// Moves the tasks that an event has left to the backlog.
    fn defer(&self);
    /// Fires the timers that are due, and runs one task of the backlog. Returns false if there was nothing to do.
    fn step_in_slice(&self, now: Instant) -> bool;
    fn next_timer(&self) -> Option<Instant>;
    fn has_ended(&self) -> bool;
}

/// Limits a slice or an event. It is used up when both its time and its steps are.
#[derive(Clone, Copy)]
struct Budget {
    ends: Instant,
    steps: u8,
}

impl Budget {
    /// The time includes the gaps between our microtasks, in which a future outside the system may work.
    fn new(steps: u8) -> Budget {
        let ends = Instant::now() + SLICE;
        Budget { ends, steps }
    }

    fn is_used_up(self, now: Instant) -> bool {
        self.steps == 0 && now >= self.ends
    }
}

struct EventLoop {
    systems: RefCell<Vec<Arc<dyn Work>>>,
    /// True from the start of a slice until all its microtasks have run.
    is_in_slice: Cell<bool>,
    /// None from the end of a slice until an event needs one.
    budget: Cell<Option<Budget>>,
    /// The event that the budget belongs to. Events that the host does not name share a budget until the next slice.
    event: RefCell<Option<Event>>,
    /// True from the request of a run until its end. After a panic it stays true, so nothing runs again.
    is_awake: Cell<bool>,
    /// The timeout for the earliest timer of all systems.
    alarm: RefCell<Option<(Instant, Timeout)>>,
    /// The tasks that wait for the next slice.
    yielded: RefCell<Vec<Waker>>,
    next_slice: NextTask,
    is_slice_requested: Cell<bool>,
    on_microtask: Callback,
    on_alarm: Callback,
}

thread_local! {
    static LOOP: EventLoop = EventLoop {
        systems: RefCell::default(),
        is_in_slice: Cell::new(false),
        budget: Cell::new(None),
        event: RefCell::default(),
        is_awake: Cell::new(false),
        alarm: RefCell::default(),
        yielded: RefCell::default(),
        next_slice: NextTask::new(
            Callback::new(|| LOOP.with(EventLoop::begin_slice)),
            Callback::new(|| LOOP.with(EventLoop::end_slice)),
        ),
        is_slice_requested: Cell::new(false),
        on_microtask: Callback::new(|| LOOP.with(EventLoop::resume)),
        on_alarm: Callback::new(|| {
            LOOP.with(|it| {
                it.alarm.take();
                it.request_slice();
            });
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

/// Returns true if a task that is woken now joins the backlog.
pub(super) fn is_in_slice() -> bool {
    LOOP.with(|it| it.is_in_slice.get())
}

/// Counts a step of an actor. Returns true if the actor has to yield before its next message.
pub(crate) fn slice_has_expired() -> bool {
    LOOP.with(|it| {
        let has_expired = it.budget().is_used_up(Instant::now());
        it.count_step();
        has_expired
    })
}

/// Returns true if the time has passed, and then wakes the task in the next slice. It may be a task outside of any
/// system, which an immediate wake would resume before the page has had its turn.
///
/// It ignores the steps, because a long computation calls it, whose steps may each take longer than a frame.
pub(crate) fn must_yield(cx: &mut Context<'_>) -> bool {
    LOOP.with(|it| {
        let has_expired = it.budget().ends <= Instant::now();
        if has_expired {
            it.yielded.borrow_mut().push(cx.waker().clone());
            it.request_slice();
        }
        has_expired
    })
}

impl EventLoop {
    /// Returns the current budget. The first call in an event begins it.
    fn budget(&self) -> Budget {
        self.budget.get().unwrap_or_else(|| {
            // That slice renews the budget, takes what the event leaves, and sets the alarm for its timers.
            self.request_slice();
            let budget = Budget::new(SURE_STEPS);
            self.budget.set(Some(budget));
            budget
        })
    }

    fn count_step(&self) {
        let mut budget = self.budget();
        budget.steps = budget.steps.saturating_sub(1);
        self.budget.set(Some(budget));
    }

    fn request_slice(&self) {
        if !self.is_slice_requested.replace(true) {
            self.next_slice.request();
        }
    }

    fn begin_slice(&self) {
        self.is_slice_requested.set(false);
        self.is_in_slice.set(true);
        // One step, so that work continues even if the clock is coarser than a slice.
        self.budget.set(Some(Budget::new(1)));
        if !self.is_awake.replace(true) {
            self.yielded.take().into_iter().for_each(Waker::wake);
            self.run();
        }
    }

    fn end_slice(&self) {
        self.is_in_slice.set(false);
        self.budget.set(None);
        self.event.take();
    }

    fn resume(&self) {
        // IndexedDB can deliver thousands of results before the next slice, each in a separate event.
        if !self.is_in_slice.get() {
            let event = Event::current();
            if self.event.replace(event) != *self.event.borrow() {
                self.budget.set(None);
            }
        }
        self.run();
    }

    fn run(&self) {
        loop {
            let (budget, now) = (self.budget(), Instant::now());
            if budget.is_used_up(now) {
                self.systems.borrow().iter().for_each(|it| it.defer());
                self.request_slice();
                break;
            }
            if !self.step(now) {
                if self.is_in_slice.get() {
                    self.sleep(now);
                }
                break;
            }
            self.count_step();
        }
        self.is_awake.set(false);
    }

    /// Gives each system one step. Returns false if all are idle.
    fn step(&self, now: Instant) -> bool {
        // The list is not borrowed during a step, because a handler may start another system.
        let system = |index| self.systems.borrow().get(index).cloned();
        let systems = (0..).map_while(system);
        let step = |system: &Arc<dyn Work>| match self.is_in_slice.get() {
            true => system.step_in_slice(now),
            false => system.step_in_event(),
        };
        systems.filter(step).count() > 0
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
    }
}
