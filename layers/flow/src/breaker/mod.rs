//! Circuit breakers: the state machine with a clock, a lock and listeners.

pub(crate) mod machine;
pub(crate) mod state;
pub(crate) mod window;

use std::fmt;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex};
use std::task::Waker;

use zctor_executor::util::catch_panic;
use zctor_executor::util::catch_panic::Contained;
use zctor_executor::util::lock::lock;
use zctor_executor::util::platform::Instant;
use zctor_executor::{Executor, budget};
use zctor_runtime::internals::{LogEntry, SystemInner, Ticket, WaitQueue};
use zctor_runtime::{
    BreakerSettings, CircuitChange, CircuitOpen, CircuitState, InvalidBreaker, System,
};

use crate::breaker::machine::{Admitted, BreakerMachine, Outcome, Queue};
use crate::breaker::state::{BreakerMetrics, GuardedError};

/// A circuit breaker: it lets calls through while they succeed, and refuses them immediately when
/// too many have failed. So callers do not wait for a service that is down, and the service can
/// recover.
///
/// `#[breaker(…)]` puts a breaker in front of an ask. Use this type directly for other calls, for
/// example to a database. Clones share one state.
///
/// - *Closed*: the breaker lets all calls through. It opens after too many consecutive failures, or
///   if the failure rate in a window of calls or of time is too high ([`BreakerSettings`]).
/// - *Open*: the breaker refuses all calls. When the recovery time has passed, the next call makes
///   it half-open.
/// - *Half-open*: the breaker admits a limited number of concurrent trial calls, and refuses the
///   rest. One failure opens it again, and enough successes close it. A trial that has not finished
///   within the recovery time, because it hangs or its caller forgot it, frees its slot for the
///   next call. Its outcome still counts when it finishes.
///
/// The outcome of a call counts only for the state in which the call was let through. A cancelled
/// call counts neither as a success nor as a failure, and frees its trial slot. But if it has lasted for
/// the time of [`slow`](BreakerSettings::slow), it counts as slow.
///
/// # Comparison with other libraries
///
/// The pattern is Michael Nygard's (*Release It!*, 2007). Where libraries
/// disagree:
///
/// | | resilience4j 2 | Polly 8 | Pekko 1 | zctor |
/// |---|---|---|---|---|
/// | opens by | failure rate in a window of calls or time | failure rate in a window of time | failures in a row | any of these |
/// | at exactly the threshold | opens | opens | opens | opens |
/// | half-open tries | 10 calls, judged by their failure rate | one call | one call | `trials` at a time, `successes` in all; one failure opens it |
/// | leaves the open state | with the next call (or by a timer) | with the next call | by a timer | with the next call |
/// | late results of an earlier state | count in the present one | count in the present one | count only if it is in that state again | do not count |
/// | ignored errors | count as neither | count as successes | count as successes | count as neither |
/// | slow calls | a separate rate | do not count | longer than the call timeout: failures | failures, or in a window a separate rate |
///
/// ```
/// use std::time::Duration;
/// use zctor::prelude::*;
/// use zctor::{BreakerSettings, CircuitBreaker, CircuitState, GuardedError};
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let settings = BreakerSettings::new().failures(2).recovery(Duration::from_secs(10));
/// let breaker = CircuitBreaker::new(settings, &system)?;
///
/// let dial = || "no port".parse::<u16>();
/// assert!(matches!(breaker.call(dial), Err(GuardedError::Failed(_))));
/// assert!(matches!(breaker.call(dial), Err(GuardedError::Failed(_))));
/// assert_eq!(breaker.state(), CircuitState::Open);
/// assert!(matches!(breaker.call(dial), Err(GuardedError::Open(_))));
/// # system.shutdown().wait() }
/// ```
#[derive(Clone)]
pub struct CircuitBreaker(Arc<Shared>);

const NOT_CLOSED: u64 = u64::MAX;

