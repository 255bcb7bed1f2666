//! Rate limits: a [`Line`] with a lock, a clock and one timer.

mod line;
mod token_bucket;

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use zctor_executor::Executor;
use zctor_executor::budget::Unit;
use zctor_executor::timer_queue::{TimerAction, TimerId, TimerTarget};
use zctor_executor::util::catch_panic;
use zctor_executor::util::lock::{SpinMutex, spin_lock};
use zctor_executor::util::platform::Instant;
use zctor_runtime::internals::Ticket;
use zctor_runtime::{InvalidRate, Limited, Rate, System};

use crate::limiter::line::{Line, OPEN_LANE};
use crate::limiter::token_bucket::{Bucket, Nanos};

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
    executor: Arc<dyn Executor>,
    /// The time from which [`Nanos`] count.
    origin: Instant,
    state: SpinMutex<State>,
}

struct State {
    rate: Rate,
    line: Line,
    /// The time for which the timer is set, or is being set.
    alarm: Option<Nanos>,
    timer: Option<TimerId>,
    /// The actor that the limit protects has exited, so all calls pass.
    has_ended: bool,
}

impl Shared {
    #[inline]
    fn nanos(&self, time: Instant) -> Nanos {
        time.saturating_duration_since(self.origin)
            .as_nanos()
            .min(1 << 63) as Nanos
    }
}

impl RateLimiter {
    /// Returns a rate limiter that starts with all its permits, and uses the clock of this system.
    ///
    /// # Errors
    /// If the rate is invalid.
    pub fn new(rate: Rate, system: &System) -> Result<RateLimiter, InvalidRate> {
        rate.check()?;
        Ok(RateLimiter::checked(rate, &system.inner().executor))
    }

    /// Makes a limiter from a rate that was checked.
    pub(crate) fn checked(rate: Rate, executor: &Arc<dyn Executor>) -> RateLimiter {
        RateLimiter(Arc::new(Shared {
            executor: Arc::clone(executor),
            origin: executor.now(),
            state: SpinMutex::new(State {
                rate,
                line: Line::new(Bucket::new(rate)),
                alarm: None,
                timer: None,
                has_ended: false,
            }),
        }))
    }

    /// Returns the rate.
    pub fn rate(&self) -> Rate {
        spin_lock(&self.0.state).rate
    }

    /// Takes a permit, if one is free.
    ///
    /// # Errors
    /// [`Limited`], if no permit is free.
    pub fn try_acquire(&self) -> Result<(), Limited> {
        self.take(None, false, self.0.executor.now()).map(drop)
    }

    /// Waits for the next free permit, and takes it.
    ///
    /// Permits are granted in the order of the first polls. If the actor that the limit protects
    /// exits meanwhile, the future completes immediately.
    ///
    /// # Errors
    /// Only if the system has shut down, because its clock no longer runs.
    ///
    /// # Cancel safety
    /// If the future is dropped, it uses no permit, and the futures behind it move up. But a permit that was granted
    /// to a future which is never polled again is lost, so that it delays no other future.
    pub fn acquire(&self) -> Acquire {
        // The caller may be the actor itself, which must not wait for a slot in its own lane.
        Acquire(Waiter::new(self, None), Unit::Owed)
    }

