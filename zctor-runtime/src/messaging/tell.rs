//! [`Tell`], which waits for room in a bounded mailbox, and tells with a rate limit.

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll, Waker, ready};

use zctor_executor::budget::Unit;

use crate::cell::Core;
use crate::cell::route::calls::Caller;
use crate::mailbox::refused::Refused;
use crate::messaging::gate::{Asking, Gate, has_gate};
use crate::messaging::handle::{Handle, tell_refused};
use crate::messaging::send::{AnyDelivery, Delivery};
use crate::messaging::tell_error::TellError;
use crate::meter::MessageEnd;
use crate::protocol::{Kind, Protocol};
use crate::tasks::wait::wait;
use crate::util::cold_option::ColdOption;

/// A future that sends a tell with backpressure: it waits for a free slot in a bounded mailbox, or
/// for a permit of a rate limit, if these have `overflow = wait`. Nothing is queued until you await
/// it, or call `wait` or `try_now`. Tells that you await together, as in `join!`, have no order, because each may wait
/// for a slot, or yield to tokio.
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
    guards: ColdOption<P::Gate>,
    unit: Unit,
    was_polled: bool,
}

// Nothing in it is pinned.
impl<P: Protocol> Unpin for Tell<P> {}

impl<P: Protocol> Handle<P> {
    /// Returns a future that queues any message with backpressure, as the message's own method does. It waits for a slot
    /// or a permit if the mailbox or the `#[limit]` has `overflow = wait`, and otherwise follows their policy.
    ///
    /// If the message is an ask, its reply is discarded. Its breaker refuses it while open, but does not count it.
    ///
    /// An enum with a variant `Send` has its own method of this name. Write `Handle::send(&handle, message)` to call
    /// this one.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor(mailbox = 1)]
    /// enum Press { Print(String), Clean }
    /// # struct PressState;
    /// # #[handlers] impl PressActor for PressState { fn print(&mut self, _value: String) {} fn clean(&mut self) {} }
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let press = Press::spawn(&system, PressState);
    /// for job in [Press::Print("front".into()), Press::Clean, Press::Print("back".into())] {
    ///     press.send(job).await?;
    /// }
    /// # system.shutdown().await }
    /// ```
    pub fn send(&self, message: P) -> Tell<P> {
        let envelope = message.seal();
        let kind = P::kind(&envelope);
        let variant = &P::VARIANTS[kind.index()];
        let tell = tell_wait(self, envelope);
        match variant.limit().is_some() || variant.breaker().is_some() {
            true => limit(tell, kind),
            false => tell,
        }
    }
}

/// Returns a tell that waits for room.
pub fn tell_wait<P: Protocol>(handle: &Handle<P>, envelope: P::Envelope) -> Tell<P> {
    Tell {
        delivery: Delivery::new(handle, envelope),
        guards: ColdOption::NONE,
        unit: Unit::Owed,
        was_polled: false,
    }
}

/// Returns a tell that first passes the rate limit of its variant. An ask that is sent without a reply passes its
/// circuit breaker too.
pub fn limit<P: Protocol>(mut tell: Tell<P>, kind: P::Kind) -> Tell<P> {
    let (cell, pass) = tell.delivery.cell_and_pass();
    *tell.guards = P::Gate::of_tell(cell, kind, pass);
    tell
}

impl<P: Protocol> Tell<P> {
    /// Returns the error that gives the message back.
    #[cold]
    fn refused(&mut self, refused: Refused) -> Result<(), TellError<P>> {
        self.delivery.stop_waiting();
        let slot = &mut self.delivery.take();
        tell_refused(self.delivery.handle().cell(), refused, slot)
    }

    /// Passes the guards, and queues the message. Without `cx` it does not wait.
    #[inline(never)]
    fn poll_guarded(&mut self, cx: Option<&Context<'_>>) -> Poll<Result<(), TellError<P>>> {
        let Some(mut call) = self.guards.take() else {
            return self.poll_queue(cx);
        };
        let told = match call.poll(Asking::default(), &mut self.delivery, cx) {
            Poll::Ready(Ok(())) => {
                let told = self.poll_queue(cx);
                let waker = cx.map_or(Waker::noop(), Context::waker);
                call.offered(&told, &self.delivery, None, waker)
                    .map(|()| told)
            }
            Poll::Ready(Err(refused)) => Err(refused),
            Poll::Pending => Ok(Poll::Pending),
        };
        let told = told.unwrap_or_else(|refused| Poll::Ready(self.refused(refused)));
        // Only a tell that waits still needs its guards.
        *self.guards = told.is_pending().then_some(call);
        told
    }

    #[inline]
    fn poll_queue(&mut self, cx: Option<&Context<'_>>) -> Poll<Result<(), TellError<P>>> {
        let Some(cx) = cx else {
            return Poll::Ready(
                self.delivery
                    .queue_now()
                    .or_else(|refused| self.refused(refused)),
            );
        };
        match ready!(self.delivery.queue(cx, None)) {
            Ok(()) => Poll::Ready(Ok(())),
            Err(refused) => self.poll_refused(refused, cx),
        }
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
        self.unit = Unit::Paid;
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
        let told = if const { has_gate::<P>() } && self.guards.is_some() {
            self.poll_guarded(None)
        } else {
            self.poll_queue(None)
        };
        match told {
            Poll::Ready(told) => told,
            // Nothing waits without a waker.
            Poll::Pending => self.refused(Refused::Full),
        }
    }
}

impl<P: Protocol> Future for Tell<P> {
    type Output = Result<(), TellError<P>>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        self.was_polled = true;
        ready!(self.unit.poll_after_timers(cx));
        if const { has_gate::<P>() } && self.guards.is_some() {
            self.poll_guarded(Some(cx))
        } else {
            self.poll_queue(Some(cx))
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
        } else if self.guards.as_ref().is_some_and(Gate::waits_for_permit) {
            // The tell was counted as queued while it waited for its permit, so it must not vanish from the counts.
            actor.count_end(Some(message), MessageEnd::Lost);
        }
    }
}

#[cold]
fn count_ignored(actor: &Core, message: &'static str) {
    actor.count_end(Some(message), MessageEnd::Lost);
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
