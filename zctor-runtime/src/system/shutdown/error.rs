//! [`ShutdownError`]: what a shutdown has killed or lost.

use std::collections::BinaryHeap;
use std::error::Error;
use std::fmt;
use std::time::Duration;

use crate::exit::{Crash, Place};
use crate::id::ActorLabel;
use crate::lifecycle::event::{STUCK, write_list, write_overdue};
use crate::system::shutdown::losses::Losses;

/// The time that a parent gives a child to stop, unless the program sets another.
pub(crate) const DEFAULT_STOP_LIMIT: Duration = Duration::from_secs(5);

/// The error of a shutdown that has killed actors or lost work. The system has shut down nevertheless.
///
/// Its message names the first losses, and each killed actor with its running handler or hook and the length of its
/// queue. Its `source()` is the error of the first crash or refusal among those losses.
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
    /// One for each of `killed`.
    pub(super) unfinished: Vec<Unfinished>,
    /// The setting that would have saved each of the last actors in `killed`, which their parents have killed.
    /// None for a child that the shutdown has killed because it delayed others.
    pub(super) settings: Vec<Option<&'static str>>,
    pub(crate) stuck: Vec<ActorLabel>,
    pub(super) losses: Losses,
}

/// The work that a kill has cut off.
#[derive(Debug, Clone, Copy)]
pub(super) struct Unfinished {
    /// None if the actor was idle, or only waited for other actors.
    pub(super) place: Option<Place>,
    pub(super) queued: usize,
}

impl ShutdownError {
    /// Returns the actors that were killed: by the shutdown, when its timeout expired or because they delayed
    /// other children; or by a parent, because they had not stopped within the default of 5 s. A kill by `brutal` or
    /// by a timeout that you have set for the child is only reported.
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
        let describe = |(actor, work): (_, &Unfinished)| match (work.place, work.queued) {
            (None, 0) => format!("{actor}"),
            (None, queued) => format!("{actor} (with {queued} queued)"),
            (Some(place), 0) => format!("{actor} ({place})"),
            (Some(place), queued) => format!("{actor} ({place}, with {queued} queued)"),
        };
        let killed = Vec::from_iter(self.killed.iter().zip(&self.unfinished).map(describe));
        let (late, overdue) = killed.split_at(killed.len() - self.settings.len());
        match late {
            [] => f.write_str(" did not shut down gracefully")?,
            late => write_overdue(f, self.limit, late, &[])?,
        }
        let mut settings = BinaryHeap::from(self.settings.clone()).into_sorted_vec();
        settings.dedup();
        for setting in settings {
            let title = match setting {
                Some(setting) => format!(
                    "killed after the default timeout of {DEFAULT_STOP_LIMIT:?}, which {setting} raises"
                ),
                None => format!(
                    "killed so that other children could stop within the `shutdown_limit` of {:?}",
                    self.limit
                ),
            };
            let children = overdue.iter().zip(&self.settings);
            let children = children.filter(|it| *it.1 == setting).map(|it| it.0);
            write_list(f, &title, &Vec::from_iter(children))?;
        }
        write_list(f, STUCK, &self.stuck)?;
        if self.unfinished.iter().any(|it| it.queued > 0) {
            f.write_str("; to let queued messages finish, await `system.idle()` first, unless a handler hangs")?;
        }
        self.losses.fmt(f)
    }
}

impl Error for ShutdownError {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        self.losses.cause().map(Crash::as_source)
    }
}
