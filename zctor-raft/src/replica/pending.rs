//! [`Pending`]: the future of a call on a replica.

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::future::BoxFuture;
use zctor::System;

use super::ReplicaError;

/// The future of a call on a [`Replica`](crate::Replica). It is lazy: await it, or call
/// [`wait`](Pending::wait).
///
/// # Cancel safety
///
/// If it is dropped, a start is undone. Any other call that has begun may still take effect.
#[must_use = "it does nothing unless it is awaited, or waited for with `.wait()`"]
pub struct Pending<T> {
    future: BoxFuture<'static, Result<T, ReplicaError>>,
    system: System,
}

impl<T: 'static> Pending<T> {
    pub(crate) fn new(
        system: &System,
        future: impl Future<Output = Result<T, ReplicaError>> + Send + 'static,
    ) -> Pending<T> {
        Pending {
            future: Box::pin(future),
            system: system.unowned(),
        }
    }

    /// Limits the time from the first poll, after which the result is [`ReplicaError::Timeout`].
    pub fn timeout(self, limit: Duration) -> Pending<T> {
        Pending::new(&self.system.clone(), async move {
            let result = self.system.timeout(limit, self.future).await;
            let reason = "the call was still under way".to_owned();
            result.unwrap_or(Err(ReplicaError::Timeout { limit, reason }))
        })
    }

    /// Waits for the result on this thread.
    ///
    /// # Errors
    ///
    /// As the call itself; and at once if this is called in a handler on a shared worker thread.
    pub fn wait(self) -> Result<T, ReplicaError> {
        zctor::wait(self).map_err(ReplicaError::WaitInHandler)?
    }
}

impl<T> Future for Pending<T> {
    type Output = Result<T, ReplicaError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        self.future.as_mut().poll(cx)
    }
}

impl<T> fmt::Debug for Pending<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pending").finish_non_exhaustive()
    }
}
