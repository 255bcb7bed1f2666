//! The tasks between the actors and the database.
//!
//! Actors queue their transactions and go on. `writer.rs` commits all that has gathered as one
//! batch, and announces its tells and timers to `dispatch/`, which delivers them. `reader.rs` loads
//! states and receipts beside them.

mod backlog;
pub(crate) mod call;
pub(crate) mod clock;
pub(crate) mod commit;
pub(crate) mod dispatch;
pub(crate) mod filling;
pub(crate) mod health;
pub(crate) mod ids;
pub(crate) mod queue;
pub(crate) mod reader;
mod retries;
pub(crate) mod shared;
pub(crate) mod start;
pub(crate) mod survey;
mod tables;
pub(crate) mod tenure;
pub(crate) mod transaction;
pub(crate) mod workers;
mod writer;
