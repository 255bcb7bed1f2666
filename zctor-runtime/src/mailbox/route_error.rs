//! [`RouteError`]: the failures that only messages to proxies have.

use std::fmt;

use crate::failure::NO_HANDLER;

/// The reason why a `Route` has not delivered a message or its reply.
///
/// The caller of an ask gets the [`AskError`](crate::AskError) of the same name, unless the
/// variant names another.
// Exhaustive, because a transport must encode each variant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RouteError {
    /// The node with this name had left, so the message was never sent.
    Unreachable(String),
    /// The node with this name has left since the message was sent.
    NodeLeft(String),
    /// The reply could not be encoded or decoded, or is too large. A route that cannot tell
    /// whether the message or its reply has failed reports this too.
    Encoding(String),
    /// Earlier tells were lost. The runtime returns this to the next tell after
    /// `record_lost`.
    Lost {
        /// The number of lost tells.
        count: u64,
        /// The reason for the latest loss.
        reason: String,
    },
    /// The message has had no effect and never will, for this reason. The caller may send it again.
    Unavailable(String),
    /// The message may have had its effect or not, for this reason.
    OutcomeUnknown(String),
    /// The handler has failed with this error, which the message does not declare.
    Rejected(String),
    /// The message could not be encoded or decoded, or is too large, so no handler got it. The
    /// caller of an ask gets `Encoding`.
    MessageEncoding(String),
}

impl std::error::Error for RouteError {}

impl fmt::Display for RouteError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            RouteError::Unreachable(node) => {
                write!(f, "the node `{node}` has left; look the actor up again")
            }
            RouteError::NodeLeft(node) => write!(f, "the node `{node}` has left"),
            RouteError::Encoding(text) | RouteError::MessageEncoding(text) => f.write_str(text),
            RouteError::Unavailable(reason) => write!(f, "it was not applied: {reason}"),
            RouteError::OutcomeUnknown(reason) => write!(f, "it may be applied or not: {reason}"),
            RouteError::Rejected(reason) if reason.ends_with(NO_HANDLER) => f.write_str(reason),
            RouteError::Rejected(reason) => write!(f, "its handler failed: {reason}"),
            RouteError::Lost { count: 1, reason } => {
                write!(f, "an earlier tell was lost: {reason}")
            }
            RouteError::Lost { count, reason } => {
                write!(f, "{count} earlier tells were lost: {reason}")
            }
        }
    }
}
