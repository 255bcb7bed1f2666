//! The actors of one enum: their handles, and the transaction around each handler.
//!
//! A durable actor is a keyed actor whose messages go to an `Entity`. Begin with `entity.rs`.

pub(crate) mod actor;
pub(crate) mod builder;
mod calls;
pub(crate) mod context;
pub(crate) mod durable;
mod entity;
mod inbox;
mod input;
mod outcome;
mod ports;
mod queued;
mod receipts;
pub(crate) mod request_id;
mod route;
mod shared;
mod staged;
mod stored;
