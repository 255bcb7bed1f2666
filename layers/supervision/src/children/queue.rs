//! The queue of a supervisor: the reports of its children and the commands of its handles, in the
//! order in which they came. `requests.rs` fills and reads it.

use std::collections::VecDeque;
use std::sync::Arc;

use zctor_runtime::internals::AnyActor;
use zctor_runtime::{ActorLabel, ChildName, ExitReason};

use crate::children::error::ChildError;
use crate::children::record::Key;

pub(crate) enum Queued {
    Exited(ChildExit),
    /// A child for which no plan waits has started.
    Started {
        child: Key,
        start: u64,
    },
    Command(Command),
}

/// The report of a child that its incarnation has ended. The actor may be started again if it has
/// not ended permanently.
pub(crate) struct ChildExit {
    pub(crate) child: Key,
    /// The number of the start that is over.
    pub(crate) start: u64,
    /// `on_start` had returned.
    pub(crate) started: bool,
    pub(crate) cost: Cost,
    pub(crate) reason: ExitReason,
}

/// The cost of the restart after an exit.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Cost {
    /// A restart of the budget, and the backoff.
    #[default]
    Charged,
    /// Only the backoff: in a shutdown, or if the cause was charged already, such as a retried ask or a lost node.
    Repeated,
    /// Nothing, because the child moves to another node in order.
    Orderly,
}

#[allow(missing_debug_implementations)]
pub struct Command {
    pub request: Request,
    pub child: ChildName,
    /// None if no caller waits for the answer.
    pub answer: Option<oneshot::Sender<Answer>>,
}

/// The actor that a command has started, if it was to start one.
pub(crate) type Answer = Result<Option<Arc<dyn AnyActor>>, ChildError>;

#[allow(missing_debug_implementations)]
pub enum Request {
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

    /// Answers that there is no such child.
    pub(crate) fn not_found(self, supervisor: ActorLabel) {
        let child = self.child.clone();
        self.answer(Err(ChildError::NotFound { supervisor, child }));
    }

    pub(crate) fn answer(self, answer: Answer) {
        if let Some(sender) = self.answer {
            // An error says that the caller has gone.
            let _ = sender.send(answer);
        }
    }
}

#[derive(Default)]
pub(super) struct Queue {
    pub(super) stage: QueueState,
    /// Reports are queued only for an engine: the next one has no use for them.
    pub(super) has_engine: bool,
    pub(super) entries: VecDeque<Queued>,
}

/// The state of a supervisor, as far as its queue depends on it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum QueueState {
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
