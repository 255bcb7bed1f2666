//! Queues reports and commands for a supervisor, or refuses them, by its [`QueueState`].

use std::any::Any;
use std::collections::VecDeque;
use std::sync::{Arc, Weak};

use zctor_executor::util::catch_panic;
use zctor_executor::util::lock::lock;
use zctor_runtime::internals::AnyActor;
use zctor_runtime::{ActorLabel, ChildName};

use crate::children::error::{ChildError, StartArguments};
use crate::children::in_tree::InTree;
use crate::children::queue::{Command, QueueState, Queued, Request};
use crate::children::record::{Key, StateOrigin};
use crate::children::spec::ChildSpec;
use crate::children::table::ChildTable;

impl Queued {
    /// Queues the report and wakes the supervisor. Drops it if the supervisor reads no more.
    pub(crate) fn send(self, supervisor: &Weak<dyn AnyActor>) {
        if let Some(supervisor) = supervisor.upgrade()
            && let Some(table) = supervisor.child_table()
        {
            let mut queue = lock(&table.queue);
            if queue.has_engine && matches!(queue.stage, QueueState::Open | QueueState::Restarting)
            {
                queue.entries.push_back(self);
            }
            drop(queue);
            supervisor.core().wake();
        }
    }
}

impl ChildTable {
    pub fn stage(&self) -> QueueState {
        lock(&self.queue).stage
    }

    /// Gives a command to the supervisor, or gives it back if the supervisor has ended.
    pub fn command(&self, command: Command) -> Result<(), Command> {
        let mut queue = lock(&self.queue);
        match queue.stage {
            QueueState::Closed => return Err(command),
            QueueState::Childless => {
                drop(queue);
                if let Some(supervisor) = self.label() {
                    command.not_found(supervisor);
                }
            }
            QueueState::Restarting if command.is_start() => {
                drop(queue);
                self.refuse(command);
            }
            QueueState::Open | QueueState::Restarting => {
                queue.entries.push_back(Queued::Command(command));
                drop(queue);
                if let Some(supervisor) = self.supervisor.upgrade() {
                    supervisor.wake();
                }
            }
        }
        Ok(())
    }

    /// Adds a child that is to be started, and returns the request that starts it.
    pub(crate) fn admit(
        &self,
        spec: ChildSpec,
        name: Option<ChildName>,
        origin: StateOrigin,
        supervisor: ActorLabel,
    ) -> Result<(Request, ChildName), ChildError> {
        let child = name.clone().unwrap_or_else(|| ChildName::from(spec.name));
        match self.stage() {
            QueueState::Open => match self.add(spec, name, origin) {
                Some((key, name)) => Ok((Request::Start(key), name)),
                None => Err(ChildError::AlreadyPresent { supervisor, child }),
            },
            QueueState::Restarting => Err(ChildError::SupervisorRestarting {
                supervisor,
                child,
                arguments: StartArguments::new(origin.into_any(&spec)),
            }),
            QueueState::Childless => Err(ChildError::NotFound { supervisor, child }),
            QueueState::Closed => Err(ChildError::Stopped { supervisor }),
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

    /// Forgets a child, and returns its start arguments. A child that has begun keeps its position,
    /// and ends with the others.
    pub(crate) fn take_back(&self, key: Key) -> Option<Box<dyn Any + Send>> {
        let (origin, spec, actor) = self.record(key, |child| {
            (child.origin.take(), child.spec, Arc::clone(&child.actor))
        })?;
        if actor.is_settled() {
            // The child's handle may be in use already. The child is stopped, so that senders get an error instead
            // of waiting.
            actor.stop_as_child(false);
            self.forget(key);
        }
        catch_panic::catch(|| origin?.into_any(&spec)).flatten()
    }

    /// Queues reports from now on.
    pub(crate) fn attach_engine(&self) {
        lock(&self.queue).has_engine = true;
    }

    /// Queues no more reports, and puts commands back that were taken and not carried out.
    pub(crate) fn detach_engine(&self, commands: Vec<Command>) {
        let mut queue = lock(&self.queue);
        queue.has_engine = false;
        if queue.stage != QueueState::Closed {
            for command in commands.into_iter().rev() {
                queue.entries.push_front(Queued::Command(command));
            }
        }
    }

    /// Refuses starts, also the queued ones, until the supervisor has its next state.
    pub(crate) fn pause(&self) {
        let mut queue = lock(&self.queue);
        if queue.stage == QueueState::Open {
            queue.stage = QueueState::Restarting;
        }
        let mut starts = Vec::new();
        for queued in std::mem::take(&mut queue.entries) {
            match queued {
                Queued::Command(command) if command.is_start() => starts.push(command),
                other => queue.entries.push_back(other),
            }
        }
        drop(queue);
        for command in starts {
            self.refuse(command);
        }
    }

    /// Takes starts again, as the supervisor has its next state.
    pub(crate) fn resume(&self) {
        let mut queue = lock(&self.queue);
        if queue.stage == QueueState::Restarting {
            queue.stage = QueueState::Open;
        }
    }

    pub(crate) fn next_queued(&self) -> Option<Queued> {
        let mut queue = lock(&self.queue);
        let next = queue.entries.pop_front();
        if queue.entries.is_empty() {
            // Many children may have ended at once. The memory for their reports is not kept.
            queue.entries = VecDeque::new();
        }
        next
    }

    /// Returns true if the supervisor exits permanently.
    pub(crate) fn is_closed(&self) -> bool {
        lock(&self.queue).stage == QueueState::Closed
    }

    /// Refuses all commands from now on, and drops those that wait.
    pub(crate) fn close(&self, stage: QueueState) {
        let mut queue = lock(&self.queue);
        if queue.stage != QueueState::Closed {
            queue.stage = stage;
        }
        let left = std::mem::take(&mut queue.entries);
        drop(queue);
        drop(left);
    }
}
