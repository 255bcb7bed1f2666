//! The starts that no plan waits for.
//!
//! A plan waits for the start of each child before it continues, which keeps the declared order. But a child
//! that was added at run time, say for a connection, may wait for its client in `on_start`. So the engine
//! continues with its next event, and the child reports its start. A restart of a group still waits for each
//! child that had started before. The workers of a pool do not depend on one another, so they restart alone too.
//! Under `one_for_one` so does a child on another node or with `retry_start`, because it may have to wait for that node
//! or for its server.

use std::sync::Arc;

use zctor_runtime::ExitReason;

use crate::children::error::ChildError;
use crate::children::info::ChildState;
use crate::children::queue::Command;
use crate::children::record::{ChildRecord, Key};
use crate::supervision::engine::Engine;
use crate::supervision::plan::Event;
use crate::supervision::steps::Last;

impl Engine {
    /// Leaves a child to start alone. It takes the command along that has added the child.
    pub(super) fn leave_alone(&mut self, child: Key, start: u64) {
        let command = self.command.take_if(|command| command.is_start());
        let (number, waiting) = self.lone_starts.get_or_insert_with(child, || (start, None));
        *number = start;
        *waiting = waiting.take().or(command);
    }

    pub(super) fn starts_alone(&self, child: Key, start: u64) -> bool {
        self.lone_starts
            .get(&child)
            .is_some_and(|(number, _)| *number == start)
    }

    pub(super) fn is_being_added(&self, child: Key) -> bool {
        self.lone_starts
            .get(&child)
            .is_some_and(|(_, command)| command.is_some())
    }

    fn take_command(&mut self, child: Key) -> Option<Command> {
        self.lone_starts.remove(&child)?.1
    }

    /// Answers the command of a child that has started, alone or with its group.
    pub(super) fn answer_started(&mut self, child: Key) {
        if let Some(command) = self.take_command(child) {
            command.answer(Ok(self
                .table
                .record(child, |child| Arc::clone(&child.actor))));
        }
    }

    /// Answers the command of a child that a plan has stopped before it had started, unless its group starts it
    /// again.
    pub(super) fn answer_stopped(&mut self, child: Key) {
        if self.lone_starts.get(&child).is_none() {
            return;
        }
        let stopped = |child: &mut ChildRecord| {
            (child.state == ChildState::Stopped).then(|| Last::new(child, ExitReason::Shutdown))
        };
        if let Some(last) = self.table.record(child, stopped).flatten()
            && let Some(command) = self.take_command(child)
            && let Some(supervisor) = self.table.label()
        {
            command.answer(Err(ChildError::NotStarted {
                supervisor,
                child: last.name,
                actor: last.actor,
                reason: Box::new(last.reason),
            }));
        }
    }

    /// Begins the plan for a child that has exited during its start.
    pub(super) fn lone_start_failed(&mut self, child: Key, start: u64, last: Last) {
        if !self.planner.runs(child, start) {
            return self.answer_stopped(child);
        }
        (self.last, self.command) = (Some(last), self.take_command(child));
        let was_added = self.command.is_some();
        self.plan(Event::LoneStartFailed { child, was_added });
    }
}
