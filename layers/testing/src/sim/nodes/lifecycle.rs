//! The start, the freeze and the end of the process of a node.

use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Waker};

use zctor_executor::Executor;
use zctor_executor::block_on::as_worker;
use zctor_executor::util::catch_panic;
use zctor_executor::util::lock::lock;
use zctor_observe::observe::Metrics;
use zctor_runtime::System;
use zctor_runtime::internals::{DEFAULT_LIMIT, SystemInner, shut_down, skip_order};

use crate::sim::executor::SimExecutor;
use crate::sim::models::disk::DiskState;
use crate::sim::models::machine::{Machine, ProcessId, Status};
use crate::sim::state::{Ready, SimState};

impl SimState {
    pub(crate) fn find_node(&self, name: &str) -> Option<usize> {
        self.machines
            .iter()
            .position(|machine| *machine.name == *name)
    }

    pub(crate) fn add_node(&mut self, name: &str) -> usize {
        self.machines
            .push(Machine::new(name.into(), self.nodes_random.fork()));
        self.network.add_node(&mut self.nodes_random);
        self.machines.len() - 1
    }

    pub(crate) fn latest_process(&self, node: usize) -> ProcessId {
        ProcessId {
            node,
            start: self.machines[node].starts,
        }
    }

    /// Sets the status of a process, and moves its tasks out of the run queue or back into it.
    pub(crate) fn set_status(&mut self, id: ProcessId, status: Status) {
        self.machines[id.node].status = status;
        for ready in std::mem::take(&mut self.ready) {
            match ready {
                Ready::Task(task, process) => self.enqueue(task, process),
                Ready::Caller => self.ready.push(Ready::Caller),
            }
        }
        for task in std::mem::take(&mut self.machines[id.node].parked) {
            self.enqueue(task, Some(id));
        }
        if status == Status::Ending {
            let delayed = self
                .delayed
                .extract_if(.., |(_, _, process)| *process == Some(id));
            self.machines[id.node]
                .parked
                .extend(delayed.map(|(_, task, _)| task));
        }
    }
}

impl SimExecutor {
    pub(crate) fn node_name(&self, node: usize) -> Arc<str> {
        Arc::clone(&self.state().machines[node].name)
    }

    /// Starts the process `id`, with a new system that `executor` runs.
    pub(crate) fn start_process(
        self: &Arc<Self>,
        id: ProcessId,
        executor: Arc<dyn Executor>,
    ) -> System {
        let name = self.node_name(id.node);
        let root = self.system();
        let quiet = root.as_ref().is_some_and(|root| root.log.is_quiet());
        let mut inner = SystemInner::new(&name, executor, DEFAULT_LIMIT, quiet)
            .observed_by(Some(&Metrics::Exact));
        inner.simulator = Some(Arc::clone(self) as _);
        if let Some(root) = root {
            inner.spawned = Arc::clone(&root.spawned);
        }
        let inner = Arc::new(inner);
        let system = System::of(&inner);
        let reader = self.add_trace_reader(&inner);
        if let Some(logs) = &mut *lock(&self.node_events) {
            logs.push(system.events().capacity(usize::MAX));
        }
        let mut state = self.state();
        let machine = &mut state.machines[id.node];
        (machine.starts, machine.status) = (id.start, Status::Running);
        (machine.system, machine.reader) = (Arc::downgrade(&inner), reader);
        drop(state);
        self.with_network(|network| network.powered[id.node] = true);
        if self.is_terminated() {
            self.kill_node(id.node);
        }
        system
    }

    /// Closes the connections of a process, and drops its tasks without another poll. Returns its
    /// system, unless the process had ended before.
    pub(crate) fn end_process(&self, id: ProcessId) -> Option<Arc<SystemInner>> {
        self.trace_events();
        let mut state = self.state();
        if !state.status(id).is_alive() {
            return None;
        }
        state.set_status(id, Status::Ending);
        let machine = &mut state.machines[id.node];
        // The trace has a line for the node, and none for each of its actors.
        machine.reader = None;
        let (system, timers) = (machine.system.upgrade(), machine.timers.clear());
        drop(state);
        self.with_network(|network| network.end_process(id.node));
        as_worker(|| {
            // Each task is woken, which parks it. So no drop of a task nests in that of another.
            if let Some(system) = &system {
                system.registry.close();
                for actor in system.registry.all() {
                    actor.kill_all();
                    actor.core().wake();
                }
                system.tasks.close();
            }
            for (timer, action) in timers {
                action.fire(timer);
            }
            loop {
                let parked = std::mem::take(&mut self.state().machines[id.node].parked);
                if parked.is_empty() {
                    break;
                }
                catch_panic::drop_each(parked);
            }
        });
        self.state().machines[id.node].status = Status::Ended;
        system
    }

    /// Calls `work` with the disk of a node, and adds the notes of the disk to the trace.
    pub(crate) fn with_disk<T>(&self, node: usize, work: impl FnOnce(&mut DiskState) -> T) -> T {
        let mut state = self.state();
        let disk = &mut state.machines[node].disk;
        let (result, notes) = (work(disk), std::mem::take(&mut disk.notes));
        drop(state);
        for note in notes {
            self.note(Some(node), format_args!("{note}"));
        }
        result
    }

    /// Takes the disk and the network from a node. `kill_node` must follow.
    pub(crate) fn cut_power(&self, node: usize) {
        self.note(Some(node), format_args!("crashes"));
        self.with_network(|network| network.lose_power(node));
        self.with_disk(node, DiskState::lose_power);
    }

    pub(crate) fn kill_node(&self, node: usize) {
        let id = self.state().latest_process(node);
        if let Some(system) = self.end_process(id) {
            // All time limits of a terminated executor have passed, so one poll is enough.
            let mut cx = Context::from_waker(Waker::noop());
            let _ = as_worker(|| {
                skip_order(&system);
                pin!(shut_down(system)).poll(&mut cx)
            });
        }
    }

    pub(crate) fn kill_nodes(&self) {
        let count = self.state().machines.len();
        (0..count).for_each(|node| self.kill_node(node));
    }
}
