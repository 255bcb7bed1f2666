//! The parts of actors with batches or arenas.

#[cfg(feature = "arena")]
pub(crate) mod arena;
pub(crate) mod batching;
