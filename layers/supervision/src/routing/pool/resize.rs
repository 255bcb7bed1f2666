//! Changes of a pool's number of workers.

use std::fmt;
use std::pin::Pin;
use std::task::{self, Poll};

use zctor_runtime::internals::{Brief, POOL_SIZES, RefusedByStop};
use zctor_runtime::{ActorLabel, ChildName, ExitReason, Spawn, WaitCycle, WaitInHandler, wait};

use crate::children::error::ChildError;
use crate::children::queue::Request;
use crate::children::spec::is_pool_size;
use crate::routing::pool::ActorPool;
use crate::supervision::handle_calls::CommandCall;

impl<P: Spawn> ActorPool<P> {
    /// Changes the number of workers while the pool runs. The resize starts when you await it or
    /// call `.wait()`. Concurrent resizes are carried out in order.
    ///
    /// **More workers:** the new ones start one after the other, and can be chosen as
    /// soon as they have started. The resize is done when all have started.
    ///
    /// **Fewer workers:** the last workers are no longer chosen, and are stopped together. Each
    /// handles its queued messages, runs `on_stop`, and exits permanently, or is killed after the
    /// [`shutdown`](crate::ActorPoolBuilder::shutdown) timeout. The resize is done when all have
    /// exited.
    ///
    /// No message is lost silently. A sender that still has the handle of a stopped worker gets the
    /// usual error, with its message. If a worker cannot handle its queued messages, because it was
    /// killed, crashed or was waiting for a restart, they are dropped and counted, and asks fail
    /// with `Stopped`.
    ///
    /// A worker that awaits a resize that removes it would wait for itself, so it gets
    /// [`ResizeError::Deadlock`]. Other workers are restarted during a resize as usual.
    ///
    /// # Errors
    /// If `size` is zero or above 100,000, the resize fails immediately, and the pool keeps its size.
    /// It also fails if the pool has exited, or a new worker does not start. In the last case the
    /// pool keeps the workers that started before the failed one.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// use zctor::ResizeError;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let lamps = Lamp::pool(&system, 2, |_index| LampState);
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
        let call = is_pool_size(size).then(|| {
            let request = (Request::Resize(size), ChildName::from("worker"));
            CommandCall::to(self.actor(), move |_, _| Ok(request))
        });
        Resize { pool, call }
    }
}

/// A change of the number of workers: see [`ActorPool::resize`].
///
/// # Cancel safety
/// If the future is dropped before its first poll, nothing happens. If it is dropped later, the
/// resize is still carried out.
#[must_use = "it does nothing unless it is awaited, or waited for with `.wait()`"]
pub struct Resize {
    pool: ActorLabel,
    /// None if no pool can have the new size.
    call: Option<CommandCall>,
}

impl Resize {
    /// Blocks this thread until the resize is done.
    ///
    /// # Errors
    /// Returns the errors of the [resize](ActorPool::resize). In a handler on a shared worker
    /// thread it fails immediately, without resizing.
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

/// The error of a failed resize.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum ResizeError {
    /// The new size is zero or above 100,000.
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
        /// The worker's exit reason.
        reason: Box<ExitReason>,
    },
    /// The pool has exited.
    Stopped {
        /// The pool.
        pool: ActorLabel,
    },
    /// The resize was awaited in a handler or hook that the pool waits for, directly or indirectly.
    /// The resize is still carried out when that handler has returned.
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
                write!(f, "{pool} keeps its size: {POOL_SIZES}")
            }
            ResizeError::NotStarted {
                pool,
                worker,
                actor,
                reason,
            } => write!(
                f,
                "the `{worker}` of {pool}, {}, did not start: {}",
                actor.short(),
                Brief(reason)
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
            Self::Stopped { .. } => Some(&RefusedByStop),
            Self::WaitInHandler(error) => Some(error),
            _ => None,
        }
    }
}
