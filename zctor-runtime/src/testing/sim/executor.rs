//! The executor of a simulated system: a single thread, virtual time, and a schedule that a seed
//! decides.
//!
//! [`SimExecutor::step`] is the loop's body. It takes one of the tasks that are ready, injects the
//! faults that are due, runs the task, and checks the invariants. When nothing is ready,
//! [`advance`](SimExecutor::advance) moves the clock to the next timer.

use std::sync::{Arc, Mutex, MutexGuard, OnceLock, Weak};
use std::task::Poll;
use std::thread::{self, ThreadId};
use std::time::{Duration, Instant};

use crate::executor::background::spawn_background;
use crate::executor::block_on::as_worker;
use crate::executor::message_hooks::{Addressed, Fate, Handling, MessageHooks, Origin};
use crate::executor::task::{Runnable, TaskTag};
use crate::executor::timer_queue::{TimerAction, TimerId};
use crate::executor::{Executor, Job};
use crate::id::{ActorId, ActorLabel};
use crate::lifecycle::event_kinds::EventKinds;
use crate::system::inner::SystemInner;
use crate::testing::sim::fault::FaultKind;
use crate::testing::sim::invariants::{Finding, Invariant};
use crate::testing::sim::stalled::{Stalled, Why};
use crate::testing::sim::state::{Limits, Ready, Setup, SimState};
use crate::testing::sim::trace::{Sender, Trace, TraceRecorder, What};
use crate::util::catch_panic;
use crate::util::lock::lock;

/// After this many steps at one instant the clock advances all the same, so that a task that is
/// always ready does not hold off every time limit for ever.
const STEPS_AT_ONE_INSTANT: u32 = 1_000_000;

/// The text of an injected panic.
pub(crate) const INJECTED_PANIC: &str = "on purpose, as the simulation was told to";

/// The file in which broken invariants panic. It is no place in the user's code.
pub(crate) const FILE: &str = file!();

