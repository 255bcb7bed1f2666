//! The state of one node: its clock and disk, and the tasks and timers of its process.

use std::sync::{Arc, Weak};
use std::time::Duration;

use zctor_executor::task::Runnable;
use zctor_executor::timer_queue::TimerQueue;
use zctor_executor::util::platform::Instant;
use zctor_runtime::internals::{ReaderId, SystemInner};

use crate::sim::models::clock::Clock;
use crate::sim::models::disk::DiskState;

/// Identifies one start of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ProcessId {
    pub(crate) node: usize,
    pub(crate) start: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Status {
    Running,
    Frozen,
    /// Its tasks are being dropped.
    Ending,
    Ended,
}

impl Status {
    pub(crate) fn is_alive(self) -> bool {
        matches!(self, Status::Running | Status::Frozen)
    }
}

pub(crate) struct Machine {
    pub(crate) name: Arc<str>,
    pub(crate) starts: u64,
    pub(crate) status: Status,
    pub(crate) clock: Clock,
    pub(crate) disk: DiskState,
    pub(crate) random: fastrand::Rng,
    /// The instants in it are those of the node's clock.
    pub(crate) timers: TimerQueue,
    /// Tasks that were woken while the process is frozen or ending.
    pub(crate) parked: Vec<Runnable>,
    pub(crate) system: Weak<SystemInner>,
    /// Reads the events of the system for the trace.
    pub(crate) reader: Option<ReaderId>,
}

impl Machine {
    pub(crate) fn new(name: Arc<str>, mut random: fastrand::Rng) -> Machine {
        Machine {
            name,
            starts: 0,
            status: Status::Ended,
            clock: Clock::new(Duration::from_secs(random.u64(..24 * 3600))),
            disk: DiskState::new(random.fork()),
            random,
            timers: TimerQueue::default(),
            parked: Vec::new(),
            system: Weak::new(),
            reader: None,
        }
    }

    /// Returns the time of the simulation at which its next timer fires.
    pub(crate) fn next_due(&self, epoch: Instant) -> Option<Duration> {
        let at = self
            .timers
            .next()
            .filter(|_| self.status == Status::Running)?;
        Some(self.clock.reaches(at.saturating_duration_since(epoch)))
    }
}
