//! The reports of a hosted actor to its relay.

use zctor_runtime::internals::Mark;

/// The messages with `count` numbers in a row that have got the same mark.
#[doc(hidden)]
#[derive(Debug, Clone, Copy)]
pub struct Run {
    pub mark: Mark,
    pub first: u64,
    pub count: u64,
}

/// The marks that a hosted actor has given since its last report.
#[doc(hidden)]
#[derive(Debug, Clone, Default)]
pub struct Marks {
    /// The number of the last message that has reached the actor's node.
    pub arrived: u64,
    /// The actor will begin no further message of its relay.
    pub is_sealed: bool,
    pub runs: Vec<Run>,
}

/// The state of an actor that a relay needs beside the [`Marks`].
#[doc(hidden)]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Progress {
    pub intake: Intake,
    /// The actor's system shuts down, and waits for the relay to stop the actor.
    pub is_leaving: bool,
    /// The free slots of the mailbox.
    pub room: u64,
    /// Totals since the relay has begun.
    pub failed: u64,
    pub skipped: u64,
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
    /// The actor is dropping its messages.
    Ending,
    Ended,
}