/// For each ask, senders read the fields before the gap, and the actor writes those behind it. So the two parts are in
/// separate cache lines.
#[repr(C)]
struct Shared {
    listeners: Mutex<Vec<Listener>>,
    /// The machine's closed term or [`NOT_CLOSED`], so that a closed breaker admits calls without its lock.
    closed_term: AtomicU64,
    /// The machine's calm term or [`NOT_CLOSED`], so that most successes need no lock either.
    calm_term: AtomicU64,
    /// A copy of [`BreakerMachine::times_calls`].
    times_calls: AtomicBool,
    clock: Clock,
    _gap: [u64; 7],
    /// The successes that the machine has not seen.
    calm_successes: AtomicU64,
    /// The number of other calls that the service has answered, with a success or with an error that is ignored.
    answers: AtomicU64,
    state: Mutex<State>,
}

type Clock = Box<dyn Fn() -> Instant + Send + Sync>;

type Listener = Arc<dyn Fn(CircuitChange) + Send + Sync>;

struct State {
    machine: BreakerMachine,
    /// Changes that the listeners have not seen yet.
    unreported: Vec<CircuitChange>,
    /// A thread is calling the listeners, in order.
    reporting: bool,
    /// The senders that wait for a permit or for capacity. They are woken when the breaker opens.
    watchers: WaitQueue,
}

impl CircuitBreaker {
    /// Returns a closed circuit breaker that uses the clock of this system.
    ///
    /// # Errors
    /// If the settings are invalid.
    pub fn new(settings: BreakerSettings, system: &System) -> Result<Self, InvalidBreaker> {
        settings.check()?;
        if settings.lacks_window() {
            report_rate_without_window(system.inner(), "a `CircuitBreaker`", false);
        }
        Ok(CircuitBreaker::checked(settings, &system.inner().executor))
    }

    /// Makes a breaker from settings that were checked.
    pub(crate) fn checked(settings: BreakerSettings, executor: &Arc<dyn Executor>) -> Self {
        let executor = Arc::clone(executor);
        Self::make(settings, Box::new(move || executor.now()))
    }

    /// Makes a breaker with a clock of your own, for use without a system.
    ///
    /// # Errors
    /// If the settings are invalid.
    ///
    /// ```
    /// use std::time::Instant;
    /// use zctor::{BreakerSettings, CircuitBreaker};
    ///
    /// # fn main() -> Result<(), zctor::InvalidBreaker> {
    /// let breaker = CircuitBreaker::with_clock(BreakerSettings::new(), Instant::now)?;
    /// let call = breaker.begin().expect("it is closed");
    /// call.succeed();
    /// assert_eq!(breaker.metrics().succeeded, 1);
    /// # Ok(()) }
    /// ```
    pub fn with_clock(
        settings: BreakerSettings,
        clock: impl Fn() -> Instant + Send + Sync + 'static,
    ) -> Result<Self, InvalidBreaker> {
        settings.check()?;
        let clock = Contained::new(clock);
        Ok(Self::make(settings, Box::new(move || (*clock)())))
    }

    fn make(settings: BreakerSettings, clock: Clock) -> Self {
        let machine = BreakerMachine::new(settings);
        CircuitBreaker(Arc::new(Shared {
            calm_term: AtomicU64::new(machine.calm_term().unwrap_or(NOT_CLOSED)),
            calm_successes: AtomicU64::new(0),
            closed_term: AtomicU64::new(0),
            times_calls: AtomicBool::new(settings.slow.is_some()),
            answers: AtomicU64::new(0),
            clock,
            state: Mutex::new(State {
                machine,
                unreported: Vec::new(),
                reporting: false,
                watchers: WaitQueue::default(),
            }),
            listeners: Mutex::new(Vec::new()),
            _gap: [0; 7],
        }))
    }

    /// Begins a call. Report the outcome through the returned guard.
    ///
    /// # Errors
    /// If the breaker refuses the call. Do not make the call then.
    pub fn begin(&self) -> Result<GuardedCall, CircuitOpen> {
        let admitted = self.step(BreakerMachine::admit)?;
        Ok(GuardedCall {
            breaker: self.clone(),
            admitted: Some(admitted),
        })
    }

