//! Asks that are repeated when they fail.

pub(crate) mod ask;
mod delay;
pub(crate) mod policy;
