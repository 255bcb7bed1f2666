//! The settings and limits of a simulation.

use std::time::Duration;

use crate::sim::faults::Faults;
use crate::sim::replay::Replay;
use crate::sim::schedule::Schedule;

/// The settings of a simulation.
#[derive(Debug, Clone, Default)]
pub(crate) struct Setup {
    pub(crate) seed: u64,
    pub(crate) schedule: Schedule,
    pub(crate) faults: Faults,
    /// Replaces the schedule and the faults.
    pub(crate) replay: Option<Replay>,
    /// Records the decisions, so that the run can be replayed.
    pub(crate) records: bool,
    pub(crate) traces: bool,
    pub(crate) limits: Limits,
    /// Writes nothing to stderr.
    pub(crate) quiet: bool,
}

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Limits {
    pub(crate) time: Option<Duration>,
    pub(crate) steps: Option<u64>,
}