    /// Makes a call. An `Err` counts as a failure, and so does a panic, which is not caught.
    ///
    /// # Errors
    /// The errors of the call, and [`GuardedError::Open`] if the breaker refuses it.
    pub fn call<T, E>(&self, call: impl FnOnce() -> Result<T, E>) -> Result<T, GuardedError<E>> {
        let guarded = self.begin().map_err(GuardedError::Open)?;
        guarded.end_with(call())
    }

    /// Makes an async call. The future is first polled when the breaker has let it through.
    ///
    /// # Errors
    /// Like [`call`](CircuitBreaker::call).
    ///
    /// # Cancel safety
    /// If the future is dropped before it completes, the call counts neither as a success nor as a
    /// failure. It counts as slow if it has lasted that long.
    pub async fn call_async<T, E>(
        &self,
        call: impl Future<Output = Result<T, E>>,
    ) -> Result<T, GuardedError<E>> {
        match self.begin() {
            Ok(guarded) => guarded.end_with(call.await),
            Err(open) => {
                budget::spend().await;
                Err(GuardedError::Open(open))
            }
        }
    }

    /// Returns the state. A breaker whose recovery time has passed still reports that it is open
    /// until the next call.
    #[must_use]
    pub fn state(&self) -> CircuitState {
        lock(&self.0.state).machine.state()
    }

    /// Returns the state that a call would find, and changes nothing.
    pub(crate) fn state_for_call(&self) -> CircuitState {
        let now = (self.0.clock)();
        lock(&self.0.state).machine.state_at(now)
    }

    /// Returns the counts of calls.
    #[must_use]
    pub fn metrics(&self) -> BreakerMetrics {
        let mut metrics = self.step(BreakerMachine::metrics);
        metrics.succeeded += self.0.calm_successes.load(Relaxed);
        metrics
    }

    /// Opens the breaker until [`force_close`](CircuitBreaker::force_close).
    pub fn force_open(&self) {
        self.step(|machine, _| machine.force_open());
        self.wake_watchers();
    }

    /// Closes the breaker, and starts counting again. From then on its settings apply again.
    pub fn force_close(&self) {
        self.step(|machine, _| machine.force_close());
    }

    /// Calls `listener` once for each change of state, in order.
    ///
    /// The listener is called by the thread that made the change, or by a thread that is still
    /// reporting an earlier change, so keep it quick. No lock is held, so the listener may use the
    /// breaker. A panic in the listener is caught and ignored.
    ///
    /// ```
    /// use std::sync::mpsc;
    /// use std::time::Instant;
    /// use zctor::{BreakerSettings, CircuitBreaker, CircuitState};
    ///
    /// # fn main() -> Result<(), zctor::InvalidBreaker> {
    /// let breaker = CircuitBreaker::with_clock(BreakerSettings::new(), Instant::now)?;
    /// let (told, changes) = mpsc::channel();
    /// breaker.on_change(move |change| { let _ = told.send(change.to); });
    /// breaker.force_open();
    /// breaker.force_close();
    /// assert_eq!(changes.try_iter().collect::<Vec<_>>(), [CircuitState::Open, CircuitState::Closed]);
    /// # Ok(()) }
    /// ```
    pub fn on_change(&self, listener: impl Fn(CircuitChange) + Send + Sync + 'static) {
        // The last owner may be a task, where a panic of its drop would abort the process.
        let listener = Contained::new(listener);
        lock(&self.0.listeners).push(Arc::new(move |change| (*listener)(change)));
    }

    /// Refuses a call while the breaker is open, without beginning it.
    #[inline]
    pub(crate) fn refuse_if_open(&self) -> Result<(), CircuitOpen> {
        match self.0.closed_term.load(Acquire) {
            NOT_CLOSED => self.step(BreakerMachine::refuse_if_open),
            _ => Ok(()),
        }
    }

