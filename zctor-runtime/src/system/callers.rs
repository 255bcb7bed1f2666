//! The callers that may have to be woken without a reply: those with a timeout, and those that are not actors of
//! the system, such as tokio's tasks.
//!
//! A killed actor that blocks its thread still owns the reply channels of its asks, so nothing would
//! wake their callers. The system therefore lists where such callers leave their wakers, and wakes
//! them all when it gives an actor up. A [`Listing`] belongs to a reply slot and is reused with it,
//! so that most asks do not touch the list.
//!
//! A listing's *alarm* is reused too. It is a timer that stays set after the reply, and wakes whichever caller
//! waits in the slot when it fires. If that caller still has time, it sets the alarm again. So a busy slot sets
//! about one timer per timeout period, and not one for each ask.

use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::sync::{Arc, Mutex, Weak};
use std::task::Waker;

use zctor_executor::Executor;
use zctor_executor::timer_queue::{TimerAction, TimerId, TimerTarget};

use crate::util::catch_panic;
use crate::util::lock::{SpinMutex, lock, spin_lock};
use crate::util::ordered_map::OrderedMap;
use crate::util::platform::Instant;

#[derive(Default)]
struct WakerCell(SpinMutex<Caller>);

#[derive(Default)]
struct Caller {
    waker: Option<Waker>,
    /// The time of the alarm, until it fires.
    alarm: Option<Instant>,
}

impl TimerTarget for WakerCell {
    fn timer_fired(&self, _: TimerId) {
        let caller = std::mem::take(&mut *spin_lock(&self.0));
        caller.waker.into_iter().for_each(Waker::wake);
    }
}

/// The list of one system.
#[derive(Default)]
#[allow(missing_debug_implementations)]
pub struct Callers {
    cells: Mutex<Cells>,
    were_woken: AtomicBool,
}

#[derive(Default)]
struct Cells {
    all: OrderedMap<u64, Arc<WakerCell>>,
    made: u64,
}

impl Callers {
    /// Wakes all callers that wait. Those that go on waiting leave their wakers again.
    pub(crate) fn wake_all(&self) {
        self.were_woken.store(true, Release);
        let wakers = lock(&self.cells)
            .all
            .pick(|it| spin_lock(&it.0).waker.take());
        catch_panic::wake_all(wakers);
    }

    /// Returns true if the system has ever given an actor up. Until then a caller need not read its actor's flags,
    /// which would take their cache line from the actor's core.
    #[inline]
    pub(crate) fn were_woken(&self) -> bool {
        self.were_woken.load(Acquire)
    }
}

/// The place for the waker of one caller. It is in the list of the system that it was last used with.
#[derive(Default)]
pub(crate) struct Listing {
    waker: Arc<WakerCell>,
    /// The address of that list, which `entry` keeps from being reused.
    list: AtomicUsize,
    entry: Mutex<Option<Box<Entry>>>,
}

struct Entry {
    list: Weak<Callers>,
    key: u64,
    alarm: Option<Alarm>,
}

/// Cancels its timer when it is dropped. It does not keep a system alive from a thread's cache.
struct Alarm {
    timer: TimerId,
    executor: Weak<dyn Executor>,
}

impl Drop for Alarm {
    fn drop(&mut self) {
        if let Some(executor) = self.executor.upgrade() {
            executor.cancel_timer(self.timer);
        }
    }
}

impl Drop for Entry {
    fn drop(&mut self) {
        if let Some(list) = self.list.upgrade() {
            lock(&list.cells).all.remove(&self.key);
        }
    }
}

impl Listing {
    /// Leaves a waker, and returns true, if `waits` holds. It is tested under the lock of the waker.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn register(
        &self,
        callers: &Arc<Callers>,
        waker: &Waker,
        waits: impl FnOnce() -> bool,
    ) -> bool {
        if self.list.load(Relaxed) != Arc::as_ptr(callers).addr() {
            self.move_to(callers);
        }
        // Cloned and dropped without the lock.
        let mut waker = Some(waker.clone());
        let mut cell = spin_lock(&self.waker.0);
        let waits = waits();
        if waits {
            std::mem::swap(&mut cell.waker, &mut waker);
        }
        drop(cell);
        waits
    }

    #[inline]
    pub(crate) fn take(&self) -> Option<Waker> {
        spin_lock(&self.waker.0).waker.take()
    }

    /// Returns true if the alarm wakes the caller at `deadline` or earlier.
    #[inline]
    pub(crate) fn has_alarm_by(&self, deadline: Instant) -> bool {
        spin_lock(&self.waker.0)
            .alarm
            .is_some_and(|at| at <= deadline)
    }

    /// Replaces the alarm. `executor` belongs to the system with which the caller has registered.
    #[cold]
    pub(crate) fn set_alarm(&self, at: Instant, executor: &Arc<dyn Executor>) {
        // Noted first, because the timer may fire immediately.
        spin_lock(&self.waker.0).alarm = Some(at);
        let id = executor.set_timer(at, TimerAction::Notify(Arc::clone(&self.waker) as _));
        let alarm = Alarm {
            timer: id,
            executor: Arc::downgrade(executor),
        };
        if let Some(entry) = &mut *lock(&self.entry) {
            entry.alarm = Some(alarm);
        }
    }

    #[cold]
    fn move_to(&self, callers: &Arc<Callers>) {
        let mut cells = lock(&callers.cells);
        cells.made += 1;
        let key = cells.made;
        cells.all.insert(key, Arc::clone(&self.waker));
        drop(cells);
        let list = Arc::downgrade(callers);
        *lock(&self.entry) = Some(Box::new(Entry {
            list,
            key,
            alarm: None,
        }));
        spin_lock(&self.waker.0).alarm = None;
        self.list.store(Arc::as_ptr(callers).addr(), Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn len(callers: &Callers) -> usize {
        lock(&callers.cells).all.len()
    }

    #[test]
    fn listing_is_in_one_list_until_it_is_dropped() {
        let (first, second) = (Arc::default(), Arc::default());
        let listing = Listing::default();
        for callers in [&first, &second, &first, &first] {
            assert!(listing.register(callers, Waker::noop(), || true));
        }
        assert_eq!((len(&first), len(&second)), (1, 0));
        second.wake_all();
        assert!(listing.take().is_some());
        listing.register(&first, Waker::noop(), || true);
        first.wake_all();
        assert!(listing.take().is_none());
        drop(listing);
        assert_eq!(len(&first), 0);
    }
}
