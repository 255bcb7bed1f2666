//! Calls the handlers of a state that has neither a mailbox nor a task.

use std::fmt;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::task::{self, Poll, Waker};
use std::time::SystemTime;

use zctor_executor::util::lock::lock;
use zctor_runtime::internals::{
    Cell, EntryValues, MessageEnd, Meter, Replicated, Role, SystemInner, dispatch,
};
use zctor_runtime::{Context, Failure, HandledBy, Kind, Protocol, System};
use zctor_trace::scoped;

use crate::envelope::Envelope;
use crate::remote::actor::Actor;
use crate::remote::sim_trace::{is_internal, trace_replicated};

/// Calls the handlers of a state that you own, with no mailbox and no task.
///
/// You decide when each message is handled, for example after its log entry is committed. Hooks
/// such as `on_start` are not called, and nothing runs the timers or pipes that a handler starts.
/// The [module](super) has an example.
pub struct Applier<P: Protocol> {
    context: Context<P>,
    /// The state is a copy, whose messages no trace shows.
    is_copy: bool,
}

impl<P: Protocol> Applier<P> {
    /// Returns an applier whose handlers see `name` as `ctx.name()`. The name is not registered.
    pub fn new(system: &System, name: &str) -> Applier<P> {
        Applier::on(Arc::clone(system.inner()), name, false)
    }

    /// Returns an applier with the same name for a copy of the state. Traces do not show its
    /// messages.
    pub fn for_copy(&self) -> Applier<P> {
        let cell = self.context.cell();
        let name = cell.name().map_or("", |it| it);
        Applier::on(Arc::clone(&cell.system), name, true)
    }

    fn on(system: Arc<SystemInner>, name: &str, is_copy: bool) -> Applier<P> {
        let cell = Cell::<P>::childless(system, None, P::MAILBOX);
        let values = EntryValues(Mutex::new((SystemTime::UNIX_EPOCH, 0)));
        // The cell is new, so it has no name yet.
        let _ = cell.rare().name.set(name.into());
        cell.set_role(Role::Applied(values));
        let context = Context::new(cell);
        Applier { context, is_copy }
    }

    /// Returns the actor that handlers see in their context, for
    /// [`PendingReply::open`](super::PendingReply::open).
    pub fn actor(&self) -> Actor {
        Actor(Arc::clone(self.context.cell()) as _)
    }

    /// Returns the context, for [`call_handler`](super::call_handler) with a handler that awaits.
    pub fn context(&mut self) -> &mut Context<P> {
        &mut self.context
    }

    /// Shows a message in the trace of a simulation: as the command of the log entry `entry`, or
    /// else as a query.
    pub fn trace(&self, envelope: &Envelope<P>, entry: Option<u64>) {
        if !self.is_copy {
            let at = entry.map_or(Replicated::Queried, Replicated::Applied);
            trace_replicated::<P>(self.context.cell(), envelope, at);
        }
    }

    /// Calls the handler of a message, which sends its reply to the port in the envelope. For a
    /// replicated protocol, `ctx.time()` returns `time`, and `ctx.random()` derives from `seed`.
    ///
    /// The message of a replicated protocol has a span and is counted in the metrics, unless the state is a copy.
    ///
    /// The handler is polled once. If it awaits a future that is not ready, it is dropped and the
    /// result is `Pending`. An error that the message does not declare is returned.
    ///
    /// # Panics
    ///
    /// A panic of the handler is not caught: see [`guard::catch`](super::guard::catch).
    pub fn call<S>(
        &mut self,
        state: &mut S,
        mut envelope: Envelope<P>,
        time: SystemTime,
        seed: u64,
    ) -> Poll<Result<(), Failure>>
    where
        P: HandledBy<S>,
    {
        // `#[handlers]` checks a generic impl in this constant.
        let _ = const { P::HOLDS };
        if let Some(values) = EntryValues::of(self.context.cell()) {
            *lock(&values.0) = (time, seed);
        }
        let (cell, kind) = (Arc::clone(self.context.cell()), P::kind(&envelope));
        cell.at_message(kind);
        let cx = &mut task::Context::from_waker(Waker::noop());
        if !P::ZCTOR_REPLICATED || self.is_copy || is_internal::<P>() {
            return pin!(dispatch(state, envelope, &mut self.context)).poll(cx);
        }
        cell.measure(|meter| meter.begin(kind.index(), false));
        // It also runs after a panic.
        let mut has_failed = scopeguard::guard(true, |has_failed| {
            if has_failed {
                cell.count_end(Some(kind.name()), MessageEnd::Failed);
            }
            cell.measure(Meter::end);
        });
        let scope = cell.message_scope(&mut envelope);
        let result =
            pin!(scoped!(scope, polls dispatch(state, envelope, &mut self.context))).poll(cx);
        *has_failed = !matches!(result, Poll::Ready(Ok(())));
        result
    }
}

impl<P: Protocol> fmt::Debug for Applier<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Applier({})", self.context.cell().label())
    }
}
