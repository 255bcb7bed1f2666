//! [`Pending`]: the future of a call on a service.

use std::fmt;
use std::marker::PhantomData;
use std::ops::Deref;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use zctor_executor::budget::Unit;
use zctor_runtime::{System, WaitInHandler, wait};

use crate::system_services::Services;

/// The future of a call on a service, such as a cluster or a replica. It does nothing until you
/// await it or call [`wait`](Pending::wait).
///
/// # Cancel safety
///
/// Dropping the future does not cancel a request that was already sent, so the call may still take
/// effect.
#[must_use = "it does nothing unless it is awaited, or waited for with `.wait()`"]
pub struct Pending<T, E> {
    future: Pin<Box<dyn Future<Output = Result<T, E>> + Send>>,
    system: System,
    /// The description of the call, for errors.
    call: String,
    unit: Unit,
}

/// The error type of a [`Pending`], which has the errors of [`timeout`](Pending::timeout) and
/// [`wait`](Pending::wait).
pub trait CallError: 'static {
    /// Returns the error of a call that took longer than `limit`. `call` describes the call.
    fn timeout(call: String, limit: Duration) -> Self;
    /// Returns the error of a call that would block a worker.
    fn wait_in_handler(refusal: WaitInHandler) -> Self;
}

impl<T: 'static, E: CallError> Pending<T, E> {
    /// Wraps `future`. Errors describe it as "the call".
    pub fn new(
        system: &System,
        future: impl Future<Output = Result<T, E>> + Send + 'static,
    ) -> Self {
        Pending::named(system, "the call".to_owned(), future)
    }

    /// Wraps `future`, with a description for errors, such as "the lookup of `orders`".
    pub fn named(
        system: &System,
        call: String,
        future: impl Future<Output = Result<T, E>> + Send + 'static,
    ) -> Self {
        Pending {
            future: Box::pin(future),
            // Services answer in real time, even if a test has paused tokio's clock.
            system: system.for_services(),
            call,
            unit: Unit::Owed,
        }
    }

    /// Sets a timeout, which counts from the first poll. When the timeout expires, the future
    /// returns the error `Timeout`, but the call may still take effect.
    pub fn timeout(self, limit: Duration) -> Self {
        Pending::named(&self.system.clone(), self.call.clone(), async move {
            let result = self.system.timeout(limit, self.future).await;
            result.unwrap_or_else(|_| Err(E::timeout(self.call, limit)))
        })
    }

    /// Blocks this thread until the result is ready. In async code, use `.await` instead.
    ///
    /// # Errors
    ///
    /// Returns the error of the call. In a handler on a shared worker thread, fails immediately
    /// instead of blocking the worker.
    pub fn wait(self) -> Result<T, E> {
        wait(self).map_err(E::wait_in_handler)?
    }
}

impl<T, E> Future for Pending<T, E> {
    type Output = Result<T, E>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        std::task::ready!(self.unit.poll(cx));
        self.future.as_mut().poll(cx)
    }
}

// Gives `orders.get(7)` a message if `.await` is missing after `durable`. A method of `Pending` itself
// would hide a `get` from a user's trait.
#[doc(hidden)]
impl<T, E> Deref for Pending<T, E> {
    type Target = NotAwaited<T>;

    fn deref(&self) -> &NotAwaited<T> {
        &NotAwaited(PhantomData)
    }
}

#[derive(Debug)]
pub struct NotAwaited<T>(PhantomData<fn() -> T>);

impl<T> NotAwaited<T> {
    pub fn get<K: Awaited<T>>(&self, _key: K) -> K::Handle {
        unreachable!("no type implements the bound")
    }
}

#[diagnostic::on_unimplemented(
    message = "this is a future of `{T}`, which has not been awaited",
    label = "the future has no method `get`",
    note = "write `.await?` after the call that returned it, or `.wait()?` outside of async code"
)]
pub trait Awaited<T> {
    type Handle;
}

impl<T, E> fmt::Debug for Pending<T, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Pending({})", self.call)
    }
}
