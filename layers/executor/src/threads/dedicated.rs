//! Dedicated threads: each runs the task of a single actor, which may block it, and its futures that are not `Send`.

use std::io;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex};

use crate::block_on::mark_dedicated_thread;
use crate::task::Owner;
use crate::task::Runnable;
use crate::threads::run_queue::RunQueue;
use crate::threads::stall_detector::Progress;
use crate::threads::worker::run;
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;
use crate::util::thread_bound;

struct DedicatedThread {
    /// A task of the actor, each time that it is scheduled; `None` when the actor has ended.
    tasks: Sender<Option<Runnable>>,
    progress: Arc<Progress>,
}

/// The dedicated threads that have not ended. An actor that was killed while it blocked its thread
/// ends before the thread: its state is dropped there, since that may block as well.
#[derive(Default)]
pub(crate) struct DedicatedThreads(Mutex<OrderedMap<u64, DedicatedThread>>);

impl DedicatedThreads {
    /// Starts the thread of `actor`.
    pub(crate) fn start(
        self: &Arc<DedicatedThreads>,
        actor: Owner,
        name: &str,
        queue: &Arc<RunQueue>,
    ) -> io::Result<()> {
        let (sender, tasks) = channel();
        let progress = Arc::new(Progress::default());
        let thread = DedicatedThread {
            tasks: sender,
            progress: Arc::clone(&progress),
        };
        lock(&self.0).insert(actor.0, thread);
        let (threads, run_queue) = (Arc::clone(self), Arc::clone(queue));
        let work = move || {
            mark_dedicated_thread();
            progress.cpu_time.begin();
            run_tasks(&tasks, &progress, &run_queue);
            // A closed run queue drops a task on the thread that wakes it, and leaves a local state here.
            thread_bound::drop_orphans();
            threads.remove(actor);
            // A task that came after the last look is for the workers.
            for task in tasks.try_iter().flatten() {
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
        match threads.get(&actor) {
            Some(thread) => thread.tasks.send(Some(task)).err()?.0,
            None => Some(task),
        }
    }

    /// Ends the thread of an actor that has ended, when it has nothing left to run.
    pub(crate) fn end(&self, actor: Owner) {
        if let Some(thread) = lock(&self.0).get(&actor.0) {
            // It fails only if the thread has ended.
            let _ = thread.tasks.send(None);
        }
    }

    /// Ends all threads, each when it has nothing left to run.
    pub(crate) fn end_all(&self) {
        let senders = lock(&self.0).pick(|thread| Some(thread.tasks.clone()));
        for tasks in senders {
            let _ = tasks.send(None);
        }
    }

    fn remove(&self, actor: Owner) {
        let thread = lock(&self.0).remove(&actor.0);
        drop(thread);
    }

    pub(crate) fn progress(&self) -> Vec<Arc<Progress>> {
        lock(&self.0).pick(|thread| Some(Arc::clone(&thread.progress)))
    }
}

/// Runs tasks until the actor has ended and none is left.
fn run_tasks(tasks: &Receiver<Option<Runnable>>, progress: &Progress, run_queue: &RunQueue) {
    let mut ended = false;
    loop {
        let next = if ended {
            tasks.try_recv().ok()
        } else {
            tasks.recv().ok()
        };
        match next {
            Some(Some(task)) => {
                progress.count_turn();
                // The driver thread must find the task when the notice wakes it.
                progress.begin(*task.metadata());
                run_queue.ticker.notice_task();
                run(task, run_queue);
                progress.rest();
                if progress.take_replaced() {
                    run_queue.threads.thread_back();
                }
            }
            Some(None) => ended = true,
            None => return,
        }
    }
}
