//! [`Tell`], which waits for room in a bounded mailbox, and tells with a rate limit.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use crate::cell::route::Caller;
use crate::executor::block_on::wait;
use crate::mailbox::refused::Refused;
use crate::messaging::admission::Throttle;
use crate::messaging::handle::{Handle, tell, tell_refused};
use crate::messaging::send::{AnyDelivery, Delivery};
use crate::messaging::tell_error::TellError;
use crate::protocol::Protocol;
use crate::resilience::rate_limiter::RateLimiter;
use crate::util::cold_option::ColdOption;

/// Future of a message to an actor with a bounded mailbox and the policy `wait`.
/// The message is queued when this is awaited, waited for or tried.
///
/// # Errors
/// If the actor has ended or was stopped, waits for the sender
/// ([`Undelivered::Deadlock`](crate::Undelivered::Deadlock)), or has a rate limit
/// with `overflow = reject` that is reached
/// ([`Undelivered::Limited`](crate::Undelivered::Limited)): the message is given back.
///
/// # Cancel safety
/// If it is dropped before it is done, nothing was delivered, and its message is
/// dropped.
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor(mailbox = 1)]
/// enum Press { Print(String) }
/// struct Ink;
/// #[handlers]
/// impl PressActor for Ink {
///     fn print(&mut self, value: String) { println!("{value}") }
/// }
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let press = Press::spawn(&system, Ink);
/// for page in 0..10 {
///     press.print(format!("page {page}")).wait()?;
/// }
/// # system.shutdown().wait() }
/// ```
#[must_use = "it does nothing unless it is awaited, waited for with `.wait()`, or tried with `.try_now()`"]
pub struct Tell<P: Protocol> {
    delivery: Delivery<P>,
    /// Its rate limit, which it passes first.
    throttle: ColdOption<Box<Throttle>>,
}

// Nothing in it is pinned.
impl<P: Protocol> Unpin for Tell<P> {}

/// Queues a message with `#[limit]` without waiting.
///
/// # Errors
/// As [`Handle::tell`], and if its rate limit is reached.
pub fn tell_limited<P: Protocol>(
    handle: &Handle<P>,
    kind: P::Kind,
    envelope: P::Envelope,
) -> Result<(), TellError<P>> {
    let cell = handle.cell();
    match cell.limiter(kind).map(RateLimiter::try_acquire) {
        Some(Err(limited)) => Err(TellError::new(cell, Refused::Limited(limited), envelope)),
        _ => tell(handle, envelope),
    }
}

/// Returns a tell that waits for room.
pub fn tell_wait<P: Protocol>(handle: &Handle<P>, envelope: P::Envelope) -> Tell<P> {
    Tell {
        delivery: Delivery::new(handle, envelope),
        throttle: ColdOption::NONE,
    }
}

/// Returns a tell that first passes the rate limit of its variant, and waits for a permit if
/// `waits`.
pub fn limit<P: Protocol>(mut tell: Tell<P>, kind: P::Kind, waits: bool) -> Tell<P> {
    let limiter = tell.delivery.handle().cell().limiter(kind);
    *tell.throttle = limiter.map(|limiter| Box::new(Throttle::new(limiter, waits)));
    tell
}

impl<P: Protocol> Tell<P> {
    /// Returns the error that gives the message back.
    #[cold]
    fn refused(&mut self, refused: Refused) -> Result<(), TellError<P>> {
        let slot = &mut self.delivery.take();
        tell_refused(self.delivery.handle().cell(), refused, slot)
    }

    /// Like [`refused`](Tell::refused), but waits for room in the queue to another node.
    #[cold]
    fn poll_refused(
        &mut self,
        refused: Refused,
        cx: &Context<'_>,
    ) -> Poll<Result<(), TellError<P>>> {
        let (actor, slot) = self.delivery.parts();
        let sent = ready!(actor.send_remote(refused, slot, Caller::Tells, Some(cx.waker())));
        Poll::Ready(sent.map_or_else(|refused| self.refused(refused), |_| Ok(())))
    }

    /// Waits for room on this thread.
    ///
    /// # Errors
    /// If the actor has ended or was stopped, or this is called in a handler
    /// on a shared worker thread: the message is given back.
    pub fn wait(mut self) -> Result<(), TellError<P>> {
        match wait(&mut self) {
            Ok(told) => told,
            Err(refused) => self.refused(Refused::WaitInHandler(refused)),
        }
    }

    /// Queues the message if there is room.
    ///
    /// # Errors
    /// If there is none, or no permit of a rate limit, or the actor has ended
    /// or was stopped: the message is given back.
    pub fn try_now(mut self) -> Result<(), TellError<P>> {
        let permitted = match &mut *self.throttle {
            Some(throttle) => throttle.try_now().map_err(Refused::Limited),
            None => Ok(()),
        };
        let told = permitted.and_then(|()| self.delivery.queue_now());
        told.or_else(|refused| self.refused(refused))
    }
}

impl<P: Protocol> Future for Tell<P> {
    type Output = Result<(), TellError<P>>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let permitted = match &mut *self.throttle {
            Some(throttle) => ready!(throttle.poll(cx)).map_err(Refused::Limited),
            None => Ok(()),
        };
        let told = match permitted {
            Ok(()) => ready!(self.delivery.queue(cx)),
            refused => refused,
        };
        match told {
            Ok(()) => Poll::Ready(Ok(())),
            Err(refused) => self.poll_refused(refused, cx),
        }
    }
}

impl<P: Protocol> fmt::Debug for Tell<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Tell({})", self.delivery.handle().cell().label())
    }
}

/// Method that ignores a failed tell: `counter.add(5).or_drop()`.
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor]
/// enum Meter { Count(u32) }
/// struct Needle;
/// #[handlers] impl MeterActor for Needle { fn count(&mut self, _value: u32) {} }
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let meter = Meter::spawn(&system, Needle);
/// meter.stop();
/// meter.count(1).or_drop();
/// assert_eq!(meter.dropped(), 1);
/// # system.shutdown().wait() }
/// ```
pub trait OrDrop {
    /// Drops a message that could not be queued; its actor counts it among
    /// those that it [dropped](crate::Handle::dropped). It does not wait: a
    /// [`Tell`] is queued if there is room now.
    fn or_drop(self);
}

impl<P> OrDrop for Result<(), TellError<P>> {
    fn or_drop(self) {
        if let Err(error) = self {
            error.count_as_dropped();
        }
    }
}

impl<P: Protocol> OrDrop for Tell<P> {
    fn or_drop(self) {
        self.try_now().or_drop();
    }
}
