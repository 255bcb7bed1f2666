//! The builder of actors with settings of their own.

use std::fmt;
use std::sync::Arc;

use crate::actor::spawning::spawn_error::SpawnError;
use crate::actor::task;
use crate::cell::Cell;
use crate::exit::ExitReason;
use crate::lifecycle::state::MessageLoop;
use crate::messaging::handle::Handle;
use crate::protocol::{Mailbox, Protocol};
use crate::system::System;
use crate::system::registry::AnyActor;

/// A builder that spawns an actor with options. [`Spawn::builder`](crate::Spawn::builder) returns it,
/// and has an example.
#[must_use = "it does nothing until `.spawn(&system)`"]
pub struct ActorBuilder<P: Protocol, S> {
    state: S,
    name: Option<Arc<str>>,
    mailbox: Mailbox,
    dedicated: bool,
    begin: Begin<P, S>,
}

/// Makes the first incarnation of an actor.
pub type Begin<P, S> = Box<dyn FnOnce(&Arc<Cell<P>>, S) -> MessageLoop + Send + Sync>;

/// The argument of [`ActorBuilder::record`].
#[diagnostic::on_unimplemented(
    message = "`{Self}` is no `zctor::test::Recording` of `{P}`",
    label = "pass a reference to a `Recording`"
)]
pub trait Records<P: Protocol, S> {
    /// Returns a start that wraps the state.
    fn begin(&self) -> Begin<P, S>;
}

impl<P, S> ActorBuilder<P, S>
where
    P: Protocol<Handle: From<Handle<P>>>,
{
    pub(crate) fn new(state: S, begin: Begin<P, S>) -> Self {
        ActorBuilder {
            state,
            name: None,
            mailbox: P::MAILBOX,
            dedicated: false,
            begin,
        }
    }

    /// Sets a name for [`System::whereis`] and for reports. No two live actors of a system have the
    /// same name. A named actor stays alive without handles.
    pub fn name(mut self, name: impl Into<Arc<str>>) -> Self {
        self.name = Some(name.into());
        self
    }

    /// Sets the capacity of the mailbox, at most 2³¹ − 1. The overflow policy and the kind of queue
    /// still come from the enum. If the enum declares an unbounded mailbox, the policy is `reject`.
    ///
    /// # Panics
    /// If `capacity` is zero.
    pub fn mailbox(mut self, capacity: usize) -> Self {
        self.mailbox = self.mailbox.resized(capacity);
        self
    }

    /// Gives the actor a dedicated OS thread, as `#[actor(thread = dedicated)]` does for all actors
    /// of a protocol. Its handlers may block, for example with `.wait()`.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// #[handlers] impl LampActor for LampState {
    ///     fn on(&mut self) { std::thread::sleep(std::time::Duration::from_millis(1)) }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let lamp = Lamp::builder(LampState).name("hall").dedicated().spawn(&system)?;
    /// lamp.on()?;
    /// # system.shutdown().wait() }
    /// ```
    pub fn dedicated(mut self) -> Self {
        self.dedicated = true;
        self
    }

    /// Spawns the actor.
    ///
    /// # Errors
    /// If the name is taken, a shutdown has told all actors to stop, or the operating system cannot start the
    /// actor's dedicated thread. The error contains the state.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState(u8);
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let _first = Lamp::builder(LampState(1)).name("hall").spawn(&system)?;
    /// let error = Lamp::builder(LampState(2)).name("hall").spawn(&system).unwrap_err();
    /// assert_eq!(error.to_string(), "cannot spawn the `Lamp` \"hall\": the name is taken by actor #1");
    /// assert_eq!(error.into_state().0, 2);
    /// # system.shutdown().wait() }
    /// ```
    pub fn spawn(self, system: &System) -> Result<P::Handle, SpawnError<S>> {
        let cell = Cell::<P>::new(Arc::clone(system.inner()), self.name.clone(), self.mailbox);
        if self.dedicated {
            cell.set_dedicated();
        }
        let actor = Arc::clone(&cell) as Arc<dyn AnyActor>;
        let Err(refusal) = actor.register() else {
            task::start(actor, (self.begin)(&cell, self.state));
            return Ok(P::Handle::from(Handle::first(cell)));
        };
        // The refused actor is ended and not only dropped, because another actor may have found it by its name, and
        // would wait for it forever.
        actor.end_unstarted(ExitReason::Shutdown);
        Err(SpawnError::new::<P>(self.name, refusal, self.state))
    }
}

impl<P: Protocol + Clone, S> ActorBuilder<P, S> {
    /// Records copies of the actor's messages in a `zctor::test::Recording`, which needs the feature `test`.
    pub fn record(mut self, recording: &impl Records<P, S>) -> Self {
        self.begin = recording.begin();
        self
    }
}

impl<P: Protocol, S> fmt::Debug for ActorBuilder<P, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ActorBuilder")
            .field("protocol", &P::NAME)
            .field("name", &self.name)
            .field("mailbox", &self.mailbox)
            .finish_non_exhaustive()
    }
}
