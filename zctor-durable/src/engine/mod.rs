//! The tasks between the actors and the database.
//!
//! Actors queue their transactions and go on. `writer.rs` commits all that has gathered as one
//! batch, and announces its tells and timers to `dispatch/`, which delivers them. `reader.rs` loads
//! states and receipts beside them. `health/` reports how all of that fares, and `repair/` makes an
//! operator's changes.

mod backlog;
pub(crate) mod call;
pub(crate) mod clock;
pub(crate) mod commit;
pub(crate) mod dispatch;
pub(crate) mod filling;
pub(crate) mod health;
pub(crate) mod holds;
pub(crate) mod ids;
pub(crate) mod paging;
pub(crate) mod queue;
pub(crate) mod reader;
pub(crate) mod repair;
pub(crate) mod shared;
pub(crate) mod start;
pub(crate) mod survey;
mod tables;
pub(crate) mod tenure;
#[cfg_attr(not(feature = "tracing"), path = "no_traces.rs")]
pub(crate) mod traces;
pub(crate) mod transaction;
mod writer;