    /// Lets a call into its queue or refuses it. `now` is None if the time of the call does not matter.
    #[inline]
    pub(crate) fn admit_to(
        &self,
        queue: impl FnOnce() -> Option<Queue>,
        now: Option<Instant>,
    ) -> Result<Admitted, CircuitOpen> {
        match self.0.closed_term.load(Acquire) {
            NOT_CLOSED => {
                let queue = queue();
                self.step(|machine, now| machine.admit_to(queue, now))
            }
            term => Ok(Admitted::new(term, now)),
        }
    }

    /// Changes to settings that were checked. Call [`wake_watchers`](Self::wake_watchers) afterwards.
    pub(crate) fn configure(&self, settings: BreakerSettings) {
        self.step_without_clock(|machine| {
            machine.configure(settings);
            self.0.times_calls.store(machine.times_calls(), Relaxed);
        });
    }

    /// Has the waiting senders look at the breaker again. An open breaker whose recovery time has passed lets senders
    /// wait, and it can begin to refuse them without a change of its state.
    pub(crate) fn wake_watchers(&self) {
        let watchers = lock(&self.0.state).watchers.take_all();
        watchers.wake();
    }

    #[inline]
    pub(crate) fn times_calls(&self) -> bool {
        self.0.times_calls.load(Relaxed)
    }

    #[inline]
    pub(crate) fn answers(&self) -> u64 {
        self.0.answers.load(Relaxed) + self.0.calm_successes.load(Relaxed)
    }

    /// Counts the success of a call of this term, and returns true, if the breaker is calm.
    #[inline]
    pub(crate) fn count_if_calm(&self, term: u64) -> bool {
        let is_calm = self.0.calm_term.load(Acquire) == term;
        if is_calm {
            self.0.calm_successes.fetch_add(1, Relaxed);
        }
        is_calm
    }

    /// Counts the success of a call of this term, and returns true, if the call is not slow and the breaker is still closed.
    /// The run of its handler does not matter then.
    pub(crate) fn count_if_timely(&self, term: u64, began: Option<Instant>) -> bool {
        let call = Admitted::new(term, began);
        let is_counted = self.step_without_clock(|machine| {
            // The clock of an executor can be read under this lock.
            machine.slow_at(call).is_none_or(|it| self.now() < it)
                && machine.settle_timely_success(call, || self.now())
        });
        if is_counted {
            self.note_answer();
        }
        is_counted
    }

    /// Notes that the service has answered a call.
    #[inline]
    #[doc(hidden)]
    pub fn note_answer(&self) {
        self.0.answers.fetch_add(1, Relaxed);
    }

    pub(crate) fn now(&self) -> Instant {
        (self.0.clock)()
    }

    /// Returns true if the breaker has been closed since it admitted a call of this term.
    #[inline]
    pub(crate) fn is_closed_in(&self, term: u64) -> bool {
        self.0.closed_term.load(Acquire) == term
    }

    #[doc(hidden)]
    pub fn is_closed(&self) -> bool {
        self.0.closed_term.load(Acquire) != NOT_CLOSED
    }

    /// Runs one step of the machine at the current time, and reports a change of its state.
    pub(crate) fn step<T>(&self, step: impl FnOnce(&mut BreakerMachine, Instant) -> T) -> T {
        let now = self.now();
        self.step_without_clock(|machine| step(machine, now))
    }

    /// Like [`step`](Self::step), for a step that does not need the time.
    pub(crate) fn step_without_clock<T>(&self, step: impl FnOnce(&mut BreakerMachine) -> T) -> T {
        let mut state = lock(&self.0.state);
        let result = step(&mut state.machine);
        let (machine, shared) = (&state.machine, &self.0);
        for (copy, term) in [
            (&shared.calm_term, machine.calm_term()),
            (&shared.closed_term, machine.closed_term()),
        ] {
            let term = term.unwrap_or(NOT_CLOSED);
            // A needless store would take the cache line from the senders.
            if copy.load(Acquire) != term {
                copy.store(term, Release);
            }
        }
        if let Some(change) = state.machine.take_change() {
            state.unreported.push(change);
            let is_reported = std::mem::replace(&mut state.reporting, true);
            drop(state);
            if change.to == CircuitState::Open {
                self.wake_watchers();
            }
            if !is_reported {
                self.call_listeners();
            }
        }
        result
    }

