//! The reasons for which a session ends. In their texts, "it" is the peer.

use std::fmt;
use std::time::Duration;

use super::limits::{MAX_PEERS, MAX_UNFINISHED, VERSION};
use super::release::{OLDEST, RELEASE};
use crate::link::{LinkError, LinkErrorKind, MAX_FRAME};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum End {
    Link(LinkError),
    Violation(Violation),
    /// The peer has found a violation by this node.
    Aborted(String),
    RefusedHere(Refusal),
    RefusedThere(Refusal),
    /// The lane leads back to this node.
    Itself,
    /// The peer is another node with the name of this one.
    SameName,
    /// A node of this name answers at the address of a known node, and is not that node.
    Stranger(String),
    NoAnswer,
    /// The lookup of a seed has returned no address.
    NoAddress,
    /// The lookup of a seed has taken too long.
    SlowLookup,
    Evicted,
    Silent(Duration),
    /// This node did not run for so long.
    Paused(Duration),
    PeerLeft,
    Left,
    /// The task of the lane was dropped.
    Dropped,
}

/// The reason for which a node does not admit a peer. The values are those in a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Refusal {
    Duplicate = 0,
    NameTaken = 1,
    WrongNode = 2,
    Full = 3,
    Leaving = 4,
}

/// A frame that breaks the protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Violation {
    NoHello,
    Version(u16),
    /// The peer runs a release before the oldest that is admitted.
    Outdated {
        node: String,
    },
    Uncertified {
        claimed: String,
        certified: String,
    },
    /// The hello names another cluster, or none where a name is required.
    OtherCluster {
        node: String,
        theirs: Option<String>,
        ours: String,
    },
    Truncated,
    LongFrame(usize),
    UnknownKind(u8),
    Unexpected(u8),
    Invalid(&'static str),
    Gap {
        expected: u32,
        found: u32,
    },
    LongPayload {
        limit: usize,
    },
    /// The layer above cannot read a payload.
    Payload(String),
}

impl End {
    pub(super) fn outdated(node: &str) -> Self {
        let node = node.to_owned();
        Self::Violation(Violation::Outdated { node })
    }

    /// Returns true if the lane has only lost against another lane between the same nodes.
    pub(super) fn is_duplicate(&self) -> bool {
        use Refusal::Duplicate;
        matches!(
            self,
            Self::RefusedHere(Duplicate) | Self::RefusedThere(Duplicate)
        )
    }

    /// Returns true if the address of a known node belongs to another node now.
    pub(super) fn is_wrong_node(&self) -> bool {
        matches!(
            self,
            Self::SameName | Self::Stranger(_) | Self::Violation(Violation::OtherCluster { .. })
        )
    }

    /// Returns true if the two nodes have no common version, or the peer refuses the certificate of this node.
    pub(super) fn rejects_this_node(&self) -> bool {
        match self {
            Self::Link(error) => error.blames_own_certificate,
            // A peer aborts a handshake if the name is not that of the certificate.
            Self::Violation(Violation::Version(_) | Violation::Outdated { .. })
            | Self::Aborted(_) => true,
            _ => false,
        }
    }

    /// Returns true if another attempt will end likewise until a node is configured differently.
    pub(super) fn is_lasting(&self) -> bool {
        use LinkErrorKind::{Authentication, Config, Insecure, Protocol};
        match self {
            Self::Link(error) => {
                matches!(error.kind(), Authentication | Config | Insecure | Protocol)
            }
            Self::RefusedHere(refusal) | Self::RefusedThere(refusal) => {
                matches!(refusal, Refusal::NameTaken | Refusal::Full)
            }
            Self::Violation(_) | Self::Aborted(_) | Self::SameName => true,
            _ => false,
        }
    }
}

