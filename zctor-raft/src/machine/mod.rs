//! The state machine of a replica, over bytes: the user's state, and the sessions of its clients.
//!
//! It is synchronous, and reads no clock. Begin with `format.rs`, which has the requests, entries
//! and responses. On the leader `gate.rs` makes an entry of a request, and on each replica
//! `apply.rs` applies it, exactly once by `sessions.rs`. The user's types are behind the traits of
//! `application.rs`. The folder uses nothing else of the crate.

pub(crate) mod application;
mod apply;
mod changes;
pub(crate) mod format;
mod gate;
mod halt;
mod image;
mod sessions;
#[cfg(test)]
pub(crate) mod tests;

pub(crate) use apply::Machine;
pub use changes::Changes;
pub(crate) use gate::Gate;
pub use halt::{Halt, HaltKind};
pub(crate) use image::Capture;
