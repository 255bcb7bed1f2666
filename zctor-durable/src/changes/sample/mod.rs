//! The sample at each start: checks that some stored keys, states and rows of views fit this program.
//!
//! `keys.rs` chooses the keys, and `record.rs` decides about one of them, with `digest.rs` for its rows.
//! `task.rs` decides when that is safe, and rules out races. `findings.rs` keeps and words the results.
//! `strict.rs` replaces the task if a mismatch must refuse the start.

mod digest;
pub(crate) mod findings;
pub(super) mod keys;
pub(crate) mod record;
pub(crate) mod strict;
pub(crate) mod task;
