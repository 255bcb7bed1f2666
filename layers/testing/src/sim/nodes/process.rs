//! The executor of a node's system, from one start to its end.

use std::io;
use std::sync::Arc;
use std::time::SystemTime;

use zctor_executor::task::Runnable;
use zctor_executor::timer_queue::{TimerAction, TimerId};
use zctor_executor::util::platform::Instant;
use zctor_executor::{Executor, Job};
use zctor_runtime::internals::spawn_background;

use crate::sim::executor::SimExecutor;
use crate::sim::models::machine::{ProcessId, Status};

#[derive(Clone)]
pub(crate) struct Process {
    pub(crate) sim: Arc<SimExecutor>,
    pub(crate) id: ProcessId,
}

impl Process {
    /// Returns the process of the latest start of a node.
    pub(crate) fn latest(sim: &Arc<SimExecutor>, node: usize) -> Process {
        let (sim, id) = (Arc::clone(sim), sim.state().latest_process(node));
        Process { sim, id }
    }

    /// Fails once the process has ended, so that its destructors reach neither disk nor network.
    pub(crate) fn check_alive(&self) -> io::Result<()> {
        if !self.is_terminated() && self.sim.state().network.powered[self.id.node] {
            return Ok(());
        }
        let name = self.sim.node_name(self.id.node);
        Err(io::Error::other(format!(
            "this process of the node {name:?} has ended"
        )))
    }
}

impl Executor for Process {
    fn now(&self) -> Instant {
        self.sim.state().now_on(self.id.node)
    }

    fn runs_this_thread(&self) -> bool {
        self.sim.runs_task_of(Some(self.id))
    }

    fn in_actor_task(&self) -> bool {
        self.runs_this_thread()
    }

    /// The numbers of actors are unique in a simulation, so its hooks serve all nodes.
    fn time(&self) -> SystemTime {
        let state = self.sim.state();
        state.machines[self.id.node].clock.wall(state.elapsed)
    }

    fn random(&self) -> u64 {
        self.sim.state().machines[self.id.node].random.u64(..)
    }

    fn schedule(&self, task: Runnable, _yielded: bool) {
        let mut state = self.sim.state();
        if state.status(self.id) != Status::Ended {
            return state.enqueue(task, Some(self.id));
        }
        drop(state);
        drop(task);
    }

    fn set_timer(&self, at: Instant, action: TimerAction) -> TimerId {
        if self.is_terminated() {
            // No timer in a queue has this number.
            let id = TimerId { at, number: 0 };
            action.fire(id);
            return id;
        }
        self.sim.state().machines[self.id.node]
            .timers
            .set(at, action)
    }

    fn cancel_timer(&self, id: TimerId) {
        let cancelled = self.sim.state().machines[self.id.node].timers.cancel(id);
        // Dropped without the lock, as it may own anything.
        drop(cancelled);
    }

    fn terminate(&self, _join: bool) {
        self.sim.end_process(self.id);
    }

    fn is_terminated(&self) -> bool {
        !self.sim.state().status(self.id).is_alive()
    }

    fn run_blocking(&self, job: Job) {
        let tag = self.sim.state().background_tag();
        spawn_background(Arc::new(self.clone()), tag, async move { job() }).detach();
    }
}
