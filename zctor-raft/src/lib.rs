//! Replicated actors: `#[actor(replicated)]` on the nodes of a cluster.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

// Generated code names the crate, also inside it.
extern crate self as zctor_raft;

mod client;
pub mod coordination;
mod machine;
mod network;
mod replica;
mod runtime;
mod storage;
mod typed;
mod types;

pub use storage::{Storage, StorageError};

pub use replica::{Config, Pending, Replica, ReplicaError, Role, Status};

pub use machine::{Changes, Halt, HaltKind};
pub use typed::{Replicated, Snapshot, connect, replicate, replicate_checked};
#[doc(hidden)]
pub use zctor_cluster as __cluster;

/// The programs in the manual for operators, as doc tests.
#[cfg(doctest)]
#[doc = include_str!("../../docs/replication-operations.md")]
struct OperationsManual;
