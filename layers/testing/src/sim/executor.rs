//! The executor of a simulated system: a single thread, virtual time, and a schedule that a seed
//! decides.
//!
//! [`SimExecutor::step`] is the loop's body. It takes one of the tasks that are ready, injects the
//! faults that are due, runs the task, and checks the invariants. When nothing is ready,
//! [`advance`](SimExecutor::advance) moves the clock to the next timer.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, Weak};
use std::thread::{self, ThreadId};
use std::time::{Duration, SystemTime};

use zctor_executor::block_on::as_worker;
use zctor_executor::task::Runnable;
use zctor_executor::timer_queue::{TimerAction, TimerId};
use zctor_executor::util::catch_panic;
use zctor_executor::util::lock::lock;
use zctor_executor::util::platform::Instant;
use zctor_executor::virtual_time;
use zctor_executor::{Executor, Job};
use zctor_runtime::internals::{SystemInner, spawn_background};
use zctor_runtime::{Events, System};

use crate::sim::invariants::{Finding, Invariant};
use crate::sim::models::machine::ProcessId;
use crate::sim::models::network::Network;
use crate::sim::setup::{Limits, Setup};
use crate::sim::stalled::{StallReason, Stalled};
use crate::sim::state::{Ready, SimState};

/// After this many steps at one instant the clock advances all the same, so that a task that is
/// always ready does not hold off every time limit for ever.
const STEPS_AT_ONE_INSTANT: u32 = 1_000_000;

/// The file in which broken invariants panic. It is no location in the user's code.
pub(crate) const FILE: &str = file!();

pub(crate) struct SimExecutor {
    state: Mutex<SimState>,
    /// Not in the state, as user code runs while they are checked.
    invariants: Mutex<Vec<Invariant>>,
    system: OnceLock<Weak<SystemInner>>,
    /// The latest system of each node, until the simulation ends.
    pub(crate) node_systems: Mutex<Vec<Arc<Mutex<System>>>>,
    /// The events of each start of a node, if the run is checked for crashes.
    pub(crate) node_events: Mutex<Option<Vec<Events>>>,
    /// The thread that a simulation is bound to.
    thread: ThreadId,
}

/// The outcome of [`SimExecutor::step`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Step {
    /// A task has run.
    Ran,
    /// The caller's future is to be polled.
    Caller,
    /// Nothing is ready, or a limit is exceeded.
    Idle,
}

impl SimExecutor {
    pub(crate) fn new(setup: Setup) -> Arc<SimExecutor> {
        Arc::new(SimExecutor {
            state: Mutex::new(SimState::new(setup)),
            invariants: Mutex::default(),
            system: OnceLock::new(),
            node_systems: Mutex::default(),
            node_events: Mutex::default(),
            thread: thread::current().id(),
        })
    }

    /// Sets the system that it runs.
    pub(crate) fn set_system(&self, system: &Arc<SystemInner>) {
        let reader = self.add_trace_reader(system);
        self.change_trace(|all| all.reader = reader);
        let _ = self.system.set(Arc::downgrade(system));
    }

    pub(crate) fn system(&self) -> Option<Arc<SystemInner>> {
        self.system.get()?.upgrade()
    }

    /// Returns its own system and those of the nodes.
    pub(crate) fn systems(&self) -> Vec<Arc<SystemInner>> {
        let state = self.state();
        let nodes = state
            .machines
            .iter()
            .filter_map(|machine| machine.system.upgrade());
        self.system().into_iter().chain(nodes).collect()
    }

    /// Returns true if the caller is a task of this process; with none, a task outside the nodes.
    pub(crate) fn runs_task_of(&self, process: Option<ProcessId>) -> bool {
        thread::current().id() == self.thread
            && self
                .state
                .try_lock()
                .is_ok_and(|state| state.running.is_some() && state.running_on == process)
    }

