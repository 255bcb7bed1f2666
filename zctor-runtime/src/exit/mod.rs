//! How an actor ended. Everything that reports an end uses these types, so the folder uses
//! only `util`, `failure`, `id` and `child_name`. Begin with [`ExitReason`].

pub(crate) mod brief;
pub(crate) mod crash;
pub(crate) mod poll_errors;

use std::cell::Cell;
use std::error::Error;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use crate::child_name::ChildName;
pub use crate::exit::crash::Cause;
use crate::exit::crash::truncate;
pub use crate::exit::crash::{Crash, Place};
use crate::failure::RefusedByStop;
use crate::id::{ActorId, ActorLabel};
use crate::util::catch_panic;

/// The reason why an actor exited.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::ExitReason;
///
/// #[actor]
/// enum Lamp { On }
/// struct LampState;
/// #[handlers]
/// impl LampActor for LampState {
///     fn on(&mut self) -> Result<(), Failure> { Err(Failure::msg("burnt out")) }
/// }
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let lamp = Lamp::spawn(&system, LampState);
/// lamp.on()?;
/// match lamp.stopped().wait()? {
///     ExitReason::Crashed(crash) => assert_eq!(crash.cause(), "burnt out"),
///     other => panic!("{other}"),
/// }
/// # system.shutdown().wait() }
/// ```
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum ExitReason {
    /// The actor was stopped, stopped itself, or had no handle left.
    Normal,
    /// The actor was shut down by its system or its supervisor.
    Shutdown,
    /// The actor was shut down for a reason, or shut itself down.
    ShutdownFor(Box<ShutdownReason>),
    /// A handler or a hook panicked, or returned an undeclared error.
    Crashed(Crash),
    /// The actor was killed.
    Killed,
    /// A linked actor crashed or was killed. In a chain of links, the `Exit` belongs to the actor
    /// at which the failure began.
    Linked(Exit),
    /// The actor is on another node, which has left the cluster. The actor may still run there.
    NodeLeft(Departure),
}

/// The name of a cluster node that has left or was declared dead, and the reason: see
/// [`ExitReason::NodeLeft`].
#[doc(alias = "NodeDown")]
#[doc(alias = "Disconnect")]
#[doc(alias = "noconnection")]
#[derive(Clone, Debug)]
pub struct Departure(Arc<(String, String)>);

impl Departure {
    #[doc(hidden)]
    pub fn new(node: String, reason: String) -> Departure {
        Departure(Arc::new((node, reason)))
    }

    /// Returns the name of the node.
    #[must_use]
    pub fn node(&self) -> &str {
        &self.0.0
    }

    /// Returns the reason why the node is considered gone.
    #[must_use]
    pub fn reason(&self) -> &str {
        &self.0.1
    }
}

impl ExitReason {
    /// Returns the reason of a child for which a factory has returned `Child::ignore`.
    #[doc(hidden)]
    pub fn left_out() -> ExitReason {
        let why = ShutdownReason::Said("its factory has left it out".into());
        ExitReason::ShutdownFor(Box::new(why))
    }

    /// Returns true if the exit was orderly: normal, or by a shutdown.
    #[must_use]
    pub fn is_orderly(&self) -> bool {
        matches!(self.kind(), ExitKind::Normal | ExitKind::Shutdown)
    }

    /// Returns the kind of exit, by which a supervisor decides on a restart.
    #[must_use]
    pub fn kind(&self) -> ExitKind {
        match self {
            ExitReason::Normal => ExitKind::Normal,
            ExitReason::Shutdown | ExitReason::ShutdownFor(_) => ExitKind::Shutdown,
            ExitReason::Crashed(_) | ExitReason::Linked(_) | ExitReason::NodeLeft(_) => {
                ExitKind::Error
            }
            ExitReason::Killed => ExitKind::Killed,
        }
    }

    /// Returns the `source()` of an error that holds this reason: the panic or the error of a crash,
    /// nothing for a normal exit, and otherwise the reason itself.
    #[doc(hidden)]
    pub fn as_source(&self) -> Option<&(dyn Error + 'static)> {
        match self {
            ExitReason::Normal => None,
            ExitReason::Crashed(crash) => Some(crash.as_source()),
            other => Some(other),
        }
    }

