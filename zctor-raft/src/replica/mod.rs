//! One member of a group: openraft with its storage, network and state machine.
//!
//! Begin with `lifecycle`, which opens, runs and closes a `Member`, in the task of `restarts`. `group` decides to
//! which group it belongs, `seed` gives it its first state, `endpoint` answers requests,
//! `heartbeats` limits those during a sync, `state` applies entries, `snapshots` takes and receives
//! snapshots, and `membership` changes the members. Four tasks keep a sick member from stopping the
//! others: `contact`, `handover`, `log_cuts` and `upgrades`. `rescue` backs up a log without a
//! majority. `lag` notes in `progress` who stays behind, and `health` reports to zctor-health.
//! The other files are the public types.

mod config;
mod contact;
mod endpoint;
mod error;
mod group;
mod handle;
mod handover;
mod health;
mod heartbeats;
mod lag;
mod lifecycle;
mod log_cuts;
mod member;
mod membership;
mod pending;
mod progress;
mod rescue;
mod restarts;
mod seed;
mod snapshots;
mod state;
mod status;
#[cfg(test)]
mod storage_suite;
#[cfg(test)]
mod tests;
mod upgrades;
mod versions;

pub use config::Config;
pub use error::ReplicaError;
pub use handle::Replica;
pub(crate) use handle::start;
pub use pending::Pending;
pub use status::{Role, Status};
