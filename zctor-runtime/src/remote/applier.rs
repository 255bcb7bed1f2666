//! Calls the handlers of a replica, which has neither a mailbox nor a task.

use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::task::{self, Poll, Waker};
use std::time::SystemTime;

use crate::actor::context::Context;
use crate::actor::handler::{HandledBy, dispatch};
use crate::cell::Cell;
use crate::cell::role::{EntryValues, Role};
use crate::executor::message_hooks::{self, Replicated};
use crate::failure::Failure;
use crate::protocol::Protocol;
use crate::remote::actor::Actor;
use crate::remote::sim_trace::trace_replicated;
use crate::system::System;
use crate::system::inner::SystemInner;
use crate::util::lock::lock;

/// The context of a replica's handlers. Its cell is outside the registry.
pub struct Applier<P: Protocol> {
    context: Context<P>,
    /// The state is a copy, whose messages no trace shows.
    is_copy: bool,
}

impl<P: Protocol> Applier<P> {
    pub fn new(system: &System, name: &str) -> Applier<P> {
        Applier::on(Arc::clone(system.inner()), name, false)
    }

    /// Returns an applier for a copy of the state.
    pub fn for_copy(&self) -> Applier<P> {
        let cell = self.context.cell();
        let name = cell.name().map_or("", |it| it);
        Applier::on(Arc::clone(&cell.system), name, true)
    }

    fn on(system: Arc<SystemInner>, name: &str, is_copy: bool) -> Applier<P> {
        let cell = Cell::<P>::supervising(system, None, P::MAILBOX, None);
        let values = EntryValues(Mutex::new((SystemTime::UNIX_EPOCH, 0)));
        // The cell is new, so it has no name yet.
        let _ = cell.rare().name.set(name.into());
        cell.set_role(Role::Applied(values));
        let context = Context::new(cell);
        Applier { context, is_copy }
    }

    pub fn actor(&self) -> Actor {
        Actor(Arc::clone(self.context.cell()) as _)
    }

    /// Shows a message in the trace of a simulation: the command of a log entry, or else a query.
    pub fn trace(&self, envelope: &P::Envelope, entry: Option<u64>) {
        if message_hooks::is_on() && !self.is_copy {
            let at = entry.map_or(Replicated::Queried, Replicated::Applied);
            trace_replicated::<P>(self.context.cell(), envelope, at);
        }
    }

    /// Polls the handler once. Its panic is not caught.
    pub fn call<S>(
        &mut self,
        state: &mut S,
        envelope: P::Envelope,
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
        self.context.cell().at_message(P::kind(&envelope));
        pin!(dispatch(state, envelope, &mut self.context))
            .poll(&mut task::Context::from_waker(Waker::noop()))
    }
}
