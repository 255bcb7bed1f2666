//! Our futures as tasks of tokio, and their move to our own threads.
//!
//! A system *leaves* its runtime when that is dropped, when the drop of the system blocks the runtime's only thread,
//! and when a shutdown has run out of time. In the last two cases tokio neither polls nor drops its tasks. So a task of
//! tokio only borrows its future from a [`Task`], out of which any thread can take it.
//!
//! The future is always polled with the waker of that `Task`, which passes a wake on. So the wakers that the future
//! has given out stay valid after a move. There are three races:
//!
//! - A wake before the first poll finds no waker of tokio. Both sides have a fence, so either the wake finds the waker
//!   after all, or the poll sees the cause of the wake.
//! - A wake during a move may still go to tokio. The first poll on our threads comes after a fence too.
//! - A future that is being polled cannot be taken. Its task is woken, and moves it in its next poll or in its drop.

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::sync::atomic::{AtomicBool, AtomicUsize, fence};
use std::sync::{Arc, Mutex, OnceLock};
use std::task::{Context, Poll, Wake, Waker};

use async_task::{ScheduleInfo, WithInfo};
use slab::Slab;

use crate::Executor;
use crate::hosted::{BoxedFuture, Host, HostedTask};
use crate::on_tokio::workers::Workers;
use crate::task::TaskTag;
use crate::threads::BesideHost;
use crate::util::catch_panic::{self, Contained};
use crate::util::lock::{SpinMutex, lock};

/// The number of tasks for which the list keeps its memory.
const KEPT: usize = 256;

/// The tasks that a system has on a tokio runtime.
pub(super) struct Tasks {
    pub(super) workers: Arc<Workers>,
    pub(super) own: BesideHost,
    /// None once the system has left the runtime.
    running: Mutex<Option<Slab<Arc<Task>>>>,
}

impl Tasks {
    pub(super) fn new(workers: Arc<Workers>, own: BesideHost) -> Arc<Tasks> {
        Arc::new(Tasks {
            workers,
            own,
            running: Mutex::new(Some(Slab::new())),
        })
    }

    /// Moves all futures to our own threads, and ends their tasks of tokio.
    pub(super) fn leave(&self) {
        self.workers.leave();
        let running = lock(&self.running).take();
        for (_, task) in running.unwrap_or_default() {
            if let Some(future) = task.take_future() {
                task.move_home(future);
            }
            if let Some(waker) = task.waker_of_tokio() {
                waker.wake_by_ref();
            }
        }
    }

    /// Like [`leave`](Tasks::leave), because tokio drops its tasks. Handlers get another runtime.
    pub(super) fn leave_dropped_runtime(&self) {
        if !self.workers.has_left() {
            self.own.context().replace();
            self.leave();
        }
    }
}

impl Host for Arc<Tasks> {
    fn task(
        &self,
        tag: TaskTag,
        future: BoxedFuture,
        on_wake: Option<Waker>,
    ) -> Arc<dyn HostedTask> {
        Arc::new(Task {
            tasks: Arc::clone(self),
            key: AtomicUsize::new(0),
            tag,
            future: SpinMutex::new(Some(future)),
            is_cancelled: AtomicBool::new(false),
            has_moved: AtomicBool::new(false),
            on_wake,
            on_tokio: OnceLock::new(),
            at_home: OnceLock::new(),
        })
    }
}

struct Task {
    tasks: Arc<Tasks>,
    /// Its key in `running`, which that lock guards.
    key: AtomicUsize,
    tag: TaskTag,
    /// None once it has finished or moved. No thread ever waits for this lock.
    future: SpinMutex<Option<BoxedFuture>>,
    is_cancelled: AtomicBool,
    has_moved: AtomicBool,
    on_wake: Option<Waker>,
    /// The waker of tokio's task, from its first poll.
    on_tokio: OnceLock<Waker>,
    /// The waker of the task on our own threads.
    at_home: OnceLock<Waker>,
}

impl Task {
    /// Returns None only if the first poll will see what the caller has written.
    fn waker_of_tokio(&self) -> Option<&Waker> {
        fence(SeqCst);
        self.on_tokio.get()
    }

    /// Returns None if the future has finished, has moved, or is in the hands of another thread.
    fn take_future(&self) -> Option<BoxedFuture> {
        self.future.try_lock()?.take()
    }

