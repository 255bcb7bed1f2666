//! Information about children, as a supervisor returns it.

use std::fmt;

use zctor_runtime::{ActorLabel, ChildName};

use crate::children::options::Restart;

/// The state of a child.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ChildState {
    /// The child is running or starting.
    Running,
    /// The child has exited, and will be restarted.
    Restarting,
    /// The child has exited and is restarted only on request, or was not started yet.
    Stopped,
}

impl fmt::Display for ChildState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            ChildState::Running => "running",
            ChildState::Restarting => "restarting",
            ChildState::Stopped => "stopped",
        })
    }
}

/// A child, as [`which_children`](crate::SupervisorExt::which_children) lists it. It
/// prints as `stock: Stock#2, permanent worker, running, 1 restart`.
///
/// [`which_children`](crate::SupervisorExt::which_children) has an example.
#[derive(Debug, Clone)]
pub struct ChildInfo {
    pub(crate) name: ChildName,
    pub(crate) actor: ActorLabel,
    pub(crate) is_supervisor: bool,
    pub(crate) restart: Restart,
    pub(crate) incarnation: u64,
    pub(crate) restarts: u64,
    pub(crate) state: ChildState,
}

impl ChildInfo {
    /// Returns the name of the child among its siblings.
    #[must_use]
    pub fn name(&self) -> &ChildName {
        &self.name
    }

    /// Returns the child's actor. After a permanent exit, the next start creates a new actor.
    #[must_use]
    pub fn actor(&self) -> &ActorLabel {
        &self.actor
    }

    /// Returns true if the child is a supervisor itself.
    #[must_use]
    pub fn is_supervisor(&self) -> bool {
        self.is_supervisor
    }

    /// Returns the child's restart type.
    #[must_use]
    pub fn restart(&self) -> Restart {
        self.restart
    }

    /// Returns the number of the actor's last incarnation, from 1.
    #[must_use]
    pub fn incarnation(&self) -> u64 {
        self.incarnation
    }

    /// Returns how many times this supervisor has restarted the child, including requested
    /// restarts.
    ///
    /// A restart is counted a moment before it begins. To wait until the child accepts messages, a stop or a kill
    /// again, wait for its next [`incarnation`](ChildInfo::incarnation).
    #[must_use]
    pub fn restarts(&self) -> u64 {
        self.restarts
    }

    /// Returns the state of the child.
    #[must_use]
    pub fn state(&self) -> ChildState {
        self.state
    }
}

impl fmt::Display for ChildInfo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let role = match self.is_supervisor {
            true => "supervisor",
            false => "worker",
        };
        let restarts = match self.restarts {
            1 => "restart",
            _ => "restarts",
        };
        write!(f, "{}: {}, ", self.name, self.actor.short())?;
        write!(f, "{} {role}, {}, ", self.restart, self.state)?;
        write!(f, "{} {restarts}", self.restarts)
    }
}

/// The numbers of a supervisor's children: see
/// [`count_children`](crate::SupervisorExt::count_children).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ChildCounts {
    pub(crate) specs: usize,
    pub(crate) active: usize,
    pub(crate) supervisors: usize,
    pub(crate) workers: usize,
}

impl ChildCounts {
    pub(crate) fn add(&mut self, child: &ChildInfo) {
        self.specs += 1;
        self.active += usize::from(child.state == ChildState::Running);
        match child.is_supervisor {
            true => self.supervisors += 1,
            false => self.workers += 1,
        }
    }

    /// Returns the number of all children, including those that are not running.
    #[must_use]
    pub fn specs(&self) -> usize {
        self.specs
    }

    /// Returns the number of children that are running.
    #[must_use]
    pub fn active(&self) -> usize {
        self.active
    }

    /// Returns the number of supervisors among the children, including those that are not running.
    #[must_use]
    pub fn supervisors(&self) -> usize {
        self.supervisors
    }

    /// Returns the number of children that are not supervisors, including those that are not
    /// running.
    #[must_use]
    pub fn workers(&self) -> usize {
        self.workers
    }
}
