//! The result of a system's shutdown.

use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::id::ActorLabel;
use crate::lifecycle::event::write_overdue;
use crate::system::registry::AnyActor;
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;

/// The time that a parent gives a child to stop, unless the program sets another.
pub(crate) const DEFAULT_STOP_LIMIT: Duration = Duration::from_secs(5);

/// The progress and the result of a shutdown, which is the same for all callers.
///
/// Callers do not wait for one another, since any of them may be a future that is not polled
/// again: each carries the shutdown out. An actor is added here before it is killed, so a caller
/// that finds no actor left knows why.
#[derive(Default)]
pub(crate) struct ShutdownState(Mutex<Progress>);

#[derive(Default)]
struct Progress {
    /// The actors that did not stop within the limit, by number.
    killed: OrderedMap<u64, Arc<dyn AnyActor>>,
    /// The children that their parents have killed after the default timeout, with the setting that raises it.
    overdue: Vec<(ActorLabel, &'static str)>,
    /// The time since the start of the system at which the shutdown kills the remaining actors. It is
    /// `Duration::MAX` for a shutdown without a timeout, and None before the shutdown.
    deadline: Option<Duration>,
    /// The part of the `shutdown_limit` that the stop of a tree has left.
    time_left: Option<Duration>,
    result: Option<Result<(), ShutdownError>>,
}

impl ShutdownState {
    pub(crate) fn result(&self) -> Option<Result<(), ShutdownError>> {
        lock(&self.0).result.clone()
    }

    pub(crate) fn deadline(&self) -> Option<Duration> {
        lock(&self.0).deadline.filter(|at| *at != Duration::MAX)
    }

    /// Sets the deadline, unless an earlier caller has set a finite one.
    pub(crate) fn begin(&self, now: Duration, limit: Duration) {
        let deadline = &mut lock(&self.0).deadline;
        if deadline.is_none_or(|at| at == Duration::MAX) {
            *deadline = Some(now.saturating_add(limit));
        }
    }

    /// Returns true also while a tree stops before the system does.
    pub(crate) fn has_begun(&self) -> bool {
        lock(&self.0).deadline.is_some()
    }

    #[cfg(all(feature = "signals", not(target_family = "wasm")))]
    pub(crate) fn set_time_left(&self, left: Duration) {
        lock(&self.0).time_left = Some(left);
    }

    pub(super) fn time_left(&self) -> Option<Duration> {
        lock(&self.0).time_left
    }

    pub(crate) fn add_overdue(&self, child: ActorLabel, setting: &'static str) {
        lock(&self.0).overdue.push((child, setting));
    }

    pub(crate) fn add_killed(&self, actors: &[Arc<dyn AnyActor>]) {
        let mut progress = lock(&self.0);
        for actor in actors {
            progress.killed.insert(actor.id.get(), Arc::clone(actor));
        }
    }

    /// Sets the result, unless another caller has done so. Returns the result, and whether it was
    /// set by this call.
    pub(crate) fn finish(
        &self,
        system: &str,
        limit: Duration,
    ) -> (Result<(), ShutdownError>, bool) {
        let mut progress = lock(&self.0);
        if let Some(result) = &progress.result {
            return (result.clone(), false);
        }
        let late = progress.killed.take_all();
        let (mut killed, mut stuck) = (Vec::new(), Vec::new());
        for (_, actor) in &late {
            killed.push(actor.core().label());
            if actor.is_given_up() {
                stuck.push(actor.core().label());
            }
        }
        let (timed_out, overdue) = (killed.len(), std::mem::take(&mut progress.overdue));
        let (overdue, settings): (Vec<_>, _) = overdue.into_iter().unzip();
        killed.extend(overdue);
        let result = match killed.is_empty() {
            true => Ok(()),
            false => Err(ShutdownError {
                system: system.into(),
                limit: if timed_out > 0 {
                    limit
                } else {
                    DEFAULT_STOP_LIMIT
                },
                killed,
                settings,
                stuck,
            }),
        };
        progress.result = Some(result.clone());
        drop(progress);
        drop(late);
        (result, true)
    }
}

/// The error of a shutdown in which some actors did not stop within the timeout. The system has
/// shut down nevertheless.
///
/// ```
/// use std::time::Duration;
/// use zctor::prelude::*;
/// use zctor::ShutdownError;
///
/// #[actor]
/// enum Sloth { Sleep }
/// struct SlothState;
/// #[handlers]
/// impl SlothActor for SlothState {
///     async fn sleep(&mut self) { std::future::pending().await }
/// }
/// # fn main() -> zctor::Result<()> {
/// let system = System::builder().shutdown_limit(Duration::from_millis(10)).build()?;
/// let sloth = Sloth::spawn(&system, SlothState);
/// sloth.sleep()?;
/// let failure = system.shutdown().wait().unwrap_err();
/// let error = failure.downcast_ref::<ShutdownError>().unwrap();
/// assert_eq!(error.killed().len(), 1);
/// assert!(error.stuck().is_empty());
/// # Ok(()) }
/// ```
#[derive(Debug, Clone)]
pub struct ShutdownError {
    pub(crate) system: Box<str>,
    pub(crate) limit: Duration,
    pub(crate) killed: Vec<ActorLabel>,
    /// The setting that would have saved each of the last actors in `killed`, which their parents have killed.
    settings: Vec<&'static str>,
    pub(crate) stuck: Vec<ActorLabel>,
}

impl ShutdownError {
    /// Returns the actors that were killed: by the shutdown when its timeout expired, or by a parent because they
    /// had not stopped within the default of 5 s. A kill by `brutal` or by a timeout that you have set for the
    /// child is only reported.
    #[must_use]
    pub fn killed(&self) -> &[ActorLabel] {
        &self.killed
    }

    /// Returns the killed actors that block a thread, so that even a kill could not interrupt them.
    /// They are considered dead, and their threads are left running.
    #[must_use]
    pub fn stuck(&self) -> &[ActorLabel] {
        &self.stuck
    }
}

impl fmt::Display for ShutdownError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the system `{}`", self.system)?;
        let (late, overdue) = self
            .killed
            .split_at(self.killed.len() - self.settings.len());
        match late {
            [] => f.write_str(" did not shut down gracefully")?,
            late => write_overdue(f, self.limit, late, &self.stuck)?,
        }
        let mut settings = self.settings.clone();
        settings.sort_unstable();
        settings.dedup();
        for setting in settings {
            let mut separator = format!(
                "; killed after the default timeout of {DEFAULT_STOP_LIMIT:?}, which {setting} raises:"
            );
            for (child, _) in overdue
                .iter()
                .zip(&self.settings)
                .filter(|it| *it.1 == setting)
            {
                write!(
                    f,
                    "{} {child}",
                    std::mem::replace(&mut separator, ",".into())
                )?;
            }
        }
        Ok(())
    }
}

impl std::error::Error for ShutdownError {}
