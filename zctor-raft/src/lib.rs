//! Replicated actors: `#[actor(replicated)]` on the nodes of a cluster.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

mod runtime;
mod storage;
mod types;

pub use storage::{Storage, StorageError};
