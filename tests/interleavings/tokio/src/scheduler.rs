//! The behaviour of tokio's multi-thread scheduler, under one lock.
//!
//! - A task that a worker wakes goes into that worker's LIFO slot. No other worker is woken for it, or can steal it.
//! - The task that was in the slot goes into a queue from which any worker can take it, like a task from outside.
//! - A task that yields stays with its worker until that has nothing else to do, or has made some more polls.
//! - A worker that has nothing else to do fires the timers, so the first task that it wakes goes into its LIFO slot.
//! - After a shutdown the workers drop all tasks, and `spawn` drops a new one immediately.

use std::collections::{BTreeMap, VecDeque};
use std::pin::Pin;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, Weak};
use std::task::{Context, Wake, Waker};
use std::thread::{self, JoinHandle};
use std::time::Instant;

use checker::{choose, pick};

use crate::context::{CONTEXT, Worker, as_task};

type Future = Pin<Box<dyn std::future::Future<Output = ()> + Send>>;

/// The deadline of a timer, and a number that tells timers apart.
pub(crate) type TimerKey = (Instant, u64);

/// The budgets of a poll. The small one lets short scenarios use it up.
const BUDGETS: [u8; 3] = [2, 128, 128];

pub(crate) struct Scheduler {
    pub(crate) id: u64,
    pub(crate) workers: usize,
    name: String,
    state: Mutex<State>,
    has_work: Condvar,
}

#[derive(Default)]
struct State {
    tasks: BTreeMap<u64, Task>,
    spawned: u64,
    queue: VecDeque<u64>,
    lifo_slots: BTreeMap<usize, u64>,
    timers: BTreeMap<TimerKey, Waker>,
    /// Started with the first task, because most runtimes that a system makes for itself never get one.
    threads: Vec<JoinHandle<()>>,
    is_closed: bool,
}

struct Task {
    /// None while a worker polls it.
    future: Option<Future>,
    is_woken: bool,
}

struct TaskWaker {
    scheduler: Weak<Scheduler>,
    task: u64,
}

impl Wake for TaskWaker {
    fn wake(self: Arc<Self>) {
        let Some(scheduler) = self.scheduler.upgrade() else {
            return;
        };
        let mut state = scheduler.lock();
        let Some(task) = state.tasks.get_mut(&self.task) else {
            return;
        };
        if !std::mem::replace(&mut task.is_woken, true) && task.future.is_some() {
            scheduler.schedule(state, self.task);
        }
    }
}

impl Scheduler {
    pub(crate) fn new(name: String, workers: usize) -> Arc<Scheduler> {
        Arc::new(Scheduler {
            id: choose(u64::MAX),
            workers,
            name,
            state: Mutex::default(),
            has_work: Condvar::new(),
        })
    }

