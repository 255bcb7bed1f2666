//! The actors of one enum: their mailboxes, and the transaction around each handler.
//!
//! A durable actor is a keyed actor whose messages go to an `Entity`. Begin with `entity.rs`. A message is a
//! call (`calls.rs`), a stored message (`stored.rs`) or a watched query (`watched.rs`). `staged.rs` collects
//! what its handler does through the context.

pub(crate) mod attempts;
mod calls;
pub(crate) mod cancel;
pub(crate) mod context;
mod dead_ticks;
mod entity;
pub(crate) mod guarded;
pub(crate) mod handler;
mod inbox;
pub(crate) mod input;
mod mailbox;
mod message;
pub(crate) mod outgoing;
mod poisoned;
mod queued;
mod receipts;
mod refused;
pub(crate) mod request_id;
pub(crate) mod route;
#[cfg(feature = "test")]
pub(crate) mod shapes;
pub(crate) mod shared;
pub(crate) mod staged;
pub(crate) mod start;
mod step;
mod stored;
pub(crate) mod traits;
pub(crate) mod typed;
pub(crate) mod unawaited;
pub(crate) mod undecoded;
mod watched;
