//! The start of a supervisor.

use std::fmt;
use std::pin::Pin;
use std::task::{self, Poll};

use zctor_runtime::{Handle, Protocol, StartError, Started, System, wait};

/// The start of a supervisor and all its children: see
/// [`Supervisor::start`](crate::Supervisor::start).
///
/// # Cancel safety
/// If the future is dropped before its first poll, nothing happens. If it is dropped later, the
/// supervisor stops, because it has no handle.
#[must_use = "it does nothing unless it is awaited, or waited for with `.wait()`"]
pub struct Starting<P: Protocol, S> {
    /// The system, the state of the supervisor, and the function that spawns it.
    first: Option<(System, S, SpawnFn<P, S>)>,
    started: Option<(Handle<P>, Started<P>)>,
}

type SpawnFn<P, S> = fn(&System, S) -> Handle<P>;

impl<P: Protocol, S> Unpin for Starting<P, S> {}

impl<P, S> Starting<P, S>
where
    P: Protocol<Handle: From<Handle<P>>>,
{
    pub(crate) fn new(system: &System, state: S, spawn: SpawnFn<P, S>) -> Starting<P, S> {
        Starting {
            first: Some((System::of(system.inner()), state, spawn)),
            started: None,
        }
    }

    /// Blocks this thread until the supervisor and its children have started.
    ///
    /// # Errors
    /// If a child does not start: the error names the child and the reason. In a handler on a
    /// shared worker thread it fails immediately, and nothing is started.
    pub fn wait(self) -> Result<P::Handle, StartError> {
        wait(self).unwrap_or_else(|refused| Err(StartError::WaitInHandler(refused)))
    }
}

impl<P, S> Future for Starting<P, S>
where
    P: Protocol<Handle: From<Handle<P>>>,
{
    type Output = Result<P::Handle, StartError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<Self::Output> {
        if let Some((system, state, spawn)) = self.first.take() {
            let handle = spawn(&system, state);
            let started = handle.started();
            self.started = Some((handle, started));
        }
        let Some((_, started)) = &mut self.started else {
            return Poll::Pending;
        };
        let result = task::ready!(Pin::new(started).poll(cx));
        match self.started.take().map(|(handle, _)| handle) {
            Some(handle) => Poll::Ready(result.map(|()| P::Handle::from(handle))),
            None => Poll::Pending,
        }
    }
}

impl<P: Protocol, S> fmt::Debug for Starting<P, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Starting({})", P::NAME)
    }
}
