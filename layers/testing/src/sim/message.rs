//! A message, as a simulation knows it.

use std::any::TypeId;
use std::time::Duration;

use zctor_executor::task::TaskTag;
use zctor_runtime::ActorId;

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
