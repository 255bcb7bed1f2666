//! [`Task`]: a future as a child in a supervision tree.
//!
//! The future runs in the task of an actor without messages, beside that actor's message loop. The loop gives it all
//! that a child needs: its start, its stop and its place in the tools. A kill drops the future with the loop, so a
//! restart never meets the old future.

use std::convert::Infallible;
use std::fmt;
use std::future::{pending, poll_fn, ready};
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex};
use std::task::{self, Poll};

use zctor_executor::util::catch_panic::Contained;
use zctor_executor::util::lock::lock;
use zctor_runtime::internals::{
    Behavior, Cell, Counters, HookFuture, Locked, LoopEnd, MessageLoop, NoGate, PortMaker,
    PortTaker, Ticket, WaitQueue, begin_end, message_loop, unless_survived,
};
use zctor_runtime::{Child, Context, Failure, Handle, Place, Protocol, Result, Variant};

/// A child that runs a future, such as a web server or a feed that reconnects.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::supervising::Task;
///
/// #[supervisor]
/// enum App { #[child] Clock(Task) }
///
/// struct AppState;
///
/// impl AppChildren for AppState {
///     fn clock(&mut self, _: &AppHandle) -> Child<Task> {
///         Task::child(|stop| async move {
///             println!("running");
///             stop.await;
///             println!("stopping");
///             Ok(())
///         })
///     }
/// }
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let app = App::start(&system, AppState).wait()?;
/// assert!(app.clock().is_alive());
/// system.shutdown().wait()
/// # }
/// ```
///
/// The handle of a task is a [`Handle<Task>`](Handle), which stops, kills or monitors it. A task has no messages.
pub struct Task(Infallible);

type Work = Pin<Box<dyn Future<Output = Result<()>> + Send>>;
type Make = Box<dyn FnOnce(StopSignal) -> Work + Send>;

impl Task {
    /// Prepares a child that runs the future which `make` returns.
    ///
    /// If the future returns `Ok`, the child has exited normally. An `Err` or a panic is a crash. The child's
    /// [`Restart`](crate::Restart) then decides whether the factory is called again: by default it is, even after `Ok`.
    ///
    /// The [`StopSignal`] is ready when the child should stop. Its supervisor then gives the future the child's
    /// [shutdown timeout](Child::shutdown) to finish, and drops it when that expires. `stop()` on its handle only gives
    /// the signal, so use `kill()` for a future that ignores it. Tasks that the future has started with `tokio::spawn`,
    /// such as axum's connections, are not dropped with it.
    ///
    /// The child is considered started before the future is first polled, so its supervisor does not wait until a
    /// server listens. The future runs where handlers run, and must not block its thread: move
    /// blocking work to [`System::spawn_blocking`](zctor_runtime::System::spawn_blocking). Avoid
    /// `tokio::task::spawn_blocking` for work that may still block at a shutdown, because tokio then waits for it at
    /// the end of `main`, and the process ignores all further signals.
    pub fn child<F>(make: impl FnOnce(StopSignal) -> F + Send + 'static) -> Child<Task>
    where
        F: Future<Output = Result<()>> + Send + 'static,
    {
        let make: Make = Box::new(|stop| Box::pin(make(stop)));
        Child::once(Contained::new(make), run)
    }
}

fn run(cell: &Arc<Cell<Task>>, make: Contained<Make>) -> MessageLoop {
    let cell = Arc::clone(cell);
    let stop = StopSignal::new();
    let (signal, actor) = (stop.clone(), Arc::clone(&cell));
    Box::pin(async move {
        let mut messages = pin!(message_loop::run(Stopper(stop), actor));
        let mut work = pin!(Contained::new(async {
            #[cfg(all(feature = "signals", not(target_family = "wasm")))]
            await_signal_handlers(&cell, signal.clone()).await;
            make.into_inner()(signal).await
        }));
        let end = poll_fn(|cx| {
            if let Poll::Ready(end) = messages.as_mut().poll(cx) {
                return Poll::Ready(end);
            }
            // Names the future in the report of its panic, or of a thread that it blocks.
            cell.at_task();
            let failure = task::ready!(work.as_mut().poll(cx)).err();
            Poll::Ready(
                match failure.and_then(|it| unless_survived(&cell, it, false)) {
                    Some(failure) => LoopEnd::failed(Place::Task, failure),
                    None => LoopEnd::Orderly,
                },
            )
        })
        .await;
        begin_end(&cell, &end);
        end
    })
}

/// Delays the first tasks of a system for a moment: see `system/first_tasks.rs`.
#[cfg(all(feature = "signals", not(target_family = "wasm")))]
async fn await_signal_handlers(cell: &Cell<Task>, mut stop: StopSignal) {
    let first_tasks: Arc<crate::system::first_tasks::FirstTasks> = cell.system.extensions.get();
    let mut installed = first_tasks.wait(cell.executor());
    poll_fn(|cx| match installed(cx) {
        Poll::Pending => Pin::new(&mut stop).poll(cx),
        ready => ready,
    })
    .await;
}

/// The state of a task's actor. It gives the signal when the actor is to stop, and at the latest when it is dropped.
struct Stopper(StopSignal);

impl Behavior<Task> for Stopper {
    fn on_stop<'a>(&'a mut self, _: &'a mut Context<Task>) -> impl HookFuture + 'a {
        self.0.give();
        // The actor exits when the future has finished.
        pending::<Result<(), Failure>>()
    }

