//! The cells of other kinds of actors, as the runtime's `cell/route/` calls them.
//!
//! Begin with `demand.rs` for an actor that its first message starts, `proxy.rs` for one that is elsewhere, and
//! `hosted.rs` for one that serves a supervisor elsewhere.

pub(crate) mod credit_window;
pub(crate) mod deliver_parked;
pub(crate) mod demand;
pub(crate) mod feed;
pub(crate) mod hosted;
mod journal;
pub(crate) mod progress;
pub(crate) mod proxy;
pub(crate) mod unstarted;
