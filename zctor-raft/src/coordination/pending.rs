//! [`Pending`]: the future of a call on a coordinator.

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::future::BoxFuture;
use zctor::System;

use super::LeaseError;

/// The future of a call in this module. It is lazy: await it, or call
/// [`wait`](Pending::wait).
///
/// # Cancel safety
///
/// If it is dropped, a lease that the call has acquired is released.
#[must_use = "it does nothing unless it is awaited, or waited for with `.wait()`"]
pub struct Pending<T> {
    future: BoxFuture<'static, Result<T, LeaseError>>,
    system: System,
}

impl<T: 'static> Pending<T> {
    pub(super) fn new(
        system: &System,
        future: impl Future<Output = Result<T, LeaseError>> + Send + 'static,
    ) -> Pending<T> {
        Pending {
            future: Box::pin(future),
            system: system.unowned(),
        }
    }

    /// Limits the time from the first poll, after which the result is [`LeaseError::Timeout`].
    pub fn timeout(self, limit: Duration) -> Pending<T> {
        Pending::new(&self.system.clone(), async move {
            let result = self.system.timeout(limit, self.future).await;
            result.unwrap_or(Err(LeaseError::Timeout(limit)))
        })
    }

    /// Waits for the result on this thread.
    ///
    /// # Errors
    ///
    /// As the call itself; and at once if this is called in a handler on a shared worker thread.
    pub fn wait(self) -> Result<T, LeaseError> {
        zctor::wait(self).map_err(LeaseError::WaitInHandler)?
    }
}

impl<T> Future for Pending<T> {
    type Output = Result<T, LeaseError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        self.future.as_mut().poll(cx)
    }
}

impl<T> fmt::Debug for Pending<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pending").finish_non_exhaustive()
    }
}
