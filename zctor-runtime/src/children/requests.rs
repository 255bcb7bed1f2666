//! Commands of handles to a supervisor, and their refusal.

use std::any::Any;
use std::sync::Arc;

use crate::child_name::ChildName;
use crate::children::error::{ChildError, StartArguments};
use crate::children::queue::{Command, Request, Stage};
use crate::children::record::{Key, Origin};
use crate::children::spec::ChildSpec;
use crate::children::table::ChildTable;
use crate::id::ActorLabel;
use crate::util::catch_panic;

impl ChildTable {
    /// Gives a command to the supervisor, or gives it back if the supervisor has ended.
    pub(crate) fn command(&self, command: Command) -> Result<(), Command> {
        let Err((command, stage)) = self.queue.command(command) else {
            if let Some(supervisor) = self.supervisor.upgrade() {
                supervisor.wake();
            }
            return Ok(());
        };
        match stage {
            Stage::Restarting => self.refuse(command),
            Stage::Childless => {
                if let Some(supervisor) = self.label() {
                    let child = command.child.clone();
                    command.answer(Err(ChildError::NotFound { supervisor, child }));
                }
            }
            Stage::Open | Stage::Closed => return Err(command),
        }
        Ok(())
    }

    /// Adds a child that is to be started, and returns the request that starts it.
    pub(crate) fn admit(
        &self,
        spec: ChildSpec,
        name: Option<ChildName>,
        origin: Origin,
        supervisor: ActorLabel,
    ) -> Result<(Request, ChildName), ChildError> {
        let child = name.clone().unwrap_or_else(|| ChildName::from(spec.name));
        match self.queue.stage() {
            Stage::Open => match self.add(spec, name, origin, true) {
                Some((key, name)) => Ok((Request::Start(key), name)),
                None => Err(ChildError::AlreadyPresent { supervisor, child }),
            },
            Stage::Restarting => Err(ChildError::SupervisorRestarting {
                supervisor,
                child,
                arguments: StartArguments::new(origin.into_any(&spec)),
            }),
            Stage::Childless => Err(ChildError::NotFound { supervisor, child }),
            Stage::Closed => Err(ChildError::Stopped { supervisor }),
        }
    }

    /// Refuses starts until the supervisor, which has no state now, has its next one.
    pub(crate) fn pause(&self) {
        for command in self.queue.pause() {
            self.refuse(command);
        }
    }

    fn refuse(&self, command: Command) {
        let arguments = match &command.request {
            Request::Start(key) => self.take_back(*key),
            _ => None,
        };
        if let Some(supervisor) = self.label() {
            let error = ChildError::SupervisorRestarting {
                supervisor,
                child: command.child.clone(),
                arguments: StartArguments::new(arguments),
            };
            command.answer(Err(error));
        }
    }

    /// Forgets a child, and returns its start arguments. A child that has begun keeps its place,
    /// and ends with the others.
    pub(crate) fn take_back(&self, key: Key) -> Option<Box<dyn Any + Send>> {
        let (origin, spec, actor) = self.record(key, |child| {
            (child.origin.take(), child.spec, Arc::clone(&child.actor))
        })?;
        if actor.is_settled() {
            // Its handle may be in use already, and is to be one of an ended actor.
            actor.stop_as_child(false);
            self.forget(key);
        }
        catch_panic::catch(|| origin?.into_any(&spec)).flatten()
    }
}
