//! A future that is ready at a point in time.
//!
//! When a system has shut down, no clock runs any more, so all waits with a time limit end at once.

use std::fmt;
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use crate::ticker::Mark;
use crate::timer_queue::{TimerAction, TimerId};
use crate::util::platform::Instant;
use crate::{Executor, threads};

/// A point in time with its clock, for a thread that has no executor at hand.
pub struct Expiry {
    at: Instant,
    /// None for the real clock, which spares each ask the contended count of its executor.
    clock: Option<Weak<dyn Executor>>,
    /// A moment long before `at`.
    early: Option<Mark>,
}

impl Expiry {
    #[inline]
    pub fn in_real_time(at: Instant, early: Option<Mark>) -> Expiry {
        let clock = None;
        Expiry { at, clock, early }
    }

    pub fn by(executor: &Arc<dyn Executor>, at: Instant) -> Expiry {
        let clock = Some(Arc::downgrade(executor));
        let early = None;
        Expiry { at, clock, early }
    }

    /// Like [`has_passed`](Expiry::has_passed), but may return false for as long as the driver thread is blocked.
    #[inline]
    pub fn has_passed_roughly(&self) -> bool {
        !self.early.is_some_and(Mark::is_recent) && self.has_passed()
    }

    #[inline]
    pub fn has_passed(&self) -> bool {
        match &self.clock {
            None => threads::real_now() >= self.at,
            Some(clock) => clock.upgrade().is_some_and(|it| it.now() >= self.at),
        }
    }
}

/// A point in time that a future waits for. Without one it is never ready.
///
/// The first poll starts a timer, and the drop cancels it.
pub struct Deadline {
    at: Option<Instant>,
    timer: Option<(TimerId, Waker)>,
    executor: Arc<dyn Executor>,
}

impl Deadline {
    pub fn new(executor: Arc<dyn Executor>, at: Option<Instant>) -> Deadline {
        Deadline {
            at,
            timer: None,
            executor,
        }
    }

    /// Returns the deadline `limit` from now. Beyond the range of the clock it is never ready.
    pub fn after(executor: &Arc<dyn Executor>, limit: Duration) -> Deadline {
        Deadline::new(Arc::clone(executor), executor.now().checked_add(limit))
    }

    pub fn at(&self) -> Option<Instant> {
        self.at
    }

    pub fn poll_passed(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        let Some(at) = self.at else {
            return Poll::Pending;
        };
        if self.executor.now() >= at {
            self.cancel();
            return Poll::Ready(());
        }
        if self.executor.is_terminated() {
            // No timer fires any more, so the deadline counts as passed.
            return Poll::Ready(());
        }
        if !matches!(&self.timer, Some((_, waker)) if waker.will_wake(cx.waker())) {
            self.cancel();
            let action = TimerAction::Wake(cx.waker().clone());
            self.timer = Some((self.executor.set_timer(at, action), cx.waker().clone()));
        }
        Poll::Pending
    }

    fn cancel(&mut self) {
        if let Some((timer, _)) = self.timer.take() {
            self.executor.cancel_timer(timer);
        }
    }
}

impl Future for Deadline {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        self.poll_passed(cx)
    }
}

impl Drop for Deadline {
    fn drop(&mut self) {
        self.cancel();
    }
}

impl fmt::Debug for Deadline {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Deadline").field(&self.at).finish()
    }
}
