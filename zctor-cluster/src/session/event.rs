//! The messages between sessions, the membership and the driver.

use super::end::{End, Refusal, Violation};
use super::frame::{Contact, Hello};
use super::join_error::JoinError;
use super::node::Node;

/// The number of a lane within its node. A later lane has a higher one.
pub(crate) type LaneId = u64;

/// A report of a session.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Event {
    /// The hello of the peer has arrived, and is valid.
    Greeted(Hello),
    /// The session waits for [`Command::Admit`] or [`Command::Refuse`].
    Candidate,
    /// Both nodes have admitted each other. Payloads follow.
    Up {
        peer: Node,
        message_limit: usize,
    },
    Peers(Vec<Contact>),
    /// The peer was alive after this probe, and so after all earlier ones.
    Alive(u64),
    /// One of the nodes leaves: the session sends the payloads that are ready, and a goodbye.
    Closing,
    /// The system of the peer shuts down, and will drop the lane without a goodbye.
    ShutsDown,
    /// The last event of each session.
    Ended(End),
}

/// An instruction of the membership to a session.
#[derive(Debug)]
pub(crate) enum Command {
    Admit(Node),
    Refuse(Refusal),
    Abort(Violation),
    Introduce(Vec<Contact>),
    Probe(u64),
    Leave,
    /// Drops a lane at once, to make room for a newer one.
    Evict,
}

/// An instruction of the membership to the driver.
#[derive(Debug)]
pub(crate) enum Action {
    Dial(LaneId, String),
    /// Finds the addresses of a seed.
    LookUp(String),
    Command(LaneId, Command),
    Problem(String),
    /// The result of the join. After an error the node leaves.
    Joined(Result<(), JoinError>),
}
