//! Hooks that show a simulation each message, so that it can trace, delay, lose or fail it.
//!
//! They are called only on threads where a simulation has enabled them. A simulation always has
//! metrics, so senders and actors look at this flag only where the actor has a meter.

use std::any::TypeId;
use std::time::Duration;

use zctor_executor::task::TaskTag;
pub(crate) use zctor_executor::test_waits::has_simulation as is_on;

use crate::id::{ActorId, ActorLabel};

/// Called by senders and actors where [`is_on`] returns true.
#[cfg_attr(not(feature = "extend"), allow(dead_code))]
pub(crate) trait MessageHooks: Send + Sync {
    /// A message is about to be queued: decides its fate.
    fn on_send(&self, _message: &Addressed) -> SendFate {
        SendFate::Queue
    }

    /// A message was queued.
    fn on_queued(&self, _message: &Addressed) {}

    /// A message was refused after [`on_queued`](MessageHooks::on_queued), and its sender is told.
    fn on_refused(&self, _message: &Addressed) {}

    /// A queued message is dropped unhandled.
    fn on_dropped(&self, _message: &Addressed, _newest: bool) {}

    /// An actor takes a signal that becomes a message, such as that of a timer.
    fn on_signal(&self, _origin: SignalSource) {}

    /// An actor is about to handle a batch of messages with these fields.
    fn on_batch_items(&self, _contents: Vec<String>) {}

    /// An actor begins to handle a message or a batch. The hook may panic, to inject a crash.
    fn on_handle(&self, _message: &Addressed, _handling: HandlerStart) {}

    /// An actor has ended, and receives no more messages.
    fn on_actor_end(&self, _actor: ActorId) {}

    /// An actor belongs to a service of the library, so a trace hides its messages.
    fn on_service(&self, _actor: ActorId) {}

    /// A message leaves for another node.
    fn on_departure(&self, _parcel: Parcel) {}

    /// A message of another node is about to be delivered. None when that is done.
    fn on_arrival(&self, _parcel: Option<Parcel>) {}

    /// A message is sent to a replicated actor, or one of its replicas begins to handle it.
    fn on_replicated(&self, _message: Shown, _at: Replicated) {}

    /// Returns true if a trace shows the fields of messages.
    fn is_traced(&self) -> bool {
        false
    }
}

/// The hooks of a system with real threads.
pub(crate) struct NoHooks;

impl MessageHooks for NoHooks {}

/// A message and its receiver.
pub(crate) struct Addressed {
    pub(crate) to: ActorId,
    /// The type of the enum.
    pub(crate) protocol: TypeId,
    pub(crate) message: &'static str,
    /// The index of its variant in the enum.
    pub(crate) index: usize,
    /// The hash of the key by which a `#[latest]` message replaces an older one. 0 for others.
    pub(crate) key: u64,
    pub(crate) ask: bool,
}

/// How an actor begins to handle a message.
pub(crate) struct HandlerStart {
    pub(crate) incarnation: u64,
    /// How many messages there are.
    pub(crate) batch: u64,
    /// The message does not come from the mailbox.
    pub(crate) own: bool,
    /// The fields of a single message, if they are traced.
    pub(crate) content: String,
}

/// A message between two nodes, as both know it.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Parcel {
    /// The name of the sender's node in its cluster.
    pub(crate) node: String,
    pub(crate) to: u64,
    pub(crate) is_ask: bool,
    pub(crate) number: u64,
}

/// A message of a replicated actor, which passes no mailbox.
#[cfg_attr(not(feature = "extend"), allow(dead_code))]
pub(crate) struct Shown {
    pub(crate) actor: ActorLabel,
    pub(crate) message: &'static str,
    pub(crate) content: String,
    /// The protocol is one of the library's.
    pub(crate) is_internal: bool,
}

/// The point that a message of a replicated actor has reached.
#[derive(Clone, Copy)]
#[cfg_attr(not(feature = "extend"), allow(dead_code))]
pub(crate) enum Replicated {
    Sent,
    /// With the index of its log entry.
    Applied(u64),
    Queried,
}

/// The source of a message that does not come from the mailbox.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SignalSource {
    Timer,
    Pipe,
    Stream,
    Monitor,
    Link,
}

/// The fate of a message that is sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SendFate {
    Queue,
    /// The message never arrives, and its sender is not told.
    Lose,
    /// A background task with this tag queues the message after this time.
    Delay(Duration, TaskTag),
}
