//! The tasks and timers of one system in a browser.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, Once, OnceLock, Weak};
use std::time::SystemTime;

use crate::browser::event_loop::{self, Work};
use crate::browser::host;
use crate::task::{Runnable, TaskTag};
use crate::ticker::Ticker;
use crate::timer_queue::{TimerAction, TimerId, TimerQueue};
use crate::util::catch_panic;
use crate::util::lock::lock;
use crate::util::platform::Instant;
use crate::{Executor, Job, StallHandler};

thread_local! {
    /// The task that runs now, and its executor.
    static RUNNING: RefCell<Option<(TaskTag, Weak<BrowserExecutor>)>> = const { RefCell::new(None) };
}

#[derive(Default)]
struct Tasks {
    /// Woken by the current event.
    of_event: VecDeque<Runnable>,
    backlog: VecDeque<Runnable>,
}

#[derive(Default)]
struct BrowserExecutor {
    this: Weak<BrowserExecutor>,
    tasks: Mutex<Tasks>,
    timers: Mutex<TimerQueue>,
    is_terminated: AtomicBool,
    system: OnceLock<Weak<dyn StallHandler>>,
}

pub fn start() -> Arc<dyn Executor> {
    report_panics();
    let executor = Arc::new_cyclic(|this| BrowserExecutor {
        this: Weak::clone(this),
        ..BrowserExecutor::default()
    });
    event_loop::add(Arc::clone(&executor) as _);
    executor
}

/// Adds a panic hook for tasks. Without one, the console would only show that the program has reached `unreachable`.
fn report_panics() {
    static ADDED: Once = Once::new();
    ADDED.call_once(|| {
        let previous = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            if let Some((task, executor)) = RUNNING.with_borrow(Clone::clone) {
                let system = executor.upgrade().and_then(|it| it.system.get()?.upgrade());
                let culprit = system.and_then(|system| system.describe(task));
                host::report(&format!(
                    "zctor: no actor runs any more, because WebAssembly cannot catch a panic: {} {panic}",
                    culprit.as_deref().unwrap_or("a background future"),
                ));
            }
            previous(panic);
        }));
    });
}

impl BrowserExecutor {
    fn run(&self, task: Runnable) {
        RUNNING.set(Some((*task.metadata(), Weak::clone(&self.this))));
        catch_panic::catch(|| task.run());
        RUNNING.set(None);
    }

    /// Returns the task of this executor that runs now.
    fn running(&self) -> Option<TaskTag> {
        RUNNING.with_borrow(|running| {
            let (task, executor) = running.as_ref()?;
            executor.ptr_eq(&self.this).then_some(*task)
        })
    }
}

impl Work for BrowserExecutor {
    fn step_in_event(&self) -> bool {
        let task = lock(&self.tasks).of_event.pop_front();
        task.map(|task| self.run(task)).is_some()
    }

    fn defer(&self) {
        let Tasks { of_event, backlog } = &mut *lock(&self.tasks);
        backlog.append(of_event);
    }

    fn step_in_slice(&self, now: Instant) -> bool {
        let mut has_worked = false;
        // A closure, so that the lock is released before the timer fires.
        let due = || lock(&self.timers).due(now);
        while let Some((id, action)) = due() {
            action.fire(id);
            has_worked = true;
        }
        let task = lock(&self.tasks).backlog.pop_front();
        task.map(|task| self.run(task)).is_some() || has_worked
    }

    fn next_timer(&self) -> Option<Instant> {
        lock(&self.timers).next()
    }

    fn has_ended(&self) -> bool {
        self.is_terminated()
    }
}

impl Executor for BrowserExecutor {
    fn now(&self) -> Instant {
        Instant::now()
    }

    fn time(&self) -> SystemTime {
        host::time()
    }

    fn random(&self) -> u64 {
        host::random()
    }

    fn schedule(&self, task: Runnable, _yielded: bool) {
        if !self.is_terminated() {
            match event_loop::is_in_slice() {
                true => lock(&self.tasks).backlog.push_back(task),
                false => lock(&self.tasks).of_event.push_back(task),
            }
            event_loop::wake();
        }
    }

    fn set_timer(&self, at: Instant, action: TimerAction) -> TimerId {
        let id = lock(&self.timers).set(at, action);
        if self.is_terminated() {
            let action = lock(&self.timers).cancel(id);
            action.into_iter().for_each(|action| action.fire(id));
        } else {
            event_loop::wake();
        }
        id
    }

    fn cancel_timer(&self, id: TimerId) {
        let cancelled = lock(&self.timers).cancel(id);
        // Dropped without the lock, because it may own anything.
        drop(cancelled);
        // The loop cancels its timeout, which would keep Node.js from exiting.
        event_loop::wake();
    }

    /// Drops the job, so its caller gets `BlockingError::NotDone`.
    fn run_blocking(&self, _job: Job) {}

    fn terminate(&self, _join: bool) {
        self.is_terminated.store(true, Relaxed);
        let tasks = std::mem::take(&mut *lock(&self.tasks));
        catch_panic::drop_each(tasks.backlog.into_iter().chain(tasks.of_event));
        // Futures that wait for a time see that the clock has stopped.
        let timers = lock(&self.timers).clear();
        for (id, action) in timers {
            action.fire(id);
        }
        event_loop::wake();
    }

    fn is_terminated(&self) -> bool {
        self.is_terminated.load(Relaxed)
    }

    fn set_stall_handler(&self, system: Weak<dyn StallHandler>) {
        self.system.get_or_init(|| system);
    }

    /// Returns a ticker that never ticks, so each message of a backlog reads the clock.
    fn ticker(&self) -> Arc<Ticker> {
        let ticker = Ticker::new(None);
        ticker.set_ticking(false);
        Arc::new(ticker)
    }

    fn in_actor_task(&self) -> bool {
        self.running().and_then(TaskTag::actor).is_some()
    }

    fn runs_this_thread(&self) -> bool {
        self.running().is_some()
    }
}
