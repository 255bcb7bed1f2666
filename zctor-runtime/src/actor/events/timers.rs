//! The timers of one incarnation of an actor.
//!
//! A timer is set in two places: its message is kept here, and the executor has its time and this
//! actor ([`Cell::set_timer`]). When it is due, the executor sends the actor a
//! [`Signal::TimerFired`](crate::lifecycle::signals::Signal::TimerFired) with the number of the
//! timer, and [`Timers::fire`] looks it up when its turn among the other messages has come. So a
//! timer that was cancelled does nothing even if it was due already, and one of an earlier
//! incarnation is unknown.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use zctor_executor::timer_queue::{TimerId, never};
use zctor_trace::Trace;

use crate::actor::events::timer_name::AnyTimerName;
use crate::cell::Cell;
use crate::deadlock::tracker;
use crate::meter::MessageEnd;
use crate::protocol::{Protocol, with_kind};
use crate::request::Request;
use crate::util::catch_panic;
use crate::util::ordered_map::OrderedMap;
use crate::util::platform::Instant;

/// Identifies a timer of an actor, for [`Context::cancel`](crate::Context::cancel).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TimerKey(TimerId);

/// The key of a timer that the hook `Effects` keeps has only a number.
impl TimerKey {
    /// Tells these keys from those of the runtime.
    const NUMBERED: u64 = 1 << 63;

    pub(super) fn numbered(at: Instant, number: u64) -> TimerKey {
        let number = number | TimerKey::NUMBERED;
        TimerKey(TimerId { at, number })
    }

    pub(super) fn number(self) -> Option<u64> {
        self.0.number.checked_sub(TimerKey::NUMBERED)
    }
}

/// The timers of one incarnation. The maps are ordered, so that their values are dropped in the
/// same order in each run.
#[allow(missing_debug_implementations)]
pub struct Timers<P> {
    /// By the numbers that the executor knows them by.
    set: OrderedMap<TimerId, Timer<P>>,
    /// The present numbers of repeating timers that have fired, by their first numbers.
    current: OrderedMap<TimerId, TimerId>,
    named: BTreeMap<AnyTimerName, TimerKey>,
    receive_timeout: Option<ReceiveTimeout<P>>,
}

struct Timer<P> {
    name: Option<AnyTimerName>,
    /// None until a repeating timer is due. If its message is not ready it is kept here, and the
    /// next time is set when it is handled.
    message: Option<P>,
    repeat: Option<Repeat<P>>,
    request: Option<Request>,
    cause: Trace,
}

struct Repeat<P> {
    key: TimerKey,
    period: Duration,
    next: Instant,
    make: Box<dyn FnMut() -> P + Send>,
}

/// A receive timeout. Its timer is not moved at each message: if it fires too early it is set
/// again.
struct ReceiveTimeout<P> {
    cause: Trace,
    timer: TimerId,
    limit: Duration,
    /// The time when a message was handled last.
    since: Instant,
    make: Box<dyn FnMut() -> P + Send>,
}

impl<P: Protocol> Timer<P> {
    fn take_message(&mut self, cell: &Cell<P>) -> Option<P> {
        self.message.take().or_else(|| {
            cell.at_timer();
            self.repeat.as_mut().map(|repeat| (repeat.make)())
        })
    }
}

impl<P: Protocol> Timers<P> {
    pub(crate) fn new() -> Timers<P> {
        Timers {
            set: OrderedMap::new(),
            current: OrderedMap::new(),
            named: BTreeMap::new(),
            receive_timeout: None,
        }
    }

    pub(crate) fn after(
        &mut self,
        cell: &Arc<Cell<P>>,
        delay: Duration,
        message: P,
        name: Option<AnyTimerName>,
    ) -> TimerKey {
        let id = cell.set_timer(later(cell.system.executor.now(), delay));
        let timer = Timer {
            name,
            message: Some(message),
            cause: Trace::of_timer(&cell.core, Some(delay)),
            repeat: None,
            request: tracker::request(),
        };
        self.insert(cell, id, timer)
    }