    #[track_caller]
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("it is never poisoned")
    }

    pub(crate) fn spawn(self: &Arc<Self>, future: Future) {
        let mut state = self.lock();
        state.spawned += 1;
        let id = state.spawned;
        if state.is_closed {
            drop(state);
            return as_task(id, || drop(future));
        }
        for index in state.threads.len()..self.workers {
            let (scheduler, name) = (Arc::clone(self), format!("{}-{index}", self.name));
            let thread = thread::Builder::new()
                .name(name)
                .spawn(move || scheduler.work(index));
            state.threads.push(thread.expect("it always starts"));
        }
        state.tasks.insert(
            id,
            Task {
                future: Some(future),
                is_woken: true,
            },
        );
        self.schedule(state, id);
    }

    pub(crate) fn set_timer(&self, key: TimerKey, waker: Waker) {
        self.lock().timers.insert(key, waker);
        self.has_work.notify_all();
    }

    pub(crate) fn cancel_timer(&self, key: TimerKey) {
        self.lock().timers.remove(&key);
    }

    fn schedule(&self, mut state: MutexGuard<'_, State>, task: u64) {
        let worker = CONTEXT.try_with(|it| it.worker.get()).ok().flatten();
        let shared = match worker.filter(|it| it.runtime == self.id) {
            Some(worker) => state.lifo_slots.insert(worker.index, task),
            None => Some(task),
        };
        if let Some(task) = shared {
            self.share(state, task);
        }
    }

    fn share(&self, mut state: MutexGuard<'_, State>, task: u64) {
        state.queue.push_back(task);
        drop(state);
        self.has_work.notify_one();
    }

    fn work(self: Arc<Self>, index: usize) {
        CONTEXT.with(|it| {
            it.entered.replace(Some(Arc::clone(&self)));
            it.worker.set(Some(Worker {
                runtime: self.id,
                index,
            }));
        });
        while let Some((id, future)) = self.next_task(index) {
            self.poll(id, future);
            if choose(4) == 0 {
                wake_deferred();
            }
        }
        // Tokio drops its tasks inside the runtime's context, but no longer as a worker.
        CONTEXT.with(|it| it.worker.set(None));
        while let Some((id, future)) = self.take_idle_task() {
            as_task(id, || drop(future));
        }
    }

    /// Waits for a task. Returns None after a shutdown.
    fn next_task(&self, index: usize) -> Option<(u64, Future)> {
        let mut state = self.lock();
        while !state.is_closed {
            if let Some(id) = state
                .lifo_slots
                .remove(&index)
                .or_else(|| state.queue.pop_front())
            {
                let task = state.tasks.get_mut(&id)?;
                task.is_woken = false;
                return Some((id, task.future.take()?));
            }
            if CONTEXT.with(|it| it.deferred.borrow().is_empty()) {
                state = self.park(state);
            } else {
                drop(state);
                wake_deferred();
                state = self.lock();
            }
        }
        None
    }

    /// Fires the first timer if it is due. Otherwise waits for that timer, or for a task.
    fn park<'a>(&'a self, mut state: MutexGuard<'a, State>) -> MutexGuard<'a, State> {
        let Some(first) = state.timers.first_entry() else {
            return self.has_work.wait(state).expect("it is never poisoned");
        };
        let left = first.key().0.saturating_duration_since(Instant::now());
        if !left.is_zero() {
            let waited = self.has_work.wait_timeout(state, left);
            return waited.expect("it is never poisoned").0;
        }
        let waker = first.remove();
        drop(state);
        waker.wake();
        self.lock()
    }

    fn poll(self: &Arc<Self>, id: u64, mut future: Future) {
        let waker = Waker::from(Arc::new(TaskWaker {
            scheduler: Arc::downgrade(self),
            task: id,
        }));
        let budget = pick(&BUDGETS);
        CONTEXT.with(|it| it.budget.set(Some(budget)));
        let polled = as_task(id, || {
            future.as_mut().poll(&mut Context::from_waker(&waker))
        });
        CONTEXT.with(|it| it.budget.set(None));
        let mut state = self.lock();
        match state.tasks.get_mut(&id).filter(|_| polled.is_pending()) {
            Some(task) => {
                task.future = Some(future);
                if task.is_woken {
                    self.share(state, id);
                }
            }
            None => {
                state.tasks.remove(&id);
                drop(state);
                as_task(id, || drop(future));
            }
        }
    }

    /// Removes a task that no worker polls. Another one is removed by its worker, after the poll.
    fn take_idle_task(&self) -> Option<(u64, Future)> {
        let mut state = self.lock();
        let idle = Vec::from_iter(
            state
                .tasks
                .iter()
                .filter(|(_, it)| it.future.is_some())
                .map(|(id, _)| *id),
        );
        let id = (!idle.is_empty()).then(|| pick(&idle))?;
        Some((id, state.tasks.remove(&id)?.future?))
    }

    /// Begins the shutdown, and returns the workers.
    pub(crate) fn close(&self) -> Vec<JoinHandle<()>> {
        let mut state = self.lock();
        state.is_closed = true;
        let threads = std::mem::take(&mut state.threads);
        drop(state);
        self.has_work.notify_all();
        threads
    }
}

fn wake_deferred() {
    CONTEXT
        .with(|it| it.deferred.take())
        .into_iter()
        .for_each(Waker::wake);
}
