//! [`Tell`], which waits for room in a bounded mailbox, and tells with a rate limit.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use crate::cell::Core;
use crate::cell::ends::End;
use crate::cell::route::Caller;
use crate::executor::block_on::wait;
use crate::executor::budget::HeldError;
use crate::mailbox::refused::Refused;
use crate::messaging::handle::{Handle, tell, tell_refused};
use crate::messaging::send::{AnyDelivery, Delivery};
use crate::messaging::tell_error::TellError;
use crate::messaging::throttle::Throttle;
use crate::protocol::Protocol;
use crate::resilience::breaker::CircuitBreaker;
use crate::resilience::pass::Admission;
use crate::util::cold_option::ColdOption;

/// A future that sends a tell with backpressure: it waits for a free slot in a bounded mailbox, or
/// for a permit of a rate limit, if these have `overflow = wait`. Nothing is queued until you await
/// it, or call `wait` or `try_now`.
///
/// # Errors
/// If the actor has exited or is stopping, is waiting for the sender
/// ([`Undelivered::Deadlock`](crate::Undelivered::Deadlock)), or has reached a rate limit with
/// `overflow = reject` ([`Undelivered::Limited`](crate::Undelivered::Limited)). The error contains
/// the message.
///
/// # Cancel safety
/// If the future is dropped before it completes, the message is dropped and not delivered. If it was never
/// polled, that is most likely a mistake, such as `let _ = log.line(…)`. So the actor counts the message as
/// dropped, and the first such tell of each variant is reported. Use [`or_drop`](OrDrop::or_drop) to ignore
/// the result.
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor(mailbox = 1)]
/// enum Press { Print(String) }
/// struct PressState;
/// #[handlers]
/// impl PressActor for PressState {
///     fn print(&mut self, value: String) { println!("{value}") }
/// }
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let press = Press::spawn(&system, PressState);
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
    held: HeldError<TellError<P>>,
    was_polled: bool,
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
    let Some(limiter) = cell.limiter(kind) else {
        return tell(handle, envelope);
    };
    let shared = limiter.shared();
    match limiter.own.try_take(cell.executor().now(), false, shared) {
        Ok((_, receipt)) => tell(handle, envelope).inspect_err(|_| {
            if let Some((shared, receipt)) = shared.zip(receipt) {
                shared.refund(receipt);
            }
        }),
        Err(limited) => Err(TellError::new(cell, Refused::Limited(limited), envelope)),
    }
}

/// Returns a tell that waits for room.
pub fn tell_wait<P: Protocol>(handle: &Handle<P>, envelope: P::Envelope) -> Tell<P> {
    Tell {
        delivery: Delivery::new(handle, envelope),
        throttle: ColdOption::NONE,
        held: HeldError::NONE,
        was_polled: false,
    }
}

/// Returns a tell that first passes the rate limit of its variant.
pub fn limit<P: Protocol>(mut tell: Tell<P>, kind: P::Kind) -> Tell<P> {
    let (cell, pass) = tell.delivery.cell_and_pass();
    let admission = || Some(Arc::clone(pass?.0.insert(Arc::new(Admission::default()))));
    let throttle = Throttle::new(&cell.gate(kind), admission);
    *tell.throttle = throttle.map(Box::new);
    tell
}

impl<P: Protocol> Tell<P> {
    /// Makes this tell fail if its message is an ask whose breaker is open.
    pub(crate) fn refuse_if_open(&mut self, kind: P::Kind) {
        let breaker = self.delivery.handle().cell().breaker(kind);
        if let Some(Err(open)) = breaker.map(CircuitBreaker::refuse_if_open)
            && let Err(error) = self.refused(Refused::CircuitOpen(open))
        {
            self.held.hold(error);
        }
    }

    /// Returns the error that gives the message back.
    #[cold]
    fn refused(&mut self, refused: Refused) -> Result<(), TellError<P>> {
        let slot = &mut self.delivery.take();
        let told = tell_refused(self.delivery.handle().cell(), refused, slot);
        if let (Err(_), Some(throttle)) = (&told, &mut *self.throttle) {
            throttle.undelivered();
        }
        told
    }

