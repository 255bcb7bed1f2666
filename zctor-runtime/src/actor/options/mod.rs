//! The parts of actors with batches.

pub(crate) mod batching;
