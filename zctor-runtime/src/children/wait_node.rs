//! The plan of a supervisor as a node of the wait-for graph: see `deadlock/mod.rs`.

use std::sync::{Arc, Weak};

use crate::deadlock::cycle::Awaited;
use crate::deadlock::{Wait, Waiter, Waits};
use crate::id::{ActorId, ActorLabel};
use crate::system::registry::AnyActor;

/// The plan of a supervisor. It waits for the child that it starts or for those that it stops, or
/// else for the supervisor, which carries it out between two messages. A node is made for one
/// search, and stores no waits.
pub(crate) struct PlanNode {
    supervisor: Weak<dyn AnyActor>,
    waits: Waits,
}

impl PlanNode {
    pub(crate) fn of(supervisor: Weak<dyn AnyActor>) -> Arc<dyn Waiter> {
        let waits = Waits::default();
        Arc::new(PlanNode { supervisor, waits })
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
        plan_key(&self.supervisor)
    }

    fn by_state(&self, home: &Arc<dyn Waiter>) -> Vec<Wait> {
        let Some(supervisor) = self.supervisor.upgrade() else {
            return Vec::new();
        };
        let table = supervisor.child_table();
        let mut waits = table.map_or_else(Vec::new, |table| table.plan_waits(home));
        if waits.is_empty() {
            waits.push(Wait::by_state(0, supervisor, Awaited::Turn));
        }
        waits
    }
}
