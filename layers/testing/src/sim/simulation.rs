//! A simulated system, its settings, and the loop that drives it.

use std::fmt;
use std::marker::PhantomData;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use zctor_executor::test_waits::{ActiveSimulation, Simulation};
use zctor_observe::observe::Metrics;
use zctor_runtime::internals::{DEFAULT_LIMIT, SystemInner, shut_down, skip_order};
use zctor_runtime::{System, wait};

use crate::sim::executor::{SimExecutor, Step};
use crate::sim::faults::Faults;
use crate::sim::replay::Replay;
use crate::sim::schedule::Schedule;
use crate::sim::setup::Setup;
use crate::sim::stalled::Stalled;
use crate::sim::system::SimSystem;
use crate::sim::trace::Trace;
use crate::sim::wake_flag::WakeFlag;

/// A simulation: a system on this thread, in virtual time.
///
/// Its actors run while [`run`](Sim::run), [`block_on`](Sim::block_on), [`advance`](Sim::advance),
/// [`run_until_idle`](Sim::run_until_idle), or a `.wait()` on this thread is in progress, and at no
/// other time. In handlers `.wait()` is refused, even with `thread = dedicated`, because a
/// simulation runs all actors on one thread. Use `.await`, which works in simulated and real
/// systems.
///
/// While a `Sim` exists, every `.wait()` on its thread drives the simulation. A `.wait()` panics if
/// it can never finish because nothing is left to run, so wait for other systems on another thread.
///
/// An actor handles one message in a step, and then the schedule decides again which actor runs.
/// Messages that an actor sends in one step, without an `.await`, are queued together. With real
/// threads, a message of another actor could come between them. To test such interleavings,
/// [delay](Faults::delay) tells: even a delay of zero is enough.
///
/// Dropping a `Sim` shuts the system down, in virtual time.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::sim::Sim;
///
/// #[actor] enum Lamp { #[reply(bool)] Toggle }
/// #[derive(Default)] struct LampState(bool);
/// #[handlers] impl LampActor for LampState {
///     fn toggle(&mut self) -> bool { self.0 = !self.0; self.0 }
/// }
///
/// # fn main() -> zctor::Result<()> {
/// let is_on = Sim::new(1).run(|system| async move {
///     let lamp = Lamp::spawn(&system, LampState::default());
///     lamp.toggle().await
/// })??;
/// assert!(is_on);
/// # Ok(()) }
/// ```
pub struct Sim {
    /// Lets `.wait()` on this thread drive the simulation, until the system has shut down.
    _active: ActiveSimulation,
    pub(crate) executor: Arc<SimExecutor>,
    system: SimSystem,
    /// It belongs to the thread on which it was made.
    not_send: PhantomData<*const ()>,
}

/// The settings of a simulation, made by [`Sim::builder`].
///
/// ```
/// use std::time::Duration;
/// use zctor::sim::{Faults, Schedule, Sim};
///
/// let sim = Sim::builder(42)
///     .schedule(Schedule::pct(2, 500))
///     .faults(Faults::new().jump_clock(100, Duration::from_secs(1)))
///     .time_limit(Duration::from_secs(3600))
///     .trace(true)
///     .build();
/// # drop(sim);
/// ```
#[derive(Debug, Clone)]
#[must_use = "nothing runs before `build`"]
pub struct SimBuilder(Setup);

impl SimBuilder {
    /// Sets the order in which ready tasks run. [`Schedule::Random`] by default.
    pub fn schedule(mut self, schedule: Schedule) -> SimBuilder {
        self.0.schedule = schedule;
        self
    }

    /// Sets the faults that are injected at random. None by default.
    pub fn faults(mut self, faults: Faults) -> SimBuilder {
        self.0.faults = faults;
        self
    }

    /// Repeats a run. The schedule and the faults of `replay` override the other settings.
    pub fn replay(mut self, replay: Replay) -> SimBuilder {
        self.0.seed = replay.seed();
        self.0.replay = Some(replay);
        self
    }

    /// Writes no reports to stderr, like [`SystemBuilder::quiet`](zctor_runtime::SystemBuilder::quiet).
    pub fn quiet(mut self) -> Self {
        self.0.quiet = true;
        self
    }

    /// Records a [`Trace`]. Crashes then appear in the trace instead of on stderr.
    pub fn trace(mut self, trace: bool) -> SimBuilder {
        self.0.traces = trace;
        self
    }

    /// Sets a timeout, in virtual time since the start. A run that takes longer fails with
    /// [`Stalled`]. Set a timeout if actors have periodic timers, because a stuck scenario would
    /// otherwise run forever.
    pub fn time_limit(mut self, limit: Duration) -> SimBuilder {
        self.0.limits.time = Some(limit);
        self
    }

    /// Limits the number of steps since the start. A run that takes more steps fails with
    /// [`Stalled`].
    pub fn step_limit(mut self, limit: u64) -> SimBuilder {
        self.0.limits.steps = Some(limit);
        self
    }

    /// Builds the simulation.
    #[must_use]
    pub fn build(self) -> Sim {
        Sim::of(self.0)
    }
}

impl Sim {
    /// Makes a simulation whose order of execution and random numbers are decided
    /// by `seed`.
    #[must_use]
    pub fn new(seed: u64) -> Sim {
        Sim::builder(seed).build()
    }

    /// Returns a builder for a simulation with this seed, to set faults, a schedule or limits.
    pub fn builder(seed: u64) -> SimBuilder {
        SimBuilder(Setup {
            seed,
            ..Setup::default()
        })
    }

