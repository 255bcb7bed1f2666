//! Timers in the order in which they fire.

use std::sync::Arc;
use std::task::Waker;
use std::time::Duration;

use crate::util::catch_panic;
use crate::util::ordered_map::{Key, OrderedMap};
use crate::util::platform::Instant;

/// Timers within this time of the clock's last instant never fire.
const END: Duration = Duration::from_secs(1 << 40);

/// Returns the clock's last instant. A timer that is set to it never fires.
pub fn never(now: Instant) -> Instant {
    let mut last = now;
    for power in (0..u64::BITS).rev() {
        let later = last.checked_add(Duration::from_secs(1 << power));
        last = later.unwrap_or(last);
    }
    last
}

/// Identifies a timer within its system. Ids are ordered like the timers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TimerId {
    pub at: Instant,
    pub number: u64,
}

impl Key for TimerId {
    type Rank = TimerId;

    fn rank(self) -> TimerId {
        self
    }
}

/// The effect of a timer.
pub enum TimerAction {
    Wake(Waker),
    Notify(Arc<dyn TimerTarget>),
}

/// An actor, which is told which of its timers has fired.
pub trait TimerTarget: Send + Sync {
    fn timer_fired(&self, timer: TimerId);
}

impl TimerAction {
    /// Fires the timer. A panic of a foreign waker does not reach the timer thread.
    pub fn fire(self, timer: TimerId) {
        catch_panic::catch(|| match self {
            TimerAction::Wake(waker) => waker.wake(),
            TimerAction::Notify(target) => target.timer_fired(timer),
        });
    }
}

/// The timers that are set. The queue has no clock: callers pass the time.
#[derive(Default)]
pub struct TimerQueue {
    timers: OrderedMap<TimerId, TimerAction>,
    made: u64,
}

impl TimerQueue {
    pub fn set(&mut self, at: Instant, action: TimerAction) -> TimerId {
        self.made += 1;
        let id = TimerId {
            at,
            number: self.made,
        };
        self.timers.insert(id, action);
        id
    }

    pub fn cancel(&mut self, id: TimerId) -> Option<TimerAction> {
        self.timers.remove(&id)
    }

    /// Takes the first timer that is due at `now`.
    pub fn due(&mut self, now: Instant) -> Option<(TimerId, TimerAction)> {
        let first = self.timers.first_key().filter(|id| id.at <= now)?;
        Some((first, self.timers.remove(&first)?))
    }

    /// Returns when the next timer is due. None if there is none, or it never fires.
    pub fn next(&self) -> Option<Instant> {
        let first = self.timers.first_key()?;
        first.at.checked_add(END).map(|_| first.at)
    }

    /// Takes all timers.
    pub fn clear(&mut self) -> Vec<(TimerId, TimerAction)> {
        self.timers.take_all()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timer_beyond_the_clock_is_never_next() {
        let now = Instant::now();
        let mut timers = TimerQueue::default();
        let action = || TimerAction::Wake(Waker::noop().clone());
        let id = timers.set(never(now), action());
        assert_eq!(timers.next(), None);
        assert!(never(now).checked_add(Duration::from_secs(1)).is_none());
        let hundred_years = now + Duration::from_secs(60 * 60 * 24 * 365 * 100);
        timers.set(hundred_years, action());
        assert_eq!(timers.next(), Some(hundred_years));
        assert!(timers.cancel(id).is_some());
    }

    #[test]
    fn timers_fire_in_order_of_time_then_of_setting() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let mut timers = TimerQueue::default();
        let action = || TimerAction::Wake(Waker::noop().clone());
        let late = timers.set(at(20), action());
        let first = timers.set(at(10), action());
        let second = timers.set(at(10), action());
        let gone = timers.set(at(5), action());
        assert!(timers.cancel(gone).is_some() && timers.cancel(gone).is_none());
        assert_eq!(timers.next(), Some(at(10)));
        assert!(timers.due(at(9)).is_none());
        let fired: Vec<_> = std::iter::from_fn(|| timers.due(at(30)))
            .map(|(id, _)| id)
            .collect();
        assert_eq!(fired, [first, second, late]);
        assert_eq!(timers.next(), None);
    }
}
