//! Errors of commands to supervisors.

use std::any::Any;
use std::fmt;
use std::sync::{Arc, Mutex};

use zctor_executor::util::catch_panic::Contained;
use zctor_executor::util::lock::lock;
use zctor_runtime::internals::{Brief, RefusedByStop};
use zctor_runtime::{ActorLabel, ChildName, ExitReason, WaitCycle, WaitInHandler};

/// The reason why a supervisor did not carry out a command.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::ChildError;
///
/// # #[actor] enum Lamp { On }
/// # struct LampState;
/// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
/// #[supervisor]
/// enum House { #[child] Hall(Lamp) }
/// struct HouseState;
/// impl HouseChildren for HouseState {
///     fn hall(&mut self, _: &HouseHandle) -> Child<Lamp> { Lamp::child(LampState) }
/// }
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let house = House::start(&system, HouseState).wait()?;
/// let error = house.restart_child(HouseChild::Hall).wait().unwrap_err();
/// assert!(matches!(error, ChildError::Running { .. }));
/// assert_eq!(error.to_string(), "the child `hall` of House#1 is running");
/// let error = house.terminate_child("cellar").wait().unwrap_err();
/// assert_eq!(error.to_string(), "House#1 has no child `cellar`");
/// # system.shutdown().wait() }
/// ```
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum ChildError {
    /// There is no child of that name.
    NotFound {
        /// The supervisor.
        supervisor: ActorLabel,
        /// The name.
        child: ChildName,
    },
    /// The child is running, and has to be terminated first.
    Running {
        /// The supervisor.
        supervisor: ActorLabel,
        /// The child.
        child: ChildName,
    },
    /// The child is about to be restarted.
    Restarting {
        /// The supervisor.
        supervisor: ActorLabel,
        /// The child.
        child: ChildName,
    },
    /// There is another child of that name.
    AlreadyPresent {
        /// The supervisor.
        supervisor: ActorLabel,
        /// The name.
        child: ChildName,
    },
    /// The child did not start.
    NotStarted {
        /// The supervisor.
        supervisor: ActorLabel,
        /// The child.
        child: ChildName,
        /// The actor of the child.
        actor: ActorLabel,
        /// The child's exit reason.
        reason: Box<ExitReason>,
    },
    /// The child has a single state, so it can be started only once, but is not temporary.
    OnlyOnce {
        /// The supervisor.
        supervisor: ActorLabel,
        /// The name.
        child: ChildName,
    },
    /// The child is significant, but the supervisor has no `auto_shutdown`, or the child is
    /// permanent.
    NotSignificant {
        /// The supervisor.
        supervisor: ActorLabel,
        /// The name.
        child: ChildName,
    },
    /// The supervisor is being restarted itself, and starts no child until it
    /// runs again.
    #[non_exhaustive]
    SupervisorRestarting {
        /// The supervisor.
        supervisor: ActorLabel,
        /// The name of the child, or of its declaration.
        child: ChildName,
        /// The arguments that the child was to be started with.
        arguments: StartArguments,
    },
    /// The supervisor has exited.
    Stopped {
        /// The supervisor.
        supervisor: ActorLabel,
    },
    /// The command was awaited in a handler or hook that the supervisor is itself waiting for,
    /// directly or through other actors. The supervisor still carries out the command when that
    /// handler has returned.
    Deadlock {
        /// The supervisor.
        supervisor: ActorLabel,
        /// The actors that wait for one another.
        cycle: WaitCycle,
    },
    /// `.wait()` was called in a handler on a shared worker thread.
    WaitInHandler(WaitInHandler),
}

impl fmt::Display for ChildError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ChildError::NotFound { supervisor, child } => {
                write!(f, "{supervisor} has no child `{child}`")
            }
            ChildError::Running { supervisor, child } => {
                write!(f, "the child `{child}` of {supervisor} is running")
            }
            ChildError::Restarting { supervisor, child } => {
                write!(
                    f,
                    "the child `{child}` of {supervisor} is about to be restarted"
                )
            }
            ChildError::AlreadyPresent { supervisor, child } => {
                write!(f, "{supervisor} has a child `{child}` already")
            }
            ChildError::NotStarted {
                supervisor,
                child,
                actor,
                reason,
            } => write!(
                f,
                "the child `{child}` of {supervisor}, {}, did not start: {}",
                actor.short(),
                Brief(reason)
            ),
            ChildError::OnlyOnce { supervisor, child } => write!(
                f,
                "the child `{child}` of {supervisor} is made of one state and cannot be restarted: make it with `child_with`, or say `.restart(Restart::Temporary)`"
            ),
            ChildError::NotSignificant { supervisor, child } => write!(
                f,
                "the child `{child}` of {supervisor} cannot be significant: the supervisor needs an `auto_shutdown`, and the child must not be permanent"
            ),
            ChildError::SupervisorRestarting {
                supervisor, child, ..
            } => write!(
                f,
                "{supervisor} is being restarted and did not start its child `{child}`: try again when it runs"
            ),
            ChildError::Stopped { supervisor } => write!(f, "{supervisor} has stopped"),
            ChildError::Deadlock { supervisor, cycle } => write!(
                f,
                "deadlock: {cycle}; {supervisor} will do it when that is over"
            ),
            ChildError::WaitInHandler(refused) => refused.fmt(f),
        }
    }
}

impl std::error::Error for ChildError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::NotStarted { reason, .. } => reason.as_source(),
            Self::Stopped { .. } | Self::SupervisorRestarting { .. } => Some(&RefusedByStop),
            Self::WaitInHandler(error) => Some(error),
            _ => None,
        }
    }
}

/// The start arguments of a child that was not started, returned in
/// [`ChildError::SupervisorRestarting`].
///
/// ```
/// use zctor::ChildError;
/// use std::net::TcpStream;
///
/// /// The stream that `door.start_session(stream)` did not start a child with.
/// fn left(error: ChildError) -> Option<TcpStream> {
///     match error {
///         ChildError::SupervisorRestarting { arguments, .. } => arguments.take(),
///         _ => None,
///     }
/// }
/// ```
#[derive(Clone)]
pub struct StartArguments(Arc<Mutex<Option<Left>>>);

/// The arguments, contained since the task of the supervisor may drop the error.
type Left = Contained<Box<dyn Any + Send>>;

impl StartArguments {
    pub(crate) fn new(arguments: Option<Box<dyn Any + Send>>) -> StartArguments {
        StartArguments(Arc::new(Mutex::new(arguments.map(Contained::new))))
    }

    /// Takes the arguments out: a single argument as it is, several as a tuple, and for
    /// [`start_child`](crate::SupervisorExt::start_child) the `Child` that it was given. Returns `None` if
    /// the arguments are of another type, were taken already (all clones of the error share them),
    /// or a temporary child has already consumed them.
    #[must_use]
    pub fn take<T: 'static>(&self) -> Option<T> {
        let mut left = lock(&self.0);
        match left.take()?.into_inner().downcast::<T>() {
            Ok(whole) => Some(*whole),
            Err(other) => match other.downcast::<(T,)>() {
                Ok(only) => Some(only.0),
                Err(other) => {
                    *left = Some(Contained::new(other));
                    None
                }
            },
        }
    }
}

impl fmt::Debug for StartArguments {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("StartArguments(..)")
    }
}
