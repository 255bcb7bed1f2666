//! The [`Scheduler`] of a system on tokio: one queue under a lock, and threads that start when tasks need them.
//!
//! It runs only services, and the tasks that have left tokio's runtime.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::io;
use std::ops::Deref;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError, Weak};

use crate::Replacement;
use crate::block_on::mark_worker_thread;
use crate::task::{Runnable, TaskTag};
use crate::threads::scheduler::{Common, MAX_SPARES, Scheduler};
use crate::threads::search_budget::SearchBudget;
use crate::threads::stall_detector::Progress;
use crate::util::lock::lock;

thread_local! {
    /// Set on a worker, of any system.
    static PROGRESS: RefCell<Option<Arc<Progress>>> = const { RefCell::new(None) };
}

pub(crate) struct PlainQueue {
    common: Common,
    this: Weak<PlainQueue>,
    /// The most workers, apart from the blocked ones.
    size: usize,
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    tasks: VecDeque<Runnable>,
    workers: Vec<Arc<Progress>>,
    blocked: usize,
    /// The workers that wait for `changed`.
    asleep: usize,
}

impl Deref for PlainQueue {
    type Target = Common;

    fn deref(&self) -> &Common {
        &self.common
    }
}

impl PlainQueue {
    pub(super) fn new(common: Common, size: usize) -> Arc<PlainQueue> {
        Arc::new_cyclic(|this| PlainQueue {
            common,
            this: Weak::clone(this),
            size,
            state: Mutex::default(),
            changed: Condvar::new(),
        })
    }

    /// Wakes or starts a worker for a task that was queued.
    fn call_worker(&self, mut state: MutexGuard<'_, State>) {
        if self.closed.load(SeqCst) {
            drop(state);
            return self.drop_tasks();
        }
        if state.asleep > 0 {
            drop(state);
            return self.changed.notify_one();
        }
        if state.workers.len() < self.size + state.blocked {
            // If the operating system gives no thread, the driver thread tries again at each tick.
            let _ = self.start_worker(&mut state);
        }
        self.ticker.want_ticks();
    }

    fn start_worker(&self, state: &mut State) -> io::Result<()> {
        let (queue, progress) = (self.this.upgrade(), Arc::new(Progress::default()));
        let own = Arc::clone(&progress);
        let work = move || queue.iter().for_each(|queue| queue.work(&own));
        let role = state.workers.len().to_string();
        self.threads.start(&role, Box::new(work))?;
        state.workers.push(progress);
        Ok(())
    }

    fn work(&self, progress: &Arc<Progress>) {
        mark_worker_thread();
        PROGRESS.set(Some(Arc::clone(progress)));
        progress.cpu_time.begin();
        let mut budget = SearchBudget::default();
        while let Some(task) = self.next(progress, &mut budget) {
            progress.count_turn();
            // The driver thread must find the task when the notice wakes it.
            progress.begin(*task.metadata());
            self.ticker.notice_task();
            self.run(task);
            progress.rest();
            if progress.take_replaced() {
                self.worker_back();
            }
        }
        if progress.end() {
            self.worker_back();
        }
    }

    /// Waits for a task. None if the worker has to end.
    fn next(&self, progress: &Arc<Progress>, budget: &mut SearchBudget) -> Option<Runnable> {
        let mut has_searched = false;
        let mut state = lock(&self.state);
        while !self.is_closed() && state.workers.len() <= self.size + state.blocked {
            let task = self.urgent_service().or_else(|| state.tasks.pop_front());
            if let Some(task) = task.or_else(|| self.services.pop()) {
                if self.has_tasks(&state) {
                    self.call_worker(state);
                }
                return Some(task);
            }
            if !std::mem::replace(&mut has_searched, true) {
                drop(state);
                budget.search(|| self.services.has_tasks().then_some(()));
                state = lock(&self.state);
                continue;
            }
            state.asleep += 1;
            state = (self.changed.wait(state)).unwrap_or_else(PoisonError::into_inner);
            state.asleep -= 1;
        }
        state.workers.retain(|it| !Arc::ptr_eq(it, progress));
        // This worker may have used up the wake for a task.
        self.changed.notify_one();
        None
    }

    fn has_tasks(&self, state: &State) -> bool {
        !state.tasks.is_empty() || self.services.has_tasks()
    }

    /// Calls `look` if the current thread is a worker of this queue.
    fn with_worker<T>(&self, look: impl FnOnce(&Progress) -> T) -> Option<T> {
        let own = PROGRESS.try_with(|it| it.borrow().as_deref().map(look));
        own.ok()?.filter(|_| self.threads.has_this_thread())
    }
}

impl Scheduler for PlainQueue {
    fn schedule(&self, task: Runnable, _yielded: bool) {
        let mut state = lock(&self.state);
        state.tasks.push_back(task);
        self.call_worker(state);
    }

