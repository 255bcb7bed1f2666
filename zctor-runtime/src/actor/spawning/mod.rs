//! The ways to start an actor. Begin with `launch.rs`, which has the plain spawn.

pub(crate) mod builder;
pub(crate) mod child;
pub(crate) mod launch;
pub(crate) mod reserve;
pub(crate) mod spawn;
pub(crate) mod spawn_child;
pub(crate) mod spawn_error;
pub(crate) mod state_source;
pub(crate) mod with_context;