    /// Reports all changes to the listeners. Meanwhile other threads leave theirs to this one.
    fn call_listeners(&self) {
        loop {
            let mut state = lock(&self.0.state);
            let changes = std::mem::take(&mut state.unreported);
            state.reporting = !changes.is_empty();
            drop(state);
            if changes.is_empty() {
                return;
            }
            for change in &changes {
                let listeners = lock(&self.0.listeners).clone();
                for listener in &listeners {
                    catch_panic::catch(|| listener(*change));
                }
            }
        }
    }
}

/// A waiting sender's request to be woken when a breaker opens.
#[allow(missing_debug_implementations)]
pub struct OpenWatch {
    breaker: CircuitBreaker,
    ticket: Option<Ticket>,
}

impl OpenWatch {
    pub fn new(breaker: &CircuitBreaker) -> OpenWatch {
        OpenWatch {
            breaker: breaker.clone(),
            ticket: None,
        }
    }

    /// Leaves the waker. The caller must check the breaker afterwards.
    pub fn register(&mut self, waker: &Waker) {
        // Cloned and dropped without the lock.
        let waker = waker.clone();
        let replaced = lock(&self.breaker.0.state)
            .watchers
            .register(&mut self.ticket, waker);
        drop(replaced);
    }
}

impl Drop for OpenWatch {
    fn drop(&mut self) {
        let waker = self
            .ticket
            .and_then(|it| lock(&self.breaker.0.state).watchers.leave(it));
        drop(waker);
    }
}

/// A call that a circuit breaker has let through: see
/// [`CircuitBreaker::begin`].
///
/// If it is dropped without an outcome, the call counts neither as a success nor as a failure, but as slow
/// if it has lasted that long. If it is dropped by a panic, the call counts as a failure.
#[derive(Debug)]
#[must_use = "it is to be told what the call came to"]
pub struct GuardedCall {
    breaker: CircuitBreaker,
    /// None once the outcome is reported.
    admitted: Option<Admitted>,
}

impl GuardedCall {
    /// Reports a success.
    pub fn succeed(self) {
        self.end(Outcome::Success);
    }

    /// Reports a failure.
    pub fn fail(self) {
        self.end(Outcome::Failure);
    }

    /// Reports an outcome that says nothing about the health of the called service, and so counts
    /// as neither a success nor a failure.
    pub fn ignore(self) {
        self.end(Outcome::Ignored);
    }

    fn end(mut self, outcome: Outcome) {
        self.settle(outcome);
    }

    fn end_with<T, E>(self, result: Result<T, E>) -> Result<T, GuardedError<E>> {
        self.end(match &result {
            Ok(_) => Outcome::Success,
            Err(_) => Outcome::Failure,
        });
        result.map_err(GuardedError::Failed)
    }

    fn settle(&mut self, outcome: Outcome) {
        if let Some(admitted) = self.admitted.take() {
            if outcome == Outcome::Success {
                self.breaker.note_answer();
            }
            self.breaker
                .step(|machine, now| machine.settle(admitted, outcome, now));
        }
    }
}

impl Drop for GuardedCall {
    fn drop(&mut self) {
        self.settle(if std::thread::panicking() {
            Outcome::Failure
        } else {
            Outcome::Abandoned
        });
    }
}

impl fmt::Debug for CircuitBreaker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "CircuitBreaker({})", self.state())
    }
}

/// Reports settings of a breaker that have a failure rate but no window.
pub(crate) fn report_rate_without_window(
    system: &SystemInner,
    breaker: &str,
    keeps_declared: bool,
) {
    let effect = match keeps_declared {
        true => "the window of its attribute stays",
        false => "it opens only by consecutive failures",
    };
    system.report(
        LogEntry::warn("breaker_settings"),
        format_args!("the settings for {breaker} have a `rate` but no window, so {effect}; add `.calls(…)` or `.time(…)`"),
    );
}
