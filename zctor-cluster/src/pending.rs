//! [`Pending`]: the future of a call on a cluster.

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use zctor::System;

use crate::error::ClusterError;

/// The future of a call on a [`Cluster`](crate::Cluster). It is lazy: await it, or call
/// [`wait`](Pending::wait).
///
/// # Cancel safety
/// If it is dropped, a request that was sent is still carried out, and the handles in its answer
/// are dropped.
#[must_use = "it does nothing unless it is awaited, or waited for with `.wait()`"]
pub struct Pending<T> {
    future: Pin<Box<dyn Future<Output = Result<T, ClusterError>> + Send>>,
    system: System,
    /// The description of the call, for errors.
    call: String,
}

impl<T: 'static> Pending<T> {
    pub(crate) fn new(
        system: &System,
        call: String,
        future: impl Future<Output = Result<T, ClusterError>> + Send + 'static,
    ) -> Pending<T> {
        Pending {
            future: Box::pin(future),
            system: system.unowned(),
            call,
        }
    }

    /// Limits the time from the first poll, after which the result is [`ClusterError::Timeout`].
    pub fn timeout(self, limit: Duration) -> Pending<T> {
        let Pending {
            future,
            system,
            call,
        } = self;
        Pending::new(&system.clone(), call.clone(), async move {
            let result = system.timeout(limit, future).await;
            result.unwrap_or(Err(ClusterError::Timeout { call, limit }))
        })
    }

    /// Waits for the result on this thread.
    ///
    /// # Errors
    /// As the call itself; and at once if this is called in a handler on a shared worker thread.
    pub fn wait(self) -> Result<T, ClusterError> {
        zctor::wait(self).map_err(ClusterError::WaitInHandler)?
    }
}

impl<T> Future for Pending<T> {
    type Output = Result<T, ClusterError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        self.future.as_mut().poll(cx)
    }
}

impl<T> fmt::Debug for Pending<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Pending({})", self.call)
    }
}
