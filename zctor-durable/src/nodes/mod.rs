//! The nodes of a store that many processes share.
//!
//! The database decides who owns a shard: see `backend/roster.rs`. Each node has a *shard manager*, a task
//! that keeps its fence moving, reads the roster, and commits the changes of `decisions.rs`, whose
//! rules are the pure functions of `liveness.rs` and `balance.rs`. `router.rs` takes each call to the
//! owner of its key, on another node through that node's `gateway.rs`. Begin with `shard_manager.rs`.
//! `versions.rs` keeps a shard away from nodes that cannot read its states.
//! `network.rs` has the clusters that carry the calls, and `trust.rs` decides who may connect.
//!
//! Three more tasks find a node that should not serve. `partitions.rs` finds one that is cut off from the
//! `majority.rs`, `solitude.rs` one that reaches no owner, and `lookout.rs` one that is alone in an `outage.rs`, or
//! uses one of the `copies.rs`.

pub(crate) mod addresses;
mod balance;
mod copies;
mod coverage;
mod decisions;
mod directory;
mod gateway;
mod health;
mod jobs;
mod keyless;
mod links;
mod liveness;
mod load;
mod lookout;
pub(crate) mod loopback;
mod majority;
mod moves;
pub(crate) mod network;
mod node;
mod notices;
mod outage;
mod pace;
mod partitions;
mod peers;
mod repairs;
mod retries;
mod router;
mod shard_manager;
mod shards;
mod solitude;
pub(crate) mod start;
mod status;
mod trust;
mod unreached;
mod versions;
mod wire;
