//! [`Started`] and [`Stopped`]: futures that wait for an actor's start and end.

use std::fmt;
use std::marker::PhantomData;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use zctor_executor::budget::Unit;

use crate::cell::Cell;
use crate::deadlock::cycle::{Awaited, WaitCycle};
use crate::deadlock::tracker::Note;
use crate::exit::brief::Brief;
use crate::exit::{Crash, ExitReason};
use crate::id::ActorLabel;
use crate::protocol::Protocol;
use crate::system::registry::AnyActor;
use crate::tasks::wait::{WaitInHandler, wait};
use crate::util::wait_queue::Ticket;

/// A position among the tasks that wait for an actor's start or end.
struct Watch {
    cell: Arc<dyn AnyActor>,
    ticket: Option<Ticket>,
    note: Note,
    unit: Unit,
    /// The activation of an on-demand actor that is waited for.
    activation: Option<u64>,
}

impl Watch {
    fn new(cell: Arc<dyn AnyActor>) -> Watch {
        Watch {
            cell,
            ticket: None,
            note: Note::default(),
            unit: Unit::Owed,
            activation: None,
        }
    }

    fn poll_started(&mut self, cx: &Context<'_>) -> Poll<Result<(), ExitReason>> {
        if let Some(demand) = self.cell.on_demand() {
            let number = match self.activation {
                Some(number) => number,
                None => *self.activation.insert(demand.want(&*self.cell)?),
            };
            demand.note_waiting_caller(&self.cell);
            return demand.poll_started(&self.cell, number, &mut self.ticket, cx);
        }
        self.cell.stage.poll_started(&mut self.ticket, cx)
    }

    fn poll_ended(&mut self, cx: &Context<'_>) -> Poll<ExitReason> {
        if let (Some(demand), Some(number)) = (self.cell.on_demand(), self.activation) {
            return demand.poll_ended(&self.cell, number, &mut self.ticket, cx);
        }
        self.cell.stage.poll_ended(&mut self.ticket, cx)
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        if let Some(ticket) = self.ticket {
            self.cell.stage.stop_watching(ticket);
        }
    }
}

/// A future that completes when `on_start` has returned: see
/// [`Handle::started`](crate::Handle::started).
///
/// # Cancel safety
/// Dropping the future has no effect on the actor.
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor]
/// enum Lamp { On }
/// struct LampState { socket: Option<u8> }
/// #[handlers]
/// impl LampActor for LampState {
///     fn on_start(&mut self) -> Result<(), Failure> {
///         self.socket.ok_or_else(|| Failure::msg("no socket"))?;
///         Ok(())
///     }
///     fn on(&mut self) {}
/// }
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// Lamp::spawn(&system, LampState { socket: Some(1) }).started().wait()?;
/// let error = Lamp::spawn(&system, LampState { socket: None }).started().wait().unwrap_err();
/// assert_eq!(error.to_string(), "the actor Lamp#2 did not start: crashed in `on_start`");
/// assert_eq!(std::error::Error::source(&error).unwrap().to_string(), "no socket");
/// # system.shutdown().wait() }
/// ```
#[must_use = "it does nothing unless it is awaited, or waited for with `.wait()`"]
pub struct Started<P: Protocol> {
    watch: Watch,
    protocol: PhantomData<fn() -> P>,
}

impl<P: Protocol> Started<P> {
    pub(crate) fn new(cell: Arc<Cell<P>>) -> Started<P> {
        Started {
            watch: Watch::new(cell),
            protocol: PhantomData,
        }
    }

    /// Blocks this thread until the actor has started.
    ///
    /// # Errors
    /// If the actor exited before it had started, or this is called in a handler on a shared worker
    /// thread.
    pub fn wait(self) -> Result<(), StartError> {
        wait(self).unwrap_or_else(|refused| Err(StartError::WaitInHandler(refused)))
    }
}

impl<P: Protocol> Future for Started<P> {
    type Output = Result<(), StartError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        ready!(self.watch.unit.poll(cx));
        // The caller may expect a `Task` to run from now on.
        if let Some(children) = self.watch.cell.supervised() {
            children.start_awaited(&self.watch.cell);
        }
        let cycle = self.watch.note.verdict();
        let started = self.watch.poll_started(cx);
        let Watch { cell, note, .. } = &mut self.watch;
        let Poll::Ready(started) = started else {
            if let Some(cycle) = cycle {
                note.clear();
                let actor = cell.label();
                return Poll::Ready(Err(StartError::Deadlock { actor, cycle }));
            }
            // A supervisor has started when its children have.
            let whom = || {
                cell.supervised()
                    .map_or_else(|| Arc::clone(cell) as _, |it| it.plan())
            };
            note.pending(cx, &whom, "", Awaited::Start);
            return Poll::Pending;
        };
        note.clear();
        Poll::Ready(match started {
            Ok(()) => Ok(()),
            Err(ExitReason::Crashed(crash)) => Err(StartError::Crashed(crash)),
            Err(reason) => Err(StartError::Ended {
                actor: cell.label(),
                reason,
            }),
        })
    }
}

