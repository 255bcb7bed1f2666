//! Yielding, and the cooperative budget.

use std::future::poll_fn;
use std::task::Poll;

use crate::context::{CONTEXT, defer};

pub fn try_id() -> Option<u64> {
    CONTEXT.try_with(|it| it.task.get()).ok().flatten()
}

pub async fn yield_now() {
    let mut has_yielded = false;
    poll_fn(|cx| {
        if std::mem::replace(&mut has_yielded, true) {
            return Poll::Ready(());
        }
        defer(cx.waker());
        Poll::Pending
    })
    .await;
}

pub mod coop {
    use std::task::{Context, Poll};

    use crate::context::{CONTEXT, defer};

    /// A unit of the budget. It is spent only by `made_progress`.
    pub struct RestoreOnPending(());

    impl RestoreOnPending {
        pub fn made_progress(&self) {
            let _ = CONTEXT.try_with(|it| it.budget.update(|left| left.map(|left| left - 1)));
        }
    }

    pub fn has_budget_remaining() -> bool {
        CONTEXT
            .try_with(|it| it.budget.get() != Some(0))
            .unwrap_or(true)
    }

    pub fn poll_proceed(cx: &mut Context<'_>) -> Poll<RestoreOnPending> {
        if has_budget_remaining() {
            return Poll::Ready(RestoreOnPending(()));
        }
        defer(cx.waker());
        Poll::Pending
    }
}
