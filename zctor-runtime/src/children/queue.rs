//! The queue of a supervisor: the reports of its children and the commands of its handles, in the
//! order in which they came.

use std::any::Any;
use std::collections::VecDeque;
use std::sync::{Arc, Mutex};

use crate::child_name::ChildName;
use crate::children::error::ChildError;
use crate::children::record::Key;
use crate::exit::ExitReason;
use crate::util::lock::lock;

pub(crate) enum Queued {
    Exited(ExitReport),
    Command(Command),
}

/// The report of a child that its incarnation has ended. The actor may be started again if it has
/// not ended for good.
pub(crate) struct ExitReport {
    pub(crate) child: Key,
    /// The number of the start that is over.
    pub(crate) start: u64,
    /// `on_start` had returned.
    pub(crate) started: bool,
    pub(crate) reason: ExitReason,
}

pub(crate) struct Command {
    pub(crate) request: Request,
    pub(crate) child: ChildName,
    /// None if no caller waits for the answer.
    pub(crate) answer: Option<oneshot::Sender<Answer>>,
}

/// The actor that a command has started, if it was to start one.
pub(crate) type Answer = Result<Option<Arc<dyn Any + Send + Sync>>, ChildError>;

pub(crate) enum Request {
    Restart,
    /// Stops a child that still runs with this start, and starts it again.
    Renew {
        child: Key,
        start: u64,
    },
    Terminate,
    Delete,
    /// Starts a child that is in the table already.
    Start(Key),
    /// Changes the number of workers of a pool.
    Resize(usize),
}

impl Request {
    /// Returns the name of the request for error messages.
    pub(crate) fn text(&self) -> &'static str {
        match self {
            Request::Restart | Request::Renew { .. } => "restart a child",
            Request::Terminate => "stop a child",
            Request::Delete => "delete a child",
            Request::Start(_) => "start a child",
            Request::Resize(_) => "change its size",
        }
    }
}

impl Command {
    pub(crate) fn is_start(&self) -> bool {
        matches!(self.request, Request::Start(_))
    }

    pub(crate) fn answer(self, answer: Answer) {
        if let Some(sender) = self.answer {
            // An error says that the caller has gone.
            let _ = sender.send(answer);
        }
    }
}

#[derive(Default)]
pub(crate) struct SupervisorQueue(Mutex<Inner>);

#[derive(Default)]
struct Inner {
    stage: Stage,
    queue: VecDeque<Queued>,
}

/// The state of a supervisor, as far as its queue depends on it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Stage {
    /// It runs, or starts.
    #[default]
    Open,
    /// It is being restarted, and starts no children: its next state would not have a child that
    /// was started for the last one.
    Restarting,
    /// It is a probe, and has no children.
    Childless,
    /// It has ended.
    Closed,
}

impl SupervisorQueue {
    pub(crate) fn stage(&self) -> Stage {
        lock(&self.0).stage
    }

    /// Queues a report, or drops it if the supervisor reads no more.
    pub(crate) fn report(&self, report: ExitReport) {
        let mut inner = lock(&self.0);
        if matches!(inner.stage, Stage::Open | Stage::Restarting) {
            inner.queue.push_back(Queued::Exited(report));
        }
    }

    /// Queues a command. Gives it back, with the reason, if the supervisor does not take it.
    pub(crate) fn command(&self, command: Command) -> Result<(), (Command, Stage)> {
        let mut inner = lock(&self.0);
        match inner.stage {
            Stage::Open => {}
            Stage::Restarting if !command.is_start() => {}
            stage => return Err((command, stage)),
        }
        inner.queue.push_back(Queued::Command(command));
        Ok(())
    }

    /// Puts commands back that were taken and not carried out.
    pub(crate) fn put_back(&self, commands: Vec<Command>) {
        let mut inner = lock(&self.0);
        if inner.stage != Stage::Closed {
            for command in commands.into_iter().rev() {
                inner.queue.push_front(Queued::Command(command));
            }
        }
    }

    /// Refuses starts until the supervisor has its next state, and returns those that wait.
    pub(crate) fn pause(&self) -> Vec<Command> {
        let mut inner = lock(&self.0);
        if inner.stage == Stage::Open {
            inner.stage = Stage::Restarting;
        }
        let (mut starts, mut others) = (Vec::new(), VecDeque::new());
        for queued in std::mem::take(&mut inner.queue) {
            match queued {
                Queued::Command(command) if command.is_start() => starts.push(command),
                other => others.push_back(other),
            }
        }
        inner.queue = others;
        starts
    }

    /// Takes starts again, as the supervisor has its next state.
    pub(crate) fn resume(&self) {
        let mut inner = lock(&self.0);
        if inner.stage == Stage::Restarting {
            inner.stage = Stage::Open;
        }
    }

    pub(crate) fn next(&self) -> Option<Queued> {
        let mut inner = lock(&self.0);
        let next = inner.queue.pop_front();
        if inner.queue.is_empty() {
            // Many children may have ended at once. The memory for their reports is not kept.
            inner.queue = VecDeque::new();
        }
        next
    }

    /// Refuses all commands from now on, and drops those that wait.
    pub(crate) fn close(&self, stage: Stage) {
        let mut inner = lock(&self.0);
        if inner.stage != Stage::Closed {
            inner.stage = stage;
        }
        let left = std::mem::take(&mut inner.queue);
        drop(inner);
        drop(left);
    }
}