pub(crate) struct SimExecutor {
    state: Mutex<SimState>,
    /// Not in the state, as user code runs while they are checked.
    invariants: Mutex<Vec<Invariant>>,
    system: OnceLock<Weak<SystemInner>>,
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
            thread: thread::current().id(),
        })
    }

    /// Sets the system that it runs.
    pub(crate) fn set_system(&self, system: &Arc<SystemInner>) {
        // A trace shows a deadlock by its error.
        let kinds = EventKinds::ALL.without(EventKinds::DEADLOCKS);
        self.change_trace(|all| all.reader = Some(system.events.add_reader(kinds, usize::MAX)));
        let _ = self.system.set(Arc::downgrade(system));
    }

    fn system(&self) -> Option<Arc<SystemInner>> {
        self.system.get()?.upgrade()
    }

    /// Calls `change` with the recorder of the trace, if there is one.
    fn change_trace(&self, change: impl FnOnce(&mut TraceRecorder)) {
        if let Some(all) = &mut self.state().trace {
            change(all);
        }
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
            Ready::Task(task) => match state.hold(&task) {
                None => (Some(task), Step::Ran),
                Some(fault) => {
                    state.record_fault(&fault);
                    let until = state.after(fault.time);
                    state.delayed.push((until, task));
                    (None, Step::Ran)
                }
            },
        };
        state.running = task.as_ref().map(|task| *task.metadata());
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
        if let Some(task) = task {
            // An actor catches its own panics. This is for those that it cannot catch.
            catch_panic::catch(|| as_worker(|| task.run()));
            self.state().running = None;
            self.check_invariants();
        }
        outcome
    }

    /// Moves the clock to the next timer, but not beyond `limit`, and fires what is due. Returns
    /// false if there is no timer until then.
    pub(crate) fn advance(&self, limit: Option<Duration>) -> bool {
        let mut state = self.state();
        let Some(due) = state.next_due() else {
            return false;
        };
        if limit.is_some_and(|limit| due > limit) {
            return false;
        }
        state.move_clock(due);
        if state.exceeded().is_some() {
            return false;
        }
        drop(state);
        self.fire_timers();
        self.check_invariants();
        true
    }

    fn fire_timers(&self) {
        loop {
            let mut state = self.state();
            let now = state.now();
            let due = state.timers.due(now);
            drop(state);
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
            if self.step(false) != Step::Idle || self.advance(None) {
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
        let (why, elapsed) = (state.exceeded().unwrap_or(Why::Idle), state.elapsed);
        drop(state);
        Stalled::new(why, elapsed, self.system().as_deref())
    }

    pub(crate) fn trace(&self) -> Trace {
        self.trace_events();
        let trace = self.state().trace.as_ref().map(|all| all.trace.clone());
        trace.unwrap_or_default().with_labels()
    }

    /// Moves the events of the system to the trace.
    fn trace_events(&self) {
        let reader = self.state().trace.as_ref().and_then(|all| all.reader);
        let (Some(reader), Some(system)) = (reader, self.system()) else {
            return;
        };
        while let Poll::Ready(Some(event)) = system.events.read(reader, None) {
            let source = event.source.map(|by| (Some(by.actor), by.incarnation));
            let (actor, incarnation) = source.unwrap_or((None, 1));
            let what = What::Event(event.kind);
            self.state().record(event.since, actor, incarnation, what);
        }
    }

    fn label(&self, actor: ActorId) -> Option<ActorLabel> {
        Some(self.system()?.registry.find(actor)?.label())
    }
}

impl Executor for SimExecutor {
    fn now(&self) -> Instant {
        self.state().now()
    }

    fn runs_this_thread(&self) -> bool {
        thread::current().id() == self.thread
            && self
                .state
                .try_lock()
                .is_ok_and(|state| state.running.is_some())
    }

    fn random(&self) -> u64 {
        self.state().random.u64(0..=u64::MAX)
    }

    /// A task that yielded is chosen like any other. It may come too early or too late, as on a
    /// machine with many threads.
    fn schedule(&self, task: Runnable, _yielded: bool) {
        let mut state = self.state();
        if !state.terminated {
            return state.ready.push(Ready::Task(task));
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
        let mut state = self.state();
        state.terminated = true;
        let delayed = std::mem::take(&mut state.delayed);
        let ready = std::mem::take(&mut state.ready);
        drop(state);
        let delayed = delayed.into_iter().map(|(_, task)| Ready::Task(task));
        for task in delayed.chain(ready) {
            catch_panic::catch(|| as_worker(|| drop(task)));
        }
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

impl MessageHooks for SimExecutor {
    fn on_send(&self, message: &Addressed) -> Fate {
        self.state().on_send(message)
    }

    fn on_queued(&self, message: &Addressed) {
        if !self.is_traced() {
            return;
        }
        let running = self.state().running;
        let sender = match running.and_then(TaskTag::owner) {
            Some(actor) if actor == message.to => Sender::Itself,
            Some(actor) => self.label(actor).map_or(Sender::Outside, Sender::Actor),
            None => Sender::Outside,
        };
        self.change_trace(|all| all.on_queued(message, sender));
    }

    fn on_refused(&self, message: &Addressed) {
        self.state().on_refused(message);
        self.on_dropped(message, true);
    }

    fn on_dropped(&self, message: &Addressed, newest: bool) {
        self.change_trace(|all| drop(all.on_removed(message, newest)));
    }

    fn on_actor_end(&self, actor: ActorId) {
        self.state().remove_actor(actor);
    }

    fn on_signal(&self, origin: Origin) {
        self.change_trace(|all| all.origin = Some(origin));
    }

    fn on_batch_items(&self, contents: Vec<String>) {
        self.change_trace(|all| all.items = contents);
    }

    fn is_traced(&self) -> bool {
        self.state().trace.is_some()
    }

    fn on_handle(&self, message: &Addressed, handling: Handling) {
        // Events from before the message come first.
        self.trace_events();
        let label = match self.is_traced() {
            true => self.label(message.to),
            false => None,
        };
        let mut state = self.state();
        let fault = state.on_handle(message, handling.batch);
        let incarnation = handling.incarnation;
        let recorder = state.trace.as_mut();
        let senders = recorder.map(|recorder| recorder.on_handle(message, handling));
        for (from, contents) in senders.unwrap_or_default() {
            let what = What::Message {
                message: message.message,
                contents,
                from,
            };
            let now = state.elapsed;
            state.record(now, label.clone(), incarnation, what);
        }
        let Some(fault) = fault else { return };
        state.record_fault(&fault);
        drop(state);
        match fault.kind {
            FaultKind::Kill => {
                let system = self.system();
                if let Some(actor) = system.and_then(|system| system.registry.find(message.to)) {
                    actor.kill();
                }
            }
            _ => panic!("{INJECTED_PANIC}"),
        }
    }
}
