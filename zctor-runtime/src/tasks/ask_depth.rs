//! The *depth* of an ask: its position in a chain of actors that each wait for the next.
//!
//! An ask from outside of actors has the depth 0, and one from an ordinary actor has 1. An on-demand
//! actor adds 1 to the depth of the asks that wait for it. Its activator starts deeper actors first,
//! because the shallower ones cannot finish without them.

use std::cell::Cell;
use std::future::poll_fn;
use std::pin::Pin;

use crate::deadlock::tracker;

type Task = Pin<Box<dyn Future<Output = ()> + Send>>;

thread_local! {
    /// Not 0 while this thread polls an on-demand actor, or a background task of any actor.
    static DEPTH: Cell<u8> = const { Cell::new(0) };
}

/// Returns the depth of an ask that is awaited here.
pub(crate) fn current() -> u8 {
    DEPTH.get().max(u8::from(tracker::current_actor() != 0))
}

/// Calls `poll`, whose asks have this depth.
#[inline]
pub fn with<T>(depth: u8, poll: impl FnOnce() -> T) -> T {
    let _before = scopeguard::guard(DEPTH.replace(depth), |before| DEPTH.set(before));
    poll()
}

/// Gives a new background task, such as a pipe or a forwarded ask, the depth of its actor.
pub(super) fn inherit(mut task: Task) -> Task {
    match current() {
        0 => task,
        depth => Box::pin(poll_fn(move |cx| with(depth, || task.as_mut().poll(cx)))),
    }
}