impl<P: Protocol> fmt::Debug for Started<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Started({})", self.watch.cell.label())
    }
}

/// The error of an actor that did not start. The message of a crash is its `source()`.
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor] enum Lamp { #[reply(String)] Said }
/// struct LampState(String);
/// #[handlers]
/// impl LampActor for LampState {
///     async fn on_start(&mut self, ctx: &mut Context<Lamp>) {
///         // Its start would wait for itself.
///         self.0 = ctx.handle().started().await.unwrap_err().to_string();
///     }
///     fn said(&self) -> String { self.0.clone() }
/// }
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let lamp = Lamp::spawn(&system, LampState(String::new()));
/// assert_eq!(lamp.said().wait()?, "the actor Lamp#1 cannot start yet: deadlock: Lamp#1 waits for Lamp#1 to start");
/// # system.shutdown().wait() }
/// ```
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum StartError {
    /// `on_start` failed or panicked.
    Crashed(Crash),
    /// The actor exited before `on_start` had returned, for example because the system was shutting
    /// down.
    Ended {
        /// The actor.
        actor: ActorLabel,
        /// The exit reason.
        reason: ExitReason,
    },
    /// The start was awaited in a handler or hook that the starting actor is itself waiting for,
    /// directly or through other actors. The actor may still start when that handler has returned.
    Deadlock {
        /// The actor that was to start.
        actor: ActorLabel,
        /// The actors that wait for one another.
        cycle: WaitCycle,
    },
    /// `.wait()` was called in a handler on a shared worker thread.
    WaitInHandler(WaitInHandler),
}

impl fmt::Display for StartError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            StartError::Crashed(crash) => {
                write!(
                    f,
                    "the actor {} did not start: {}",
                    crash.actor(),
                    Brief(format_args!("crashed {crash}"))
                )
            }
            StartError::Ended { actor, reason } => {
                write!(f, "the actor {actor} did not start: {}", Brief(reason))
            }
            StartError::Deadlock { actor, cycle } => {
                write!(f, "the actor {actor} cannot start yet: deadlock: {cycle}")
            }
            StartError::WaitInHandler(refused) => refused.fmt(f),
        }
    }
}

impl std::error::Error for StartError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Crashed(crash) => Some(crash.as_source()),
            Self::Ended { reason, .. } if !reason.is_stop() => reason.as_source(),
            Self::Ended { reason, .. } => Some(ExitReason::as_cause_of_refusal(Some(reason))),
            Self::WaitInHandler(error) => Some(error),
            Self::Deadlock { .. } => None,
        }
    }
}

/// A future that completes when an actor has exited permanently: see
/// [`Handle::stopped`](crate::Handle::stopped). `P` is the actor's enum, or [`AnyHandle`](crate::AnyHandle).
///
/// This future cannot fail, so it cannot report a deadlock. If you await it in a handler that the
/// actor is waiting for, directly or through other actors, it stays pending until another wait in
/// that cycle fails. An actor that awaits its own exit waits until it is killed.
///
/// # Cancel safety
/// Dropping the future has no effect on the actor.
///
/// ```
/// # use zctor::prelude::*;
/// # #[actor] enum Lamp { On }
/// # struct LampState;
/// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let lamp = Lamp::spawn(&system, LampState);
/// lamp.stop();
/// assert!(lamp.stopped().wait()?.is_orderly());
/// assert!(!lamp.is_alive());
/// # system.shutdown().wait() }
/// ```
#[must_use = "it does nothing unless it is awaited, or waited for with `.wait()`"]
pub struct Stopped<P>(Watch, PhantomData<fn() -> P>);

impl<P> Stopped<P> {
    pub(crate) fn new(cell: Arc<dyn AnyActor>) -> Stopped<P> {
        let mut watch = Watch::new(cell);
        watch.activation = watch.cell.on_demand().map(|it| it.activations());
        Stopped(watch, PhantomData)
    }

    /// Blocks this thread until the actor has exited.
    ///
    /// # Errors
    /// If it is called in a handler on a shared worker thread.
    pub fn wait(self) -> Result<ExitReason, WaitInHandler> {
        wait(self)
    }
}

impl<P> Future for Stopped<P> {
    type Output = ExitReason;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<ExitReason> {
        ready!(self.0.unit.poll(cx));
        let ended = self.0.poll_ended(cx);
        let Watch { cell, note, .. } = &mut self.0;
        if ended.is_ready() {
            note.clear();
        } else {
            let whom = || Arc::clone(cell) as _;
            note.pending(cx, &whom, "", Awaited::End);
        }
        ended
    }
}

impl<P> fmt::Debug for Stopped<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Stopped({})", self.0.cell.label())
    }
}
