//! Workflows: stored asks and jobs, whose outcomes come back as messages.
//!
//! `ask.rs` makes a request, `worker/` runs jobs, and `outcome.rs` is the result that the asker gets. A request
//! and its answer are stored messages, so `actor/` and `delivery/` carry them like tells. `format/body.rs`
//! describes the three commits of a request. `enqueue.rs` stores a job or a tell from outside of a handler.

pub(crate) mod ask;
pub(crate) mod enqueue;
pub(crate) mod outcome;
pub(crate) mod worker;
