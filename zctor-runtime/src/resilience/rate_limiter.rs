//! Rate limits: a token bucket with a lock, a clock, and the futures that wait for permits.
//!
//! A future reserves its permit when it begins to wait, so no future waits for another one that may
//! not be polled again.

use std::fmt;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use crate::executor::Executor;
use crate::executor::deadline::Deadline;
use crate::resilience::backlog::Backlog;
use crate::resilience::rate::Rate;
use crate::resilience::token_bucket::{Bucket, Receipt};
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;
use crate::util::wait_queue::{Ticket, WaitQueue, Wakers};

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

/// A message's slot in the backlog, and the receipt for its permit of a shared limiter.
pub(crate) type Granted = (Option<Unstarted>, Option<Receipt>);

struct Shared {
    executor: Arc<dyn Executor>,
    state: Mutex<State>,
}

struct State {
    rate: Rate,
    /// Runs on the clock of `backlog`.
    bucket: Bucket,
    backlog: Backlog,
    /// Futures that wait until the backlog has a free slot. They are in `waiters` too.
    stalled: WaitQueue,
    /// Futures that wait for the time of their permits. They are woken at the end.
    waiters: WaitQueue,
    /// The permits of those futures, in the order of their arrival. A new rate moves them here, because the futures
    /// would lose their order if each reserved again at its next poll.
    reserved: Option<Box<OrderedMap<u64, Instant>>>,
    arrivals: u64,
    ended: bool,
}

impl State {
    fn note_reserved(&mut self, permit: Instant) -> u64 {
        self.arrivals += 1;
        self.reserved
            .get_or_insert_default()
            .insert(self.arrivals, permit);
        self.arrivals
    }

    fn permit_of(&self, arrival: Option<u64>) -> Option<Instant> {
        self.reserved.as_ref()?.get(&arrival?).copied()
    }

    fn unreserve(&mut self, arrival: Option<u64>) -> Option<Instant> {
        let permit = self.reserved.as_mut()?.remove(&arrival?);
        self.reserved.take_if(|all| all.is_empty());
        permit
    }
}

