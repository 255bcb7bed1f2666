//! The runtime's `Children`, as a table and its engine implement them.

use std::sync::atomic::Ordering::Acquire;
use std::sync::{Arc, Weak};
use std::task::Poll;

use zctor_executor::util::lock::lock;
use zctor_runtime::ExitReason;
use zctor_runtime::internals::{
    AnyActor, Children, Core, Factories, LoopEnd, NextChild, Supervises, Waiter,
};

use crate::children::in_tree::Supervised;
use crate::children::queue::QueueState;
use crate::children::root;
use crate::children::spec::Supervision;
use crate::children::table::ChildTable;
use crate::children::wait_node::{PlanNode, plan_key};
use crate::supervision::engine::Engine;

impl Supervises for Supervision {
    fn attach(&self, actor: Arc<dyn AnyActor>, capacity: Option<usize>) {
        // The capacity of a pool is that of each of its workers.
        let capacity = if self.is_of_a_pool() {
            capacity
        } else {
            self.capacity
        };
        let supervision = Supervision { capacity, ..*self };
        let table = ChildTable::new(&supervision, &actor.system, Arc::downgrade(&actor));
        actor.set_children(Box::new(Supervised(table)));
    }
}

impl Children for Supervised {
    fn is_of_a_pool(&self) -> bool {
        self.0.supervision().is_of_a_pool()
    }

    fn registered(&self, actor: &Core) {
        if actor.is_root() {
            root::registered(actor);
        }
    }

    fn start_awaited(&self, _actor: &Core) {
        #[cfg(all(feature = "signals", not(target_family = "wasm")))]
        if _actor.is_root_of_tree() {
            let first_tasks: Arc<crate::system::first_tasks::FirstTasks> =
                _actor.system.extensions.get();
            first_tasks.release();
        }
    }

    fn plan(&self) -> Arc<dyn Waiter> {
        PlanNode::of(self.0.supervisor.clone())
    }

    fn start(&self, actor: &Core, has_factories: bool) {
        if has_factories {
            return Engine::install(actor);
        }
        self.0.close(QueueState::Childless);
        actor.set_started();
    }

    fn poll(&self, actor: &Core, factories: &mut dyn Factories, left: &mut u8) -> Poll<()> {
        Engine::run(actor, factories, left)
    }

    fn starts_before_stop(&self) -> bool {
        self.0.starts_before_stop.load(Acquire)
    }

    fn delays_stop(&self, actor: &Core) -> bool {
        Engine::restarts_in_order(actor)
    }

    fn last_handle_dropped(&self, actor: &Core) {
        self.0.set_dropped_supervisor(&actor.label());
    }

    fn loop_end(&self, actor: &Core) -> Option<LoopEnd> {
        Engine::end(actor)
    }

    fn keep_state(&self, actor: &Core, state: Box<dyn Factories + Send>) {
        self.0.keep_state(actor, state);
    }

    fn begin_stop(&self, goes_on: bool) -> Vec<NextChild> {
        let table = &self.0;
        // The engine of a supervisor that was killed or has crashed.
        let engine = lock(&table.engine).take();
        drop(engine);
        // Before the children stop, because one of them may wait for the answer to a command.
        if goes_on {
            table.pause();
            // A restart may have been ordered just after the stop.
            table.drop_last_state();
        } else {
            table.close(QueueState::Closed);
            // Those that wait for a restart end immediately, or restart for their queues.
            table.wake_paused();
        }
        table.stop_order(goes_on)
    }

    fn waits_for(&self, child: Option<Weak<dyn AnyActor>>) {
        *lock(&self.0.last_stopped) = child;
        self.0.drop_unneeded_state();
    }

    fn stopping_child(&self) -> Option<Arc<dyn AnyActor>> {
        let child = lock(&self.0.last_stopped).as_ref()?.upgrade()?;
        let is_stopping = child.core().is_stopped_by(plan_key(&self.0.supervisor));
        is_stopping.then_some(child)
    }

    fn end_stop(&self, goes_on: bool) {
        match goes_on {
            true => self.0.forget_passing(),
            false => self.0.abandon(),
        }
    }

    fn resume(&self) {
        self.0.resume();
    }

    fn exited(&self, actor: &Core, reason: &ExitReason) {
        // The name is still taken, so the start of a successor comes after this. A root that is not in the registry
        // was refused, or has been here before.
        if actor.is_root() && actor.system.registry.find(actor.id).is_some() {
            root::exited(actor, reason);
        }
    }
}