    /// Polls the future with `waker`, which is the waker of this task.
    #[inline]
    fn poll(&self, future: &mut BoxedFuture, waker: &Waker) -> Poll<()> {
        if self.is_cancelled.load(SeqCst) {
            return Poll::Ready(());
        }
        let poll = || future.as_mut().poll(&mut Context::from_waker(waker));
        catch_unwind(AssertUnwindSafe(poll)).unwrap_or_else(|panic| {
            catch_panic::dispose(panic);
            Poll::Ready(())
        })
    }

    /// Continues the future on our own threads, or drops it if they have ended.
    #[cold]
    fn move_home(self: &Arc<Task>, future: BoxedFuture) {
        let (task, waker) = (Arc::clone(self), Waker::from(Arc::clone(self)));
        // async-task drops the future, and aborts the process if that panics.
        let mut future = Contained::new(future);
        let future = poll_fn(move |_| task.poll(&mut future, &waker));
        let tasks = Arc::clone(&self.tasks);
        let schedule = move |task, info: ScheduleInfo| {
            tasks.own.schedule(task, info.woken_while_running);
        };
        let (runnable, handle) = async_task::Builder::new()
            .metadata(self.tag)
            .spawn(|_| future, WithInfo(schedule));
        handle.detach();
        self.at_home.get_or_init(|| runnable.waker());
        self.has_moved.store(true, SeqCst);
        fence(SeqCst);
        runnable.schedule();
    }

    /// Wakes a task that has not been polled yet, or has moved.
    #[cold]
    fn wake_elsewhere(&self) {
        let on_tokio = self.waker_of_tokio();
        if let Some(waker) = self.at_home.get().or(on_tokio) {
            waker.wake_by_ref();
        }
    }
}

impl Wake for Task {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    #[inline]
    fn wake_by_ref(self: &Arc<Self>) {
        if let Some(on_wake) = &self.on_wake {
            on_wake.wake_by_ref();
        }
        match self.on_tokio.get() {
            Some(waker) if !self.has_moved.load(SeqCst) => waker.wake_by_ref(),
            _ => self.wake_elsewhere(),
        }
    }
}

impl HostedTask for Task {
    fn waker(self: Arc<Self>) -> Waker {
        Waker::from(self)
    }

    fn start(self: Arc<Self>) {
        let tokio_task = TokioTask {
            task: Arc::clone(&self),
            waker: Waker::from(Arc::clone(&self)),
        };
        let mut running = lock(&self.tasks.running);
        // Otherwise the drop of `tokio_task` moves the future, after the lock is released.
        if let Some(all) = &mut *running {
            self.key.store(all.insert(Arc::clone(&self)), Relaxed);
            drop(running);
            self.tasks.workers.runtime.spawn(tokio_task);
        }
    }

    fn cancel(self: Arc<Self>) {
        self.is_cancelled.store(true, SeqCst);
        self.wake();
    }
}

/// The future that tokio runs. With a fourth word, tokio would allocate 256 bytes for it instead of 128.
struct TokioTask {
    task: Arc<Task>,
    waker: Waker,
}

impl Future for TokioTask {
    type Output = ();

    #[inline]
    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let TokioTask { task, waker } = &*self;
        if task.on_tokio.get().is_none() {
            task.on_tokio.get_or_init(|| cx.waker().clone());
            fence(SeqCst);
        }
        let workers = &task.tasks.workers;
        if workers.has_left() {
            return Poll::Ready(());
        }
        let mut slot = task.future.try_lock();
        let Some(slot) = slot.as_deref_mut() else {
            return Poll::Ready(());
        };
        workers.run(task.tag, || {
            if let Some(future) = slot
                && task.poll(future, waker).is_pending()
            {
                return Poll::Pending;
            }
            catch_panic::dispose(slot.take());
            Poll::Ready(())
        })
    }
}

impl Drop for TokioTask {
    fn drop(&mut self) {
        let (task, tasks) = (&self.task, &self.task.tasks);
        if let Some(running) = &mut *lock(&tasks.running) {
            running.remove(task.key.load(Relaxed));
            // The memory of a burst is freed.
            if running.capacity() > (8 * running.len()).max(KEPT) {
                running.compact(|task, _, key| {
                    task.key.store(key, Relaxed);
                    true
                });
            }
        }
        if let Some(future) = task.take_future() {
            tasks.leave_dropped_runtime();
            task.move_home(future);
        }
    }
}
