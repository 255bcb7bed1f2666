//! The clock of a test, which stands still until it is moved, and the timers of the systems that
//! use it.

use std::fmt;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::{Acquire, Release};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use crate::coarse_clock::nanos;
use crate::threads::test_clock::quiescence::{Activity, Quiescence};
use crate::timer_queue::{TimerAction, TimerId, TimerQueue};
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;
use crate::util::platform::Instant;
use crate::virtual_time;

/// How long, in real time, the clock waits until all systems are idle.
pub const SETTLE_LIMIT: Duration = Duration::from_secs(10);

/// The latest time that the clock is moved to: some 584 years.
pub const FURTHEST: Duration = Duration::from_nanos(u64::MAX);

pub struct ManualClock {
    began: Instant,
    /// Nanoseconds since then. Written under the lock of the timers.
    elapsed: AtomicU64,
    timers: Mutex<Timers>,
    systems: Arc<Quiescence>,
    /// Locked while a thread moves the clock.
    moving: Mutex<()>,
}

/// The timers of each system.
#[derive(Default)]
struct Timers(OrderedMap<u64, TimerQueue>);

impl Timers {
    /// Returns when the first timer is due, and its system.
    fn first(&self) -> Option<(Instant, u64)> {
        let systems = self.0.iter();
        let firsts = systems.filter_map(|(system, timers)| Some((timers.next()?, system)));
        firsts.min()
    }

    fn take_due(&mut self, now: Instant) -> Option<(TimerId, TimerAction)> {
        let (_, system) = self.first()?;
        self.0.get_mut(&system)?.due(now)
    }
}

impl ManualClock {
    pub fn starting_now() -> ManualClock {
        ManualClock {
            began: Instant::now(),
            elapsed: AtomicU64::new(0),
            timers: Mutex::default(),
            systems: Arc::default(),
            moving: Mutex::default(),
        }
    }

    pub(crate) fn join(self: &Arc<ManualClock>, blocked_after: Duration) -> SystemClock {
        let activity = self.systems.join(blocked_after);
        lock(&self.timers)
            .0
            .insert(activity.system, TimerQueue::default());
        SystemClock {
            clock: Arc::clone(self),
            activity,
        }
    }

    #[inline]
    pub fn now(&self) -> Instant {
        self.began + self.elapsed()
    }

    #[inline]
    pub fn elapsed(&self) -> Duration {
        Duration::from_nanos(self.elapsed.load(Acquire))
    }

    /// Returns when the next timer is due.
    pub fn next(&self) -> Option<Instant> {
        let (at, _) = lock(&self.timers).first()?;
        Some(at)
    }

    pub fn is_idle(&self) -> bool {
        self.systems.is_idle()
    }

    /// Waits until all systems are idle. The error names what still runs.
    pub fn settle(&self) -> Result<(), String> {
        self.systems.settle(SETTLE_LIMIT)
    }

    /// Moves the clock from timer to timer, and waits until all systems are idle before each move.
    pub fn advance(&self, by: Duration) -> Result<(), String> {
        let _moving = lock(&self.moving);
        let until = self.elapsed().saturating_add(by).min(FURTHEST);
        while self.fire_next(Some(until))? {}
        Ok(())
    }

    /// Moves the clock to the next timer. Returns how far that was, or None if there is none.
    pub fn advance_to_next(&self) -> Result<Option<Duration>, String> {
        let _moving = lock(&self.moving);
        let before = self.elapsed();
        if !self.fire_next(None)? {
            return Ok(None);
        }
        self.settle()?;
        Ok(Some(self.elapsed().saturating_sub(before)))
    }

    /// Moves the clock to the next timer, and fires all that are due then. Without one it moves the
    /// clock to `until`, and returns false.
    fn fire_next(&self, until: Option<Duration>) -> Result<bool, String> {
        self.settle()?;
        let mut timers = lock(&self.timers);
        let in_reach = |at| until.is_none_or(|until| at <= self.began + until);
        let Some((at, _)) = timers.first().filter(|&(at, _)| in_reach(at)) else {
            // Under the lock, so that no timer is set to a time that is skipped.
            self.set_elapsed(until.unwrap_or_default());
            return Ok(false);
        };
        self.set_elapsed(at.saturating_duration_since(self.began));
        let mut due = timers.take_due(at);
        drop(timers);
        while let Some((id, action)) = due {
            action.fire(id);
            due = lock(&self.timers).take_due(at);
        }
        Ok(true)
    }

