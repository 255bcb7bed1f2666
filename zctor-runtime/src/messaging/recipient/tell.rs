//! [`RecipientTell`]: a [`Tell`] without the type of its protocol.

use std::any::Any;
use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll};

use crate::messaging::handle::Handle;
use crate::messaging::tell::{OrDrop, Tell};
use crate::messaging::tell_error::TellError;
use crate::protocol::Protocol;

type Told = Result<(), TellError<Box<dyn Any + Send>>>;

/// The future of [`Recipient::send`](crate::Recipient::send). Like a [`Tell`], it queues nothing until you
/// await it, or call `wait` or `try_now`.
///
/// # Errors
/// Fails like a [`Tell`], and if the mailbox is full and has `overflow = reject`. The value has become a
/// message by then, because the message's variant decides which limit applies. So the error contains a box,
/// which downcasts to the actor's enum. To offer a refused value to another recipient, send a clone.
///
/// If the message is an ask, its reply is discarded, and a breaker does not count it. If that breaker is open
/// when you call `send`, the reason is [`Undelivered::Limited`](crate::Undelivered::Limited).
///
/// # Cancel safety
/// If the future is dropped before it completes, for example by a timeout, the message is not delivered.
#[must_use = "it does nothing unless it is awaited, waited for with `.wait()`, or tried with `.try_now()`"]
pub struct RecipientTell(Box<dyn AnyTell>);

trait AnyTell: fmt::Debug + Send {
    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<Told>;
    fn wait(self: Box<Self>) -> Told;
    fn try_now(self: Box<Self>) -> Told;
}

impl<P: Protocol> AnyTell for Tell<P> {
    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<Told> {
        Pin::new(self).poll(cx).map_err(TellError::erase)
    }

    fn wait(self: Box<Self>) -> Told {
        Tell::wait(*self).map_err(TellError::erase)
    }

    fn try_now(self: Box<Self>) -> Told {
        Tell::try_now(*self).map_err(TellError::erase)
    }
}

impl RecipientTell {
    pub(super) fn new<P: Protocol>(handle: &Handle<P>, message: P) -> RecipientTell {
        RecipientTell(Box::new(handle.send(message)))
    }

    /// Blocks this thread until the message is queued.
    ///
    /// # Errors
    /// Returns the errors of the future. In a handler on a shared worker thread it fails immediately.
    pub fn wait(self) -> Told {
        self.0.wait()
    }

    /// Queues the message if that is possible without waiting.
    ///
    /// # Errors
    /// If the mailbox is full, a rate limit has no permit, or the actor has exited or is stopping.
    pub fn try_now(self) -> Told {
        self.0.try_now()
    }
}

impl Future for RecipientTell {
    type Output = Told;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Told> {
        self.0.poll(cx)
    }
}

impl OrDrop for RecipientTell {
    fn or_drop(self) {
        self.try_now().or_drop();
    }
}

impl fmt::Debug for RecipientTell {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
