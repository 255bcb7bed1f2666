//! Stops, kills and restarts actors by their ids.

use std::error::Error;
use std::fmt;

use zctor_runtime::{ActorId, System};
use zctor_supervision::Restart;
use zctor_supervision::internals::queue::Command;
use zctor_supervision::internals::queue::Request;
use zctor_supervision::internals::{InTree, OwnRestarts};

/// The reason why [`System::restart_actor`](crate::Observe::restart_actor) refused.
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

pub(crate) fn stop_actor(system: &System, id: ActorId) -> bool {
    let actor = system.inner().registry.find(id);
    if let Some(actor) = actor.as_ref().filter(|actor| !actor.ignores_stop()) {
        actor.stop();
    }
    actor.is_some()
}

pub(crate) fn kill_actor(system: &System, id: ActorId) -> bool {
    let actor = system.inner().registry.find(id);
    if let Some(actor) = actor
        .as_ref()
        .filter(|it| !it.ignores_kill(it.mailbox_state()))
    {
        actor.kill();
    }
    actor.is_some()
}

pub(crate) fn restart_actor(system: &System, id: ActorId) -> Result<(), RestartError> {
    let actor = system
        .inner()
        .registry
        .find(id)
        .ok_or(RestartError::NoSuchActor)?;
    if let Some(own) = OwnRestarts::of(&actor) {
        return match (actor.is_final(), actor.is_paused() || actor.is_suspended()) {
            (true, _) => Err(RestartError::Stopping),
            (false, true) => Err(RestartError::Restarting),
            (false, false) => {
                own.renew(&*actor);
                Ok(())
            }
        };
    }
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

impl fmt::Display for RestartError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            RestartError::NoSuchActor => "no live actor has this id: take one from a new snapshot",
            RestartError::NotSupervised => "the actor has no supervisor that could make its next state: only children of supervisors and pools, and children with a restart type, can be restarted",
            RestartError::Temporary => "the actor is a temporary child, which is never restarted: make it transient or permanent",
            RestartError::Restarting => "the actor is being restarted already: wait until it runs",
            RestartError::Stopping => "the actor is being stopped for good by its supervisor",
        })
    }
}

impl Error for RestartError {}
