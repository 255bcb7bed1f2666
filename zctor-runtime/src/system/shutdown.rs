//! The shutdown of a system.
//!
//! All actors are stopped at once rather than in some order: one that blocks cannot keep the
//! others from their stop hooks. Supervisors stop their own children in order, so the system
//! leaves those to them.

use std::fmt;
use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use crate::deadlock::Waits;
use crate::deadlock::cycle::Awaited;
use crate::deadlock::tracker::Note;
use crate::executor::background::spawn_detached;
use crate::executor::block_on::{on_actor_thread, wait, wait_unless_worker};
use crate::executor::deadline::Deadline;
use crate::executor::{Executor, in_real_time};
use crate::failure::Failure;
use crate::lifecycle::event::EventKind;
use crate::lifecycle::event_kinds::EventKinds;
use crate::system::inner::SystemInner;
use crate::system::shutdown_result::ShutdownError;

/// Waits until a system has shut down: see
/// [`System::shutdown`](crate::System::shutdown).
///
/// A handler that awaits the end of its own system waits for itself. It gets an error, and the
/// system ends when the handler has returned. (One that blocks a thread of its own, by
/// `.wait()`, is killed when the limit is over.)
///
/// # Errors
/// [`ShutdownError`] in a [`Failure`], if actors had to be killed; and the error of a handler
/// that waits for itself.
///
/// # Cancel safety
/// If the future is dropped before it was polled, nothing happens. If it is dropped later, the
/// actors have been told to stop, but nothing enforces the limit until the system is shut down
/// again or dropped.
///
/// ```
/// use zctor::prelude::*;
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// system.shutdown().wait()
/// # }
/// ```
#[must_use = "it does nothing unless it is awaited, or waited for with `.wait()`"]
pub struct Shutdown {
    end: Pin<Box<dyn Future<Output = Result<(), Failure>> + Send>>,
    executor: Arc<dyn Executor>,
    note: Note,
}

impl Shutdown {
    pub(crate) fn new(system: Arc<SystemInner>) -> Shutdown {
        let executor = Arc::clone(&system.executor);
        let end = Box::pin(async move {
            if !on_actor_thread() {
                return shut_down(system).await;
            }
            match in_background(Arc::clone(&system)).await {
                Ok(result) => result,
                // Another caller has ended the threads, and that task with them.
                Err(_) => shut_down(system).await,
            }
        });
        let note = Note::default();
        Shutdown {
            end,
            executor,
            note,
        }
    }

    /// Waits on this thread.
    ///
    /// # Errors
    /// [`ShutdownError`] in a [`Failure`], if actors had to be killed; and at
    /// once if this is called in a handler on a shared worker thread, in
    /// which case nothing happens.
    pub fn wait(self) -> Result<(), Failure> {
        wait(self)?
    }
}

impl Future for Shutdown {
    type Output = Result<(), Failure>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let Shutdown {
            end,
            executor,
            note,
        } = &mut *self;
        let cycle = note.verdict();
        let polled = end.as_mut().poll(cx);
        if polled.is_ready() {
            note.clear();
        } else if let Some(cycle) = cycle {
            note.clear();
            return Poll::Ready(Err(Failure::msg(format!(
                "deadlock: {cycle}; that goes on when this handler has returned"
            ))));
        } else if executor.in_actor_task() {
            let target = || Arc::<Waits>::default() as _;
            note.pending(cx, &target, "", Awaited::Shutdown, None);
        }
        polled
    }
}

impl fmt::Debug for Shutdown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Shutdown")
    }
}

/// Stops all actors at once, waits for them within the limit, kills the rest,
/// and ends the threads. All callers get the same result.
pub(crate) async fn shut_down(system: Arc<SystemInner>) -> Result<(), Failure> {
    if let Some(result) = system.shutdown.result() {
        return Ok(result?);
    }
    system.registry.close();
    for actor in system.registry.all() {
        actor.shut_down();
    }
    let limit = system.shutdown_limit;
    // Where a test stops the clock, the limit passes by that clock or in real time, whichever
    // is first, so that a shutdown always ends.
    let real = system.executor.real_time();
    let mut deadlines = vec![within(&system.executor, limit)];
    deadlines.extend(real.as_ref().map(|real| within(real, limit)));
    let mut in_time = empty_before(&system, deadlines).await;
    if !in_time {
        let late = system.registry.all();
        system.shutdown.add_killed(&late);
        late.iter().for_each(|actor| actor.kill());
        // An actor that blocks a thread is given up after the grace. Only then do the actors
        // that waited for that thread get another, and their own grace.
        let graces = system.grace.saturating_mul(2);
        let graces = within(real.as_ref().unwrap_or(&system.executor), graces);
        in_time = empty_before(&system, vec![graces]).await;
    }
    // A thread that is blocked cannot be joined.
    system.executor.terminate(in_time);
    // That ended the actors that only waited for a thread. The others have one, perhaps only
    // since a moment ago.
    system.executor.await_release(&mut || {
        let actors = system.registry.all();
        actors.iter().all(|actor| actor.is_given_up())
    });
    system.executor.context().enter(|| {
        for actor in system.registry.all() {
            actor.give_up();
        }
        system.tasks.close();
    });
    system.executor.context().end();
    Ok(report(&system)?)
}