impl RateLimiter {
    /// Makes a limiter from a rate that was checked.
    pub(crate) fn checked(rate: Rate, executor: &Arc<dyn Executor>) -> RateLimiter {
        RateLimiter(Arc::new(Shared {
            executor: Arc::clone(executor),
            state: Mutex::new(State {
                bucket: Bucket::new(rate),
                backlog: Backlog::new(rate.burst, rate.interval()),
                stalled: WaitQueue::default(),
                waiters: WaitQueue::default(),
                rate,
                reserved: None,
                arrivals: 0,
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
        lock(&self.0.state).rate
    }

    /// Changes to a rate that was checked. Returns the wakers of the futures that wait, whose permits have moved.
    pub(crate) fn set_rate(&self, rate: Rate) -> Option<Wakers> {
        let now = self.0.executor.now();
        let state = &mut *lock(&self.0.state);
        if std::mem::replace(&mut state.rate, rate) == rate {
            return None;
        }
        state.backlog.resize(rate.burst, rate.interval(), now);
        let clock = state.backlog.clock(now);
        let permits = state.reserved.iter().flat_map(|all| all.iter());
        let not_due = permits.filter(|(_, permit)| **permit > clock).count();
        state.bucket.set_rate(rate, not_due, clock);
        state.reserved.as_mut()?.for_each_mut(|_, permit| {
            if *permit > clock {
                *permit = state.bucket.reserve(clock);
            }
        });
        Some(state.waiters.take_all())
    }

    /// Returns the receipt for a permit that a shared limiter has just granted.
    pub(crate) fn receipt(&self) -> Option<Receipt> {
        lock(&self.0.state).bucket.receipt()
    }

    /// Takes an unused permit back into a shared limiter.
    #[cold]
    pub(crate) fn refund(&self, receipt: Receipt) {
        let now = self.0.executor.now();
        lock(&self.0.state).bucket.refund(receipt, now);
    }

    /// Leaves an unused permit to the next sender, however late that sender comes. This could exceed the rate, so
    /// it is only for an actor's limiter whose senders also pass a shared limiter.
    #[cold]
    pub(crate) fn keep_spare(&self) {
        lock(&self.0.state).bucket.keep_spare();
    }

    /// Takes a permit, if one is free.
    ///
    /// # Errors
    /// [`Limited`], if no permit is free.
    pub fn try_acquire(&self) -> Result<(), Limited> {
        self.try_take(self.0.executor.now(), false, None).map(drop)
    }

    /// Takes a permit if one is free. With `enters`, a slot in the backlog must be free too. With a `shared`
    /// limiter, the permit comes from that one.
    pub(crate) fn try_take(
        &self,
        now: Instant,
        enters: bool,
        shared: Option<&RateLimiter>,
    ) -> Result<Granted, Limited> {
        let mut state = lock(&self.0.state);
        if state.ended {
            return Ok((None, None));
        }
        let clock = state.backlog.clock(now);
        let taken = match shared {
            _ if enters && state.backlog.is_full() => Err(state.rate.interval()),
            // No code takes these two locks in the other order.
            Some(shared) => {
                let bucket = &mut lock(&shared.0.state).bucket;
                bucket.take(now).map(|()| bucket.receipt())
            }
            None => state.bucket.take(clock).map(|()| None),
        };
        let receipt = taken.map_err(|retry_after| Limited { retry_after })?;
        Ok((enters.then(|| self.enter(&mut state, now)), receipt))
    }

    fn enter(&self, state: &mut State, now: Instant) -> Unstarted {
        state.backlog.enter(now);
        Unstarted(self.clone())
    }

    /// Returns the time until this limiter is like a new one.
    #[cfg_attr(not(feature = "extend"), allow(dead_code))]
    pub(crate) fn refills_in(&self) -> Duration {
        let now = self.0.executor.now();
        let state = lock(&self.0.state);
        state.bucket.refills_in(state.backlog.clock(now))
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
            permit: None,
            arrival: None,
            deadline: None,
            ticket: None,
            stalled: None,
            // The caller may be the actor itself. If it waited for a slot in its own full backlog, it would wait
            // forever.
            ignores_stalls: true,
        }
    }

    /// Like [`acquire`](Self::acquire), for a message that will enter the backlog.
    pub(crate) fn acquire_paced(&self) -> Acquire {
        let mut acquire = self.acquire();
        acquire.ignores_stalls = false;
        acquire
    }
}

/// A slot in the backlog of a limiter, which an admitted message has until its handler starts.
pub(crate) struct Unstarted(RateLimiter);

impl Drop for Unstarted {
    fn drop(&mut self) {
        let shared = &self.0.0;
        let mut state = lock(&shared.state);
        state.backlog.leave(|| shared.executor.now());
        let stalled = state.stalled.take_all();
        drop(state);
        stalled.wake();
    }
}

impl fmt::Debug for RateLimiter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "RateLimiter({})", self.rate())
    }
}

/// A wait for a permit: see [`RateLimiter::acquire`].
#[must_use = "nothing is acquired unless it is awaited"]
pub struct Acquire {
    limiter: RateLimiter,
    /// The time of its permit on the limiter's clock, once it has one.
    permit: Option<Instant>,
    /// Its key in `State::reserved`, while it waits.
    arrival: Option<u64>,
    /// The time at which the permit is due, unless the limiter's clock stops before.
    deadline: Option<Deadline>,
    ticket: Option<Ticket>,
    /// Set while it waits for the end of a stall.
    stalled: Option<Ticket>,
    ignores_stalls: bool,
}

impl Future for Acquire {
    type Output = Result<(), Limited>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        self.get_mut().poll_take(false, cx).map_ok(drop)
    }
}

