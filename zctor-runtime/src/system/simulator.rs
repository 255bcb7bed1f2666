//! [`Simulator`]: what a simulated system tells its simulation, beside the messages that `protocol/tap.rs` shows it.

use std::any::Any;

use crate::id::{ActorId, ActorLabel};
use crate::lifecycle::signals::Signal;

/// The simulation that runs a system.
pub trait Simulator: Any + Send + Sync {
    /// An actor takes a signal that becomes a message, such as that of a timer.
    fn on_signal(&self, signal: &Signal);

    /// An actor has ended, and receives no more messages.
    fn on_actor_end(&self, actor: ActorId);

    /// An actor belongs to a service of the library, so a trace hides its messages.
    fn on_service(&self, actor: ActorId);

    /// A message leaves for another node.
    fn on_departure(&self, parcel: Parcel);

    /// A message of another node is about to be delivered. None when that is done.
    fn on_arrival(&self, parcel: Option<Parcel>);

    /// A message is sent to a replicated actor, or one of its replicas begins to handle it.
    fn on_replicated(&self, message: Shown, at: Replicated);

    /// Returns true if a trace shows the fields of messages.
    fn is_traced(&self) -> bool;
}

/// A message between two nodes, as both know it.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Parcel {
    /// The name of the sender's node in its cluster.
    pub node: String,
    pub to: u64,
    pub is_ask: bool,
    pub number: u64,
}

/// A message of a replicated actor, which passes no mailbox.
#[derive(Debug)]
pub struct Shown {
    pub actor: ActorLabel,
    pub message: &'static str,
    pub content: String,
    /// The protocol is one of the library's.
    pub is_internal: bool,
}

/// The point that a message of a replicated actor has reached.
#[derive(Debug, Clone, Copy)]
pub enum Replicated {
    Sent,
    /// With the index of its log entry.
    Applied(u64),
    Queried,
}