/// Returns the result of a shutdown that is over. The first caller records it as the last event.
fn report(system: &SystemInner) -> Result<(), ShutdownError> {
    let (result, first) = system.shutdown.finish(&system.name, system.shutdown_limit);
    if first {
        if let Err(error) = &result {
            let failed = EventKind::ShutdownFailed {
                limit: error.limit,
                killed: error.killed().into(),
                stuck: error.stuck().into(),
            };
            system.events.record(EventKinds::BLOCKED, None, failed);
        }
        system.report_left_out(system.stderr_limit.take_left_out());
        system.events.close();
    }
    result
}

/// Shuts down and waits for the end. On the only thread of the tokio runtime that handlers run
/// in, they get another one.
#[cfg_attr(not(feature = "test"), allow(dead_code))]
pub(crate) fn shut_down_here(system: &Arc<SystemInner>) -> Result<(), Failure> {
    if system.executor.context().needs_this_thread() {
        system.executor.context().replace();
    }
    wait_unless_worker(shut_down(Arc::clone(system))).unwrap_or(Ok(()))
}

/// Shuts down when the last owned system is dropped, and waits on this thread for the end, as
/// far as it can come meanwhile.
pub(crate) fn shut_down_unowned(system: Arc<SystemInner>) {
    if on_actor_thread() {
        drop(in_background(system));
        return;
    }
    if !system.executor.context().needs_this_thread() {
        if let Some(Err(failure)) = wait_unless_worker(shut_down(Arc::clone(&system))) {
            system.report_failure(&failure);
        }
        return;
    }
    // The handlers' tokio runtime stands still until this returns. What begins
    // now, such as the stop hooks, finds another. What waits for the old one
    // already can only go on afterwards, so that is not waited for.
    system.executor.context().replace();
    let mut patience = within(&in_real_time(&system.executor), system.grace);
    let mut result = in_background(Arc::clone(&system));
    let known = wait_unless_worker(poll_fn(|cx| match Pin::new(&mut result).poll(cx) {
        Poll::Ready(result) => Poll::Ready(result.ok()),
        // The result is about to come.
        Poll::Pending if system.executor.is_terminated() => Poll::Pending,
        Poll::Pending => patience.poll_passed(cx).map(|()| None),
    }));
    if let Some(Some(Err(failure))) = known {
        system.report_failure(&failure);
    }
}

/// Shuts down in a task of its own, for callers that may not wait or may not live to see the
/// end. If the receiver is dropped, a failure is reported on stderr.
pub(crate) fn in_background(
    system: Arc<SystemInner>,
) -> oneshot::AsyncReceiver<Result<(), Failure>> {
    let (sender, receiver) = oneshot::async_channel();
    let executor = Arc::clone(&system.executor);
    spawn_detached(executor, async move {
        let result = shut_down(Arc::clone(&system)).await;
        if let Err(unsent) = sender.send(result)
            && let Err(failure) = unsent.into_inner()
        {
            system.report_failure(&failure);
        }
    });
    receiver
}

fn within(executor: &Arc<dyn Executor>, limit: Duration) -> Deadline {
    Deadline::new(Arc::clone(executor), executor.now().checked_add(limit))
}

/// Returns whether all actors end before the first of these deadlines.
async fn empty_before(system: &Arc<SystemInner>, mut deadlines: Vec<Deadline>) -> bool {
    let mut ticket = None;
    poll_fn(|cx| match system.registry.poll_empty(&mut ticket, cx) {
        Poll::Ready(()) => Poll::Ready(true),
        Poll::Pending => {
            let passed = |deadline: &mut Deadline| deadline.poll_passed(cx).is_ready();
            match deadlines.iter_mut().any(passed) {
                true => Poll::Ready(false),
                false => Poll::Pending,
            }
        }
    })
    .await
}
