//! The reason why a message was not queued.

use crate::deadlock::cycle::WaitCycle;
use crate::gate::refusals::{CircuitOpen, Limited};
use crate::mailbox::route_error::RouteError;
use crate::tasks::wait::WaitInHandler;

/// Reason why a message was not queued. Functions return it beside the message, or leave the
/// message where it was.
///
/// `TellError::new` and `AskError::refused` convert it into the errors that users see.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Refused {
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
    /// The route of a proxy has refused the message.
    Remote(Box<RouteError>),
}

impl From<RouteError> for Refused {
    fn from(problem: RouteError) -> Refused {
        Refused::Remote(Box::new(problem))
    }
}
