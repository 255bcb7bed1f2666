//! The *depth* of an ask: its position in a chain of actors that each wait for the next.
//!
//! An ask from outside of actors has the depth 0, and one from an ordinary actor has 1. An on-demand
//! actor adds 1 to the depth of the asks that wait for it. Its activator starts deeper actors first,
//! because the shallower ones cannot finish without them.

use std::cell::Cell;
use std::pin::Pin;
use std::task::{Context, Poll};

use pin_project_lite::pin_project;

use crate::deadlock::tracker;

thread_local! {
    /// Not 0 while this thread polls an on-demand actor, or a background task of any actor.
    static DEPTH: Cell<u8> = const { Cell::new(0) };
}

/// Returns the depth of an ask that is awaited here.
pub fn current() -> u8 {
    DEPTH.get().max(u8::from(tracker::current_actor() != 0))
}

/// Calls `poll`, whose asks have this depth.
#[inline]
pub fn with<T>(depth: u8, poll: impl FnOnce() -> T) -> T {
    let _before = scopeguard::guard(DEPTH.replace(depth), |before| DEPTH.set(before));
    poll()
}

/// Gives a new background task, such as a pipe or a forwarded ask, the depth of its actor.
pub(super) fn inherit<F>(task: F) -> AtDepth<F> {
    let depth = current();
    AtDepth { task, depth }
}

pin_project! {
    pub(super) struct AtDepth<F> {
        #[pin]
        task: F,
        depth: u8,
    }
}

impl<F: Future> Future for AtDepth<F> {
    type Output = F::Output;

    #[inline]
    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        let this = self.project();
        with(*this.depth, || this.task.poll(cx))
    }
}
