//! The values that a proxy passes to its route.

use std::time::{Duration, Instant};

use crate::exit::Exit;
use crate::id::{ActorId, ActorLabel};
use crate::metrics::failures::FailureKind;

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
}

/// The reply channel of [`Command::Credit`] and [`Command::Status`].
#[derive(Debug)]
pub struct RelayReply(pub(crate) oneshot::Sender<usize>);

impl RelayReply {
    /// Answers the relay. Does nothing if the relay has exited.
    pub fn send(self, answer: usize) {
        let _ = self.0.send(answer);
    }
}

/// How far an actor has come with the messages of its relay. The counts are totals since the relay has begun.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Progress {
    pub intake: Intake,
    /// The actor's system shuts down, and waits for the relay to stop the actor.
    pub is_leaving: bool,
    /// The relay's messages that the mailbox has accepted.
    pub arrived: u64,
    pub refused_asks: u64,
    /// The messages in the mailbox now, of any sender, but for those that `ready` holds.
    pub unseen: u64,
    /// The messages that wait now, are in a handler, or were dropped by the exit.
    pub unfinished: u64,
    /// The free slots of the mailbox.
    pub room: u64,
    pub handled: u64,
    pub failed: u64,
    pub skipped: u64,
    pub dropped: u64,
}

/// The state of a mailbox, as a relay needs to know it.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Intake {
    #[default]
    Open,
    /// The actor is idle, and its mailbox is full of held messages.
    Stalled,
    Closed,
    /// The actor is dropping its messages, so the counts are not consistent.
    Ending,
    Ended,
}
