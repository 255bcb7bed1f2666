//! Replicas as operators see them: starts, stops, members, snapshots and backups.

mod bad_input;
mod failures;
mod latency;
mod membership;
mod snapshots;
mod threads;
mod world;
