//! The plan of a supervisor as a node of the wait-for graph: see `deadlock/mod.rs`.

use std::sync::{Arc, Weak};

use zctor_runtime::internals::{AnyActor, Awaited, Wait, Waiter, Waits};
use zctor_runtime::{ActorId, ActorLabel};

use crate::children::in_tree::InTree;
use crate::children::in_tree::starting;

/// The plan of a supervisor. It waits for the child that it starts or for those that it stops, or
/// else for the supervisor, which carries it out between two messages. A node is made for one
/// search, and stores no waits.
pub(crate) struct PlanNode {
    supervisor: Weak<dyn AnyActor>,
    /// The child whose start a command waits for. While it starts alone, the command does not wait for the plan.
    child: Option<Weak<dyn AnyActor>>,
    /// True for a command that waits behind all earlier ones. A restart or a start may interrupt those.
    is_in_line: bool,
    waits: Waits,
}

impl PlanNode {
    pub(crate) fn of(supervisor: Weak<dyn AnyActor>) -> Arc<dyn Waiter> {
        PlanNode::node(supervisor, None, false)
    }

    /// Returns the node for which a command waits, which may be to start `child`.
    pub(crate) fn of_command(
        supervisor: Weak<dyn AnyActor>,
        child: Option<Weak<dyn AnyActor>>,
    ) -> Arc<dyn Waiter> {
        let is_in_line = child.is_none();
        PlanNode::node(supervisor, child, is_in_line)
    }

    fn node(
        supervisor: Weak<dyn AnyActor>,
        child: Option<Weak<dyn AnyActor>>,
        is_in_line: bool,
    ) -> Arc<dyn Waiter> {
        let waits = Waits::default();
        Arc::new(PlanNode {
            supervisor,
            child,
            is_in_line,
            waits,
        })
    }

    fn lone_start(&self) -> Option<(Arc<dyn AnyActor>, u64)> {
        let child = self.child.as_ref()?.upgrade()?;
        let start = child.parent_link()?.lone_start()?;
        Some((child, start))
    }
}

/// Returns the key of a supervisor's plan in the wait-for graph.
pub(crate) fn plan_key(supervisor: &Weak<dyn AnyActor>) -> u64 {
    supervisor.as_ptr().cast::<()>().addr() as u64
}

impl Waiter for PlanNode {
    fn label(&self) -> ActorLabel {
        match self.supervisor.upgrade() {
            Some(supervisor) => Waiter::label(&*supervisor),
            None => ActorLabel::new("?", ActorId::new(0), None),
        }
    }

    fn waits(&self) -> &Waits {
        &self.waits
    }

    fn key(&self) -> u64 {
        match self.lone_start() {
            // Addresses are multiples of 4, so no other node has these keys.
            Some((child, _)) => plan_key(&Arc::downgrade(&child)) + 1,
            None => plan_key(&self.supervisor) + 2 * u64::from(self.is_in_line),
        }
    }

    fn by_state(&self, home: &Arc<dyn Waiter>) -> Vec<Wait> {
        if let Some((child, start)) = self.lone_start() {
            let wait = |target| Wait::by_state(start, target, Awaited::Start);
            return starting(child, start).into_iter().map(wait).collect();
        }
        let Some(supervisor) = self.supervisor.upgrade() else {
            return Vec::new();
        };
        let table = supervisor.child_table();
        let mut waits =
            table.map_or_else(Vec::new, |table| table.plan_waits(home, self.is_in_line));
        if waits.is_empty() {
            waits.push(Wait::by_state(0, supervisor, Awaited::Turn));
        }
        waits
    }
}