    /// Like [`refused`](Tell::refused), but waits for room in the queue to another node.
    #[cold]
    fn poll_refused(
        &mut self,
        refused: Refused,
        cx: &Context<'_>,
    ) -> Poll<Result<(), TellError<P>>> {
        let message = self.delivery.message().unwrap_or_default();
        let (actor, slot) = self.delivery.parts();
        let sent = ready!(actor.send_remote(refused, slot, Caller::Tells, Some(cx.waker())));
        if sent.is_ok() {
            actor.count_forwarded(message);
        }
        Poll::Ready(sent.map_or_else(|refused| self.refused(refused), |_| Ok(())))
    }

    /// Blocks this thread until the message is queued.
    ///
    /// # Errors
    /// If the actor has exited or is stopping, or this is called in a handler on a shared worker
    /// thread. The error contains the message.
    pub fn wait(mut self) -> Result<(), TellError<P>> {
        self.held.take().map_or(Ok(()), Err)?;
        match wait(&mut self) {
            Ok(told) => told,
            Err(refused) => self.refused(Refused::WaitInHandler(refused)),
        }
    }

    /// Queues the message if that is possible without waiting.
    ///
    /// # Errors
    /// If the mailbox is full, a rate limit has no permit, or the actor has exited or is stopping.
    /// The error contains the message.
    pub fn try_now(mut self) -> Result<(), TellError<P>> {
        self.held.take().map_or(Ok(()), Err)?;
        let permitted = match &mut *self.throttle {
            Some(throttle) => throttle
                .try_at(self.delivery.actor().executor().now())
                .map_err(Refused::Limited),
            None => Ok(()),
        };
        let told = permitted.and_then(|()| self.delivery.queue_now());
        told.or_else(|refused| self.refused(refused))
    }
}

impl<P: Protocol> Future for Tell<P> {
    type Output = Result<(), TellError<P>>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        self.held.take().map_or(Ok(()), Err)?;
        let this = &mut *self;
        this.was_polled = true;
        let permitted = match &mut *this.throttle {
            Some(throttle) if !throttle.has_passed() => {
                let now = this.delivery.actor().executor().now();
                ready!(throttle.poll(now, &this.delivery, cx)).map_err(Refused::Limited)
            }
            _ => Ok(()),
        };
        let told = match permitted {
            Ok(()) => ready!(self.delivery.queue(cx)),
            refused => refused,
        };
        match told {
            Ok(()) => Poll::Ready(Ok(())),
            Err(refused) => {
                let polled = self.poll_refused(refused, cx);
                self.held.pass(polled, cx)
            }
        }
    }
}

impl<P: Protocol> Drop for Tell<P> {
    fn drop(&mut self) {
        let Some(message) = self.delivery.message() else {
            return;
        };
        let actor = self.delivery.handle().cell();
        if !self.was_polled {
            count_ignored(actor, message);
        } else if self.throttle.as_deref().is_some_and(Throttle::is_waiting) {
            // The tell was counted as queued while it waited for its permit, so it must not vanish from the counts.
            actor.count_end(Some(message), End::Lost);
        }
        if let Some(throttle) = &mut *self.throttle {
            throttle.undelivered();
        }
    }
}

#[cold]
fn count_ignored(actor: &Core, message: &'static str) {
    actor.count_end(Some(message), End::Lost);
    actor.system.report_ignored_tell(&actor.label(), message);
}

impl<P: Protocol> fmt::Debug for Tell<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Tell({})", self.delivery.handle().cell().label())
    }
}

/// An extension trait to ignore a failed tell: `counter.add(5).or_drop()`.
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor]
/// enum Meter { Count(u32) }
/// struct MeterState;
/// #[handlers] impl MeterActor for MeterState { fn count(&mut self, _value: u32) {} }
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let meter = Meter::spawn(&system, MeterState);
/// meter.stop();
/// meter.count(1).or_drop();
/// assert_eq!(meter.dropped(), 1);
/// # system.shutdown().wait() }
/// ```
pub trait OrDrop {
    /// Drops the message if it could not be queued, and adds it to the actor's
    /// [dropped](crate::Handle::dropped) count. This method never waits, so a [`Tell`] is queued
    /// only if the mailbox has a free slot now.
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
