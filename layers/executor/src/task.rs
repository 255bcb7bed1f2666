//! Tasks as the run queue has them: what is ready to run, and for which actor.

/// A task that is ready to run.
pub type Runnable = async_task::Runnable<TaskTag>;

/// The number of the actor that a task belongs to. An executor knows nothing else about it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Owner(pub u64);

/// Names the [`Owner`] of a task. It is that number with two flags.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TaskTag(u64);

impl TaskTag {
    /// A task of the runtime that works for no actor.
    pub const BACKGROUND: TaskTag = TaskTag(!TaskTag::DEDICATED);
    const DEDICATED: u64 = 1 << 62;
    const OTHER: u64 = 1 << 61;

    /// The task that runs an actor.
    pub fn of(actor: Owner, dedicated: bool) -> TaskTag {
        TaskTag(actor.0 | if dedicated { TaskTag::DEDICATED } else { 0 })
    }

    /// A background task that works for an actor, such as a pipe.
    pub fn background(actor: Owner) -> TaskTag {
        TaskTag(actor.0 | TaskTag::OTHER)
    }

    /// A background task that runs on the dedicated thread of its actor.
    pub fn beside(actor: Owner) -> TaskTag {
        TaskTag(actor.0 | TaskTag::OTHER | TaskTag::DEDICATED)
    }

    /// Returns all tags that tasks of an actor can have.
    #[cfg(feature = "test")]
    pub fn all_of(actor: Owner) -> [TaskTag; 4] {
        [
            TaskTag::of(actor, false),
            TaskTag::of(actor, true),
            TaskTag::background(actor),
            TaskTag::beside(actor),
        ]
    }

    /// Returns the actor that this task runs. None for a background task.
    pub fn actor(self) -> Option<Owner> {
        (self.0 & TaskTag::OTHER == 0).then_some(Owner(self.0 & !TaskTag::DEDICATED))
    }

    /// Returns the actor that cannot run while this task blocks its thread.
    pub(crate) fn blocks(self) -> Option<Owner> {
        match self.is_dedicated() {
            true => self.owner(),
            false => self.actor(),
        }
    }

    /// Returns the actor that this task runs or works for.
    pub fn owner(self) -> Option<Owner> {
        let flags = TaskTag::DEDICATED | TaskTag::OTHER;
        (self != TaskTag::BACKGROUND).then_some(Owner(self.0 & !flags))
    }

    /// Returns true if this task runs on the dedicated thread of an actor.
    pub(crate) fn is_dedicated(self) -> bool {
        self.0 & TaskTag::DEDICATED != 0
    }

    /// Returns the tag as a number, which is never zero.
    pub fn number(self) -> u64 {
        self.0
    }

    pub(crate) fn from_number(number: u64) -> Option<TaskTag> {
        (number != 0).then_some(TaskTag(number))
    }
}
