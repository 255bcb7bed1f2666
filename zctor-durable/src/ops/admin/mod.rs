//! Looks at a store and repairs it, for the Rust API, the inspector and the program `zctor-durable`.
//!
//! `key.rs` and `causes.rs` only read, so they need no running node. `actions.rs` takes each change of a waiting
//! message to the key's owner, where `repair/` makes it. Any node may change a dead letter, or withdraw a job.
//! `failing.rs` lists and retries the jobs that wait for another attempt.

pub(crate) mod actions;
pub(crate) mod causes;
pub(crate) mod failing;
pub(crate) mod inspector;
pub(crate) mod key;
pub(crate) mod letters;
#[cfg(feature = "postgres")]
pub(crate) mod offline;
pub(crate) mod own_handler;
mod pattern;
mod purge;
pub(crate) mod repair;
pub(crate) mod report;
pub(crate) mod withdrawal;
