//! The time of a system in nanoseconds since its start, as meters store it.

use std::sync::Arc;

use zctor_executor::Executor;
use zctor_executor::coarse_clock::{CoarseClock, nanos};
use zctor_executor::util::platform::Instant;

#[derive(Clone)]
pub(crate) struct MeterClock {
    executor: Arc<dyn Executor>,
    began: Instant,
    pub(super) coarse: Arc<CoarseClock>,
}

impl MeterClock {
    pub(crate) fn new(executor: &Arc<dyn Executor>, began: Instant) -> MeterClock {
        let stopped = || Arc::new(CoarseClock::new(began));
        MeterClock {
            coarse: executor.coarse_clock().unwrap_or_else(stopped),
            executor: Arc::clone(executor),
            began,
        }
    }

    pub(super) fn now(&self) -> u64 {
        self.since_start(self.executor.now())
    }

    /// Estimates when a reading of the coarse clock was taken.
    pub(super) fn time_of(&self, reading: u64) -> u64 {
        let time = self.coarse.time_of(reading);
        time.map_or_else(|| self.now(), |time| self.since_start(time))
    }

    fn since_start(&self, time: Instant) -> u64 {
        nanos(time.saturating_duration_since(self.began))
    }
}
