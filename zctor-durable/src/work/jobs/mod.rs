//! The queue of each worker: which job this node takes next, and its claim on that job.
//!
//! A node reads a *window* of waiting jobs ahead (`search.rs`, `window.rs`), and claims from it only for free slots
//! (`slots.rs`, `state.rs`). Claims are conditional writes of the group commit (`backend/jobs/`). Most need no commit of their own:
//! the sender's commit claims a job for which a slot is free (`shared.rs`), and the commit of a result claims the next
//! job (`claim.rs`). A claim lasts as long as its node's fence, so one that outlives it shows a crash (`suspects.rs`).
//! If the asker is on this node, its next transaction is that commit of the result (`handoff.rs`).
//! A job that waits beyond its deadline gives up without a claim (`expiry.rs`).
//!
//! A worker has shards like any enum, but they are only a preference, which keeps busy nodes from competing for the
//! same jobs.
//!
//! Begin with `worker.rs`.

pub(crate) mod claim;
mod cursor;
pub(crate) mod expiry;
pub(crate) mod handoff;
pub(crate) mod hosts;
mod leftovers;
mod review;
mod search;
pub(crate) mod shared;
pub(crate) mod slots;
mod state;
mod suspects;
pub(crate) mod task;
mod timers;
mod window;
mod worker;
