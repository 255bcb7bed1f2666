//! The sending side: handles, tells, asks, replies, and their errors.
//!
//! Begin with `handle.rs`: a tell goes from there to `Cell::deliver`, and to the mailbox. A message
//! that may wait for room is in a `Delivery` (`send.rs`), as is every ask. The answer to an ask comes
//! through `reply_slot.rs`: `reply_channel.rs` has the sending end, `reply_future.rs` the other.
//! `system/callers.rs` lists the callers that are not actors.
//!
//! This folder uses `cell` and the folders below it, but not `actor`. The code for a message and the
//! code for its reply are apart, and meet by the trait `AnyDelivery`, so that neither is compiled for
//! each pair of them.

// First, so that rustdoc begins with the main methods of `Handle`.
pub(crate) mod handle;

pub(crate) mod any_handle;
pub(crate) mod ask;
pub(crate) mod ask_error;
pub(crate) mod broadcast;
pub(crate) mod by_protocol;
pub(crate) mod flush;
pub(crate) mod gate;
pub(crate) mod recipient;
pub mod reply_channel;
pub(crate) mod reply_future;
pub(crate) mod reply_slot;
pub(crate) mod send;
pub(crate) mod started_stopped;
pub(crate) mod tell;
pub(crate) mod tell_error;
mod timeout;
