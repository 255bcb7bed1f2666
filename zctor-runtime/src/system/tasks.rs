//! The tasks of [`System::spawn`](crate::System::spawn), which belong to no actor.

use std::pin::Pin;
use std::sync::{Arc, Mutex};

use zctor_executor::Executor;
use zctor_executor::background::{self, BackgroundTask};
use zctor_executor::task::TaskTag;

use crate::util::catch_panic::Contained;
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;

/// The tasks that have not finished, so that the shutdown can cancel them.
#[derive(Default)]
#[allow(missing_debug_implementations)]
pub struct Tasks(Mutex<Table>);

#[derive(Default)]
struct Table {
    running: OrderedMap<u64, BackgroundTask>,
    spawned: u64,
    closed: bool,
}

impl Tasks {
    pub fn spawn(
        self: &Arc<Tasks>,
        executor: Arc<dyn Executor>,
        future: Pin<Box<dyn Future<Output = ()> + Send>>,
    ) {
        let mut table = lock(&self.0);
        if table.closed {
            drop(table);
            return drop(Contained::new(future));
        }
        table.spawned += 1;
        let number = table.spawned;
        let entry = scopeguard::guard(Arc::clone(self), move |tasks| {
            let task = lock(&tasks.0).running.remove(&number);
            if let Some(task) = task {
                task.detach();
            }
        });
        // A panic in its drop must not meet the unwinding of another panic.
        let future = Contained::new(future);
        let future = Box::pin(async move {
            let _entry = entry;
            future.await;
        });
        let (first_poll, task) = background::prepare(executor, TaskTag::BACKGROUND, future, true);
        table.running.insert(number, task);
        drop(table);
        first_poll.start();
    }

    /// Cancels all tasks, and refuses new ones.
    pub fn close(&self) {
        let mut table = lock(&self.0);
        table.closed = true;
        let running = table.running.take_all();
        drop(table);
        drop(running);
    }
}
