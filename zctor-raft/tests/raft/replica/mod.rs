//! Replicas as operators see them: starts, stops, members, snapshots and backups.

mod backups;
mod bad_input;
mod failures;
mod founding;
mod latency;
mod membership;
mod snapshots;
mod threads;
mod world;
