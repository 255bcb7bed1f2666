//! Runtimes and their handles.

use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io, thread};

use crate::context::CONTEXT;
use crate::scheduler::Scheduler;

pub struct Builder {
    name: String,
    workers: usize,
}

impl Builder {
    pub fn new_multi_thread() -> Builder {
        Builder {
            name: "tokio".to_owned(),
            workers: 2,
        }
    }

    pub fn worker_threads(&mut self, workers: usize) -> &mut Builder {
        self.workers = workers;
        self
    }

    pub fn thread_name(&mut self, name: String) -> &mut Builder {
        self.name = name;
        self
    }

    pub fn enable_all(&mut self) -> &mut Builder {
        self
    }

    pub fn build(&mut self) -> io::Result<Runtime> {
        Ok(Runtime(Handle(Scheduler::new(
            self.name.clone(),
            self.workers,
        ))))
    }
}

/// A runtime. Its drop waits until the workers have dropped all tasks.
#[derive(Debug)]
pub struct Runtime(Handle);

impl Runtime {
    pub fn handle(&self) -> &Handle {
        &self.0
    }

    pub fn shutdown_background(self) {
        drop(self.0.0.close());
    }
}

impl Drop for Runtime {
    fn drop(&mut self) {
        for worker in self.0.0.close() {
            worker.join().expect("a worker does not panic");
        }
    }
}

#[derive(Clone)]
pub struct Handle(Arc<Scheduler>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Id(u64);

#[derive(Debug, PartialEq, Eq)]
pub enum RuntimeFlavor {
    CurrentThread,
    MultiThread,
}

#[derive(Debug)]
pub struct TryCurrentError {
    is_destroyed: bool,
}

impl TryCurrentError {
    pub fn is_thread_local_destroyed(&self) -> bool {
        self.is_destroyed
    }
}

impl Handle {
    pub fn try_current() -> Result<Handle, TryCurrentError> {
        let entered = CONTEXT.try_with(|it| it.entered.borrow().clone());
        let is_destroyed = entered.is_err();
        entered
            .ok()
            .flatten()
            .map(Handle)
            .ok_or(TryCurrentError { is_destroyed })
    }

    pub fn enter(&self) -> EnterGuard<'_> {
        let outer = CONTEXT.with(|it| it.entered.replace(Some(Arc::clone(&self.0))));
        EnterGuard {
            outer,
            handle: PhantomData,
        }
    }

    pub fn spawn(&self, task: impl Future + Send + 'static) {
        self.0.spawn(Box::pin(async { drop(task.await) }));
    }

    pub fn spawn_blocking<T>(&self, work: impl FnOnce() -> T + Send + 'static) {
        thread::spawn(|| drop(work()));
    }

    pub fn id(&self) -> Id {
        Id(self.0.id)
    }

    pub fn runtime_flavor(&self) -> RuntimeFlavor {
        RuntimeFlavor::MultiThread
    }

    pub fn metrics(&self) -> RuntimeMetrics {
        RuntimeMetrics {
            workers: self.0.workers,
        }
    }
}

impl fmt::Debug for Handle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Handle")
    }
}

pub struct EnterGuard<'a> {
    outer: Option<Arc<Scheduler>>,
    handle: PhantomData<&'a Handle>,
}

impl Drop for EnterGuard<'_> {
    fn drop(&mut self) {
        CONTEXT.with(|it| it.entered.replace(self.outer.take()));
    }
}

pub struct RuntimeMetrics {
    workers: usize,
}

impl RuntimeMetrics {
    pub fn num_workers(&self) -> usize {
        self.workers
    }

    pub fn worker_total_busy_duration(&self, _worker: usize) -> Duration {
        Duration::ZERO
    }
}
