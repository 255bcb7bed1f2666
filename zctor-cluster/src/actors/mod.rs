//! Actors across nodes.

pub(crate) mod handles;
