//! Memory, threads and allocations: none is left behind, and none is used twice.

#[path = "../support/mod.rs"]
mod support;

mod actor_pools;
#[cfg(feature = "arena")]
mod arena_allocations;
#[cfg(feature = "arena")]
mod arenas;
mod bursts;
mod child_handles;
mod guarded_asks;
mod heap;
mod large_supervisors;
mod links_and_monitors;
mod object_pools;
mod pooled_buffers;
mod snapshots;
mod systems;
mod tells;
mod worker_budgets;
