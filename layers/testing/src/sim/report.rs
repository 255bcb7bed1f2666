//! The report of a run that fails.

use std::fmt;

use crate::sim::panic_hook::Failure;
use crate::sim::replay::Replay;
use crate::sim::run::Run;
use crate::sim::trace::{SHOW_ALL, Trace};

/// The number of lines of a trace that are shown.
const LINES: usize = 200;

/// The environment variable with the replay that a test runs.
pub(crate) const REPLAY: &str = "ZCTOR_SIM_REPLAY";
/// The environment variable with the only seed that a test runs.
pub(crate) const SEED: &str = "ZCTOR_SIM_SEED";

/// The report of a simulated run that failed, returned by
/// [`Explorer::run`](crate::sim::Explorer::run). Print it to see everything that is known
/// about the run.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::sim::Explorer;
///
/// #[actor] enum Desk { Reserve }
/// #[derive(Default)] struct DeskState(u32);
/// #[handlers] impl DeskActor for DeskState {
///     fn reserve(&mut self) { self.0 += 1 }
/// }
///
/// let found = Explorer::new(0..100)
///     .run(|system| async move {
///         let desk = Desk::spawn(&system, DeskState::default());
///         desk.reserve().unwrap();
///         if desk.stats().handled() == 0 {
///             return Err("looked too early");
///         }
///         Ok(())
///     })
///     .unwrap_err();
/// assert_eq!(found.failure(), "looked too early");
/// assert_eq!(found.replay().to_string(), format!("{}", found.seed()));
/// ```
#[doc(alias = "Counterexample")]
#[doc(alias = "FailureReport")]
#[derive(Debug, Clone)]
pub struct Found {
    pub(crate) seed: u64,
    /// The steps and the failure of the run with this seed.
    pub(crate) steps: u64,
    pub(crate) failure: Failure,
    /// The steps and the failure of the shortest run.
    pub(crate) short_steps: u64,
    pub(crate) short_failure: Failure,
    pub(crate) replay: Replay,
    pub(crate) trace: Trace,
    pub(crate) repeats: Repeats,
    /// The name of the test that made the report.
    pub(crate) test: Option<String>,
}

/// How often a run fails in the same way when it is run again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Repeats {
    Always,
    Sometimes,
    Never,
}

impl Found {
    /// Makes the report of a failed run of which no shorter one is known.
    pub(crate) fn new(run: Run) -> Found {
        let failure = run.failure.unwrap_or_default();
        Found {
            seed: run.replay.seed,
            steps: run.steps,
            short_steps: run.steps,
            short_failure: failure.clone(),
            failure,
            replay: run.replay,
            trace: run.trace,
            repeats: Repeats::Always,
            test: test_name(),
        }
    }

    /// Returns the seed.
    #[must_use]
    pub fn seed(&self) -> u64 {
        self.seed
    }

    /// Returns the panic message or the error message.
    #[must_use]
    pub fn failure(&self) -> &str {
        &self.short_failure.text
    }

    /// Returns the decisions that repeat the simplest run that was found. The simplest run has the
    /// fewest faults and choices out of turn, and among such runs the fewest steps.
    #[must_use]
    pub fn replay(&self) -> &Replay {
        &self.replay
    }

    /// Returns the trace of the simplest run that was found.
    #[must_use]
    pub fn trace(&self) -> &Trace {
        &self.trace
    }
}

impl fmt::Display for Found {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (seed, steps, short_steps) = (self.seed, self.steps, self.short_steps);
        let (failure, replay) = (&self.failure, &self.replay);
        let (with, command) = match &self.test {
            Some(test) => ("", format!(" cargo test {test} -- --exact")),
            None => (", set this in the environment", String::new()),
        };
        if self.repeats == Repeats::Never {
            writeln!(f, "seed {seed} failed after {steps} steps: {failure}")?;
            writeln!(f, "\nIt did not fail when it was run again: {UNSTEADY}")?;
            return writeln!(f, "To run the seed again{with}:\n  {SEED}={seed}{command}");
        }
        writeln!(f, "seed {seed} fails after {steps} steps: {failure}")?;
        // A run with fewer decisions is easier to understand, also if it takes more steps.
        let which = if short_steps > steps {
            "simplest"
        } else {
            "shortest"
        };
        write!(
            f,
            "\nThe {which} run that was found fails after {short_steps} steps, with "
        )?;
        match replay.out_of_turn() {
            0 => f.write_str("everybody in turn")?,
            1 => f.write_str("one choice out of turn")?,
            many => write!(f, "{many} choices out of turn")?,
        }
        let faults = replay.faults();
        match faults.len() {
            0 => {}
            1 => f.write_str(" and one fault")?,
            many => write!(f, " and {many} faults")?,
        }
        if self.short_failure.text == failure.text {
            f.write_str(", in the same way")?;
        } else {
            write!(f, ": {}", self.short_failure)?;
        }
        f.write_str(if faults.is_empty() { "\n" } else { ":\n" })?;
        for fault in faults {
            match fault.target().and_then(|actor| self.trace.label(actor)) {
                Some(label) => writeln!(f, "  - {label} {}", fault.phrase())?,
                None => writeln!(f, "  - {fault}")?,
            }
        }
        writeln!(f)?;
        self.trace.write(f, LINES)?;
        if let hidden @ 1.. = self.trace.hidden {
            writeln!(
                f,
                "\n{hidden} lines of zctor's own traffic are hidden. {SHOW_ALL}=all shows them."
            )?;
        }
        if self.repeats == Repeats::Sometimes {
            write!(f, "\nIt is not the same each time: {UNSTEADY}")?;
        }
        writeln!(f, "\nTo repeat it{with}:\n  {REPLAY}='{replay}'{command}")?;
        writeln!(
            f,
            "To repeat the whole run of the seed{with}:\n  {SEED}={seed}{command}"
        )
    }
}

const UNSTEADY: &str = "something in it depends on more than the seed, such as a clock,\na \
                        thread, another system, or the order of a `HashMap`.\n";

impl std::error::Error for Found {}

/// Returns the name of the test that is running, which its thread has. None on the main thread.
fn test_name() -> Option<String> {
    let thread = std::thread::current();
    let name = thread.name().filter(|&name| name != "main")?;
    Some(name.to_owned())
}
