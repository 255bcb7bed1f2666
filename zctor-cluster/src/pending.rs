//! [`Pending`]: the future of a call on a cluster.

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use zctor::{System, WaitInHandler};

use crate::error::ClusterError;

/// The future of a call on a [`Cluster`](crate::Cluster). It does nothing until you await it or
/// call [`wait`](Pending::wait).
///
/// # Cancel safety
///
/// Dropping the future does not cancel a request that was already sent. The other node still
/// executes the request, and any handles in its reply are dropped.
#[doc(alias = "ClusterFuture")]
#[must_use = "it does nothing unless it is awaited, or waited for with `.wait()`"]
pub struct Pending<T, E = ClusterError> {
    future: Pin<Box<dyn Future<Output = Result<T, E>> + Send>>,
    system: System,
    /// The description of the call, for errors.
    call: String,
}

/// The error type of a [`Pending`].
pub trait CallError: 'static {
    /// Returns the error of a call that took longer than `limit`.
    fn timeout(call: String, limit: Duration) -> Self;
    /// Returns the error of a call that would block a worker.
    fn wait_in_handler(refusal: WaitInHandler) -> Self;
}

impl CallError for ClusterError {
    fn timeout(call: String, limit: Duration) -> Self {
        ClusterError::Timeout { call, limit }
    }

    fn wait_in_handler(refusal: WaitInHandler) -> Self {
        ClusterError::WaitInHandler(refusal)
    }
}

impl<T: 'static, E: CallError> Pending<T, E> {
    /// Wraps a call of zctor-raft.
    #[doc(hidden)]
    pub fn new(
        system: &System,
        future: impl Future<Output = Result<T, E>> + Send + 'static,
    ) -> Self {
        Pending::named(system, "the call".to_owned(), future)
    }

    pub(crate) fn named(
        system: &System,
        call: String,
        future: impl Future<Output = Result<T, E>> + Send + 'static,
    ) -> Self {
        Pending {
            future: Box::pin(future),
            // Other nodes answer in real time, even if a test has paused tokio's clock.
            system: system.for_services(),
            call,
        }
    }

    /// Sets a timeout, which counts from the first poll. When the timeout expires, the future
    /// returns the error `Timeout`, but the call may still take effect.
    pub fn timeout(self, limit: Duration) -> Self {
        let Pending {
            future,
            system,
            call,
        } = self;
        Pending::named(&system.clone(), call.clone(), async move {
            let result = system.timeout(limit, future).await;
            result.unwrap_or_else(|_| Err(E::timeout(call, limit)))
        })
    }

    /// Blocks this thread until the result is ready. In async code, use `.await` instead.
    ///
    /// # Errors
    ///
    /// Returns the error of the call. In a handler on a shared worker thread, fails immediately
    /// instead of blocking the worker.
    pub fn wait(self) -> Result<T, E> {
        zctor::wait(self).map_err(E::wait_in_handler)?
    }
}

impl<T, E> Future for Pending<T, E> {
    type Output = Result<T, E>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        self.future.as_mut().poll(cx)
    }
}

impl<T, E> fmt::Debug for Pending<T, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Pending({})", self.call)
    }
}