    /// Returns the `source()` of an error by which an actor refuses something, because it has exited for this reason
    /// or is stopping.
    pub(crate) fn as_cause_of_refusal(reason: Option<&ExitReason>) -> &(dyn Error + 'static) {
        HAS_PASSED_REFUSAL.set(true);
        reason
            .and_then(ExitReason::as_source)
            .unwrap_or(&RefusedByStop)
    }

    /// Returns true for the ways in which a stop or a shutdown ends an actor. One that is late ends by a kill.
    pub(crate) fn is_stop(&self) -> bool {
        self.kind() != ExitKind::Error
    }

    /// Returns the reason as other actors get it: texts of errors in place of the errors, and
    /// not too long.
    pub(crate) fn truncated(self) -> ExitReason {
        match self {
            ExitReason::Crashed(crash) => ExitReason::Crashed(crash.truncated()),
            ExitReason::Linked(Exit(notice)) => {
                let reason = notice.reason.clone().truncated();
                ExitReason::Linked(Exit::new(notice.actor.clone(), notice.incarnation, reason))
            }
            ExitReason::ShutdownFor(reason) => {
                let text = truncate(&reason).into();
                ExitReason::ShutdownFor(Box::new(ShutdownReason::Said(text)))
            }
            other => other,
        }
    }
}

thread_local! {
    /// Set by the `source()` of a refusal. Its error is generic, so no downcast finds it, and its source may be the crash
    /// of the actor that has refused.
    static HAS_PASSED_REFUSAL: Cell<bool> = const { Cell::new(false) };
}

/// Returns true if the cause of `error` is that an actor or a system has refused something, because it stops or has
/// exited.
pub(crate) fn is_refusal(error: &(dyn Error + 'static)) -> bool {
    let verdict = |cause: &(dyn Error + 'static)| match cause.downcast_ref::<ExitReason>() {
        _ if HAS_PASSED_REFUSAL.get() => Some(true),
        Some(reason) => Some(reason.is_stop()),
        None => cause.is::<RefusedByStop>().then_some(true),
    };
    HAS_PASSED_REFUSAL.set(false);
    // `source` is the user's code.
    let search = || std::iter::successors(error.source(), |&it| it.source()).find_map(verdict);
    // A handler that returns an exit reason itself was refused nothing.
    !error.is::<ExitReason>() && catch_panic::catch(search).flatten() == Some(true)
}

/// The kinds of exit that Erlang/OTP's supervisor distinguishes. A transient child is restarted
/// after `Error` and `Killed`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum ExitKind {
    /// The actor was stopped, stopped itself, or had no handle left.
    Normal,
    /// The actor was shut down, or shut itself down, with or without a reason.
    Shutdown,
    /// The actor crashed, exited because of a link, or its node has left.
    Error,
    /// The actor was killed.
    Killed,
}

/// The reason why a single actor was shut down.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum ShutdownReason {
    /// A supervisor gave up, because its children had to be restarted too often.
    #[non_exhaustive]
    GaveUp {
        /// The child that exited last.
        child: ChildName,
        /// That child's exit reason.
        last: Box<ExitReason>,
        /// The number of restarts that are allowed in the window `within`.
        max_restarts: u32,
        /// The length of the window in which restarts are counted.
        within: Duration,
    },
    /// A supervisor shut down because a significant child had exited.
    #[non_exhaustive]
    AutoShutdown {
        /// The child.
        child: ChildName,
        /// The child's exit reason.
        last: Box<ExitReason>,
    },
    /// The last handle of the actor's supervisor, or of a supervisor higher in the tree, was
    /// dropped. A child's handle does not keep its supervisors alive. This reason appears in the
    /// errors of messages to the child, whereas the child's own [`ExitReason`] is `Shutdown`.
    #[non_exhaustive]
    LastHandleDropped {
        /// The supervisor.
        supervisor: ActorLabel,
    },
    /// A custom reason, which the actor passed to
    /// [`Context::shut_down`](crate::Context::shut_down).
    #[doc(alias = "Custom")]
    Said(Arc<str>),
}