impl Refusal {
    pub(super) fn from_code(code: u8) -> Result<Self, Violation> {
        use Refusal::{Duplicate, Full, Leaving, NameTaken, WrongNode};
        [Duplicate, NameTaken, WrongNode, Full, Leaving]
            .into_iter()
            .find(|refusal| *refusal as u8 == code)
            .ok_or(Violation::Invalid("reason for a refusal"))
    }
}

impl fmt::Display for End {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Link(error) => error.fmt(f),
            Self::Violation(Violation::Outdated { node }) => write!(
                f,
                "it runs a zctor older than {OLDEST}, which this node refuses; \
                 upgrade node `{node}` to {OLDEST} first"
            ),
            Self::Violation(violation) => write!(f, "it sent {violation}"),
            Self::Aborted(reason) => write!(f, "it ended the link, since this node sent {reason}"),
            Self::RefusedHere(refusal) => write!(f, "this node refused it: {refusal}"),
            Self::RefusedThere(refusal) => write!(f, "it refused this node: {refusal}"),
            Self::Itself => f.write_str("it is this node"),
            Self::SameName => f.write_str("it has the name of this node"),
            Self::Stranger(name) => write!(
                f,
                "another process answers there as `{name}`, and has not joined through a seed"
            ),
            Self::NoAddress => f.write_str("the name has no address"),
            Self::SlowLookup => f.write_str("the lookup of the name took too long"),
            Self::NoAnswer => f.write_str("it did not answer in time"),
            Self::Evicted => write!(f, "more than {MAX_UNFINISHED} handshakes were unfinished"),
            Self::Silent(time) => write!(f, "it was silent for {time:?}"),
            Self::Paused(time) => write!(f, "this node was frozen or overloaded for {time:.1?}"),
            Self::PeerLeft => f.write_str("it has left the cluster"),
            Self::Left => f.write_str("this node has left the cluster"),
            Self::Dropped => f.write_str("the task of the link has ended"),
        }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Duplicate => f.write_str("the two nodes have a link already"),
            Self::NameTaken => f.write_str("the name is taken by a running node"),
            Self::WrongNode => f.write_str("another node was expected at the address"),
            Self::Full => write!(f, "a node has at most {MAX_PEERS} peers"),
            Self::Leaving => f.write_str("a node that leaves admits no others"),
        }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoHello => f.write_str("a first frame that is not the hello of a zctor node"),
            Self::Version(theirs) => {
                write!(
                    f,
                    "a hello of protocol version {theirs} instead of {VERSION}"
                )
            }
            // The peer reports this after "it ended the link, since this node sent".
            Self::Outdated { node } => write!(
                f,
                "the handshake of a zctor older than {OLDEST}, which zctor {RELEASE} refuses; \
                 upgrade node `{node}` to {OLDEST} first"
            ),
            Self::Uncertified { claimed, certified } => {
                write!(
                    f,
                    "the name `{claimed}` with a certificate for `{certified}`"
                )
            }
            Self::OtherCluster { node, theirs, ours } => match theirs {
                Some(theirs) => write!(
                    f,
                    "the hello of node `{node}` with the cluster_name `{theirs}` instead of `{ours}`"
                ),
                None => write!(
                    f,
                    "the hello of node `{node}` without a cluster_name, where `{ours}` is required"
                ),
            },
            Self::Truncated => f.write_str("a truncated frame"),
            Self::LongFrame(length) => {
                write!(
                    f,
                    "a frame of {length} bytes, above the limit of {MAX_FRAME}"
                )
            }
            Self::UnknownKind(kind) => write!(f, "a frame of the unknown kind {kind}"),
            Self::Unexpected(kind) => write!(f, "a frame of kind {kind} out of turn"),
            Self::Invalid(field) => write!(f, "a frame with an invalid {field}"),
            Self::Gap { expected, found } => write!(f, "frame {found} instead of frame {expected}"),
            Self::LongPayload { limit } => {
                write!(
                    f,
                    "a message above the receiver's message_limit of {limit} bytes"
                )
            }
            Self::Payload(reason) => write!(f, "a payload that cannot be read: {reason}"),
        }
    }
}
