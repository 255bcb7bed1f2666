//! [`Scope`]: the tasks of one replica, which end together.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Waker};
use std::time::Duration;

use futures_util::future::{AbortHandle, BoxFuture, abortable};
use tokio::sync::Notify;
use zctor::System;
use zctor::extend::guard::lock;

thread_local! {
    static CURRENT: RefCell<Option<Scope>> = const { RefCell::new(None) };
}

#[derive(Clone)]
pub(crate) struct Scope(Arc<Shared>);

struct Shared {
    system: System,
    min_timeout: Duration,
    tasks: Mutex<Tasks>,
    emptied: Notify,
}

#[derive(Default)]
struct Tasks {
    running: BTreeMap<u64, AbortHandle>,
    spawned: u64,
    is_closed: bool,
}

/// Runs `future` in a new scope.
pub(crate) fn scoped<F: Future>(
    system: &System,
    future: F,
) -> impl Future<Output = F::Output> + use<F> {
    Scope::new(system, Duration::ZERO).run(future)
}

impl Scope {
    /// `min_timeout` extends openraft's shorter timeouts. openraft gives a vote a third of the election
    /// timeout, which a round trip and a sync together may exceed.
    pub(crate) fn new(system: &System, min_timeout: Duration) -> Scope {
        Scope(Arc::new(Shared {
            system: system.unowned(),
            min_timeout,
            tasks: Mutex::default(),
            emptied: Notify::new(),
        }))
    }

    pub(super) fn with<T>(read: impl FnOnce(&Scope) -> T) -> T {
        CURRENT.with_borrow(|scope| read(scope.as_ref().expect("openraft runs in a scope")))
    }

    pub(crate) fn system(&self) -> &System {
        &self.0.system
    }

    pub(super) fn min_timeout(&self) -> Duration {
        self.0.min_timeout
    }

    /// Returns a future that polls `future` with this scope as the current one.
    pub(crate) fn run<F: Future>(&self, future: F) -> impl Future<Output = F::Output> + use<F> {
        let (scope, mut future) = (self.clone(), Box::pin(future));
        poll_fn(move |cx| {
            let _outer = Outer(CURRENT.replace(Some(scope.clone())));
            future.as_mut().poll(cx)
        })
    }

    /// Starts a task. A closed scope drops it.
    pub(crate) fn spawn(&self, future: impl Future<Output = ()> + Send + 'static) {
        self.add(Box::pin(self.run(future)));
    }

    /// Like `spawn`, but polls once at the call, so that tasks begin in the order of the calls.
    pub(crate) fn begin(&self, future: impl Future<Output = ()> + Send + 'static) {
        let mut future = Box::pin(self.run(future));
        if future
            .as_mut()
            .poll(&mut Context::from_waker(Waker::noop()))
            .is_pending()
        {
            self.add(future);
        }
    }

    fn add(&self, future: BoxFuture<'static, ()>) {
        let (future, abort) = abortable(future);
        let mut tasks = self.tasks();
        if tasks.is_closed {
            return;
        }
        tasks.spawned += 1;
        let listed = Listed(self.clone(), tasks.spawned);
        tasks.running.insert(listed.1, abort);
        drop(tasks);
        self.system().spawn(async move {
            let _listed = listed;
            future.await.ok();
        });
    }

    /// Cancels all tasks, and waits until they are dropped.
    pub(crate) async fn close(&self) {
        let running: Vec<_> = {
            let mut tasks = self.tasks();
            tasks.is_closed = true;
            tasks.running.values().cloned().collect()
        };
        running.iter().for_each(AbortHandle::abort);
        while !self.tasks().running.is_empty() {
            self.0.emptied.notified().await;
        }
    }

    fn tasks(&self) -> MutexGuard<'_, Tasks> {
        lock(&self.0.tasks)
    }
}

/// Restores the scope that was current before a poll.
struct Outer(Option<Scope>);

impl Drop for Outer {
    fn drop(&mut self) {
        drop(CURRENT.replace(self.0.take()));
    }
}

/// Removes a task from its scope.
struct Listed(Scope, u64);

impl Drop for Listed {
    fn drop(&mut self) {
        let mut tasks = self.0.tasks();
        let _abort = tasks.running.remove(&self.1);
        let is_last = tasks.running.is_empty();
        drop(tasks);
        if is_last {
            self.0.0.emptied.notify_one();
        }
    }
}
