//! The interface for crates that add a kind of actor.

pub mod guard;

pub use crate::messaging::reply_channel::TypedPort;
use crate::protocol::Protocol;

/// A message of the protocol `P` as it is queued: its fields, and the reply port of an ask.
pub type Envelope<P> = <P as Protocol>::Envelope;