    /// Takes a permit without waiting. With `takes_slot`, it also takes a slot in the lane. Returns true if it has,
    /// and the caller must then [free](Lane::free_slot) that slot.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn take(
        &self,
        lane: Option<&Arc<Lane>>,
        takes_slot: bool,
        now: Instant,
    ) -> Result<bool, Limited> {
        self.take_if(lane, takes_slot, now, |_| true)
    }

    /// Like [`take`](Self::take), for a sender that can wait. It passes no sender that waits at the mailbox.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn take_in_turn(
        &self,
        lane: Option<&Arc<Lane>>,
        takes_slot: bool,
        now: Instant,
    ) -> Result<bool, Limited> {
        self.take_if(lane, takes_slot, now, |line| {
            !line.has_senders_at_mailbox(index_of(lane))
        })
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn take_if(
        &self,
        lane: Option<&Arc<Lane>>,
        takes_slot: bool,
        now: Instant,
        is_its_turn: impl FnOnce(&Line) -> bool,
    ) -> Result<bool, Limited> {
        let (now, lane_with_slot) = (self.0.nanos(now), lane.filter(|_| takes_slot));
        let mut state = spin_lock(&self.0.state);
        if state.has_ended {
            return Ok(false);
        }
        if state.line.has_turns() {
            drop(state);
            self.serve(now, &mut |_, _| {});
            state = spin_lock(&self.0.state);
        }
        let line = &mut state.line;
        let taken = match is_its_turn(line) {
            true => line.take(index_of(lane), lane_with_slot.is_some(), now),
            false => Err(line.bucket.interval()),
        };
        drop(state);
        match taken {
            Ok(()) => Ok(lane_with_slot.is_some()),
            Err(wait) => Err(Limited {
                retry_after: Duration::from_nanos(wait),
            }),
        }
    }

    /// Puts back a permit that was taken a moment ago, because its message did not get in.
    #[cold]
    pub(crate) fn put_back(&self) {
        self.serve(self.now(), &mut |state, _| state.line.bucket.put_back());
    }

    /// Changes to a rate that was checked. Returns true if senders wait: call [`resume`](Self::resume) then.
    pub(crate) fn set_rate(&self, rate: Rate) -> bool {
        let now = self.now();
        let state = &mut *spin_lock(&self.0.state);
        if std::mem::replace(&mut state.rate, rate) != rate {
            state.line.bucket.set_rate(rate, now);
            state.line.give_turns();
        }
        state.line.has_turns()
    }

    /// Serves the line, which wakes senders.
    pub(crate) fn resume(&self) {
        self.serve(self.now(), &mut |_, _| {});
    }

    /// Wakes all waiting senders, so that they check whether they would be refused anyway.
    pub(crate) fn interrupt(&self) {
        self.serve(self.now(), &mut |state, woken| {
            state.line.interrupt(None, woken)
        });
    }

    /// Ends the limit, since the actor that it protects has exited: from now on all calls pass.
    pub(crate) fn end(&self) {
        spin_lock(&self.0.state).has_ended = true;
        self.interrupt();
    }

    /// Returns the time until this limiter is like a new one.
    pub(crate) fn refills_in(&self) -> Duration {
        let now = self.now();
        Duration::from_nanos(spin_lock(&self.0.state).line.bucket.refills_in(now))
    }

    fn now(&self) -> Nanos {
        self.0.nanos(self.0.executor.now())
    }

    /// Makes a change, grants the permits that are due, and sets the timer for the next one.
    fn serve(&self, now: Nanos, change: &mut dyn FnMut(&mut State, &mut Vec<Waker>)) {
        let (mut state, mut woken) = (spin_lock(&self.0.state), Vec::new());
        change(&mut state, &mut woken);
        let next = state.line.serve(now, &mut woken);
        // A timer that fires too early only serves the line in vain.
        let is_kept = next
            .zip(state.alarm)
            .is_some_and(|(next, alarm)| alarm <= next);
        let outdated = state.timer.take_if(|_| !is_kept);
        if !is_kept {
            state.alarm = next;
        }
        // Wakers are foreign code, and a timer may fire while it is set.
        drop(state);
        catch_panic::wake_all(woken);
        outdated
            .into_iter()
            .for_each(|timer| self.0.executor.cancel_timer(timer));
        if let Some(alarm) = next.filter(|_| !is_kept) {
            self.set_timer(alarm);
        }
    }

    fn set_timer(&self, alarm: Nanos) {
        let executor = &self.0.executor;
        if executor.is_terminated() {
            // No timer fires any more, which the senders see in their next polls.
            let mut woken = Vec::new();
            spin_lock(&self.0.state).line.interrupt(None, &mut woken);
            return catch_panic::wake_all(woken);
        }
        let Some(at) = self.0.origin.checked_add(Duration::from_nanos(alarm)) else {
            return;
        };
        let timer = executor.set_timer(at, TimerAction::Notify(Arc::new(self.clone())));
        let mut state = spin_lock(&self.0.state);
        if state.alarm == Some(alarm) {
            // If another thread has set a timer for the same time, both stay: one of them may have fired already.
            state.timer = Some(timer);
        } else {
            drop(state);
            executor.cancel_timer(timer);
        }
    }
}