    pub(crate) fn every(
        &mut self,
        cell: &Arc<Cell<P>>,
        period: Duration,
        make: Box<dyn FnMut() -> P + Send>,
        name: Option<AnyTimerName>,
    ) -> TimerKey {
        let next = later(cell.system.executor.now(), period);
        let id = cell.set_timer(next);
        let timer = Timer {
            name,
            message: None,
            cause: Trace::of_timer(&cell.core, None),
            request: tracker::request(),
            repeat: Some(Repeat {
                key: TimerKey(id),
                period,
                next,
                make,
            }),
        };
        self.insert(cell, id, timer)
    }

    /// Adds a timer, in place of one with the same name.
    fn insert(&mut self, cell: &Cell<P>, id: TimerId, timer: Timer<P>) -> TimerKey {
        let key = TimerKey(id);
        if let Some(name) = &timer.name {
            self.cancel_named(cell, name);
            self.named.insert(name.clone(), key);
        }
        self.set.insert(id, timer);
        key
    }

    /// Returns false if the timer had fired for the last time, or was cancelled before.
    pub(crate) fn cancel(&mut self, cell: &Cell<P>, key: TimerKey) -> bool {
        let id = self.current.remove(&key.0).unwrap_or(key.0);
        let Some(timer) = self.set.remove(&id) else {
            return false;
        };
        timer.name.as_ref().map(|name| self.named.remove(name));
        cell.system.executor.cancel_timer(id);
        catch_panic::dispose(timer);
        true
    }

    pub(crate) fn cancel_named(&mut self, cell: &Cell<P>, name: &AnyTimerName) -> bool {
        let key = self.named.get(name).copied();
        key.is_some_and(|key| self.cancel(cell, key))
    }

    pub(crate) fn is_set(&self, name: &AnyTimerName) -> bool {
        self.named.contains_key(name)
    }

    /// Returns the request of the handler that has set a timer.
    pub(crate) fn request_of(&self, id: TimerId) -> Option<Request> {
        self.set.get(&id)?.request.clone()
    }

    /// Returns the cause of the messages of a timer.
    pub(crate) fn cause_of(&self, id: TimerId) -> Option<&Trace> {
        let timeout = self.receive_timeout.as_ref().filter(|it| it.timer == id);
        let timer = self.set.get(&id).map(|timer| &timer.cause);
        timer.or(timeout.map(|timeout| &timeout.cause))
    }

    /// Returns the message of a timer that was due, and sets a repeating timer again. None if the
    /// timer was cancelled.
    pub(crate) fn fire(&mut self, cell: &Arc<Cell<P>>, id: TimerId) -> Option<P> {
        let Some(mut timer) = self.set.remove(&id) else {
            return self.fire_receive_timeout(cell, id);
        };
        let message = timer.take_message(cell);
        match &mut timer.repeat {
            None => {
                timer.name.as_ref().map(|name| self.named.remove(name));
            }
            Some(repeat) => {
                let now = cell.system.executor.now();
                repeat.next = next_tick(repeat.next, repeat.period, now);
                let id = cell.set_timer(repeat.next);
                self.current.insert(repeat.key.0, id);
                self.set.insert(id, timer);
            }
        }
        message
    }

    /// Returns the kind of the message that [`fire`](Timers::fire) will return. The message stays
    /// here until then, so it can be cancelled, and there is no other tick.
    pub(crate) fn kind_of(&mut self, cell: &Cell<P>, id: TimerId) -> Option<P::Kind> {
        let mut timer = self.set.remove(&id)?;
        let (message, kind) = with_kind(timer.take_message(cell)?);
        timer.message = Some(message);
        self.set.insert(id, timer);
        Some(kind)
    }

    pub(crate) fn set_receive_timeout(
        &mut self,
        cell: &Arc<Cell<P>>,
        limit: Duration,
        make: Box<dyn FnMut() -> P + Send>,
    ) {
        self.clear_receive_timeout(cell);
        let since = cell.system.executor.now();
        self.receive_timeout = Some(ReceiveTimeout {
            cause: Trace::of_timer(&cell.core, None),
            timer: cell.set_timer(later(since, limit)),
            limit,
            since,
            make,
        });
    }

