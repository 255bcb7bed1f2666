//! The clock of a current-thread runtime, which a test can pause.

use std::sync::OnceLock;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant, SystemTime};

use tokio::runtime::Handle;

use crate::tokio_context::within;

pub(super) struct PausableClock {
    runtime: Handle,
    /// The time by this clock and the real time at which the system has left the runtime.
    left_at: OnceLock<(Instant, Instant)>,
    /// The time by this clock and the wall-clock time at which the system has started.
    origin: (Instant, SystemTime),
    /// This clock was seen to differ from real time, so a test has paused it.
    was_paused: AtomicBool,
}

impl PausableClock {
    pub(super) fn new(runtime: Handle) -> PausableClock {
        PausableClock {
            origin: (now_in(&runtime), SystemTime::now()),
            was_paused: AtomicBool::new(false),
            runtime,
            left_at: OnceLock::new(),
        }
    }

    pub(super) fn now(&self) -> Instant {
        match self.left_at.get() {
            Some((then, real)) => *then + real.elapsed(),
            None => now_in(&self.runtime),
        }
    }

    /// Returns the time of day: the real one, unless a test has paused this clock.
    pub(super) fn time(&self) -> SystemTime {
        if !self.was_paused() {
            return SystemTime::now();
        }
        let (began, time) = self.origin;
        let elapsed = self.now().saturating_duration_since(began);
        time.checked_add(elapsed).unwrap_or(time)
    }

    /// Returns true if the clock is paused, or was. Until its first pause it reads the monotonic
    /// clock, so its time is between the real times before and after the reading.
    fn was_paused(&self) -> bool {
        if self.left_at.get().is_none() {
            let (before, now, after) = (Instant::now(), now_in(&self.runtime), Instant::now());
            let skew = now.duration_since(after).max(before.duration_since(now));
            // A small step of a faulty monotonic clock must not be taken for a pause.
            if skew > Duration::from_secs(1) || !skew.is_zero() && self.is_paused() {
                self.was_paused.store(true, Relaxed);
            }
        }
        self.was_paused.load(Relaxed)
    }

    /// Returns true if the clock stands still, and so jumps when the runtime has nothing to do.
    pub(super) fn is_paused(&self) -> bool {
        let (before, real) = (self.now(), Instant::now());
        while Instant::now() == real {
            std::hint::spin_loop();
        }
        self.now() == before
    }

    /// Lets the clock continue in real time, since the runtime will not advance it any more.
    pub(super) fn leave(&self) {
        // Afterwards the runtime cannot tell any more.
        self.was_paused();
        let _ = self.left_at.set((self.now(), Instant::now()));
    }
}

fn now_in(runtime: &Handle) -> Instant {
    within(runtime, || tokio::time::Instant::now().into_std()).unwrap_or_else(Instant::now)
}