impl TimerTarget for RateLimiter {
    fn timer_fired(&self, timer: TimerId) {
        if self.0.executor.is_terminated() {
            return self.interrupt();
        }
        let now = self.now().max(self.0.nanos(timer.at));
        self.serve(now, &mut |state, _| {
            state.alarm = state.alarm.filter(|alarm| now < *alarm)
        });
    }
}

impl fmt::Debug for RateLimiter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "RateLimiter({})", self.rate())
    }
}

/// The lane of one actor in the line of a limiter.
pub(crate) struct Lane {
    limiter: RateLimiter,
    index: usize,
}

fn index_of(lane: Option<&Arc<Lane>>) -> usize {
    lane.map_or(OPEN_LANE, |lane| lane.index)
}

impl Lane {
    pub(crate) fn new(limiter: &RateLimiter) -> Arc<Lane> {
        let (limiter, index) = (limiter.clone(), spin_lock(&limiter.0.state).line.add_lane());
        Arc::new(Lane { limiter, index })
    }

    /// Frees the slot that an admitted message has had until the start of its handler.
    pub(crate) fn free_slot(&self) {
        let mut state = spin_lock(&self.limiter.0.state);
        state.line.free_slot(self.index);
        if state.line.has_turns() {
            drop(state);
            self.limiter.resume();
        }
    }

    /// Like [`RateLimiter::interrupt`], for the senders to this actor.
    pub(crate) fn interrupt(&self) {
        self.limiter.serve(self.limiter.now(), &mut |state, woken| {
            state.line.interrupt(Some(self.index), woken);
            state.line.interrupt(Some(OPEN_LANE), woken);
        });
    }
}

impl Drop for Lane {
    fn drop(&mut self) {
        spin_lock(&self.limiter.0.state)
            .line
            .remove_lane(self.index);
    }
}

/// A sender's position in the line.
pub(crate) struct Waiter {
    limiter: RateLimiter,
    /// None for the open lane.
    lane: Option<Arc<Lane>>,
    /// Kept after a grant, because the sender may come back from a full mailbox.
    ticket: Option<Ticket>,
    /// The sender waits, in its lane or at its actor's mailbox, or has a grant to collect.
    has_joined: bool,
}

impl Waiter {
    pub(crate) fn new(limiter: &RateLimiter, lane: Option<&Arc<Lane>>) -> Waiter {
        Waiter {
            limiter: limiter.clone(),
            lane: lane.cloned(),
            ticket: None,
            has_joined: false,
        }
    }

