//! Finds out whether a release fits the data of other releases.
//!
//! `shapes/` does so in a test, `check/` on a real store before a rollout, and `sample/` at each start.
//! `identity.rs` refuses a start that would not find its states at all.

pub(crate) mod check;
pub(crate) mod identity;
pub(crate) mod sample;
#[cfg(feature = "test")]
pub(crate) mod shapes;