    fn schedule_service(&self, task: Runnable) {
        // A worker takes a single task itself, which is faster than to wake another worker for it.
        match self.services.push(task) && self.on_worker() && !self.closed.load(SeqCst) {
            true => self.ticker.want_ticks(),
            false => self.wake_worker(),
        }
    }

    fn wake_worker(&self) {
        self.call_worker(lock(&self.state));
    }

    fn on_worker(&self) -> bool {
        self.with_worker(|_| ()).is_some()
    }

    fn in_actor_task(&self) -> bool {
        let task = self.with_worker(Progress::task).flatten();
        task.and_then(TaskTag::actor).is_some()
    }

    fn check(&self, is_stalled: &mut dyn FnMut(&Progress) -> bool) -> bool {
        let workers = lock(&self.state).workers.clone();
        workers.iter().for_each(|worker| _ = is_stalled(worker));
        let state = lock(&self.state);
        let has_tasks = !state.tasks.is_empty();
        if has_tasks {
            self.call_worker(state);
        }
        has_tasks
    }

    fn replace_worker(self: Arc<Self>) -> Replacement {
        let mut state = lock(&self.state);
        if state.blocked >= MAX_SPARES {
            return Replacement::NoMore(MAX_SPARES);
        }
        if state.workers.len() <= self.size + state.blocked
            && let Err(error) = self.start_worker(&mut state)
        {
            return Replacement::Refused(error);
        }
        state.blocked += 1;
        Replacement::Replaced
    }

    fn worker_back(&self) {
        self.threads.thread_back();
        lock(&self.state).blocked -= 1;
        self.changed.notify_one();
    }

    fn blocked(&self) -> usize {
        lock(&self.state).blocked
    }

    fn close(&self) {
        self.closed.store(true, SeqCst);
        // A worker that has not seen the flag is asleep after this.
        drop(lock(&self.state));
        self.changed.notify_all();
    }

    fn drop_tasks(&self) {
        let tasks = std::mem::take(&mut lock(&self.state).tasks);
        drop(tasks);
        std::iter::from_fn(|| self.services.pop()).for_each(drop);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::{Receiver, channel};
    use std::time::Duration;

    use crossbeam_utils::sync::Parker;

    use super::*;
    use crate::block_on::poll_until;
    use crate::load::Measuring;
    use crate::threads::thread_set::ThreadSet;
    use crate::tokio_context::TokioContext;

    const LONG: Duration = Duration::from_secs(60);

    fn queue(stack_size: Option<usize>) -> Arc<PlainQueue> {
        let threads = ThreadSet::new("test", stack_size, TokioContext::default());
        let driver = Parker::new().unparker().clone();
        PlainQueue::new(Common::new(driver, threads, None, Measuring::default()), 1)
    }

    /// Schedules `work`. The result receives a value when it has run.
    fn run(queue: &PlainQueue, work: impl FnOnce() + Send + 'static) -> Receiver<()> {
        let (done, is_done) = channel();
        let builder = async_task::Builder::new().metadata(TaskTag::BACKGROUND);
        let future = async move {
            work();
            _ = done.send(());
        };
        let (task, handle) = builder.spawn(|_| future, |_| {});
        handle.detach();
        queue.schedule(task, false);
        is_done
    }

    #[test]
    fn spare_worker_runs_the_tasks_behind_a_blocked_one_and_ends_when_that_is_back() {
        let queue = queue(None);
        let workers = || lock(&queue.state).workers.clone();
        assert!(workers().is_empty());
        let (open, gate) = channel::<()>();
        let first = run(&queue, move || _ = gate.recv());
        let second = run(&queue, || {});
        assert!(poll_until(LONG, || workers()[0].task().is_some()));
        assert_eq!(workers().len(), 1);

        assert!(matches!(
            Arc::clone(&queue).replace_worker(),
            Replacement::Replaced
        ));
        queue.threads.thread_blocked();
        workers()[0].set_replaced();
        second.recv_timeout(LONG).unwrap();
        drop(open);
        first.recv_timeout(LONG).unwrap();
        assert!(poll_until(LONG, || workers().len() == 1 && queue.blocked() == 0));
        run(&queue, || {}).recv_timeout(LONG).unwrap();

        queue.close();
        assert!(poll_until(LONG, || workers().is_empty()));
        assert!(run(&queue, || {}).recv().is_err(), "the task is dropped");
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn task_without_a_thread_stays_queued_and_is_checked_again() {
        let queue = queue(Some(isize::MAX as usize));
        let _task = run(&queue, || {});
        assert!(queue.check(&mut |_| false));
        let state = lock(&queue.state);
        assert_eq!((state.tasks.len(), state.workers.len()), (1, 0));
    }
}