    /// Waits for a permit, like [`RateLimiter::take`]. Fails only if the system has shut down. `room` is the number of
    /// free slots in the mailbox of the lane's actor, and 0 without an actor or a bound.
    pub(crate) fn poll(
        &mut self,
        takes_slot: bool,
        room: usize,
        now: Instant,
        cx: &Context<'_>,
    ) -> Poll<Result<bool, Limited>> {
        // At a full mailbox, a new sender only takes its permit to join the senders that wait there.
        let take = match room > 0 {
            true => RateLimiter::take_in_turn,
            false => RateLimiter::take,
        };
        if self.ticket.is_none()
            && let Ok(slot) = take(&self.limiter, self.lane.as_ref(), takes_slot, now)
        {
            return Poll::Ready(Ok(slot));
        }
        let Waiter {
            limiter,
            lane,
            ticket,
            has_joined,
        } = self;
        let (index, lane) = (
            index_of(lane.as_ref()),
            lane.as_ref().filter(|_| takes_slot),
        );
        // Cloned and dropped without the lock.
        let (now, mut waker, mut polled) = (limiter.0.nanos(now), cx.waker().clone(), None);
        let (mut at_mailbox, mut may_hand_on) = (None, room > 0);
        while polled.is_none() {
            limiter.serve(now, &mut |state, woken| {
                let line = &mut state.line;
                match ticket.filter(|_| *has_joined) {
                    _ if state.has_ended => polled = Some(Poll::Ready(false)),
                    None => {
                        line.join(index, ticket);
                        *has_joined = true;
                    }
                    Some(ticket) if line.is_waiting(index, ticket, &mut waker) => {
                        polled = Some(Poll::Pending)
                    }
                    Some(ticket) => {
                        if let Some(waker) = line.come_back(index, ticket) {
                            at_mailbox = Some(waker);
                            // A limit that holds back none of them leaves their order to the mailbox.
                            may_hand_on &= !line.admits_all_woken(index, room, now);
                        } else if may_hand_on && let Some(ahead) = line.hand_on(index, ticket, now)
                        {
                            woken.push(ahead);
                            line.join(index, &mut Some(ticket));
                        } else {
                            *has_joined = false;
                            if line.collect(index, ticket, lane.is_some(), now) {
                                polled = Some(Poll::Ready(lane.is_some()));
                            }
                        }
                    }
                }
            });
        }
        drop(at_mailbox);
        match polled {
            Some(Poll::Ready(slot)) => Poll::Ready(Ok(slot)),
            _ if limiter.0.executor.is_terminated() => Poll::Ready(Err(Limited {
                retry_after: limiter.rate().interval(),
            })),
            _ => Poll::Pending,
        }
    }

    /// Like [`RateLimiter::put_back`], because the actor's mailbox has refused the message. The sender has a
    /// `waker` if it waits for that mailbox.
    #[cold]
    pub(crate) fn put_back(&mut self, waker: Option<&Waker>) {
        let (index, now) = (index_of(self.lane.as_ref()), self.limiter.now());
        // A sender is still in the line if it has passed because the limit has ended.
        let keeps_position = !self.is_in_open_lane() && !self.has_joined;
        let mut waker = waker.filter(|_| keeps_position).cloned();
        self.has_joined |= waker.is_some();
        self.limiter.serve(now, &mut |state, _| {
            state.line.bucket.put_back();
            state.line.pause(index, &mut self.ticket, waker.take(), now);
        });
    }

    /// Returns true if only the rate applies to this sender.
    pub(crate) fn is_in_open_lane(&self) -> bool {
        self.lane.is_none()
    }

    pub(crate) fn move_to_open_lane(&mut self) {
        if self.lane.is_some() {
            *self = Waiter::new(&self.limiter, None);
        }
    }
}

impl Drop for Waiter {
    fn drop(&mut self) {
        if let Some(ticket) = self.ticket.filter(|_| self.has_joined) {
            let (index, now, mut waker) = (index_of(self.lane.as_ref()), self.limiter.now(), None);
            self.limiter.serve(now, &mut |state, _| {
                waker = state.line.leave(index, ticket, now)
            });
            drop(waker);
        }
    }
}

/// A wait for a permit: see [`RateLimiter::acquire`].
#[must_use = "nothing is acquired unless it is awaited"]
pub struct Acquire(Waiter, Unit);

impl Future for Acquire {
    type Output = Result<(), Limited>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let Acquire(waiter, unit) = self.get_mut();
        std::task::ready!(unit.poll(cx));
        let now = waiter.limiter.0.executor.now();
        waiter.poll(false, 0, now, cx).map_ok(drop)
    }
}

impl fmt::Debug for Acquire {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Acquire({})", self.0.limiter.rate())
    }
}
