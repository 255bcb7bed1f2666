//! Changes of a pool's number of workers.

use std::fmt;
use std::pin::Pin;
use std::task::{self, Poll};

use crate::actor::spawn::Spawn;
use crate::child_name::ChildName;
use crate::children::error::ChildError;
use crate::children::queue::Request;
use crate::deadlock::cycle::WaitCycle;
use crate::executor::block_on::{WaitInHandler, wait};
use crate::exit::ExitReason;
use crate::id::ActorLabel;
use crate::routing::pool::ActorPool;
use crate::supervision::handle_calls::Call;

impl<P: Spawn> ActorPool<P> {
    /// Changes the number of workers while the pool runs. It starts when it is awaited,
    /// or waited for with `.wait()`. Several resizes are carried out in their order.
    ///
    /// **More workers:** the new ones start one after the other, and can be chosen as
    /// soon as they have started. The resize is done when all have started.
    ///
    /// **Fewer workers:** the last ones are no longer chosen, and are stopped all at
    /// once. Each handles its queued messages, runs `on_stop`, and ends for good. The
    /// resize is done when all have ended; after the limit for that (see
    /// [`shutdown`](crate::ActorPoolBuilder::shutdown)) they are killed. No message is
    /// lost silently: a sender that still has the handle of a stopped worker gets the
    /// usual error with the message. Messages that a worker does not handle (since it
    /// was killed, crashed meanwhile, or waited for a restart) are dropped and counted,
    /// and asks end with `Stopped`.
    ///
    /// A worker that awaits a resize that stops it waits for itself, and gets
    /// [`ResizeError::Deadlock`]. Restarts wait until a resize is done.
    ///
    /// # Errors
    /// If the new number is zero, a worker does not start (then the pool has the workers
    /// before it), or the pool has ended.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// use zctor::ResizeError;
    /// # #[actor] enum Lamp { On }
    /// # struct Bulb;
    /// # #[handlers] impl LampActor for Bulb { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let lamps = Lamp::pool(&system, 2, |_index| Bulb);
    /// lamps.resize(8).wait()?;
    /// assert_eq!(lamps.len(), 8);
    /// lamps.resize(1).wait()?;
    /// assert_eq!(lamps.len(), 1);
    /// let error = lamps.resize(0).wait().unwrap_err();
    /// assert!(matches!(error, ResizeError::NoWorkers { .. }));
    /// # system.shutdown().wait() }
    /// ```
    pub fn resize(&self, size: usize) -> Resize {
        let pool = self.actor().label();
        let call = (size > 0).then(|| {
            let request = (Request::Resize(size), ChildName::from("worker"));
            self.actor().call(move |_, _| Ok(request))
        });
        Resize { pool, call }
    }
}

/// A change of the number of workers: see [`ActorPool::resize`].
///
/// # Cancel safety
/// If it is dropped before the first poll, nothing happens. Later it is carried out
/// in any case.
#[must_use = "it does nothing unless it is awaited, or waited for with `.wait()`"]
pub struct Resize {
    pool: ActorLabel,
    /// None if the new number is zero.
    call: Option<Call>,
}

impl Resize {
    /// Blocks this thread until the resize is done.
    ///
    /// # Errors
    /// The errors of the [resize](ActorPool::resize) itself; and at once, without a resize, in
    /// a handler on a shared worker thread.
    pub fn wait(self) -> Result<(), ResizeError> {
        wait(self).map_err(ResizeError::WaitInHandler)?
    }
}

impl Future for Resize {
    type Output = Result<(), ResizeError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<Self::Output> {
        let Resize { pool, call } = &mut *self;
        let Some(call) = call else {
            return Poll::Ready(Err(ResizeError::NoWorkers { pool: pool.clone() }));
        };
        let answer = task::ready!(call.poll(cx));
        Poll::Ready(answer.map(drop).map_err(|error| match error {
            ChildError::NotStarted {
                supervisor,
                child,
                actor,
                reason,
            } => ResizeError::NotStarted {
                pool: supervisor,
                worker: child,
                actor,
                reason,
            },
            ChildError::Deadlock { supervisor, cycle } => ResizeError::Deadlock {
                pool: supervisor,
                cycle,
            },
            _ => ResizeError::Stopped { pool: pool.clone() },
        }))
    }
}

impl fmt::Debug for Resize {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Resize({})", self.pool)
    }
}

/// The reason why a pool does not have the number of workers that it was asked for.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum ResizeError {
    /// The new number is zero.
    NoWorkers {
        /// The pool.
        pool: ActorLabel,
    },
    /// A new worker did not start.
    NotStarted {
        /// The pool.
        pool: ActorLabel,
        /// The worker, by its index: `worker[3]`.
        worker: ChildName,
        /// The actor of this worker.
        actor: ActorLabel,
        /// How it ended.
        reason: Box<ExitReason>,
    },
    /// The pool has ended.
    Stopped {
        /// The pool.
        pool: ActorLabel,
    },
    /// The resize was awaited in a handler or hook that the pool waits for, directly or
    /// indirectly. It is carried out when that handler has returned.
    Deadlock {
        /// The pool.
        pool: ActorLabel,
        /// The actors that wait for one another.
        cycle: WaitCycle,
    },
    /// `.wait()` was called in a handler on a shared worker thread.
    WaitInHandler(WaitInHandler),
}

impl fmt::Display for ResizeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ResizeError::NoWorkers { pool } => {
                write!(f, "{pool} cannot do without workers: stop it instead")
            }
            ResizeError::NotStarted {
                pool,
                worker,
                actor,
                reason,
            } => write!(
                f,
                "the `{worker}` of {pool}, {}, did not start: {reason}",
                actor.short()
            ),
            ResizeError::Stopped { pool } => write!(f, "{pool} has stopped"),
            ResizeError::Deadlock { pool, cycle } => {
                write!(f, "deadlock: {cycle}; {pool} will do it when that is over")
            }
            ResizeError::WaitInHandler(refused) => refused.fmt(f),
        }
    }
}

impl std::error::Error for ResizeError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::NotStarted { reason, .. } => reason.as_source(),
            Self::WaitInHandler(error) => Some(error),
            _ => None,
        }
    }
}