    /// Sets the time, which never runs backwards.
    fn set_elapsed(&self, elapsed: Duration) {
        self.elapsed.fetch_max(nanos(elapsed), Release);
    }
}

impl fmt::Debug for ManualClock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ManualClock")
            .field("elapsed", &self.elapsed())
            .finish_non_exhaustive()
    }
}

/// The clock as one of its systems uses it.
#[derive(Clone)]
pub(crate) struct SystemClock {
    clock: Arc<ManualClock>,
    pub(crate) activity: Activity,
}

impl SystemClock {
    pub(crate) fn now(&self) -> Instant {
        self.clock.now()
    }

    pub(crate) fn time(&self) -> SystemTime {
        virtual_time(self.clock.elapsed())
    }

    /// Sets a timer. If it is due already, or the system has left, the action is returned for the
    /// caller to fire.
    pub(crate) fn set_timer(
        &self,
        at: Instant,
        action: TimerAction,
    ) -> (TimerId, Option<TimerAction>) {
        let mut all = lock(&self.clock.timers);
        let mut none = TimerQueue::default();
        let joined = all.0.get_mut(&self.activity.system);
        let has_left = joined.is_none();
        let timers = joined.unwrap_or(&mut none);
        let id = timers.set(at, action);
        let due = has_left || at <= self.now();
        (id, due.then(|| timers.cancel(id)).flatten())
    }

    pub(crate) fn cancel_timer(&self, id: TimerId) -> Option<TimerAction> {
        let mut all = lock(&self.clock.timers);
        all.0.get_mut(&self.activity.system)?.cancel(id)
    }

    /// Removes a system that ends. Its timers are returned for the caller to fire.
    pub(crate) fn leave(&self) -> Vec<(TimerId, TimerAction)> {
        self.activity.leave();
        let timers = lock(&self.clock.timers).0.remove(&self.activity.system);
        timers.map_or_else(Vec::new, |mut timers| timers.clear())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::timer_queue::TimerTarget;

    struct Fired(Mutex<Vec<(u64, Duration)>>, Arc<ManualClock>);

    impl TimerTarget for Fired {
        fn timer_fired(&self, timer: TimerId) {
            lock(&self.0).push((timer.number, self.1.elapsed()));
        }
    }

    #[test]
    fn timers_of_all_systems_fire_in_one_order_each_at_its_time() {
        let clock = Arc::new(ManualClock::starting_now());
        let fired = Arc::new(Fired(Mutex::default(), Arc::clone(&clock)));
        let (one, two) = (clock.join(Duration::MAX), clock.join(Duration::MAX));
        let at = |seconds| clock.now() + Duration::from_secs(seconds);
        let action = || TimerAction::Notify(Arc::clone(&fired) as Arc<dyn TimerTarget>);
        assert!(one.set_timer(at(0), action()).1.is_some(), "due");
        let (cancelled, _) = one.set_timer(at(1), action());
        assert!(two.set_timer(at(9), action()).1.is_none());
        assert!(one.set_timer(at(5), action()).1.is_none());
        assert!(two.set_timer(at(3), action()).1.is_none());
        assert!(one.cancel_timer(cancelled).is_some());
        assert_eq!(clock.next(), Some(at(3)));
        assert_eq!(clock.advance(Duration::from_secs(6)), Ok(()));
        let seconds = Duration::from_secs;
        assert_eq!(*lock(&fired.0), [(2, seconds(3)), (3, seconds(5))]);
        assert_eq!(clock.elapsed(), seconds(6));
        assert_eq!(clock.advance_to_next(), Ok(Some(seconds(3))));
        assert_eq!(clock.advance_to_next(), Ok(None));
        assert_eq!(clock.elapsed(), seconds(9));
        assert_eq!(clock.advance(Duration::MAX), Ok(()));
        assert_eq!(clock.elapsed(), FURTHEST);
        one.leave();
        assert!(one.set_timer(at(0), action()).1.is_some(), "it has left");
    }
}