    /// Calls `work` with the network, delivers the packets that are due, and wakes their readers.
    pub(crate) fn with_network<T>(&self, work: impl FnOnce(&mut Network) -> T) -> T {
        let mut state = self.state();
        state.network.now = state.elapsed;
        let output = work(&mut state.network);
        state.network.deliver();
        let woken = std::mem::take(&mut state.network.woken);
        let cuts = std::mem::take(&mut state.network.cuts);
        drop(state);
        for (from, to) in cuts {
            let to = self.node_name(to);
            self.note(
                Some(from),
                format_args!("a connection to {} breaks", to.escape_debug()),
            );
        }
        catch_panic::wake_all(woken);
        output
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, SimState> {
        lock(&self.state)
    }

    /// Runs one of the tasks that are ready. With `caller`, the caller's future is ready too, and
    /// may be chosen.
    pub(crate) fn step(&self, caller: bool) -> Step {
        let mut state = self.state();
        state.set_caller_ready(caller);
        state.release_delayed();
        if state.exceeded().is_some() {
            return Step::Idle;
        }
        let Some(next) = state.take_next() else {
            return Step::Idle;
        };
        let stuck = state.steps_at_this_instant >= STEPS_AT_ONE_INSTANT;
        let jump = state.clock_jump();
        let (task, outcome) = match next {
            Ready::Caller => (None, Step::Caller),
            Ready::Task(task, process) => match state.hold(&task) {
                None => (Some((task, process)), Step::Ran),
                Some(fault) => {
                    state.record_fault(&fault);
                    let until = state.after(fault.time);
                    state.delayed.push((until, task, process));
                    (None, Step::Ran)
                }
            },
        };
        state.running = task.as_ref().map(|(task, _)| *task.metadata());
        state.running_on = task.as_ref().and_then(|(_, process)| *process);
        drop(state);
        if stuck {
            self.advance(None);
        }
        if let Some(fault) = jump {
            let mut state = self.state();
            state.record_fault(&fault);
            let to = state.after(fault.time);
            state.move_clock(to);
            drop(state);
            self.fire_timers();
        }
        if let Some((task, process)) = task {
            // An actor catches its own panics. This is for those that it cannot catch.
            let ran = catch_unwind(AssertUnwindSafe(|| as_worker(|| task.run())));
            self.state().running = None;
            // `Disk::crash_after` may have cut the power during the poll.
            if let Some(id) = process.filter(|id| !self.state().network.powered[id.node]) {
                self.kill_node(id.node);
            }
            match ran {
                Ok(_) => {}
                Err(panic) if process.is_some() => resume_unwind(panic),
                Err(panic) => catch_panic::dispose(panic),
            }
            self.check_invariants();
        }
        outcome
    }

    /// Moves the clock to the next timer, but not beyond `limit`, and fires the timers that are
    /// due. Returns false if there is no timer until then.
    pub(crate) fn advance(&self, limit: Option<Duration>) -> bool {
        let mut state = self.state();
        let within_limit = |due: &Duration| limit.is_none_or(|limit| *due <= limit);
        let Some(due) = state.next_due().filter(within_limit) else {
            return false;
        };
        state.move_clock(due);
        if state.exceeded().is_some() {
            return false;
        }
        drop(state);
        self.fire_timers();
        self.check_invariants();
        true
    }

    /// Runs a task, or else fires the next timers until `limit`. Returns false if there is neither.
    pub(crate) fn step_or_advance(&self, limit: Option<Duration>) -> bool {
        self.step(false) == Step::Ran || self.advance(limit)
    }

    /// Delivers the packets, and fires the timers, that are due.
    pub(crate) fn fire_timers(&self) {
        if self.state().network.next_due.is_some() {
            as_worker(|| self.with_network(|_| ()));
        }
        loop {
            let due = self.state().take_due_timer();
            let Some((id, action)) = due else { return };
            as_worker(|| action.fire(id));
        }
    }

    pub(crate) fn add_invariant(&self, invariant: Invariant) {
        lock(&self.invariants).push(invariant);
    }

    /// Checks the invariants.
    ///
    /// # Panics
    /// If one is broken.
    pub(crate) fn check_invariants(&self) {
        self.trace_events();
        let mut invariants = std::mem::take(&mut *lock(&self.invariants));
        if invariants.is_empty() {
            return;
        }
        let (now, step) = {
            let state = self.state();
            (state.elapsed, state.steps)
        };
        let mut broken = None;
        invariants.retain_mut(|invariant| {
            if broken.is_some() {
                return true;
            }
            match invariant.check(now, step) {
                Finding::Open => true,
                Finding::Done => false,
                Finding::Broken(text) => {
                    broken = Some(text);
                    false
                }
            }
        });
        // The check of one may have added others.
        lock(&self.invariants).append(&mut invariants);
        if let Some(text) = broken {
            panic!("{text}");
        }
    }

    /// Runs until all invariants that must hold once have held.
    ///
    /// # Errors
    /// If a limit is exceeded before.
    ///
    /// # Panics
    /// If nothing can run any more before.
    pub(crate) fn run_until_held(&self) -> Result<(), Stalled> {
        self.check_invariants();
        while lock(&self.invariants).iter().any(Invariant::is_open) {
            if self.step_or_advance(None) {
                continue;
            }
            if self.state().exceeded().is_some() {
                return Err(self.stalled());
            }
            let invariants = lock(&self.invariants);
            let open = invariants.iter().find(|invariant| invariant.is_open());
            let text = open.map(Invariant::never);
            drop(invariants);
            if let Some(text) = text {
                panic!("{text}");
            }
        }
        Ok(())
    }

    /// Removes the limits and the invariants, so that the system can shut down.
    pub(crate) fn lift_limits(&self) {
        let invariants = std::mem::take(&mut *lock(&self.invariants));
        catch_panic::dispose(invariants);
        let mut state = self.state();
        state.limits = Limits::default();
        state.set_caller_ready(false);
    }

    pub(crate) fn stalled(&self) -> Stalled {
        let state = self.state();
        let (why, elapsed) = (state.exceeded().unwrap_or(StallReason::Idle), state.elapsed);
        drop(state);
        Stalled::new(why, elapsed, &self.systems())
    }
}

impl Executor for SimExecutor {
    fn now(&self) -> Instant {
        self.state().now()
    }

