//! Calls the handlers of a replica, which has neither a mailbox nor a task.

use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::task::{self, Poll, Waker};
use std::time::SystemTime;

use crate::actor::context::Context;
use crate::actor::handler::{HandledBy, dispatch};
use crate::actor::replicated::EntryValues;
use crate::cell::Cell;
use crate::failure::Failure;
use crate::protocol::Protocol;
use crate::remote::actor::Actor;
use crate::system::System;
use crate::system::inner::SystemInner;
use crate::util::lock::lock;

/// The context of a replica's handlers. Its cell is outside the registry.
pub struct Applier<P: Protocol>(Context<P>);

impl<P: Protocol> Applier<P> {
    pub fn new(system: &System, name: &str) -> Applier<P> {
        Applier::on(Arc::clone(system.inner()), name)
    }

    /// Returns an applier for a copy of the state.
    pub fn for_copy(&self) -> Applier<P> {
        let cell = self.0.cell();
        Applier::on(Arc::clone(&cell.system), cell.name().map_or("", |it| it))
    }

    fn on(system: Arc<SystemInner>, name: &str) -> Applier<P> {
        let cell = Cell::<P>::supervising(system, None, P::MAILBOX, None);
        let values = EntryValues(Mutex::new((SystemTime::UNIX_EPOCH, 0)));
        // The cell is new, so neither is set yet.
        let _ = cell.rare().name.set(name.into());
        let _ = cell.rare().latest.set(Box::new(values));
        Applier(Context::new(cell))
    }

    pub fn actor(&self) -> Actor {
        Actor(Arc::clone(self.0.cell()) as _)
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
        if let Some(values) = EntryValues::of(self.0.cell()) {
            *lock(&values.0) = (time, seed);
        }
        self.0.cell().at_message(P::kind(&envelope));
        pin!(dispatch(state, envelope, &mut self.0))
            .poll(&mut task::Context::from_waker(Waker::noop()))
    }
}
