//! Futures and components that use the clock of a system, which is virtual in a simulation:
//! sleeps, time limits, circuit breakers, rate limiters.

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::{Duration, SystemTime};

use pin_project_lite::pin_project;
use zctor_executor::budget::Unit;
use zctor_executor::deadline::Deadline;

use crate::deadlock::tracker;
use crate::system::System;
use crate::util::platform::Instant;

/// The future that [`System::sleep`] returns. In synchronous code, pass it to
/// [`wait`](crate::wait()).
///
/// # Cancel safety
/// Dropping the future cancels its timer.
#[derive(Debug)]
#[must_use = "nothing sleeps unless it is awaited"]
pub struct Sleep {
    deadline: Deadline,
    unit: Unit,
}

pin_project! {
    /// A future with a timeout, returned by [`Context::timeout`](crate::Context::timeout) and
    /// [`System::timeout`].
    ///
    /// # Errors
    /// [`TimedOut`], if the timeout expires. The inner future is dropped only when this future is
    /// dropped.
    ///
    /// # Cancel safety
    /// This future is cancel safe if the inner future is.
    #[must_use = "the future inside does nothing unless this is awaited"]
    pub struct Timeout<F> {
        #[pin]
        future: F,
        limit: Duration,
        sleep: Sleep,
    }
}

impl System {
    /// Returns the current time on this system's clock, which is virtual in a simulation.
    #[must_use]
    pub fn now(&self) -> Instant {
        self.executor().now()
    }

    /// Returns the wall-clock time. Unlike [`now`](System::now) it can be stored and sent to other
    /// nodes, but it can jump. In a simulation and on a test clock it starts on 1 January 2000,
    /// 00:00 UTC. In a system on tokio it follows tokio's clock, once a test has paused that.
    #[must_use]
    pub fn time(&self) -> SystemTime {
        self.executor().time()
    }

    /// Waits for `duration`, counted from this call on the system's clock, which is virtual in a
    /// simulation. An actor handles no other message while its handler sleeps. To keep handling
    /// messages, set a timer instead.
    ///
    /// A sleep beyond the clock's range never completes. After the system has shut down, a sleep
    /// completes immediately, because the clock no longer runs.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Gate { #[reply(())] Open }
    /// struct GateState;
    /// #[handlers]
    /// impl GateActor for GateState {
    ///     async fn open(&mut self, ctx: &mut Context<Gate>) {
    ///         ctx.system().sleep(Duration::from_millis(5)).await;
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// let gate = Gate::spawn(&system, GateState);
    /// gate.open().wait()?;
    /// zctor::wait(system.sleep(Duration::from_millis(5)))?;
    /// # system.shutdown().wait() }
    /// ```
    pub fn sleep(&self, duration: Duration) -> Sleep {
        Sleep {
            deadline: Deadline::after(self.executor(), duration),
            unit: Unit::Owed,
        }
    }

    /// Runs `future` with a timeout of `limit`, on this system's clock: see
    /// [`Context::timeout`](crate::Context::timeout). In synchronous code, pass the returned future
    /// to [`wait`](crate::wait()).
    ///
    /// After the system has shut down, the timeout expires immediately, because the clock no longer
    /// runs.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::System;
    ///
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// let in_time = system.timeout(Duration::from_secs(5), async { 6 * 7 });
    /// assert_eq!(zctor::wait(in_time)?, Ok(42));
    /// let limit = Duration::from_millis(5);
    /// let never = system.timeout(limit, std::future::pending::<()>());
    /// assert_eq!(zctor::wait(never)?.unwrap_err().limit(), limit);
    /// # system.shutdown().wait() }
    /// ```
    pub fn timeout<F: IntoFuture>(&self, limit: Duration, future: F) -> Timeout<F::IntoFuture> {
        Timeout {
            future: future.into_future(),
            limit,
            sleep: self.sleep(limit),
        }
    }
}

impl Future for Sleep {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let mut passed = self.deadline.poll_passed(cx);
        if passed.is_ready() {
            passed = self.unit.poll(cx);
        } else {
            // The wait is its yield.
            self.unit = Unit::Paid;
        }
        if passed.is_pending() {
            tracker::limit();
        }
        passed
    }
}

impl<F: Future> Future for Timeout<F> {
    type Output = Result<F::Output, TimedOut>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let this = self.project();
        if let Poll::Ready(output) = this.future.poll(cx) {
            return Poll::Ready(Ok(output));
        }
        let limit = *this.limit;
        let passed = Pin::new(this.sleep).poll(cx);
        passed.map(|()| Err(TimedOut { limit }))
    }
}

impl<F> fmt::Debug for Timeout<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Timeout")
            .field("limit", &self.limit)
            .finish_non_exhaustive()
    }
}

/// The error of a future that was not ready within its timeout.
///
/// ```
/// use std::time::Duration;
/// use zctor::{Failure, System, TimedOut};
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let late = system.timeout(Duration::ZERO, std::future::pending::<()>());
/// let failure = Failure::from(zctor::wait(late)?.unwrap_err());
/// assert_eq!(failure.to_string(), "the time limit of 0ns was over");
/// assert!(failure.downcast_ref::<TimedOut>().is_some());
/// # system.shutdown().wait() }
/// ```
#[doc(alias = "TimeoutError")]
#[doc(alias = "Elapsed")]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TimedOut {
    limit: Duration,
}

impl TimedOut {
    /// Returns the timeout.
    #[must_use]
    pub fn limit(self) -> Duration {
        self.limit
    }
}

impl fmt::Display for TimedOut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the time limit of {:?} was over", self.limit)
    }
}

impl std::error::Error for TimedOut {}