    fn runs_this_thread(&self) -> bool {
        self.runs_task_of(None)
    }

    fn time(&self) -> SystemTime {
        virtual_time(self.state().elapsed)
    }

    fn random(&self) -> u64 {
        self.state().random.u64(0..=u64::MAX)
    }

    /// A task that yielded is chosen like any other. It may come too early or too late, as on a
    /// machine with many threads.
    fn schedule(&self, task: Runnable, _yielded: bool) {
        let mut state = self.state();
        if !state.terminated {
            return state.enqueue(task, None);
        }
        drop(state);
        drop(task);
    }

    fn set_timer(&self, at: Instant, action: TimerAction) -> TimerId {
        let mut state = self.state();
        let id = state.timers.set(at, action);
        if state.terminated {
            let action = state.timers.cancel(id);
            drop(state);
            if let Some(action) = action {
                action.fire(id);
            }
        }
        id
    }

    fn cancel_timer(&self, id: TimerId) {
        let cancelled = self.state().timers.cancel(id);
        // Dropped without the lock, as it may own anything.
        drop(cancelled);
    }

    fn terminate(&self, _join: bool) {
        self.state().terminated = true;
        self.kill_nodes();
        // The systems of the nodes hold this executor.
        let systems = std::mem::take(&mut *lock(&self.node_systems));
        drop(systems);
        let mut state = self.state();
        let delayed = std::mem::take(&mut state.delayed);
        let ready = std::mem::take(&mut state.ready);
        drop(state);
        as_worker(|| {
            catch_panic::drop_each(delayed);
            catch_panic::drop_each(ready);
        });
        // Futures that wait for a time see that the clock has stopped.
        let timers = self.state().timers.clear();
        for (id, action) in timers {
            action.fire(id);
        }
    }

    fn is_terminated(&self) -> bool {
        self.state().terminated
    }

    /// Runs the job as a task of its own, so that other tasks can run before it, as with threads.
    fn run_blocking(&self, job: Job) {
        let Some(system) = self.system() else {
            return job();
        };
        let tag = self.state().background_tag();
        spawn_background(Arc::clone(&system.executor), tag, async move { job() }).detach();
    }
}