impl Acquire {
    /// Waits for the permit. With `enters`, it also waits for a slot in the backlog.
    pub(crate) fn poll_take(
        &mut self,
        enters: bool,
        cx: &mut Context<'_>,
    ) -> Poll<Result<Option<Unstarted>, Limited>> {
        let enters = enters && !self.ignores_stalls;
        let executor = Arc::clone(&self.limiter.0.executor);
        loop {
            // Wakers are foreign code, so they are cloned and dropped without the lock.
            let (waker, mut second) = (cx.waker().clone(), Some(cx.waker().clone()));
            let now = executor.now();
            let mut state = lock(&self.limiter.0.state);
            let clock = state.backlog.clock(now);
            let last_seen = self.permit;
            self.permit = state.permit_of(self.arrival).or(last_seen);
            let permit = *self
                .permit
                .get_or_insert_with(|| state.bucket.reserve(clock));
            let due = match self.deadline.as_ref().and_then(Deadline::at) {
                Some(due) if self.ignores_stalls && last_seen == Some(permit) => due,
                _ if self.ignores_stalls => state.backlog.due_despite_stall(permit, now),
                _ => now + permit.saturating_duration_since(clock),
            };
            let lacks_slot = enters && state.backlog.is_full();
            if state.ended || due <= now && !lacks_slot {
                if self.ignores_stalls {
                    state.backlog.note_bypass(permit, now);
                }
                let slot = (enters && !state.ended).then(|| self.limiter.enter(&mut state, now));
                state.unreserve(self.arrival.take());
                drop(state);
                // The permit is used, so the drop must not give it back.
                (self.permit, self.deadline) = (None, None);
                self.leave();
                return Poll::Ready(Ok(slot));
            }
            self.arrival
                .get_or_insert_with(|| state.note_reserved(permit));
            if due <= now {
                state.backlog.stall(now);
            }
            let is_stalled = state.backlog.is_stalled(now) && !self.ignores_stalls;
            let old = state.waiters.register(&mut self.ticket, waker);
            let older = match (second.take_if(|_| is_stalled), self.stalled) {
                (Some(waker), _) => state.stalled.register(&mut self.stalled, waker),
                (None, ticket) => ticket.and_then(|ticket| state.stalled.leave(ticket)),
            };
            drop(state);
            drop((old, older));
            if executor.is_terminated() {
                let retry_after = self.limiter.rate().interval();
                return Poll::Ready(Err(Limited { retry_after }));
            }
            if is_stalled {
                self.deadline = None;
                return Poll::Pending;
            }
            self.stalled = None;
            let earlier = self.deadline.take().filter(|it| it.at() == Some(due));
            let deadline =
                earlier.unwrap_or_else(|| Deadline::new(Arc::clone(&executor), Some(due)));
            ready!(self.deadline.insert(deadline).poll_passed(cx));
        }
    }

    /// Ready when the limiter's actor has exited. A sender that waits for another limiter polls this too.
    pub(crate) fn poll_ended(&mut self, cx: &Context<'_>) -> Poll<()> {
        let waker = cx.waker().clone();
        let mut state = lock(&self.limiter.0.state);
        if state.ended {
            return Poll::Ready(());
        }
        let old = state.waiters.register(&mut self.ticket, waker);
        drop(state);
        drop(old);
        Poll::Pending
    }

    /// Returns true if it waits for the actor to start an earlier message, and not only for a time.
    pub(crate) fn is_stalled(&self) -> bool {
        self.stalled.is_some()
    }

    /// Lets it wait only for the time of its permit, because the actor cannot start a message before.
    pub(crate) fn ignore_stalls(&mut self) {
        self.ignores_stalls = true;
    }

    fn leave(&mut self) {
        if let Some(ticket) = self.ticket.take() {
            let mut state = lock(&self.limiter.0.state);
            let stalled = self.stalled.take().and_then(|it| state.stalled.leave(it));
            let waker = state.waiters.leave(ticket);
            drop(state);
            drop((waker, stalled));
        }
    }
}

impl Drop for Acquire {
    fn drop(&mut self) {
        self.leave();
        if let Some(permit) = self.permit {
            let now = self.limiter.0.executor.now();
            let mut state = lock(&self.limiter.0.state);
            let clock = state.backlog.clock(now);
            let permit = state.unreserve(self.arrival).unwrap_or(permit);
            state.bucket.give_back(clock, permit);
        }
    }
}

impl fmt::Debug for Acquire {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Acquire({})", self.limiter.rate())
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
