//! The future that a synchronous handler returns.

use std::mem;
use std::pin::Pin;
use std::task::{Context, Poll};

/// A future that is ready, with the return value of a `fn` handler. Users see its name if they call a handler.
#[derive(Debug)]
#[must_use = "calling a handler loses its result, even an error; move the shared code to a method in an ordinary `impl`"]
#[rustfmt::skip]
pub enum CalledHandler<T> { // an answer goes to the thread of its caller: `Arc` can, and `Rc` cannot
    /// The value.
    Given(T),
    /// The value was taken by a poll.
    Taken,
}

/// Makes a [`CalledHandler`].
#[inline]
pub const fn ready<T>(given: T) -> CalledHandler<T> {
    CalledHandler::Given(given)
}

/// Calls the closure around the body of a `fn` handler. The bound makes it `FnOnce`, in which the
/// compiler checks borrows like those in a method.
#[inline]
pub fn ready_with<T>(body: impl FnOnce() -> T) -> CalledHandler<T> {
    CalledHandler::Given(body())
}

impl<T> Unpin for CalledHandler<T> {}

impl<T> Future for CalledHandler<T> {
    type Output = T;

    #[inline]
    fn poll(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<T> {
        match mem::replace(&mut *self, CalledHandler::Taken) {
            CalledHandler::Given(given) => Poll::Ready(given),
            CalledHandler::Taken => Poll::Pending,
        }
    }
}
