//! The interface for crates that add a kind of actor.

mod activation;
mod context;
pub mod guard;
mod on_demand;

pub use crate::actor::effects::{Effects, Timer};
pub use crate::extend::context::{data, effects, set_effects};
pub use crate::extend::on_demand::{Activation, Activator, Idle, OnDemand, Unused};
pub use crate::messaging::reply_channel::TypedPort;
use crate::protocol::Protocol;

/// A message of the protocol `P` as it is queued: its fields, and the reply port of an ask.
pub type Envelope<P> = <P as Protocol>::Envelope;
