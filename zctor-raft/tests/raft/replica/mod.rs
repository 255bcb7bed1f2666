//! Replicas as operators see them: starts, stops, members, snapshots and backups.

mod availability;
mod backups;
mod bad_input;
mod failures;
mod founding;
mod health;
mod latency;
mod load;
mod membership;
#[cfg(target_os = "linux")]
mod memory;
mod rescue;
mod restarts;
mod shutdown;
mod snapshots;
mod threads;
mod world;
