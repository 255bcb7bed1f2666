//! Rate limits: a token bucket with a lock, a clock, and the futures that wait for permits.
//!
//! A future reserves its permit when it begins to wait, so no future waits for another one that may
//! not be polled again.

use std::fmt;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use crate::executor::Executor;
use crate::executor::deadline::Deadline;
use crate::resilience::rate::Rate;
use crate::resilience::token_bucket::Bucket;
use crate::util::lock::lock;
use crate::util::wait_queue::{Ticket, WaitQueue};

/// A rate limiter, which grants a number of permits per period. Clones share the permits.
///
/// `#[limit(100, per = "1s")]` puts a limiter in front of a message. Use this type directly for
/// anything else, for example calls to an external API.
///
/// ```
/// use std::time::Duration;
/// use zctor::prelude::*;
/// use zctor::{Rate, RateLimiter};
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let twice = Rate::new(2, Duration::from_secs(3600));
/// let limiter = RateLimiter::new(twice, &system)?;
/// zctor::wait(limiter.acquire())??; // waits if there is no permit
/// assert!(limiter.try_acquire().is_ok());
/// let limited = limiter.try_acquire().unwrap_err();
/// assert!(limited.retry_after() <= Duration::from_secs(1800));
/// # system.shutdown().wait() }
/// ```
#[derive(Clone)]
pub struct RateLimiter(Arc<Shared>);

struct Shared {
    rate: Rate,
    executor: Arc<dyn Executor>,
    state: Mutex<State>,
}

struct State {
    bucket: Bucket,
    /// Futures that wait for the time of their permits. They are woken at the end.
    waiters: WaitQueue,
    ended: bool,
}

impl RateLimiter {
    /// Makes a limiter from a rate that was checked.
    pub(crate) fn checked(rate: Rate, executor: &Arc<dyn Executor>) -> RateLimiter {
        RateLimiter(Arc::new(Shared {
            rate,
            executor: Arc::clone(executor),
            state: Mutex::new(State {
                bucket: Bucket::new(rate),
                waiters: WaitQueue::default(),
                ended: false,
            }),
        }))
    }

    /// Ends the limit, since the actor that it protects has ended: from now on all calls pass.
    pub(crate) fn end(&self) {
        let mut state = lock(&self.0.state);
        state.ended = true;
        let all = state.waiters.take_all();
        drop(state);
        all.wake();
    }

    /// Returns the rate.
    pub fn rate(&self) -> Rate {
        self.0.rate
    }

    /// Takes a permit, if one is free.
    ///
    /// # Errors
    /// [`Limited`], if no permit is free.
    pub fn try_acquire(&self) -> Result<(), Limited> {
        let mut state = lock(&self.0.state);
        if state.ended {
            return Ok(());
        }
        let taken = state.bucket.take(self.0.executor.now());
        taken.map_err(|retry_after| Limited { retry_after })
    }

    /// Takes the next free permit, and waits until it may be used.
    ///
    /// Permits are granted in the order of the first polls. If the actor that the limit protects
    /// exits meanwhile, the future completes immediately.
    ///
    /// # Errors
    /// Only if the system has shut down, because its clock no longer runs.
    ///
    /// # Cancel safety
    /// If the future is dropped, its permit goes to the next caller. Futures that are already
    /// waiting do not move up.
    pub fn acquire(&self) -> Acquire {
        Acquire {
            limiter: self.clone(),
            deadline: None,
            ticket: None,
        }
    }
}

impl fmt::Debug for RateLimiter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "RateLimiter({})", self.0.rate)
    }
}

/// A wait for a permit: see [`RateLimiter::acquire`].
#[must_use = "nothing is acquired unless it is awaited"]
pub struct Acquire {
    limiter: RateLimiter,
    /// The time of its permit, once it has one.
    deadline: Option<Deadline>,
    ticket: Option<Ticket>,
}

impl Future for Acquire {
    type Output = Result<(), Limited>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let this = self.get_mut();
        let shared = &this.limiter.0;
        // Wakers are foreign code, so they are cloned and dropped without the lock.
        let waker = cx.waker().clone();
        let mut state = lock(&shared.state);
        if state.ended {
            drop(state);
            this.leave();
            return Poll::Ready(Ok(()));
        }
        let deadline = this.deadline.get_or_insert_with(|| {
            let at = state.bucket.reserve(shared.executor.now());
            Deadline::new(Arc::clone(&shared.executor), Some(at))
        });
        let old = state.waiters.register(&mut this.ticket, waker);
        drop(state);
        drop(old);
        ready!(deadline.poll_passed(cx));
        let there = deadline.at().is_none_or(|at| at <= shared.executor.now());
        if !there && shared.executor.is_terminated() {
            let retry_after = shared.rate.interval();
            return Poll::Ready(Err(Limited { retry_after }));
        }
        // The permit is used, so the drop must not give it back.
        this.deadline = None;
        this.leave();
        Poll::Ready(Ok(()))
    }
}

impl Acquire {
    fn leave(&mut self) {
        if let Some(ticket) = self.ticket.take() {
            let waker = lock(&self.limiter.0.state).waiters.leave(ticket);
            drop(waker);
        }
    }
}

impl Drop for Acquire {
    fn drop(&mut self) {
        self.leave();
        if let Some(at) = self.deadline.take().and_then(|deadline| deadline.at()) {
            let shared = &self.limiter.0;
            let now = shared.executor.now();
            lock(&shared.state).bucket.give_back(now, at);
        }
    }
}

impl fmt::Debug for Acquire {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Acquire({})", self.limiter.0.rate)
    }
}

/// The error of a rate limit that has no free permit.
#[doc(alias = "RateLimitError")]
#[doc(alias = "Throttled")]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limited {
    pub(crate) retry_after: Duration,
}

impl Limited {
    /// Returns the time until there is a permit, unless another caller takes it first.
    #[must_use]
    pub fn retry_after(&self) -> Duration {
        self.retry_after
    }
}

impl fmt::Display for Limited {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "the rate limit is reached for another {:?}",
            self.retry_after
        )
    }
}

impl std::error::Error for Limited {}
