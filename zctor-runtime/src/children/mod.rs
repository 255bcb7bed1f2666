//! The children of any actor: what a `Child` holds, those of `spawn_child`, and how children are stopped.
//!
//! Restarts are in `layers/supervision/`.

pub(crate) mod arguments;
pub(crate) mod backoff;
pub(crate) mod factory;
pub(crate) mod options;
pub(crate) mod spawned;
pub(crate) mod stop;
pub(crate) mod stop_time;
