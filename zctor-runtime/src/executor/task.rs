//! Tasks as the run queue has them: what is ready to run, and for which actor.

use crate::id::ActorId;

/// A task that is ready to run.
pub(crate) type Runnable = async_task::Runnable<TaskTag>;

/// Names the actor that a task belongs to. It is the actor's number with two flags.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct TaskTag(u64);

impl TaskTag {
    /// A task of the runtime that works for no actor.
    pub(crate) const BACKGROUND: TaskTag = TaskTag(!TaskTag::DEDICATED);
    const DEDICATED: u64 = 1 << 62;
    const OTHER: u64 = 1 << 61;

    /// The task that runs an actor.
    pub(crate) fn of(actor: ActorId, dedicated: bool) -> TaskTag {
        TaskTag(actor.get() | if dedicated { TaskTag::DEDICATED } else { 0 })
    }

    /// A background task that works for an actor, such as a pipe.
    pub(crate) fn background(actor: ActorId) -> TaskTag {
        TaskTag(actor.get() | TaskTag::OTHER)
    }

    /// A background task that runs on the dedicated thread of its actor.
    pub(crate) fn beside(actor: ActorId) -> TaskTag {
        TaskTag(actor.get() | TaskTag::OTHER | TaskTag::DEDICATED)
    }

    /// Returns all tags that tasks of an actor can have.
    #[cfg(feature = "test")]
    pub(crate) fn all_of(actor: ActorId) -> [TaskTag; 4] {
        [
            TaskTag::of(actor, false),
            TaskTag::of(actor, true),
            TaskTag::background(actor),
            TaskTag::beside(actor),
        ]
    }

    /// Returns the actor that this task runs. None for a background task.
    pub(crate) fn actor(self) -> Option<ActorId> {
        (self.0 & TaskTag::OTHER == 0).then(|| ActorId::new(self.0 & !TaskTag::DEDICATED))
    }

    /// Returns the actor that cannot run while this task blocks its thread.
    pub(crate) fn blocks(self) -> Option<ActorId> {
        match self.is_dedicated() {
            true => self.owner(),
            false => self.actor(),
        }
    }

    /// Returns the actor that this task runs or works for.
    pub(crate) fn owner(self) -> Option<ActorId> {
        let flags = TaskTag::DEDICATED | TaskTag::OTHER;
        (self != TaskTag::BACKGROUND).then(|| ActorId::new(self.0 & !flags))
    }

    /// Returns true if this task runs on the dedicated thread of an actor.
    pub(crate) fn is_dedicated(self) -> bool {
        self.0 & TaskTag::DEDICATED != 0
    }

    /// Returns the tag as a number, which is never zero.
    pub(crate) fn number(self) -> u64 {
        self.0
    }

    pub(crate) fn from_number(number: u64) -> Option<TaskTag> {
        (number != 0).then_some(TaskTag(number))
    }
}
