//! Replicated actors: `#[actor(replicated)]` on the nodes of a cluster.
//!
//! The actor's messages become commands in a Raft log. Each replica applies the commands in the
//! same order, so the state survives the loss of a minority of the nodes. A command is applied at
//! most once, and exactly once if its caller got the reply.
//!
//! ```
//! use zctor::prelude::*;
//! use zctor_cluster::Cluster;
//! use zctor_raft::{Config, Storage};
//!
//! #[actor(replicated)]
//! enum Tickets {
//!     #[reply(u64)]
//!     Draw,
//! }
//!
//! #[derive(serde::Serialize, serde::Deserialize)]
//! struct Roll(u64);
//!
//! #[handlers]
//! impl TicketsActor for Roll {
//!     fn draw(&mut self) -> u64 {
//!         self.0 += 1;
//!         self.0
//!     }
//! }
//!
//! // On each of the nodes a, b and c:
//! async fn run(cluster: &Cluster) -> zctor::Result<u64> {
//!     let config = Config::new(["a", "b", "c"], Storage::directory("data/tickets"));
//!     let replica = Tickets::replicate(cluster, "tickets", config, Roll(0)).await?;
//!     Ok(replica.handle().draw().await?)
//! }
//! ```
//!
//! | task | items | manual, in zctor's `docs/` |
//! |---|---|---|
//! | write and call an actor | [`replicate`], [`connect`], [`Snapshot`] | `replication.md` |
//! | change members, back up | [`Config`], [`Replica`], [`Status`] | `replication-operations.md` |
//! | choose where the data is stored | [`Storage`] | `replication-storage.md` |
//! | leases, singletons, unique names | [`coordination`] | `coordination.md` |
//!
//! The feature `test` adds storage on the disks of `zctor::sim`.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

// Generated code names the crate, also inside it.
extern crate self as zctor_raft;

mod client;
pub mod coordination;
mod health;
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
