//! Tokio's cooperative budget, for futures that can fail without ever waiting.
//!
//! A loop that repeats a refused call would keep its thread from the actor that has to make room. So
//! each error takes a unit of the task's budget, and the task yields when none is left.
//!
//! It yields after its attempt, and holds the error meanwhile. A yield before it would let later
//! messages overtake the one whose first poll came earlier.
//!
//! Unlike tokio's resources, a future yields only once, and wakes its task itself. It may be polled
//! by a `block_on` inside a task of tokio, where the budget is never renewed.
//!
//! In a browser, the budget is the slice of the event loop.

use std::sync::{Mutex, PoisonError};
use std::task::{Context, Poll};

use crate::util::cold_option::ColdOption;

/// Takes a unit of the budget. If there is none, wakes the task and returns true.
#[cfg(all(feature = "tokio", not(target_family = "wasm")))]
pub(crate) fn must_yield(cx: &mut Context<'_>) -> bool {
    // A simulation in a test of tokio must not depend on the budget of that test.
    #[cfg(feature = "test")]
    if crate::executor::message_hooks::is_on() {
        return false;
    }
    let Poll::Ready(unit) = tokio::task::coop::poll_proceed(cx) else {
        cx.waker().wake_by_ref();
        return true;
    };
    unit.made_progress();
    false
}

#[cfg(all(target_family = "wasm", target_os = "unknown"))]
pub(crate) use crate::executor::browser::must_yield;

#[cfg(not(any(
    all(feature = "tokio", not(target_family = "wasm")),
    all(target_family = "wasm", target_os = "unknown")
)))]
pub(crate) fn must_yield(_: &mut Context<'_>) -> bool {
    false
}

/// Takes a unit of the budget, or yields if there is none.
pub(crate) async fn spend() {
    let mut has_yielded = false;
    let spent = |cx: &mut Context<'_>| {
        has_yielded = !has_yielded && must_yield(cx);
        match has_yielded {
            true => Poll::Pending,
            false => Poll::Ready(()),
        }
    };
    std::future::poll_fn(spent).await;
}

/// Returns true if an actor on tokio has to yield before its next handler, which would find every
/// channel, timer and socket of tokio pending.
#[inline]
pub(crate) fn is_used_up() -> bool {
    #[cfg(all(feature = "tokio", not(target_family = "wasm")))]
    return !tokio::task::coop::has_budget_remaining() && crate::executor::on_tokio::is_in_runner();
    #[cfg(not(all(feature = "tokio", not(target_family = "wasm"))))]
    false
}

/// The error of a future, while its task yields. The mutex keeps the future `Sync`.
pub(crate) struct DelayedError<E>(ColdOption<Box<Mutex<E>>>);

impl<E> DelayedError<E> {
    pub(crate) const NONE: DelayedError<E> = DelayedError(ColdOption::NONE);

    pub(crate) fn hold(&mut self, error: E) {
        *self.0 = Some(Box::new(Mutex::new(error)));
    }

    #[inline]
    pub(crate) fn is_none(&self) -> bool {
        self.0.is_none()
    }

    /// Returns the error of the last poll. Call it before anything else in a poll.
    #[inline]
    pub(crate) fn take(&mut self) -> Option<E> {
        let error = self.0.take()?.into_inner();
        Some(error.unwrap_or_else(PoisonError::into_inner))
    }

    /// Returns `polled`, but holds an error back if the task has to yield first.
    #[inline]
    pub(crate) fn pass<T>(
        &mut self,
        polled: Poll<Result<T, E>>,
        cx: &mut Context<'_>,
    ) -> Poll<Result<T, E>> {
        match polled {
            Poll::Ready(Err(error)) if must_yield(cx) => {
                self.hold(error);
                Poll::Pending
            }
            other => other,
        }
    }
}
