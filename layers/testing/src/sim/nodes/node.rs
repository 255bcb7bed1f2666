//! A node of a simulation: its process and its clock.

use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use zctor_executor::Executor;
use zctor_executor::util::lock::lock;
use zctor_runtime::{Sleep, System};

use crate::sim::executor::SimExecutor;
use crate::sim::models::clock::Clock;
use crate::sim::models::machine::Status;
use crate::sim::nodes::process::Process;
use crate::sim::system::SimSystem;

/// A simulated machine with one process: a [`System`], a clock, connections and a
/// [disk](SimNode::disk). Create a node with [`SimSystem::node`]. A clone is the same node.
///
/// The scenario runs outside of all nodes, and outlives them. The instants of each node have an
/// offset that the seed decides, so do not compare the instants of two nodes. Actor ids are unique
/// in the whole simulation. Nodes are killed when the simulation ends.
///
/// ```
/// use std::time::Duration;
/// use zctor::sim;
///
/// sim::explore(0..10, |system| async move {
///     let node = system.node("a");
///     let second = node.spawn(node.sleep(Duration::from_secs(1)));
///     let hour = node.spawn(node.sleep(Duration::from_secs(3600)));
///     assert_eq!(second.await, Some(()));
///     node.crash();
///     assert_eq!(hour.await, None);
///     node.restart();
///     assert_eq!(node.spawn(async { 7 }).await, Some(7));
/// });
/// ```
#[derive(Clone)]
pub struct SimNode {
    pub(crate) sim: Arc<SimExecutor>,
    pub(crate) index: usize,
    name: Arc<str>,
    system: Arc<Mutex<System>>,
}

impl SimSystem {
    /// Returns the node with this name. The first call for a name creates and starts the node.
    #[must_use]
    pub fn node(&self, name: &str) -> SimNode {
        let sim = Arc::clone(&self.executor);
        let known = sim.state().find_node(name);
        let index = known.unwrap_or_else(|| sim.state().add_node(name));
        let system = lock(&sim.node_systems).get(index).cloned();
        let system = system.unwrap_or_else(|| {
            let system = Arc::new(Mutex::new(start(&sim, index)));
            if !sim.is_terminated() {
                lock(&sim.node_systems).push(Arc::clone(&system));
            }
            system
        });
        SimNode {
            sim,
            index,
            name: name.into(),
            system,
        }
    }
}

fn start(sim: &Arc<SimExecutor>, node: usize) -> System {
    let mut process = Process::latest(sim, node);
    process.id.start += 1;
    sim.start_process(process.id, Arc::new(process))
}

impl SimNode {
    /// Returns the node's name, which is also its address and the name of its system.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the system of the node's latest start. A shutdown of that system ends the process.
    #[must_use]
    pub fn system(&self) -> System {
        lock(&self.system).clone()
    }

    /// Returns true if the node's process has not exited. A frozen node is alive.
    #[must_use]
    pub fn is_alive(&self) -> bool {
        !self.process().is_terminated()
    }

    /// Kills the process, like `SIGKILL`: peers see its connections close, and the disk keeps all
    /// writes.
    ///
    /// No handler or stop hook runs any more. Values are dropped, but their
    /// destructors reach neither the disk nor the network.
    pub fn kill(&self) {
        self.note(format_args!("is killed"));
        self.sim.kill_node(self.index);
    }

    /// Cuts the power. Like [`kill`](SimNode::kill), but writes that were not synced may be lost or
    /// torn, and peers are not notified. After a restart, the node resets each old connection on
    /// which a peer has sent more bytes.
    pub fn crash(&self) {
        self.sim.cut_power(self.index);
        self.sim.kill_node(self.index);
    }

    /// Starts a new process with an empty system. A node that is alive [crashes](SimNode::crash)
    /// first. The clock, the disk and the routes are kept.
    ///
    /// The call has no effect in a destructor that runs because this node is exiting.
    pub fn restart(&self) {
        if self.is_alive() {
            self.crash();
        }
        if self.status() == Status::Ended {
            self.note(format_args!("restarts"));
            let system = start(&self.sim, self.index);
            let former = std::mem::replace(&mut *lock(&self.system), system);
            drop(former);
        }
    }

    /// Suspends the process, like `SIGSTOP`: no task runs and no timer fires. The node's clock
    /// keeps running, and connections and bytes still arrive in the node's buffers.
    pub fn freeze(&self) {
        self.switch(Status::Running, Status::Frozen, "freezes");
    }

    /// Resumes a frozen process. Timers that are overdue fire immediately.
    pub fn thaw(&self) {
        self.switch(Status::Frozen, Status::Running, "thaws");
        self.sim.fire_timers();
    }

    fn switch(&self, from: Status, to: Status, phrase: &str) {
        if self.status() == from {
            self.note(format_args!("{phrase}"));
            let id = self.process().id;
            self.sim.state().set_status(id, to);
        }
    }

    /// Waits for `duration` by the clock of this node, like [`System::sleep`].
    pub fn sleep(&self, duration: Duration) -> Sleep {
        self.system().sleep(duration)
    }

    /// Returns the node's time of day. A simulation starts on 1 January 2000, 00:00 UTC.
    #[must_use]
    pub fn time(&self) -> SystemTime {
        self.with_clock(|clock, now| clock.wall(now))
    }

    /// Sets the node's time of day, ahead or back. Instants and timers do not change.
    pub fn set_time(&self, time: SystemTime) {
        match time.duration_since(self.time()) {
            Ok(by) => self.note(format_args!("its time of day goes ahead by {by:?}")),
            Err(by) => self.note(format_args!(
                "its time of day goes back by {:?}",
                by.duration()
            )),
        }
        self.with_clock(|clock, now| clock.set_wall(now, time));
    }

    /// Lets the node's clock drift: the clock advances by `rate` seconds in each second of the
    /// simulation. For example, with 1.01 it runs 1 % fast. This applies to instants, to the time
    /// of day, and to all timers.
    ///
    /// # Panics
    /// If `rate` is not between 0.01 and 100.
    #[track_caller]
    pub fn set_clock_rate(&self, rate: f64) {
        assert!(
            (0.01..=100.0).contains(&rate),
            "the rate of a clock is 0.01 to 100, not {rate}"
        );
        self.note(format_args!("its clock runs at the rate {rate}"));
        self.with_clock(|clock, now| clock.set_rate(now, rate));
    }

    fn with_clock<T>(&self, work: impl FnOnce(&mut Clock, Duration) -> T) -> T {
        let state = &mut *self.sim.state();
        work(&mut state.machines[self.index].clock, state.elapsed)
    }

    fn status(&self) -> Status {
        self.sim.state().machines[self.index].status
    }

    pub(crate) fn process(&self) -> Process {
        Process::latest(&self.sim, self.index)
    }

    /// Like `process`, but a task that has restarted its own node gets its own, ended process.
    pub(crate) fn calling_process(&self) -> Process {
        let mut process = self.process();
        let state = self.sim.state();
        let caller = state.running.and(state.running_on);
        process.id = caller
            .filter(|id| id.node == self.index)
            .unwrap_or(process.id);
        process
    }

    /// Adds a fault of this node to the trace.
    pub(crate) fn note(&self, phrase: fmt::Arguments<'_>) {
        self.sim.note(Some(self.index), phrase);
    }
}

impl fmt::Debug for SimNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("SimNode").field(&self.name).finish()
    }
}
