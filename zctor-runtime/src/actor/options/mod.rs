//! The parts of actors with batches or arenas.

pub(crate) mod batching;
