//! The small types that all other modules use: errors, IDs, times and backoff.

pub(crate) mod backoff;
pub(crate) mod error;
pub(crate) mod ids;
pub(crate) mod percent;
pub(crate) mod time;
