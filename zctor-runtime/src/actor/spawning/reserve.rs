//! Reserved actors, whose handles exist before they are spawned.

use std::fmt;
use std::sync::Arc;

use crate::actor::behavior::Plain;
use crate::actor::handler::{HandledBy, HandlerError};
use crate::actor::message_loop::boxed;
use crate::actor::spawning::spawn::Spawn;
use crate::actor::spawning::spawn_error::SpawnError;
use crate::actor::spawning::state_source::opening;
use crate::actor::task;
use crate::cell::Cell;
use crate::exit::ExitReason;
use crate::lifecycle::state::MessageLoop;
use crate::messaging::handle::Handle;
use crate::protocol::Protocol;
use crate::system::System;
use crate::system::registry::{AnyActor, NotRegistered};

/// Functions that reserve actors of a protocol: `Node::reserve(&system)`. It is implemented for
/// every protocol.
pub trait Reserve: Spawn {
    /// Creates the handle of an actor that is spawned later. Use it for actors that need each
    /// other's handles. Messages to the actor wait in its mailbox until it is spawned.
    ///
    /// Once a shutdown has told all actors to stop, the handle is dead from the start.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Node { Pass(u32) }
    /// struct NodeState { next: NodeHandle }
    /// #[handlers]
    /// impl NodeActor for NodeState {
    ///     fn pass(&mut self, value: u32) -> Result<(), Failure> {
    ///         if value > 0 { self.next.pass(value - 1)? }
    ///         Ok(())
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// let seat = Node::reserve(&system);
    /// let second = Node::spawn(&system, NodeState { next: seat.handle() });
    /// second.pass(10)?;
    /// let first = seat.spawn(NodeState { next: second })?;
    /// first.pass(3)?;
    /// # system.shutdown().wait() }
    /// ```
    fn reserve(system: &System) -> Seat<Self> {
        let seat = Seat::new(system, None);
        if seat.actor().register().is_err() {
            seat.actor().end_if_reserved(ExitReason::Shutdown);
        }
        seat
    }

    /// Like [`reserve`](Reserve::reserve), but with a name, which is taken from now on.
    ///
    /// # Errors
    /// If the name is taken, or a shutdown has told all actors to stop.
    fn reserve_named(
        system: &System,
        name: impl Into<Arc<str>>,
    ) -> Result<Seat<Self>, SpawnError<()>> {
        let name: Arc<str> = name.into();
        let seat = Seat::new(system, Some(Arc::clone(&name)));
        match seat.actor().register() {
            Ok(()) => Ok(seat),
            Err(refusal) => {
                // It was not registered, so there is nothing to end.
                seat.handle.cell().claim();
                Err(SpawnError::new::<Self>(Some(name), refusal, ()))
            }
        }
    }
}

impl<P: Spawn> Reserve for P {}

/// A reservation for an actor that has a handle but is not spawned yet: see [`Reserve::reserve`].
///
/// If the seat is dropped without a spawn, the actor exits: its queued messages are dropped and
/// counted, and asks get [`AskError::Stopped`](crate::AskError::Stopped).
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor] enum Lamp { #[reply(())] On }
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let seat = Lamp::reserve(&system);
/// let lamp = seat.handle();
/// let on = lamp.on().send();
/// drop(seat);
/// assert!(on.wait().unwrap_err().is_stopped());
/// assert!(!lamp.is_alive());
/// # system.shutdown().wait() }
/// ```
#[doc(alias = "Reservation")]
#[must_use = "dropped without `.spawn(state)`, it ends its actor"]
pub struct Seat<P: Protocol> {
    handle: Handle<P>,
}

impl<P: Protocol> Seat<P> {
    fn new(system: &System, name: Option<Arc<str>>) -> Seat<P> {
        let cell = Cell::new(Arc::clone(system.inner()), name, P::MAILBOX);
        cell.reserve();
        Seat {
            handle: Handle::first(cell),
        }
    }

    /// Returns a handle of the actor.
    #[must_use]
    pub fn handle(&self) -> P::Handle
    where
        P::Handle: From<Handle<P>>,
    {
        P::Handle::from(self.handle.clone())
    }

    /// Spawns the actor, which then handles its queued messages.
    ///
    /// # Errors
    /// If the actor has exited, because its system has shut down or it was killed. The error
    /// contains the state.
    pub fn spawn<S>(self, state: S) -> Result<P::Handle, SpawnError<S>>
    where
        P: HandledBy<S> + Spawn,
        S: Send + 'static,
    {
        self.begin(state, |cell, state| boxed(cell, Plain(state)))
    }

    /// Like [`spawn`](Seat::spawn), but the state comes from a future: see [`Spawn::spawn_from`].
    ///
    /// # Errors
    /// If the actor has exited, because its system has shut down or it was killed. The error
    /// contains the future.
    pub fn spawn_from<F, S, E>(self, state: F) -> Result<P::Handle, SpawnError<F>>
    where
        P: HandledBy<S> + Spawn,
        F: Future<Output = Result<S, E>> + Send + 'static,
        S: Send + 'static,
        E: HandlerError + 'static,
    {
        self.begin(state, |cell, state| opening(cell, state))
    }

    fn begin<S>(
        self,
        state: S,
        first: impl FnOnce(&Arc<Cell<P>>, S) -> MessageLoop,
    ) -> Result<P::Handle, SpawnError<S>>
    where
        P: Spawn,
    {
        let cell = self.handle.cell();
        if !cell.claim() {
            let refusal = NotRegistered::Ended;
            return Err(SpawnError::new::<P>(cell.name().cloned(), refusal, state));
        }
        task::start(self.actor(), first(cell, state));
        Ok(self.handle())
    }

    fn actor(&self) -> Arc<dyn AnyActor> {
        Arc::clone(self.handle.cell()) as _
    }
}

impl<P: Protocol> Drop for Seat<P> {
    fn drop(&mut self) {
        self.handle.cell().any().end_if_reserved(ExitReason::Normal);
    }
}

impl<P: Protocol> fmt::Debug for Seat<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Seat({})", self.handle.label())
    }
}
