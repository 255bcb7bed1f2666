//! One run of a scenario.

use std::fmt;

use zctor_executor::util::lock::lock;
use zctor_runtime::internals::in_full;
use zctor_runtime::{EventKind, Events};

use crate::sim::executor::FILE;
use crate::sim::hooks::INJECTED_PANIC;
use crate::sim::panic_hook::{Failure, capture_panics};
use crate::sim::replay::Replay;
use crate::sim::setup::Setup;
use crate::sim::simulation::Sim;
use crate::sim::system::SimSystem;
use crate::sim::trace::Trace;

/// The return value of a scenario of [`explore`](crate::sim::explore): `()`, or a
/// `Result`. An `Err` makes the run fail.
///
/// ```
/// use zctor::sim::Outcome;
///
/// assert_eq!(().failure(), None);
/// assert_eq!(Err::<(), _>("too late").failure().as_deref(), Some("too late"));
/// ```
#[diagnostic::on_unimplemented(
    message = "a scenario cannot return `{Self}`",
    label = "returns `{Self}`",
    note = "a scenario returns nothing, or a `Result` whose error can be shown: \
            `explore(0..100, |system| async move {{ … }})`"
)]
pub trait Outcome {
    /// Returns the text of the failure, if it is one.
    fn failure(self) -> Option<String>;
}

impl Outcome for () {
    fn failure(self) -> Option<String> {
        None
    }
}

impl<T: Outcome, E: fmt::Display> Outcome for Result<T, E> {
    fn failure(self) -> Option<String> {
        match self {
            Ok(value) => value.failure(),
            Err(error) => Some(in_full(|| error.to_string())),
        }
    }
}

/// The result of a run.
#[derive(Debug, Clone, Default)]
pub(crate) struct Run {
    pub(crate) failure: Option<Failure>,
    pub(crate) steps: u64,
    /// Only the seed, unless the decisions were recorded.
    pub(crate) replay: Replay,
    /// Empty, unless the run was traced.
    pub(crate) trace: Trace,
}

/// Runs a scenario once. With `fail_on_crash`, the crash of an actor is a failure.
pub(crate) fn run_once<F, O>(
    scenario: impl Fn(SimSystem) -> F,
    fail_on_crash: bool,
    setup: Setup,
) -> Run
where
    F: Future<Output = O>,
    O: Outcome,
{
    let mut run = Run {
        replay: Replay::new(setup.seed),
        ..Run::default()
    };
    // The outer call keeps the panics of the shutdown.
    let outcome = capture_panics(|| {
        let sim = Sim::of(setup);
        let events = fail_on_crash.then(|| sim.system().events().capacity(usize::MAX));
        *lock(&sim.executor.node_events) = fail_on_crash.then(Vec::new);
        let outcome = capture_panics(|| sim.run(scenario));
        run.steps = sim.steps();
        if let Some(decisions) = sim.executor.state().decisions.clone() {
            run.replay = decisions;
        }
        run.trace = sim.trace();
        let of_nodes = lock(&sim.executor.node_events).take();
        let mut logs = events.into_iter().chain(of_nodes.into_iter().flatten());
        (outcome, logs.find_map(|mut events| next_crash(&mut events)))
    });
    run.failure = match outcome {
        // A crash is the cause of whatever went wrong after it.
        Ok((_, Some(crash))) => Some(Failure::error(crash)),
        Ok((Err(mut panic), None)) | Err(mut panic) => {
            panic.location = panic
                .location
                .filter(|location| !location.starts_with(FILE));
            Some(panic)
        }
        Ok((Ok(Err(stalled)), None)) => Some(Failure::error(stalled.to_string())),
        Ok((Ok(Ok(outcome)), None)) => outcome.failure().map(Failure::error),
    };
    run
}

/// Returns the text of the next crash among these events that was not injected.
pub(crate) fn next_crash(events: &mut Events) -> Option<String> {
    events.try_iter().find_map(|event| match event.kind() {
        EventKind::Crashed(crash) if !crash.to_string().contains(INJECTED_PANIC) => {
            Some(format!("{} crashed {crash}", crash.actor()))
        }
        _ => None,
    })
}
