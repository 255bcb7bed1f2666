//! An actor as tools see it: its events, metrics, traces and state, and in a simulation each message.

pub(crate) mod events;
mod failures;
pub(crate) mod inspection;
pub(crate) mod metrics;
pub(crate) mod traces;
