//! One member of a group: openraft with its storage, network and state machine.
//!
//! Begin with `lifecycle`, the task that opens, runs and closes a `Member`. `group` decides to
//! which group it belongs, `seed` gives it its first state, `endpoint` answers requests,
//! `heartbeats` limits those during a sync, `state` applies entries, `snapshots` cuts the log, and
//! `membership` changes the members. The other files are the public types.

mod config;
mod endpoint;
mod error;
mod group;
mod handle;
mod heartbeats;
mod lifecycle;
mod member;
mod membership;
mod pending;
mod seed;
mod snapshots;
mod state;
mod status;
#[cfg(test)]
mod storage_suite;
#[cfg(test)]
mod tests;

pub use config::Config;
pub use error::ReplicaError;
pub use handle::Replica;
pub(crate) use handle::start;
pub use pending::Pending;
pub use status::{Role, Status};
