//! The tasks between the actors and the database.
//!
//! Actors queue their transactions and go on. `writer.rs` commits all that has gathered as one
//! batch, and between two batches lets `courier.rs` deliver stored tells and timers. `reader.rs`
//! loads states and receipts beside them.

pub(crate) mod call;
pub(crate) mod clock;
pub(crate) mod commit;
pub(crate) mod courier;
pub(crate) mod health;
pub(crate) mod ids;
pub(crate) mod lanes;
pub(crate) mod queue;
pub(crate) mod reader;
pub(crate) mod shared;
pub(crate) mod start;
pub(crate) mod survey;
pub(crate) mod tenure;
pub(crate) mod transaction;
mod writer;