    fn dispatch<'a>(
        &'a mut self,
        _: Task,
        _: &'a mut Context<Task>,
        _: Counters<'a>,
    ) -> impl HookFuture + 'a {
        ready(Ok(()))
    }
}

impl Drop for Stopper {
    fn drop(&mut self) {
        self.0.give();
    }
}

#[diagnostic::do_not_recommend]
impl Protocol for Task {
    const NAME: &'static str = "Task";
    const VARIANTS: &'static [Variant] = &[];
    type Envelope = Self;
    type Queue = Locked;
    type Batch = Infallible;
    type Latest = Infallible;
    type Gate = NoGate;
    type Kind = Infallible;
    type Handle = Handle<Task>;

    fn seal_with<M: PortMaker>(self, _: &mut M) -> Self {
        self
    }

    fn open_with<T: PortTaker>(envelope: Self, _: &mut T) -> Self {
        envelope
    }

    fn kind(envelope: &Self) -> Infallible {
        envelope.0
    }
}

impl fmt::Debug for Task {
    fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {}
    }
}

/// A future that is ready when a [`Task`] should stop, or has exited.
///
/// Clone it for each part of the task that has to finish, such as the streams of a web server. It stays ready, so
/// you can await `&mut stop` in a loop.
#[must_use = "it does nothing unless it is awaited"]
pub struct StopSignal {
    /// The futures that wait. None once the signal is given.
    waiting: Arc<Mutex<Option<WaitQueue>>>,
    ticket: Option<Ticket>,
}

impl StopSignal {
    fn new() -> StopSignal {
        let waiting = Arc::new(Mutex::new(Some(WaitQueue::default())));
        StopSignal {
            waiting,
            ticket: None,
        }
    }

    fn give(&self) {
        let waiting = lock(&self.waiting).take();
        waiting.unwrap_or_default().take_all().wake();
    }
}

impl Future for StopSignal {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<()> {
        let StopSignal { waiting, ticket } = &mut *self;
        // Both wakers are declared before the lock's guard, so that they are dropped without the lock.
        let (waker, _replaced);
        waker = cx.waker().clone();
        let mut waiting = lock(waiting);
        let Some(queue) = &mut *waiting else {
            return Poll::Ready(());
        };
        _replaced = queue.register(ticket, waker);
        Poll::Pending
    }
}

impl Clone for StopSignal {
    fn clone(&self) -> StopSignal {
        StopSignal {
            waiting: Arc::clone(&self.waiting),
            ticket: None,
        }
    }
}

impl Drop for StopSignal {
    fn drop(&mut self) {
        let leave = |ticket| lock(&self.waiting).as_mut()?.leave(ticket);
        drop(self.ticket.and_then(leave));
    }
}

impl fmt::Debug for StopSignal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_given = lock(&self.waiting).is_none();
        f.debug_struct("StopSignal")
            .field("given", &is_given)
            .finish()
    }
}
