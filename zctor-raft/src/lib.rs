//! Replicated actors: `#[actor(replicated)]` on the nodes of a cluster.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

mod network;
mod replica;
mod runtime;
mod storage;
mod types;

pub use storage::{Storage, StorageError};

pub use replica::{Config, Pending, Replica, ReplicaError, Role, Status};