    /// Returns false if there was none.
    pub(crate) fn clear_receive_timeout(&mut self, cell: &Cell<P>) -> bool {
        let Some(timeout) = self.receive_timeout.take() else {
            return false;
        };
        cell.system.executor.cancel_timer(timeout.timer);
        catch_panic::dispose(timeout);
        true
    }

    /// Begins the receive timeout anew after a message was handled.
    pub(crate) fn restart_receive_timeout(&mut self, cell: &Cell<P>) {
        if let Some(timeout) = &mut self.receive_timeout {
            timeout.since = cell.system.executor.now();
        }
    }

    fn fire_receive_timeout(&mut self, cell: &Arc<Cell<P>>, id: TimerId) -> Option<P> {
        let timeout = self.receive_timeout.as_mut();
        let timeout = timeout.filter(|timeout| timeout.timer == id)?;
        let now = cell.system.executor.now();
        let over = now.saturating_duration_since(timeout.since) >= timeout.limit;
        if over {
            timeout.since = now;
        }
        timeout.timer = cell.set_timer(later(timeout.since, timeout.limit));
        over.then(|| {
            cell.at_timer();
            (timeout.make)()
        })
    }

    /// Cancels all timers, and returns them for a test: `make` gets the time, period, name and
    /// message of each, in the order of their times.
    pub fn take_all<T>(
        &mut self,
        cell: &Cell<P>,
        make: impl Fn(Instant, Option<Duration>, Option<AnyTimerName>, P) -> T,
    ) -> Vec<T> {
        let mut all = Vec::new();
        for (id, mut timer) in self.set.take_all() {
            cell.system.executor.cancel_timer(id);
            if let Some(message) = timer.take_message(cell) {
                let period = timer.repeat.map(|repeat| repeat.period);
                all.push(make(id.at, period, timer.name, message));
            }
        }
        self.named.clear();
        self.current = OrderedMap::new();
        all
    }

    /// Cancels all timers.
    pub(crate) fn clear(&mut self, cell: &Cell<P>) {
        self.clear_receive_timeout(cell);
        for (id, mut timer) in self.set.take_all() {
            cell.system.executor.cancel_timer(id);
            // The message of a tick that was not ready counts as dropped.
            if timer.repeat.is_some()
                && let Some(message) = timer.message.take()
            {
                cell.discard_own(message.seal(), MessageEnd::Abandoned);
            }
            catch_panic::dispose(timer);
        }
    }
}

/// Returns the time after `delay`; [`never`] if that is beyond the clock's range.
fn later(now: Instant, delay: Duration) -> Instant {
    now.checked_add(delay).unwrap_or_else(|| never(now))
}

/// Returns the first tick after `now` that is a whole number of periods after `last`.
fn next_tick(last: Instant, period: Duration, now: Instant) -> Instant {
    let missed = now.saturating_duration_since(last).as_nanos() / period.as_nanos();
    let ahead = u32::try_from(missed)
        .ok()
        .and_then(|missed| missed.checked_add(1));
    ahead
        .and_then(|periods| period.checked_mul(periods))
        .and_then(|ahead| last.checked_add(ahead))
        .unwrap_or_else(|| later(now, period))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missed_ticks_are_left_out() {
        let start = Instant::now();
        let ms = Duration::from_millis;
        let tick = |late| next_tick(start, ms(10), start + ms(late)) - start;
        assert_eq!(tick(0), ms(10));
        assert_eq!(tick(9), ms(10));
        assert_eq!(tick(10), ms(20));
        assert_eq!(tick(35), ms(40));
    }

    #[test]
    fn tick_beyond_the_clock_never_comes() {
        let now = Instant::now();
        assert_eq!(next_tick(now, Duration::MAX, now), never(now));
        assert_eq!(later(now, Duration::MAX), never(now));
    }

    #[test]
    fn long_overdue_tick_comes_one_period_from_now() {
        let start = Instant::now();
        let now = start + Duration::from_secs(100);
        assert_eq!(
            next_tick(start, Duration::from_nanos(1), now),
            now + Duration::from_nanos(1)
        );
    }
}
