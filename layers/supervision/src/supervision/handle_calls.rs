//! Commands of handles to supervisors, as futures of their answers.

use std::fmt;
use std::marker::PhantomData;
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{self, Poll};

use zctor_executor::budget::Unit;
use zctor_executor::util::catch_panic;
use zctor_runtime::internals::{AnyActor, Awaited, Cell, FailureKind, Note};
use zctor_runtime::{ActorLabel, ChildName, Handle, Protocol, wait};

use crate::children::error::ChildError;
use crate::children::in_tree::InTree;
use crate::children::queue::{Answer, Command, Request};
use crate::children::table::ChildTable;
use crate::children::wait_node::PlanNode;

/// A request, and the child that it is for.
type Requested = Result<(Request, ChildName), ChildError>;

/// Makes the request when the command is polled first.
type Begin = Box<dyn FnOnce(&ChildTable, ActorLabel) -> Requested + Send>;

/// A command and its answer.
pub(crate) struct CommandCall {
    child_table: Option<Arc<ChildTable>>,
    /// The supervisor that has the command, and the text of the request.
    sent: Option<(Weak<dyn AnyActor>, &'static str)>,
    /// The child that the command starts.
    child: Option<Weak<dyn AnyActor>>,
    note: Note,
    supervisor: ActorLabel,
    begin: Option<Begin>,
    answer: Option<oneshot::AsyncReceiver<Answer>>,
    unit: Unit,
}

/// Counts a command to a supervisor that has exited as a failed request. Other errors are answers.
#[cold]
fn count_refusal(child_table: Option<&ChildTable>, error: &ChildError) {
    if matches!(error, ChildError::Stopped { .. })
        && let Some(supervisor) = child_table.and_then(|table| table.supervisor.upgrade())
    {
        supervisor.count_failures(None, FailureKind::Refused, 1, error);
    }
}

impl CommandCall {
    pub(crate) fn to<P: Protocol>(
        supervisor: &Handle<P>,
        begin: impl FnOnce(&ChildTable, ActorLabel) -> Requested + Send + 'static,
    ) -> CommandCall {
        CommandCall {
            child_table: supervisor.cell().child_table().cloned(),
            sent: None,
            child: None,
            note: Note::default(),
            supervisor: supervisor.label(),
            begin: Some(Box::new(begin)),
            answer: None,
            unit: Unit::Owed,
        }
    }

    fn stopped(&self) -> ChildError {
        let supervisor = self.supervisor.clone();
        ChildError::Stopped { supervisor }
    }

    fn send(&mut self, begin: Begin) -> Result<(), ChildError> {
        let child_table = self.child_table.take().ok_or_else(|| self.stopped())?;
        let (request, child) = begin(&child_table, self.supervisor.clone())?;
        self.sent = Some((Weak::clone(&child_table.supervisor), request.text()));
        if let Request::Start(key) = request {
            self.child = child_table.record(key, |child| Arc::downgrade(&child.actor));
        }
        let (sender, receiver) = oneshot::async_channel();
        self.answer = Some(receiver);
        let command = Command {
            request,
            child,
            answer: Some(sender),
        };
        child_table.command(command).map_err(|command| {
            if let Request::Start(key) = command.request {
                // The child will never start, but its handle may be in use already. `take_back` stops it, so that
                // senders get an error.
                catch_panic::dispose(child_table.take_back(key));
            }
            self.stopped()
        })
    }

    pub(crate) fn poll(&mut self, cx: &mut task::Context<'_>) -> Poll<Answer> {
        task::ready!(self.unit.poll(cx));
        if let Some(begin) = self.begin.take() {
            let child_table = self.child_table.clone();
            self.send(begin)
                .inspect_err(|error| count_refusal(child_table.as_deref(), error))?;
        }
        let Some(answer) = &mut self.answer else {
            return Poll::Pending;
        };
        let cycle = self.note.verdict();
        let Poll::Ready(answer) = Pin::new(answer).poll(cx) else {
            if let Some(cycle) = cycle {
                self.answer = None;
                self.note.clear();
                let supervisor = self.supervisor.clone();
                return Poll::Ready(Err(ChildError::Deadlock { supervisor, cycle }));
            }
            if let Some((supervisor, request)) = &self.sent {
                let plan = || PlanNode::of_command(Weak::clone(supervisor), self.child.clone());
                self.note.pending(cx, &plan, request, Awaited::Command);
            }
            return Poll::Pending;
        };
        self.answer = None;
        self.note.clear();
        Poll::Ready(answer.unwrap_or_else(|_| Err(self.stopped())))
    }
}

/// The future of a command to a supervisor, such as [`terminate_child`](crate::SupervisorExt::terminate_child).
///
/// # Cancel safety
/// If the future is dropped before its first poll, nothing happens. If it is dropped later, the
/// command is still carried out.
#[doc(alias = "SupervisorCommand")]
#[must_use = "it does nothing unless it is awaited, or waited for with `.wait()`"]
pub struct Administer(pub(crate) CommandCall);

impl Administer {
    /// Blocks this thread until the command is carried out.
    ///
    /// # Errors
    /// The errors of the command. In a handler on a shared worker thread it fails immediately, and
    /// the command is not sent.
    pub fn wait(self) -> Result<(), ChildError> {
        wait(self).unwrap_or_else(|refused| Err(ChildError::WaitInHandler(refused)))
    }
}

impl Future for Administer {
    type Output = Result<(), ChildError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<Self::Output> {
        self.0.poll(cx).map(|answer| answer.map(drop))
    }
}

impl fmt::Debug for Administer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Administer({})", self.0.supervisor)
    }
}

/// The start of a child: see [`start_child`](crate::SupervisorExt::start_child), and the methods that
/// `#[supervisor]` generates, such as `shop.start_visit(…)`. The future completes when the child's
/// `on_start` has returned.
///
/// # Cancel safety
/// If the future is dropped before its first poll, nothing happens. If it is dropped later, the
/// child is still started.
#[must_use = "it does nothing unless it is awaited, or waited for with `.wait()`"]
pub struct StartChild<Q>(CommandCall, PhantomData<fn() -> Q>);

impl<Q: Protocol<Handle: From<Handle<Q>>>> StartChild<Q> {
    pub(crate) fn new(call: CommandCall) -> StartChild<Q> {
        StartChild(call, PhantomData)
    }

    /// Blocks this thread until the child has started.
    ///
    /// # Errors
    /// If the child does not start, or the supervisor has exited. In a handler on a shared worker
    /// thread it fails immediately, and the child is not started.
    pub fn wait(self) -> Result<Q::Handle, ChildError> {
        wait(self).unwrap_or_else(|refused| Err(ChildError::WaitInHandler(refused)))
    }
}

impl<Q: Protocol<Handle: From<Handle<Q>>>> Future for StartChild<Q> {
    type Output = Result<Q::Handle, ChildError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<Self::Output> {
        let call = &mut self.0;
        call.poll(cx).map(|answer| {
            let handle = answer?.and_then(handle_of::<Q>);
            handle.ok_or_else(|| call.stopped())
        })
    }
}

impl<Q: Protocol> fmt::Debug for StartChild<Q> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "StartChild({}, {})", self.0.supervisor, Q::NAME)
    }
}

pub(crate) fn handle_of<Q: Protocol<Handle: From<Handle<Q>>>>(
    actor: Arc<dyn AnyActor>,
) -> Option<Q::Handle> {
    let cell = actor.into_any().downcast::<Cell<Q>>().ok()?;
    Some(Q::Handle::from(Handle::new(&cell)))
}
