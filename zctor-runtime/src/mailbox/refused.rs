//! The reason why a message was not queued.

use std::fmt;

use crate::deadlock::cycle::WaitCycle;
use crate::executor::block_on::WaitInHandler;
use crate::resilience::breaker_state::CircuitOpen;
use crate::resilience::rate_limiter::Limited;

/// Reason why a message was not queued. Functions return it beside the message, or leave the
/// message where it was.
///
/// `TellError::new` and `AskError::refused` convert it into the errors that users see.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Refused {
    /// The mailbox is full.
    Full,
    /// The mailbox is closed: its actor has ended, or was stopped.
    Closed,
    /// The mailbox is full, and its actor waits for the sender.
    Deadlock(WaitCycle),
    /// The rate limit of the message is reached.
    Limited(Limited),
    /// The circuit breaker of the message is open.
    CircuitOpen(CircuitOpen),
    /// The sender may not block its thread until there is room.
    WaitInHandler(WaitInHandler),
    /// The actor is on another node.
    Remote(Box<Problem>),
}

/// A failure that only messages to other nodes have.
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Problem {
    /// This node had left, and the message was never sent.
    Unreachable(String),
    /// This node has left since the message was sent.
    NodeLeft(String),
    /// The reply could not be encoded or decoded, or is too large. A node that does not tell the
    /// two apart reports this for the message as well.
    Encoding(String),
    /// Earlier tells were lost.
    Lost { count: u64, reason: String },
    /// A replicated actor has not applied the message, and never will.
    Unavailable(String),
    /// A replicated actor may have applied the command.
    OutcomeUnknown(String),
    /// The handler of a replicated actor has failed with an error that is not declared.
    Rejected(String),
    /// The message could not be encoded or decoded, or is too large, so no handler got it.
    MessageEncoding(String),
}

impl From<Problem> for Refused {
    fn from(problem: Problem) -> Refused {
        Refused::Remote(Box::new(problem))
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Problem::Unreachable(node) => {
                write!(f, "the node `{node}` has left; look the actor up again")
            }
            Problem::NodeLeft(node) => write!(f, "the node `{node}` has left"),
            Problem::Encoding(text) | Problem::MessageEncoding(text) => f.write_str(text),
            Problem::Unavailable(reason) => write!(f, "it was not applied: {reason}"),
            Problem::OutcomeUnknown(reason) => write!(f, "it may be applied or not: {reason}"),
            Problem::Rejected(reason) => write!(f, "its handler failed: {reason}"),
            Problem::Lost { count: 1, reason } => write!(f, "an earlier tell was lost: {reason}"),
            Problem::Lost { count, reason } => {
                write!(f, "{count} earlier tells were lost: {reason}")
            }
        }
    }
}
