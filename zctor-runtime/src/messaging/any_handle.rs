//! [`AnyHandle`], and the methods of a handle that do not depend on its protocol.

use std::fmt;
use std::ops::Deref;
use std::sync::Arc;

use crate::cell::Core;
use crate::cell::holder::Holder;
use crate::cell::route::calls::Command;
use crate::id::ActorId;
use crate::messaging::handle::Handle;
use crate::messaging::started_stopped::Stopped;
use crate::protocol::Protocol;
use crate::system::registry::AnyActor;

/// A handle to an actor of any enum, which can stop it and wait for its exit, but not send it messages. Use it to keep
/// actors of several enums in one list, or in a public type that should not name the enum.
///
/// It keeps its actor alive like any handle, and each method means what it means on [`Handle`]. To send one kind of
/// value to actors of several enums, use a [`Recipient`](crate::Recipient).
///
/// ```
/// use zctor::prelude::*;
/// use zctor::stopping::AnyHandle;
///
/// # #[actor] enum Lamp { On }
/// # struct LampState;
/// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
/// # #[actor] enum Bell { Ring }
/// # struct BellState;
/// # #[handlers] impl BellActor for BellState { fn ring(&mut self) {} }
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let (lamp, bell) = (Lamp::spawn(&system, LampState), Bell::spawn(&system, BellState));
/// for device in [AnyHandle::from(&lamp), AnyHandle::from(&bell)] {
///     device.stop();
///     assert!(device.stopped().wait()?.is_orderly());
/// }
/// assert!(!lamp.is_alive());
/// # system.shutdown().wait() }
/// ```
///
/// For a pool, write `AnyHandle::from(pool.actor())`.
#[derive(Clone)]
#[doc(alias = "ActorCell")]
#[doc(alias = "JoinHandle")]
pub struct AnyHandle(Holder);

impl<P: Protocol> From<&Handle<P>> for AnyHandle {
    fn from(handle: &Handle<P>) -> AnyHandle {
        AnyHandle(Holder::new(Arc::clone(handle.cell()) as _))
    }
}

/// For the handles that `#[actor]` and `#[supervisor]` generate.
impl<P: Protocol, H: Deref<Target = Handle<P>>> From<&H> for AnyHandle {
    fn from(handle: &H) -> AnyHandle {
        AnyHandle::from(&**handle)
    }
}

impl AnyHandle {
    /// Returns the actor's ID.
    #[must_use]
    pub fn id(&self) -> ActorId {
        self.0.actor().id
    }

    /// Returns the name that the actor was spawned under, if any.
    #[must_use]
    pub fn name(&self) -> Option<&str> {
        self.0.actor().name().map(|name| &**name)
    }

    /// Returns true until the actor has exited: see [`Handle::is_alive`].
    #[must_use]
    pub fn is_alive(&self) -> bool {
        is_alive(self.0.actor())
    }

    /// Stops the actor after its queued messages: see [`Handle::stop`].
    pub fn stop(&self) {
        stop(&**self.0.actor());
    }

    /// Kills the actor: see [`Handle::kill`].
    pub fn kill(&self) {
        kill(&**self.0.actor());
    }

    /// Waits until the actor has exited permanently, or for a key until its current activation has: see
    /// [`Handle::stopped`]. The future does not keep the actor alive.
    ///
    /// `ctx.pipe(any.stopped(), …)` tells another actor of the exit. Unlike the notice of a
    /// [monitor](crate::Context::monitor), that message may come before the last messages that the exited actor has sent.
    #[doc(alias = "join")]
    pub fn stopped(&self) -> Stopped<AnyHandle> {
        Stopped::new(Arc::clone(self.0.actor()))
    }
}

impl fmt::Debug for AnyHandle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "AnyHandle({})", self.0.actor().label())
    }
}

pub(super) fn stop(actor: &dyn AnyActor) {
    if actor.supervised_by().is_some_and(|it| it.is_stop_final()) {
        actor.stop_as_child(false);
    } else if !actor.ignores_stop() && !actor.command_remote(Command::Stop) {
        actor.stop();
    }
}

pub(super) fn kill(actor: &dyn AnyActor) {
    if !actor.ignores_kill(actor.mailbox_state()) && !actor.command_remote(Command::Kill) {
        actor.kill();
    }
}

pub(super) fn is_alive(actor: &Core) -> bool {
    if let Some(demand) = actor.on_demand() {
        // A shutdown does not know of an inactive actor.
        return demand.is_active() || !actor.refuses_starts() && !actor.has_ended();
    }
    !actor.has_ended()
}
