//! Stops, kills and restarts actors by their ids.

use std::error::Error;
use std::fmt;

use crate::children::options::Restart;
use crate::children::queue::{Command, Request};
use crate::id::ActorId;
use crate::system::System;

/// The reason why [`System::restart_actor`] refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum RestartError {
    /// No live actor has the id.
    NoSuchActor,
    /// The actor has no supervisor that could make its next state.
    NotSupervised,
    /// The actor is a temporary child, which is started only once.
    Temporary,
    /// The supervisor is about to start or restart the actor already.
    Restarting,
    /// The supervisor is stopping the actor permanently, or has exited.
    Stopping,
}

impl System {
    /// Stops an actor like [`Handle::stop`](crate::Handle::stop), without waiting. If the actor is
    /// a permanent child, its supervisor restarts it, and counts the restart toward its limit.
    /// Returns false if no live actor has the ID.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let lamp = Lamp::spawn(&system, LampState);
    /// assert!(system.stop_actor(lamp.id()));
    /// assert!(lamp.stopped().wait()?.is_orderly());
    /// assert!(!system.kill_actor(lamp.id()));
    /// # system.shutdown().wait() }
    /// ```
    pub fn stop_actor(&self, id: ActorId) -> bool {
        let actor = self.inner().registry.find(id);
        if let Some(actor) = actor.as_ref().filter(|actor| !actor.is_paused()) {
            actor.stop();
        }
        actor.is_some()
    }

    /// Kills an actor like [`Handle::kill`](crate::Handle::kill), without waiting. A supervisor
    /// treats the kill like a crash. Returns false if no live actor has the ID.
    pub fn kill_actor(&self, id: ActorId) -> bool {
        let actor = self.inner().registry.find(id);
        if let Some(actor) = actor.as_ref().filter(|actor| !actor.is_paused()) {
            actor.kill();
        }
        actor.is_some()
    }

    /// Tells a child's supervisor or pool to restart the child with a new state. Returns
    /// immediately.
    ///
    /// The child finishes its current message and runs `on_stop`, or is killed when its `shutdown`
    /// timeout expires. It keeps its ID, its handles and its queued messages, unless it blocks its
    /// thread and has to be replaced. Its own children are restarted with it.
    ///
    /// This restart is not a failure: it does not count toward the restart limit, has no backoff,
    /// and leaves the siblings alone, whatever the strategy. If the new state fails to start, that
    /// is handled and counted as after a crash. A crash of the old state while it is being stopped
    /// is reported, and causes no further restart. Several calls for one incarnation cause one
    /// restart.
    ///
    /// # Errors
    /// [`RestartError`], if the actor is not a child that can be restarted now.
    pub fn restart_actor(&self, id: ActorId) -> Result<(), RestartError> {
        let actor = self
            .inner()
            .registry
            .find(id)
            .ok_or(RestartError::NoSuchActor)?;
        let link = actor.parent_link().ok_or(RestartError::NotSupervised)?;
        if link.restart == Restart::Temporary {
            return Err(RestartError::Temporary);
        }
        let supervisor = link.supervisor.upgrade().filter(|_| !actor.is_final());
        let table = supervisor
            .as_ref()
            .and_then(|supervisor| supervisor.child_table());
        let table = table.ok_or(RestartError::Stopping)?;
        let command = table.record(link.key, |record| Command {
            request: Request::Renew {
                child: link.key,
                start: record.start,
            },
            child: record.name.clone(),
            answer: None,
        });
        if actor.waits_for_state() || actor.is_suspended() {
            return Err(RestartError::Restarting);
        }
        let queued = command.and_then(|command| table.command(command).ok());
        queued.ok_or(RestartError::Stopping)
    }
}

impl fmt::Display for RestartError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            RestartError::NoSuchActor => "no live actor has this id: take one from a new snapshot",
            RestartError::NotSupervised => "the actor has no supervisor that could make its next state: only children of supervisors and pools can be restarted",
            RestartError::Temporary => "the actor is a temporary child, which is never restarted: make it transient or permanent",
            RestartError::Restarting => "the actor is being restarted already: wait until it runs",
            RestartError::Stopping => "the actor is being stopped for good by its supervisor",
        })
    }
}

impl Error for RestartError {}
