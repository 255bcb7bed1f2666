//! Tokio's cooperative budget, for calls that can be ready without ever waiting.
//!
//! A loop of such calls would keep its thread from all other tasks, and from the timeout around it. So each call takes
//! a unit of the task's budget, and the task yields when none is left.
//!
//! A call yields before its attempt, so one that is cancelled meanwhile has had no effect. Only an ask yields after
//! its attempt, because its first poll decides the order of its message.
//!
//! Unlike tokio's resources, a call continues even if the budget is not renewed, as in a `block_on` inside a task.
//!
//! In a browser, the budget is the slice of the event loop.

use std::sync::{Mutex, PoisonError};
use std::task::{Context, Poll};

use crate::util::cold_option::ColdOption;

/// Takes a unit of the budget. If there is none, wakes the task and returns true.
#[cfg(all(feature = "tokio", not(target_family = "wasm")))]
#[inline]
fn must_yield(cx: &mut Context<'_>) -> bool {
    // A simulation in a test of tokio must not depend on the budget of that test.
    #[cfg(feature = "test")]
    if crate::test_waits::has_simulation() {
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
use crate::browser::must_yield;

#[cfg(not(any(
    all(feature = "tokio", not(target_family = "wasm")),
    all(target_family = "wasm", target_os = "unknown")
)))]
fn must_yield(_: &mut Context<'_>) -> bool {
    false
}

/// Wakes the task after tokio has polled its sockets and timers, which it seldom does for a task that wakes itself.
/// Returns false, and has no effect, unless a new budget shows that the last yield has reached tokio.
#[cfg_attr(
    not(all(feature = "tokio", not(target_family = "wasm"))),
    expect(unused_variables)
)]
fn yields_to_timers(cx: &mut Context<'_>) -> bool {
    #[cfg(all(feature = "tokio", not(target_family = "wasm")))]
    return tokio::task::coop::has_budget_remaining()
        && std::pin::pin!(tokio::task::yield_now())
            .poll(cx)
            .is_pending();
    #[cfg(not(all(feature = "tokio", not(target_family = "wasm"))))]
    false
}

/// The unit of the budget that one call takes.
#[derive(Clone, Copy, Debug)]
pub enum Unit {
    Owed,
    /// There was none, and the task has yielded once.
    Awaited,
    Paid,
}

impl Unit {
    /// Ready when the call may continue. Call it before anything else in each poll.
    #[inline]
    pub fn poll(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        if matches!(std::mem::replace(self, Unit::Paid), Unit::Owed) && must_yield(cx) {
            *self = Unit::Awaited;
            return Poll::Pending;
        }
        Poll::Ready(())
    }

    /// Like [`poll`](Unit::poll), but a timeout around a loop of such calls fires promptly. It is only for a call
    /// that has no result yet, because that timeout would otherwise drop the result.
    #[inline]
    pub fn poll_after_timers(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        if matches!(self, Unit::Awaited) && yields_to_timers(cx) {
            *self = Unit::Paid;
            return Poll::Pending;
        }
        self.poll(cx)
    }
}

/// Takes a unit of the budget, or yields if there is none.
pub async fn spend() {
    let mut unit = Unit::Owed;
    std::future::poll_fn(|cx| unit.poll(cx)).await;
}

/// Returns true if an actor on tokio has to yield before its next handler, which would find every
/// channel, timer and socket of tokio pending.
#[inline]
pub fn is_used_up() -> bool {
    #[cfg(all(feature = "tokio", not(target_family = "wasm")))]
    return !tokio::task::coop::has_budget_remaining() && crate::on_tokio::polls_hosted_task();
    #[cfg(not(all(feature = "tokio", not(target_family = "wasm"))))]
    false
}

/// The result of a call that yields after its attempt. The mutex keeps the future `Sync`.
pub struct Delayed<T>(ColdOption<Box<Mutex<T>>>);

impl<T> Delayed<T> {
    pub const NONE: Delayed<T> = Delayed(ColdOption::NONE);

    #[inline]
    pub fn is_none(&self) -> bool {
        self.0.is_none()
    }

    /// Returns the result of the last poll. Call it before anything else in a poll.
    #[inline]
    pub fn take(&mut self) -> Option<T> {
        let result = self.0.take()?.into_inner();
        Some(result.unwrap_or_else(PoisonError::into_inner))
    }

    /// Returns `result`, but holds it back if the task has to yield first.
    #[inline]
    pub fn pass(&mut self, result: T, cx: &mut Context<'_>) -> Poll<T> {
        if !must_yield(cx) {
            return Poll::Ready(result);
        }
        *self.0 = Some(Box::new(Mutex::new(result)));
        Poll::Pending
    }
}
