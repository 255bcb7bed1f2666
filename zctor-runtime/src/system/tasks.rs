//! The tasks of [`System::spawn`](crate::System::spawn), which belong to no actor.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Arc, Mutex};

use async_task::{ScheduleInfo, WithInfo};

use crate::executor::Executor;
use crate::executor::background::BackgroundTask;
use crate::executor::task::TaskTag;
use crate::util::catch_panic::Contained;
use crate::util::lock::lock;

/// The tasks that have not finished, so that the shutdown can cancel them.
#[derive(Default)]
pub(crate) struct Tasks(Mutex<Table>);

#[derive(Default)]
struct Table {
    running: BTreeMap<u64, BackgroundTask>,
    spawned: u64,
    closed: bool,
}

impl Tasks {
    pub(crate) fn spawn(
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
        // async-task drops the future, and aborts the process if that panics.
        let future = Contained::new(future);
        let future = async move {
            let _entry = entry;
            future.await;
        };
        let schedule =
            move |task, info: ScheduleInfo| executor.schedule(task, info.woken_while_running);
        let (runnable, task) = async_task::Builder::new()
            .metadata(TaskTag::BACKGROUND)
            .spawn(|_| future, WithInfo(schedule));
        table.running.insert(number, task);
        drop(table);
        runnable.schedule();
    }

    /// Cancels all tasks, and refuses new ones.
    pub(crate) fn close(&self) {
        let mut table = lock(&self.0);
        table.closed = true;
        let running = std::mem::take(&mut table.running);
        drop(table);
        drop(running);
    }
}
