//! The code that is generic over a user's protocol and state.
//!
//! `start.rs` has the functions that generated code calls. `handlers.rs` makes a `machine` of a
//! state, which is saved by the trait of `snapshot.rs`.

mod handlers;
mod snapshot;
mod spool;
mod start;

pub use snapshot::Snapshot;
pub use start::{Replicated, StateOf, connect, replicate, replicate_checked};
