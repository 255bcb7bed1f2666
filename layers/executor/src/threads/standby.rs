//! Runs the tasks of services on another thread while all workers are in long handlers.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use crate::block_on::as_worker;
use crate::threads::blocking_pool::BlockingPool;
use crate::threads::scheduler::Scheduler;

/// The ticks for which a service may wait. In every second tick workers prefer actors, and the
/// turn that begins then lasts until the next tick.
const PATIENCE: u32 = 3;

/// The driver thread's watch over the queue of the services.
pub(super) struct Standby {
    pool: Arc<BlockingPool>,
    /// A thread was asked for, and has not begun yet.
    is_called: Arc<AtomicBool>,
    taken: usize,
    /// The tick since which tasks have waited, and none was taken.
    stalled_since: u32,
}

impl Standby {
    pub(super) fn new(pool: Arc<BlockingPool>) -> Standby {
        Standby {
            pool,
            is_called: Arc::default(),
            taken: 0,
            stalled_since: 0,
        }
    }

    /// Finds a thread for tasks that have waited too long. Returns true if any task waits.
    pub(super) fn check(&mut self, queue: &Arc<dyn Scheduler>) -> bool {
        let (now, taken) = (queue.ticker.count(), queue.services.taken());
        let has_tasks = queue.services.has_tasks();
        if !has_tasks || std::mem::replace(&mut self.taken, taken) != taken {
            self.stalled_since = now;
            return has_tasks;
        }
        queue.wake_worker();
        if now.wrapping_sub(self.stalled_since) >= PATIENCE && !self.is_called.swap(true, Relaxed) {
            self.stalled_since = now;
            self.call(queue);
        }
        true
    }

    fn call(&self, queue: &Arc<dyn Scheduler>) {
        // Also dropped if the operating system gives no thread, so that this is tried again.
        let called = scopeguard::guard(Arc::clone(&self.is_called), |it| it.store(false, Relaxed));
        let served = Arc::clone(queue);
        let serve = move || {
            drop(called);
            while let Some(task) = served.services.pop() {
                as_worker(|| served.run(task));
            }
        };
        self.pool.run(Box::new(serve), &queue.threads);
    }
}
