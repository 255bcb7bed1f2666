//! The events that the planner of a supervisor gets, and the actions that it returns.

use zctor_runtime::ExitKind;

pub(crate) use crate::children::queue::Cost;
use crate::children::record::Key;
pub(crate) use crate::children::spec::{ChildRules, Rules};

#[derive(Debug, Clone, Copy)]
pub(crate) enum Event {
    /// All children are to be started.
    Start,
    /// This child did not start. The rest of the plan is dropped.
    StartFailed(Key),
    /// A child for which no plan has waited did not start. With `was_added`, that was its first start.
    LoneStartFailed {
        child: Key,
        was_added: bool,
    },
    /// A child has ended by itself.
    Exited {
        child: Key,
        /// The number of the start that is over.
        start: u64,
        kind: ExitKind,
        cost: Cost,
    },
    /// The time of an [`Action::Retry`] has come.
    Due {
        child: Key,
        token: u64,
    },
    /// Another child is to be started, with a key that was never used.
    Add {
        child: Key,
        rules: ChildRules,
    },
    /// Several children are to be started, with keys that were never used.
    AddAll {
        from: Key,
        to: Key,
        rules: ChildRules,
    },
    /// All children from this one on are to be stopped at once, and forgotten.
    RemoveFrom(Key),
    Restart(Key),
    /// A child that still runs with this start is to be stopped and started again.
    Renew {
        child: Key,
        start: u64,
    },
    Terminate(Key),
    Delete(Key),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Action {
    /// Starts a child, and waits until it has started. The starts of a child are numbered.
    Start { child: Key, start: u64 },
    /// Stops children at once, and waits until they have ended. With `keep` they keep their mail,
    /// as they are started again.
    Stop { children: Vec<Key>, keep: bool },
    /// Ends the actor of a child permanently. The child has ended, and is not restarted for now.
    Release(Key),
    /// Removes a child that has ended.
    Forget(Key),
    /// Brings [`Event::Due`]: after the delay of this attempt, or else behind the events that wait.
    Retry {
        child: Key,
        token: u64,
        attempt: Option<u32>,
    },
    /// Reports that all children have started.
    Up,
    /// Answers the command that the plan is for.
    Answer(Result<(), CommandError>),
    /// Ends the supervisor with all its children.
    Down(Down),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CommandError {
    NotFound,
    Running,
    Restarting,
    StartFailed,
}

/// The reason for which a supervisor ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Down {
    /// This child did not start when the supervisor did.
    StartFailed(Key),
    /// The restart of this child was one too many.
    GaveUp(Key),
    /// This significant child has ended.
    AutoShutdown(Key),
}
