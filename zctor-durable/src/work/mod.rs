//! Stored work that waits for its turn: tells and timers (`delivery/`), and jobs (`jobs/`).
//!
//! `intake/` takes such work from outside of handlers. `backlog/` counts it, and `poison/` isolates the work that
//! ends the process.

pub(crate) mod backlog;
pub(crate) mod delivery;
pub(crate) mod intake;
pub(crate) mod jobs;
pub(crate) mod poison;