impl fmt::Display for ShutdownReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ShutdownReason::GaveUp {
                child,
                last,
                max_restarts,
                within,
            } => write!(
                f,
                "gave up, as more than {max_restarts} restarts were needed within {within:?}; the last was of `{child}`, which {}",
                Fate(Some(last))
            ),
            ShutdownReason::AutoShutdown { child, last } => {
                write!(f, "its significant child `{child}` has ended: {last}")
            }
            ShutdownReason::LastHandleDropped { supervisor } => write!(
                f,
                "the last handle of its supervisor {supervisor} was dropped; keep one, or call `detach` on it"
            ),
            ShutdownReason::Said(text) => f.write_str(text),
        }
    }
}

impl fmt::Display for ExitReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ExitReason::Normal => f.write_str("stopped"),
            ExitReason::Shutdown => f.write_str("was shut down"),
            ExitReason::ShutdownFor(reason) => write!(f, "was shut down: {reason}"),
            ExitReason::Crashed(crash) => write!(f, "crashed {crash}"),
            ExitReason::Killed => f.write_str("killed"),
            ExitReason::Linked(exit) => write!(f, "ended by its link to {exit}"),
            ExitReason::NodeLeft(left) => write!(
                f,
                "was lost with the node `{}`: {}",
                left.node(),
                left.reason()
            ),
        }
    }
}

/// The source is the panic or the error of a crash, or the exit of the linked actor or the child
/// that has led to this exit.
impl Error for ExitReason {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        match self {
            ExitReason::Crashed(crash) => Some(crash.as_source()),
            ExitReason::Linked(exit) => exit.reason().as_source(),
            ExitReason::ShutdownFor(reason) => match &**reason {
                ShutdownReason::GaveUp { last, .. } | ShutdownReason::AutoShutdown { last, .. } => {
                    last.as_source()
                }
                ShutdownReason::LastHandleDropped { .. } | ShutdownReason::Said(_) => None,
            },
            _ => None,
        }
    }
}

/// Displays an exit reason as the predicate of a sentence about the actor; "has stopped" if
/// there is none.
#[allow(missing_debug_implementations)]
pub struct Fate<'a>(pub Option<&'a ExitReason>);

impl fmt::Display for Fate<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            None | Some(ExitReason::Normal) => f.write_str("has stopped"),
            Some(ExitReason::Killed) => f.write_str("was killed"),
            Some(reason @ ExitReason::Linked(_)) => write!(f, "was {reason}"),
            Some(reason) => reason.fmt(f),
        }
    }
}

/// The exit of an actor, as [`Context::monitor`](crate::Context::monitor) and links report it. It
/// displays as `Lamp#1 "hall": killed`.
#[derive(Clone)]
pub struct Exit(Arc<Notice>);

struct Notice {
    actor: ActorLabel,
    incarnation: u64,
    reason: ExitReason,
}

impl Exit {
    #[doc(hidden)]
    pub fn new(actor: ActorLabel, incarnation: u64, reason: ExitReason) -> Exit {
        Exit(Arc::new(Notice {
            actor,
            incarnation,
            reason,
        }))
    }

    /// Returns the ID of the actor that exited.
    #[must_use]
    pub fn id(&self) -> ActorId {
        self.0.actor.id()
    }

    /// Returns the name that the actor was spawned under, if any.
    #[must_use]
    pub fn name(&self) -> Option<&str> {
        self.0.actor.name()
    }

    /// Returns the actor's protocol, ID and name.
    #[must_use]
    pub fn actor(&self) -> &ActorLabel {
        &self.0.actor
    }

    /// Returns the incarnation that exited, counted from 1: each restart makes a new one.
    #[must_use]
    pub fn incarnation(&self) -> u64 {
        self.0.incarnation
    }

    /// Returns the exit reason.
    #[must_use]
    pub fn reason(&self) -> &ExitReason {
        &self.0.reason
    }

    /// Returns the exit reason of an actor that is linked to this one: the end at the
    /// beginning of a chain of links.
    pub(crate) fn as_link(&self) -> ExitReason {
        match self.reason() {
            first @ ExitReason::Linked(_) => first.clone(),
            _ => ExitReason::Linked(self.clone()),
        }
    }
}

impl fmt::Display for Exit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.0.actor, self.0.reason)
    }
}

impl fmt::Debug for Exit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Exit({self})")
    }
}
