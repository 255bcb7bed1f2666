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
//! struct TicketsState(u64);
//!
//! #[handlers]
//! impl TicketsActor for TicketsState {
//!     fn draw(&mut self) -> u64 {
//!         self.0 += 1;
//!         self.0
//!     }
//! }
//!
//! // On each of the nodes a, b and c:
//! async fn run(cluster: &Cluster) -> zctor::Result<u64> {
//!     let config = Config::new(["a", "b", "c"], Storage::directory("data/tickets"));
//!     let replica = Tickets::replicate(cluster, "tickets", config, TicketsState(0)).await?;
//!     Ok(replica.handle().draw().await?)
//! }
//! ```
//!
//! | task | items | page of the [`guide`] |
//! |---|---|---|
//! | write and call an actor | [`replicate`], [`connect`], [`Snapshot`] | [replicated actors](guide::replication) |
//! | change members, back up | [`Config`], [`Replica`], [`Status`] | [operations](guide::replication_operations) |
//! | choose where the data is stored | [`Storage`] | [storage](guide::replication_operations#storage) |
//! | leases, singletons, unique names | [`coordination`] | [coordination](guide::coordination) |
//!
//! The feature `test` adds storage on the disks of `zctor::sim`.

#![forbid(unsafe_code)]
#![cfg_attr(strict_docs, doc(test(attr(deny(warnings), allow(dead_code)))))]
#![cfg_attr(docsrs, feature(doc_cfg))]
#![warn(missing_docs)]

// Generated code names the crate, also inside it.
extern crate self as zctor_raft;

mod client;
pub mod coordination;
#[cfg(any(doc, doctest))]
pub mod guide;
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
#[doc(hidden)]
pub use typed::StateOf as __StateOf;
pub use typed::{Replicated, Snapshot, connect, replicate, replicate_checked};
#[doc(hidden)]
pub use zctor_cluster as __cluster;
