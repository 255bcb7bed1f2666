//! What only actors with batches or arenas need.

#[cfg(feature = "arena")]
pub(crate) mod arena;
pub(crate) mod batching;
