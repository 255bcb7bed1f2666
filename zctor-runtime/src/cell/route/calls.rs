//! The values that a proxy passes to its route.

use std::fmt;
use std::time::Duration;

use crate::exit::Exit;
use crate::id::{ActorId, ActorLabel};
use crate::meter::FailureKind;
use crate::util::platform::Instant;

/// The way in which a message was sent to a proxy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Caller {
    /// A tell, which learns of earlier tells that were lost.
    Tells,
    /// An ask with its deadline. If the caller stops waiting, the route gets [`Command::Cancel`].
    Asks(Option<Instant>),
    /// Code that passes on the messages of others, with the deadline of an ask if that is known.
    /// Only the reply port shows whether the caller still waits.
    Relays(Option<Instant>),
}

/// A call on the handle of a proxy that is not a message. A route ignores the commands that have no
/// meaning for its kind of actor.
#[derive(Debug)]
#[non_exhaustive]
pub enum Command<'a> {
    /// [`Handle::stop`](crate::Handle::stop) was called.
    Stop,
    /// [`Handle::kill`](crate::Handle::kill) was called.
    Kill,
    /// The caller of the ask with this number waits no longer. The ask may be answered already.
    Cancel(u64),
    /// The last handle may be gone. Another thread may have made a new one meanwhile.
    Release,
    /// This local actor has linked itself to the proxy.
    Link(&'a ActorLabel),
    /// This local actor has removed its link.
    Unlink(ActorId),
    /// A local actor that is linked to the proxy has exited.
    LinkEnded(&'a Exit),
    /// A tell was neither sent nor returned to its sender. The fields are the name of its variant,
    /// the kind of the failure, and the reason.
    Lost(&'static str, FailureKind, &'a str),
    /// The actor is to handle the batch of this variant now.
    Flush(&'static str),
    /// The batches of this variant get a new maximum size and age.
    Configure(&'static str, usize, Duration),
    /// A relay asks for the result of `Inlet::credit`. No answer means no limit.
    Credit(RelayReply),
    /// A relay asks for the result of `Inlet::status`. No answer means that the mailbox is closed.
    Status(RelayReply),
    /// The `Stop` that follows is from a supervisor, which kills the actor after this time.
    #[doc(hidden)]
    ShutDown(Option<Duration>),
    /// A relay wants messages back that its target has not begun.
    #[doc(hidden)]
    Recall(Recall<'a>),
}

/// The messages that a hosted actor must not begin.
#[doc(hidden)]
#[derive(Debug, Clone, Copy)]
pub enum Recall<'a> {
    All,
    /// All, from the time at which its node leaves the cluster. It is too late for a recall then.
    AtLeave,
    /// All, in the last third of the shutdown of its system. False withdraws that.
    WhenLate(bool),
    /// The messages of the variant with this name that have arrived.
    Variant(&'a str),
}

/// The reply channel of [`Command::Credit`] and [`Command::Status`].
pub struct RelayReply(Box<dyn FnOnce(usize) + Send + Sync>);

impl RelayReply {
    #[doc(hidden)]
    pub fn new(take: impl FnOnce(usize) + Send + Sync + 'static) -> RelayReply {
        RelayReply(Box::new(take))
    }

    /// Answers the relay. Does nothing if the relay has exited.
    pub fn send(self, answer: usize) {
        (self.0)(answer);
    }
}

impl fmt::Debug for RelayReply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RelayReply").finish_non_exhaustive()
    }
}

/// The progress of one message at a hosted actor. A message gets its marks in this order, and at most one of the last
/// four, which end it. Nodes exchange a mark as its position, so new ones go to the end.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mark {
    /// The hook `ready` holds it.
    Held,
    /// It is in a batch, waits behind one, or has replaced a queued message.
    Collected,
    Begun,
    Handled,
    /// An overflow policy has dropped it, or a newer message has replaced it.
    Dropped,
    /// The mailbox was full, or the message could not be decoded.
    Refused,
    /// It had its turn after a [`Recall::Variant`], and goes back to the relay.
    Recalled,
}

impl Mark {
    pub const ALL: [Mark; 7] = [
        Mark::Held,
        Mark::Collected,
        Mark::Begun,
        Mark::Handled,
        Mark::Dropped,
        Mark::Refused,
        Mark::Recalled,
    ];
}
