//! The actors of one enum: their handles, and the transaction around each handler.
//!
//! A durable actor is a keyed actor whose messages go to an `Entity`. Begin with `entity.rs`. `ask.rs` has
//! the requests of a workflow, and `worker/` runs its jobs. `watch.rs` is the stream of a watch, and
//! `watched.rs` runs its query. `rows/` has the enum's tables.

pub(crate) mod actor;
pub(crate) mod ask;
mod attempts;
pub(crate) mod builder;
mod calls;
pub(crate) mod context;
pub(crate) mod durable;
mod entity;
mod guarded;
pub(crate) mod handled;
mod handler;
pub(crate) mod if_durable;
mod inbox;
mod input;
mod limits;
mod mailbox;
mod message;
mod outgoing;
mod ports;
mod queued;
mod receipts;
pub(crate) mod request_id;
mod route;
pub(crate) mod rows;
mod shared;
mod staged;
mod start;
mod stored;
mod typed;
pub(crate) mod watch;
mod watched;
pub(crate) mod worker;
