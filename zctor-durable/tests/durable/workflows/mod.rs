//! Stored asks, workers, and timers at a time.

mod asks;
mod cancelling;
mod direct;
mod failing;
mod faults;
mod format;
mod gone;
mod interruptions;
mod jobs;
mod nodes;
pub mod planner;
mod queue;
mod repairs;
mod times;
#[cfg(feature = "tracing")]
mod traces;
mod unreadable;
mod updates;
pub mod workshop;
