//! Dedicated threads: each runs the task of a single actor, which may block it, and its futures that are not `Send`.

use std::collections::VecDeque;
use std::io;
use std::sync::{Arc, Condvar, Mutex, PoisonError};

use crate::block_on::mark_dedicated_thread;
use crate::task::Owner;
use crate::task::Runnable;
use crate::threads::scheduler::{Common, Scheduler};
use crate::threads::stall_detector::Progress;
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;
use crate::util::thread_bound;

#[derive(Default)]
pub(crate) struct DedicatedThread {
    inbox: Mutex<Inbox>,
    changed: Condvar,
    pub(crate) progress: Progress,
}

#[derive(Default)]
struct Inbox {
    tasks: VecDeque<Runnable>,
    has_actor_ended: bool,
    is_asleep: bool,
}

/// The dedicated threads that have not ended. An actor that was killed while it blocked its thread
/// ends before the thread: its state is dropped there, since that may block as well.
#[derive(Default)]
pub(crate) struct DedicatedThreads(Mutex<OrderedMap<u64, Arc<DedicatedThread>>>);

impl DedicatedThreads {
    /// Starts the thread of `actor`.
    pub(crate) fn start(
        self: &Arc<DedicatedThreads>,
        actor: Owner,
        name: &str,
        queue: &Arc<dyn Scheduler>,
    ) -> io::Result<()> {
        let thread = Arc::new(DedicatedThread::default());
        lock(&self.0).insert(actor.0, Arc::clone(&thread));
        let (threads, run_queue) = (Arc::clone(self), Arc::clone(queue));
        let work = move || {
            mark_dedicated_thread();
            thread.run_tasks(&run_queue);
            // A closed run queue drops a task on the thread that wakes it, and leaves a local state here.
            thread_bound::drop_orphans();
            threads.remove(actor);
            // A task that came after the last look is for the workers.
            while let Some(task) = thread.next() {
                run_queue.schedule(task, false);
            }
        };
        let started = queue.threads.start(name, Box::new(work));
        if started.is_err() {
            self.remove(actor);
        } else if queue.is_closed() {
            self.end(actor);
        }
        started
    }

    /// Hands a task to the thread of its actor. Returns the task if that thread has ended.
    pub(crate) fn schedule(&self, task: Runnable) -> Option<Runnable> {
        let actor = task.metadata().owner().map_or(0, |owner| owner.0);
        let threads = lock(&self.0);
        let Some(thread) = threads.get(&actor) else {
            return Some(task);
        };
        thread.change(|inbox| inbox.tasks.push_back(task));
        None
    }

    /// Ends the thread of an actor that has ended, when it has nothing left to run.
    pub(crate) fn end(&self, actor: Owner) {
        if let Some(thread) = lock(&self.0).get(&actor.0) {
            thread.end();
        }
    }

    /// Ends all threads, each when it has nothing left to run.
    pub(crate) fn end_all(&self) {
        self.all().iter().for_each(|thread| thread.end());
    }

    fn remove(&self, actor: Owner) {
        let thread = lock(&self.0).remove(&actor.0);
        drop(thread);
    }

    pub(crate) fn all(&self) -> Vec<Arc<DedicatedThread>> {
        lock(&self.0).pick(|thread| Some(Arc::clone(thread)))
    }
}

impl DedicatedThread {
    fn change(&self, change: impl FnOnce(&mut Inbox)) {
        let mut inbox = lock(&self.inbox);
        change(&mut inbox);
        if std::mem::take(&mut inbox.is_asleep) {
            drop(inbox);
            self.changed.notify_one();
        }
    }

    fn end(&self) {
        self.change(|inbox| inbox.has_actor_ended = true);
    }

    /// Waits for a task. None if the actor has ended and none is left.
    fn next(&self) -> Option<Runnable> {
        let sleeps = |inbox: &mut Inbox| {
            inbox.is_asleep = inbox.tasks.is_empty() && !inbox.has_actor_ended;
            inbox.is_asleep
        };
        let inbox = self.changed.wait_while(lock(&self.inbox), sleeps);
        let mut inbox = inbox.unwrap_or_else(PoisonError::into_inner);
        inbox.tasks.pop_front()
    }

    fn run_tasks(&self, queue: &Common) {
        let progress = &self.progress;
        progress.cpu_time.begin();
        while let Some(task) = self.next() {
            progress.count_turn();
            // The driver thread must find the task when the notice wakes it.
            progress.begin(*task.metadata());
            queue.ticker.notice_task();
            queue.run(task);
            progress.rest();
            if progress.take_replaced() {
                queue.threads.thread_back();
            }
        }
    }
}