    pub(crate) fn of(setup: Setup) -> Sim {
        let quiet = setup.quiet || setup.traces;
        let executor = SimExecutor::new(setup);
        let mut system = SystemInner::new("sim", Arc::clone(&executor) as _, DEFAULT_LIMIT, quiet);
        system.simulator = Some(Arc::clone(&executor) as _);
        let system = Arc::new(system.observed_by(Some(&Metrics::Exact)));
        executor.set_system(&system);
        let driver = Rc::new(Driver(Arc::clone(&executor)));
        Sim {
            system: SimSystem {
                system: System::owned(system),
                executor: Arc::clone(&executor),
            },
            executor,
            _active: ActiveSimulation::on_this_thread(driver),
            not_send: PhantomData,
        }
    }

    /// Returns the simulated system.
    #[must_use]
    pub fn system(&self) -> &SimSystem {
        &self.system
    }

    /// Runs the simulation until the future that `scenario` makes is ready, and
    /// until all conditions of [`eventually`](SimSystem::eventually) have held.
    /// The clock jumps whenever nothing can run.
    ///
    /// # Errors
    /// Returns [`Stalled`] if the future can never finish, because nothing can run and no timer is
    /// set. Also returns `Stalled` if a limit of the builder is exceeded. In both cases the future
    /// is dropped.
    ///
    /// # Panics
    /// If an invariant is broken: see [`SimSystem::always`]. A panic of the future is propagated.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// use zctor::sim::Sim;
    ///
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// let error = Sim::new(1)
    ///     .run(|system| async move {
    ///         let lamp = Lamp::spawn(&system, LampState);
    ///         lamp.stopped().await
    ///     })
    ///     .unwrap_err();
    /// assert_eq!(
    ///     error.to_string(),
    ///     "the simulation stalled at 0ns: nothing can run and no timer is set; alive: Lamp#1",
    /// );
    /// ```
    pub fn run<F: Future>(
        &self,
        scenario: impl FnOnce(SimSystem) -> F,
    ) -> Result<F::Output, Stalled> {
        let output = self.block_on(scenario(self.system.clone()))?;
        self.executor.run_until_held()?;
        Ok(output)
    }

    /// Runs the simulation until `future` is ready: see [`run`](Sim::run).
    ///
    /// # Errors
    /// Like `run`.
    ///
    /// # Panics
    /// Like `run`.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// use zctor::sim::Sim;
    ///
    /// # #[actor] enum Lamp { #[reply(bool)] Toggle }
    /// # #[derive(Default)] struct LampState(bool);
    /// # #[handlers] impl LampActor for LampState {
    /// #     fn toggle(&mut self) -> bool { self.0 = !self.0; self.0 }
    /// # }
    /// # fn main() -> zctor::Result<()> {
    /// let sim = Sim::new(1);
    /// let lamp = Lamp::spawn(sim.system(), LampState::default());
    /// assert!(sim.block_on(lamp.toggle())??);
    /// # Ok(()) }
    /// ```
    pub fn block_on<F: Future>(&self, future: F) -> Result<F::Output, Stalled> {
        let woken = WakeFlag::new(true, Waker::noop());
        let waker = Waker::from(Arc::clone(&woken));
        let mut cx = Context::from_waker(&waker);
        let mut future = pin!(future);
        loop {
            match self.executor.step(woken.is_set()) {
                Step::Ran => {}
                Step::Caller => {
                    woken.take();
                    let polled = future.as_mut().poll(&mut cx);
                    self.executor.check_invariants();
                    if let Poll::Ready(output) = polled {
                        return Ok(output);
                    }
                }
                Step::Idle if self.executor.advance(None) => {}
                Step::Idle => return Err(self.executor.stalled()),
            }
        }
    }

    /// Runs all tasks that are ready, without moving the clock.
    ///
    /// # Panics
    /// If an invariant is broken: see [`SimSystem::always`].
    pub fn run_until_idle(&self) {
        while self.executor.step(false) == Step::Ran {}
    }

    /// Moves the clock ahead by `duration`, but not further than 584 years after
    /// the start. Timers on the way fire at their own time.
    ///
    /// # Panics
    /// If an invariant is broken: see [`SimSystem::always`].
    pub fn advance(&self, duration: Duration) {
        let until = self.executor.state().after(duration);
        while self.executor.step_or_advance(Some(until)) {}
        self.executor.state().move_clock(until);
    }

    /// Returns the virtual time since the start.
    #[must_use]
    pub fn elapsed(&self) -> Duration {
        self.system.elapsed()
    }

    /// Returns the number of steps so far. A step is one poll of an actor or of the
    /// future that [`run`](Sim::run) was given.
    #[must_use]
    pub fn steps(&self) -> u64 {
        self.system.steps()
    }

    /// Returns the trace so far. It is empty unless [`SimBuilder::trace`] is set.
    #[must_use]
    pub fn trace(&self) -> Trace {
        self.system.trace()
    }
}

impl Drop for Sim {
    fn drop(&mut self) {
        // Invariants of the run need not hold while the system shuts down.
        self.executor.lift_limits();
        self.executor.kill_nodes();
        let system = Arc::clone(self.system.inner());
        skip_order(&system);
        if !system.executor.is_terminated()
            && let Ok(Err(failure)) = wait(shut_down(Arc::clone(&system)))
        {
            system.report_failure(&failure);
        }
    }
}

impl fmt::Debug for Sim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sim")
            .field("elapsed", &self.elapsed())
            .field("steps", &self.steps())
            .field("actors", &self.system.actor_count())
            .finish_non_exhaustive()
    }
}

/// Drives the simulation while its thread is in `.wait()`.
struct Driver(Arc<SimExecutor>);

impl Simulation for Driver {
    fn step(&self) -> bool {
        self.0.step_or_advance(None)
    }

    fn stalled(&self) -> String {
        self.0.stalled().to_string()
    }
}
