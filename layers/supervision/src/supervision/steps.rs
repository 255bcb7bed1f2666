//! The data of a supervisor's engine: the step that it carries out, and the events that wait for it.

use std::vec;

use zctor_runtime::internals::StopChildren;
use zctor_runtime::{ActorLabel, ChildName, ExitReason};

use crate::children::queue::{ChildExit, Command, Cost};
use crate::children::record::{ChildRecord, Key};
use crate::supervision::plan::Action;
use crate::supervision::planner::Unfinished;

/// The action that is carried out.
pub(crate) enum Step {
    Next,
    Start { child: Key, start: u64 },
    Stop(StopChildren),
}

pub(crate) enum Input {
    Exited {
        child: Key,
        start: u64,
        last: Last,
        cost: Cost,
    },
    LoneStartFailed {
        child: Key,
        start: u64,
        last: Last,
    },
    /// A retry. If the pool gives up at it, `last` is the failed start that the reason names.
    Due {
        child: Key,
        token: u64,
        last: Option<Last>,
    },
    Command(Command),
}

/// A child that has ended, by name: it may be forgotten before its end is reported.
#[derive(Clone)]
pub(crate) struct Last {
    pub(crate) name: ChildName,
    pub(crate) actor: ActorLabel,
    pub(crate) reason: ExitReason,
}

impl Last {
    pub(crate) fn new(child: &ChildRecord, reason: ExitReason) -> Last {
        Last {
            name: child.name.clone(),
            actor: child.actor.label(),
            reason,
        }
    }
}

/// The plan of a command, while another plan is carried out.
pub(super) struct Interrupted {
    pub(super) step: Step,
    pub(super) plan: vec::IntoIter<Action>,
    pub(super) unfinished: Unfinished,
    pub(super) command: Option<Command>,
    pub(super) last: Option<Last>,
    /// The exit of the child whose start the plan waits for.
    pub(super) report: Option<ChildExit>,
}
