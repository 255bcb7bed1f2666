//! The ticker counts the ticks of the driver thread, which bound the turn of an actor in time.
//!
//! An actor with a backlog compares the count with its value at the start of the poll, and yields
//! when it has changed. That costs a load for each message, where a clock would cost a call.
//!
//! The driver thread ticks only while that is useful, because each tick wakes a thread. A thread
//! that depends on the next tick therefore calls [`Ticker::want_ticks`].
//!
//! A browser has no driver thread. Its ticker never ticks, and a poll expires with the slice of the event loop.

use std::cell::Cell;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::sync::atomic::{AtomicBool, AtomicU32};

use crossbeam_utils::CachePadded;
use crossbeam_utils::sync::Unparker;

use crate::util::platform::IN_BROWSER;

/// The lowest bit of a reading: the driver thread ticks, or was woken to do so.
const TICKING: u32 = 1;
/// The other bits count the ticks.
const ONE_TICK: u32 = 2;

/// The number of times that the driver thread of any system has checked its threads, which wraps.
static CHECKS: CachePadded<AtomicU32> = CachePadded::new(AtomicU32::new(0));

/// A moment at which a driver thread was ticking. A reading of the clock costs as much as a seventh of an ask, and this
/// tells with one load that hardly any time has passed.
#[derive(Debug, Clone, Copy)]
pub struct Mark(u32);

impl Mark {
    /// Returns true if less than a tick has passed, unless the driver thread is late.
    #[inline]
    pub fn is_recent(self) -> bool {
        CHECKS.load(Relaxed) == self.0
    }
}

/// Ends all marks. A driver thread calls it after each check, in which it may have stopped its ticks.
pub(crate) fn end_marks() {
    CHECKS.fetch_add(1, SeqCst);
}

thread_local! {
    /// The reading at the start of the current poll, always with `TICKING`.
    static POLL_BEGAN: Cell<u32> = const { Cell::new(TICKING) };
}

/// Lets the current poll look expired, so that its actor considers a yield before its next message.
pub fn expire_poll() {
    POLL_BEGAN.set(POLL_BEGAN.get().wrapping_sub(ONE_TICK));
}

pub struct Ticker {
    reading: CachePadded<AtomicU32>,
    /// The driver thread sleeps without a timeout, or is about to.
    asleep: AtomicBool,
    /// None in a simulation, which has no driver thread.
    driver: Option<Unparker>,
}

impl Ticker {
    /// Returns a ticker that `driver` advances. Without one, no turn ever expires.
    pub(crate) fn new(driver: Option<Unparker>) -> Ticker {
        Ticker {
            reading: CachePadded::new(AtomicU32::new(TICKING)),
            asleep: AtomicBool::new(false),
            driver,
        }
    }

    /// Returns the number of ticks so far, which wraps.
    #[inline]
    pub(crate) fn count(&self) -> u32 {
        self.reading.load(Relaxed) / ONE_TICK
    }

    #[inline]
    pub(crate) fn is_ticking(&self) -> bool {
        self.reading.load(Relaxed) & TICKING != 0
    }

    /// Returns a mark of this moment, if a driver thread ticks. That thread then ends the mark within a tick.
    #[inline]
    pub fn mark(&self) -> Option<Mark> {
        let checks = CHECKS.load(SeqCst);
        (self.is_ticking() && self.driver.is_some()).then_some(Mark(checks))
    }

    /// Records that this thread begins to poll an actor.
    #[inline]
    pub fn begin_poll(&self) {
        POLL_BEGAN.set(self.reading.load(Relaxed) | TICKING);
    }

    /// Returns true if the driver thread ticks, and has not ticked during the current poll.
    #[inline]
    pub fn poll_is_in_time(&self) -> bool {
        self.reading.load(Relaxed) == POLL_BEGAN.get()
    }

    /// Returns true if the driver thread has ticked during the current poll.
    pub fn poll_has_expired(&self) -> bool {
        #[cfg(all(target_family = "wasm", target_os = "unknown"))]
        if crate::browser::slice_has_expired() {
            return true;
        }
        self.reading.load(Relaxed) | TICKING != POLL_BEGAN.get()
    }

    /// Makes the driver thread tick for as long as a thread runs tasks.
    #[inline]
    pub fn want_ticks(&self) {
        if !self.is_ticking() && !IN_BROWSER {
            self.start();
        }
    }

    #[cold]
    fn start(&self) {
        if self.reading.fetch_or(TICKING, SeqCst) & TICKING == 0 {
            self.wake_driver();
        }
    }

    /// Ends the driver thread's sleep without a timeout, since a task may now block a thread.
    #[inline]
    pub(crate) fn notice_task(&self) {
        if self.asleep.load(Relaxed) && self.asleep.swap(false, SeqCst) {
            self.wake_driver();
        }
    }

    pub(crate) fn wake_driver(&self) {
        if let Some(driver) = &self.driver {
            driver.unpark();
        }
    }

    /// Counts a tick. Only the driver thread calls this and the functions below.
    pub(crate) fn tick(&self) {
        self.reading.fetch_add(ONE_TICK, Relaxed);
    }

    pub(crate) fn set_ticking(&self, ticking: bool) {
        match ticking {
            true => self.reading.fetch_or(TICKING, SeqCst),
            false => self.reading.fetch_and(!TICKING, SeqCst),
        };
    }

    /// Sets whether the next task has to wake the driver thread.
    pub(crate) fn set_asleep(&self, asleep: bool) {
        self.asleep.store(asleep, SeqCst);
    }

    pub(crate) fn is_asleep(&self) -> bool {
        self.asleep.load(SeqCst)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn poll_expires_by_a_tick_and_not_by_a_request() {
        let ticker = Ticker::new(None);
        ticker.set_ticking(false);
        ticker.begin_poll();
        assert!(!ticker.poll_is_in_time() && !ticker.poll_has_expired());
        ticker.want_ticks();
        assert!(ticker.poll_is_in_time());
        ticker.tick();
        assert!(!ticker.poll_is_in_time() && ticker.poll_has_expired());
        ticker.begin_poll();
        assert!(ticker.poll_is_in_time());
    }
}
