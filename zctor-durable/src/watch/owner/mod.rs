//! The owner's side of watches. `table.rs` decides, and `publisher.rs` is its task.

pub(crate) mod changes;
pub(crate) mod publisher;
pub(crate) mod run;
pub(crate) mod screening;
mod sessions;
mod table;
mod turns;
