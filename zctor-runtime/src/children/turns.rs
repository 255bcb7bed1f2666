//! Work on many children in *turns*: polls of bounded length, between which other tasks run.
//!
//! Some work has no turns, and so takes time in proportion to the number of children: creating the
//! declared children or the first workers of a pool, the exit of a supervisor that never started,
//! calls about all children, and the first choice of a worker after a pool has changed, which
//! copies the workers' handles.

use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Context, Poll};

use async_task::{ScheduleInfo, WithInfo};

use crate::executor::Executor;
use crate::executor::task::TaskTag;
use crate::util::catch_panic::Contained;

/// The number of children that are worked on in one poll.
pub(crate) const TURN: usize = 128;

/// Lets other tasks run before the next poll.
pub(crate) fn end_turn(cx: &Context<'_>) -> Poll<()> {
    cx.waker().wake_by_ref();
    Poll::Pending
}

/// Drops a few values at once, and many in a background task. That task may run after the end of
/// the values' owner, so no caller may wait for their drop. The drop may be a user's, such as that of
/// the error in an exit reason: call this without a lock.
pub(crate) fn drop_in_turns(
    executor: &Arc<dyn Executor>,
    values: impl ExactSizeIterator + Send + 'static,
) {
    if values.len() > TURN {
        run_in_turns(executor, Box::new(values.map(|_| 1)));
    }
}

/// Runs an iterator to its end: one turn now, and the others in a background task. Each item is the
/// number of children that its step has worked on. An executor that has ended drops the iterator.
pub(crate) fn run_in_turns(
    executor: &Arc<dyn Executor>,
    mut steps: Box<dyn Iterator<Item = usize> + Send>,
) {
    let mut fills_turn = move || {
        let mut done = 0;
        steps.any(|children| {
            done += children;
            done > TURN
        })
    };
    if !fills_turn() {
        return;
    }
    let future = Contained::new(Box::pin(poll_fn(move |cx| match fills_turn() {
        true => end_turn(cx),
        false => Poll::Ready(()),
    })));
    // Unlike other background tasks, this one goes behind all others when it wakes itself.
    let executor = Arc::clone(executor);
    let schedule =
        move |task, info: ScheduleInfo| executor.schedule(task, info.woken_while_running);
    let builder = async_task::Builder::new().metadata(TaskTag::BACKGROUND);
    let (runnable, task) = builder.spawn(|_| future, WithInfo(schedule));
    task.detach();
    runnable.schedule();
}
