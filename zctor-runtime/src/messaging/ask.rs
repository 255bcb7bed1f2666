//! Asks: messages whose sender waits for a reply.

use std::convert::Infallible;
use std::fmt;
use std::future::poll_fn;
use std::mem::ManuallyDrop;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use zctor_executor::budget::Delayed;

use crate::deadlock::tracker;
use crate::gate::pass::Passage;
use crate::mailbox::refused::Refused;
use crate::messaging::ask_error::AskError;
use crate::messaging::ask_error::passing_on::ForwardedError;
use crate::messaging::gate::{Asking, Gate, has_gate};
use crate::messaging::handle::Handle;
use crate::messaging::reply_channel::{AwaitedReply, Reply};
use crate::messaging::reply_future::Answer;
use crate::messaging::send::{AnyDelivery, Delivery};
use crate::meter::MessageEnd;
use crate::protocol::{Kind, Overflow, Protocol};
use crate::request::Request;
use crate::system::forward_order::Parties;
use crate::system::registry::AnyActor;
use crate::system::shutdown::losses::Loss;
use crate::tasks::background::spawn_detached;
use crate::tasks::wait::wait;

/// A future that sends a message and waits for its reply. The handle's method for a variant with
/// `#[reply(T)]` returns it.
///
/// An ask is lazy: the message is queued when the future is first polled, or when you call
/// [`wait`](Ask::wait) or [`send`](Ask::send). That moment decides its order among other messages,
/// and starts its timeout. The future keeps the actor alive.
///
/// # Errors
/// An ask fails with an [`AskError`], for example if the actor has stopped or crashed, the timeout
/// expires, the mailbox is full, or the actor is itself waiting for the caller. Without a timeout,
/// an ask waits for as long as the actor takes to reply.
///
/// # Cancel safety
/// If the future is dropped before the message is queued, nothing is sent. If it is dropped later,
/// the handler still runs, and its reply is discarded. The actor skips a queued ask only if its timeout has expired,
/// or if its caller has left while the hook `ready` postponed it. A dropped ask to another node is skipped too.
///
/// ```
/// use std::time::Duration;
/// use zctor::prelude::*;
///
/// #[actor]
/// enum Oracle { #[reply(u32)] Answer }
/// struct OracleState;
/// #[handlers]
/// impl OracleActor for OracleState { fn answer(&self) -> u32 { 42 } }
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let oracle = Oracle::spawn(&system, OracleState);
/// assert_eq!(oracle.answer().wait()?, 42);
/// assert_eq!(oracle.answer().timeout(Duration::from_secs(60)).wait()?, 42);
/// assert!(oracle.answer().timeout(Duration::ZERO).wait().unwrap_err().is_timeout());
/// # system.shutdown().wait() }
/// ```
#[must_use = "it does nothing unless it is awaited, waited for with `.wait()`, or sent with `.send()`"]
#[doc(alias = "call")]
#[repr(C)]
pub struct Ask<P: Protocol, T, E: 'static = Infallible> {
    /// Has the message until it is queued, and keeps the actor alive.
    delivery: Delivery<P>,
    guard: Option<P::Gate>,
    delayed: Delayed<Result<T, AskError<E>>>,
    /// Dropped by [`Answer::abandon`].
    answer: ManuallyDrop<Answer<T, E>>,
}

// Nothing in it is pinned.
impl<P: Protocol, T, E> Unpin for Ask<P, T, E> {}

/// Returns an ask: generated methods such as `oracle.answer()` call this.
#[inline]
pub fn ask<P: Protocol, T, E>(
    handle: &Handle<P>,
    limit: Option<Duration>,
    envelope: P::Envelope,
    awaited: AwaitedReply<T, E>,
) -> Ask<P, T, E> {
    gated(handle, limit, envelope, awaited, None)
}

/// Like [`ask`], for an ask that first passes a gate. It is built in the caller's future, and never copied.
#[cfg_attr(not(debug_assertions), inline(always))]
pub fn gated<P: Protocol, T, E>(
    handle: &Handle<P>,
    limit: Option<Duration>,
    envelope: P::Envelope,
    awaited: AwaitedReply<T, E>,
    gate: Option<P::Gate>,
) -> Ask<P, T, E> {
    let answer = Answer::new(awaited, P::kind(&envelope).name(), limit);
    Ask {
        delivery: Delivery::new(handle, envelope),
        answer: ManuallyDrop::new(answer),
        guard: gate,
        delayed: Delayed::NONE,
    }
}

impl<P: Protocol, T, E> Ask<P, T, E> {
    /// Sets the timeout of this ask, overriding `#[timeout]` and `#[actor(timeout = …)]`.
    ///
    /// The timeout starts when the message is queued, or starts to wait for a free slot in the
    /// mailbox. It does not interrupt a handler that is already running. A timeout of zero fails
    /// immediately, and one beyond the clock's range never expires.
    pub fn timeout(mut self, limit: Duration) -> Self {
        self.answer.limit = Some(limit);
        self
    }

    #[doc(hidden)]
    pub fn envelope(&mut self) -> Option<&mut P::Envelope> {
        self.delivery.envelope()
    }

    /// Returns the name of the message's variant.
    #[doc(hidden)]
    pub fn message(&self) -> &'static str {
        self.answer.message
    }

    /// Marks this ask as an attempt of a retried one.
    #[doc(hidden)]
    pub fn attempt_of(self, request: &Request) -> Self {
        if let Some(terms) = self.answer.terms() {
            terms.work_for(request.clone());
        }
        self
    }

    /// Limits the time until the reply, unless that has a shorter limit.
    #[doc(hidden)]
    pub fn at_most(mut self, limit: Duration) -> Self {
        let own = self.answer.limit;
        self.answer.limit = Some(own.map_or(limit, |own| own.min(limit)));
        self
    }

    /// Blocks this thread until the reply arrives. In async code, use `.await` instead.
    ///
    /// # Errors
    /// Returns the errors of the ask. In a handler on a shared worker thread it fails immediately
    /// and sends nothing, because blocking there would stall other actors.
    pub fn wait(mut self) -> Result<T, AskError<E>> {
        match wait(&mut self) {
            Ok(answer) => answer,
            Err(refused) => {
                let refused = Refused::WaitInHandler(refused);
                Err(self.answer.refused(refused, &mut self.delivery))
            }
        }
    }

    /// Sends this ask and passes its result to a [`Reply`], without waiting here. Use it in a
    /// handler with a deferred reply, to let another actor answer. A declared error is converted by `From`.
    ///
    /// If this ask fails, the original caller gets an error of the same variant, such as `Timeout`, or `Limited` with
    /// its `retry_after`. That error names the forwarding actor, and its `source()` is this ask's error, as an
    /// [`AskError`] of `Infallible`. Its [`may_have_been_handled`](AskError::may_have_been_handled) is true, because
    /// the forwarding handler has run. A caller on another node gets [`AskError::NoReply`] with the message of the error.
    ///
    /// This ask is handled even if the original caller has left or timed out, because it may complete a change, such
    /// as the second half of a transfer. It keeps its own timeout, and the other actor can refuse it, like any ask. If
    /// that actor has stopped first in a shutdown of this system, zctor logs a warning.
    ///
    /// The message is normally queued before this method returns, so the order of messages is kept.
    /// It is delayed only where an awaited ask would wait: by a full mailbox or a rate limit with
    /// `overflow = wait`. The ask then waits in the background, while the handler continues. Asks
    /// that one actor forwards to the same target still arrive in order (rate-limited asks only
    /// among the asks of the same variant), but messages that the handler sends to the target in
    /// another way may overtake them. An actor that its supervisor or a shutdown stops waits for such asks to be
    /// queued, and for the answers of other nodes, as long as it would for background work.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Archive { #[reply(String)] Find(u32) }
    /// struct ArchiveState;
    /// #[handlers] impl ArchiveActor for ArchiveState {
    ///     fn find(&mut self, value: u32) -> String { format!("file {value}") }
    /// }
    ///
    /// #[actor] enum Desk { #[reply(String, deferred)] Order(u32) }
    /// struct DeskState { archive: ArchiveHandle }
    /// #[handlers] impl DeskActor for DeskState {
    ///     fn order(&mut self, value: u32, reply: Reply<String>) {
    ///         self.archive.find(value).forward(reply);
    ///     }
    /// }
    ///
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// let archive = Archive::spawn(&system, ArchiveState);
    /// let desk = Desk::spawn(&system, DeskState { archive });
    /// assert_eq!(desk.order(7).wait()?, "file 7");
    /// # system.shutdown().wait() }
    /// ```
    pub fn forward(self, reply: Reply<T, impl ForwardedError<E>>)
    where
        T: Send + 'static,
        E: Send + 'static,
    {
        self.forward_with(reply, ForwardedError::of_forwarded);
    }

    /// Like [`forward`](Ask::forward), with a function that converts the declared error. If this ask declares none,
    /// the function is `|never| match never {}`.
    pub fn forward_with<F>(
        mut self,
        reply: Reply<T, F>,
        convert: impl FnOnce(E) -> F + Send + 'static,
    ) where
        T: Send + 'static,
        E: Send + 'static,
        F: 'static,
    {
        let system = Arc::clone(&self.delivery.handle().cell().system);
        let parties = self.parties();
        let queued = if system.forwarded.is_free(parties) {
            self.hand_over()
        } else {
            self.answer
                .begin(&mut self.delivery)
                .map_or_else(|late| Poll::Ready(Err(late)), |()| Poll::Pending)
        };
        let mut turn = match queued {
            Poll::Ready(Ok(())) => None,
            Poll::Ready(Err(error)) => return self.end_forward(error.map_err(convert), reply),
            Poll::Pending => Some((system.forwarded.enter(parties), reply.forward_waits())),
        };
        // The other node withdraws the ask if this one leaves first.
        let is_remote = self.delivery.actor().is_proxy();
        let unanswered = is_remote.then(|| reply.forward_waits());
        let forwarded = async move {
            let _unanswered = unanswered;
            let answer = poll_fn(|cx| {
                if let Some((turn, _)) = &turn
                    && turn.poll(cx).is_pending()
                {
                    return self.answer.poll_late(&mut self.delivery, cx).map(Err);
                }
                let polled = Pin::new(&mut self).poll(cx);
                if !self.delivery.is_pending() {
                    // The next ask in the line may be queued.
                    turn = None;
                }
                polled
            });
            match answer.await {
                Ok(value) => reply.send(value),
                Err(error) => self.end_forward(error.map_err(convert), reply),
            }
        };
        let forwarded = zctor_trace::scoped!(zctor_trace::Scope::current(), polls forwarded);
        spawn_detached(Arc::clone(&system.executor), forwarded);
    }

    /// Answers `reply` with the error of this forwarded ask.
    #[cold]
    fn end_forward<F>(&self, error: AskError<F>, reply: Reply<T, F>) {
        let receiver = self.delivery.actor();
        // A caller who waits may still leave before it reads the error, so the report is made in any case.
        let has_stopped = error.is_stopped() && !error.is_forwarded();
        if has_stopped && receiver.system.is_shutting_down() {
            if !reply.is_awaited() {
                let what = "a forwarded ask whose caller has left";
                receiver.note_loss(1, || Loss::Dropped(receiver.label(), what));
            }
            receiver
                .system
                .report_stopped_forward(&receiver.label(), self.answer.message);
        }
        error.pass_to(reply);
    }

    /// Queues the message now, and returns a future of the reply. This method never waits: if the
    /// mailbox is full or the actor has exited, you get the error when you await that future.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Oracle { #[reply(u32)] Answer }
    /// # struct OracleState;
    /// # #[handlers] impl OracleActor for OracleState { fn answer(&self) -> u32 { 42 } }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let oracle = Oracle::spawn(&system, OracleState);
    /// let answers: Vec<_> = (0..3).map(|_| oracle.answer().send()).collect();
    /// for answer in answers {
    ///     assert_eq!(answer.wait()?, 42);
    /// }
    /// # system.shutdown().wait() }
    /// ```
    pub fn send(mut self) -> Sent<T, E> {
        let guard = self.guard.as_mut();
        let queue = || {
            let cx = &mut Context::from_waker(Waker::noop());
            match queue(
                guard,
                &mut self.delivery,
                &mut self.answer,
                Patience::None,
                cx,
            ) {
                Poll::Ready(queued) => queued.err(),
                // Nothing waits without patience.
                Poll::Pending => Some(self.answer.refused(Refused::Full, &mut self.delivery)),
            }
        };
        let delayed = std::mem::replace(&mut self.delayed, Delayed::NONE);
        let refused = delayed.is_none().then(queue).flatten();
        if refused.is_some() {
            // A refused ask has nothing to report, and must not keep a trial slot until it is read.
            self.guard.iter_mut().for_each(Gate::leave);
            self.answer.leave_passage();
        }
        let actor = Arc::clone(self.delivery.handle().cell()) as Arc<dyn AnyActor>;
        Sent {
            answer: ManuallyDrop::new(self.answer.take()),
            report: P::Gate::fail,
            actor,
            refused,
            delayed,
        }
    }

    /// Returns the line that this ask waits in if it is forwarded.
    fn parties(&self) -> Parties {
        let limited = self.guard.as_ref().is_some_and(Gate::may_wait);
        Parties {
            from: tracker::current_actor(),
            to: self.delivery.handle().cell().id,
            limited: limited.then_some(self.answer.message),
        }
    }

    /// Queues the message now. Pending if it must wait, which it does when this is polled.
    #[doc(hidden)]
    pub fn hand_over(&mut self) -> Poll<Result<(), AskError<E>>> {
        // If this is pending, a task with a waker polls the ask again.
        let cx = &mut Context::from_waker(Waker::noop());
        let (guard, delivery, answer) = (self.guard.as_mut(), &mut self.delivery, &mut self.answer);
        queue(guard, delivery, answer, Patience::HandOver, cx)
    }

    /// Queues the message if it is still here, and then waits for the reply.
    #[inline(never)]
    fn poll_slowly(&mut self, cx: &mut Context<'_>) -> Poll<Result<T, AskError<E>>> {
        let Ask {
            delivery,
            guard,
            delayed,
            answer,
        } = self;
        // Most asks have no guard, and most actors no bounded mailbox.
        let is_queued = delayed.is_none()
            && (!delivery.is_pending()
                || guard.is_none() && answer.try_begin(delivery) && delivery.queue_unbounded());
        if !is_queued {
            let queued = match guard {
                Some(guard) if const { has_gate::<P>() } && delayed.is_none() => {
                    queue_guarded(guard, delivery, answer, Patience::Await, cx)
                }
                _ => match delayed.take() {
                    Some(result) => return Poll::Ready(result),
                    None => answer.queue(delivery, cx),
                },
            };
            if let Err(error) = ready!(queued) {
                if const { has_gate::<P>() } {
                    guard.iter_mut().for_each(Gate::leave);
                }
                return end(Err(error), answer, P::Gate::fail, delayed, cx);
            }
        }
        let cell = delivery.handle().cell();
        let result = ready!(answer.poll(&**cell, &|| Arc::clone(cell) as _, cx));
        end(result, answer, P::Gate::fail, delayed, cx)
    }
}

/// Ask that can be retried. It exists for the compiler's message about those that cannot.
#[doc(hidden)]
#[diagnostic::on_unimplemented(
    message = "this ask cannot be retried: its message may not be handled twice",
    label = "not the ask of a variant with `#[idempotent]`",
    note = "if it does no harm to handle the message twice, mark its variant `#[idempotent]`"
)]
pub trait MayBeRepeated {}

impl<P: Protocol, T, E> Ask<P, T, E> {
    #[doc(hidden)]
    pub fn retry<R>(self, policy: R) -> Ask<P, T, E>
    where
        Self: MayBeRepeated,
    {
        // No `Ask` has that bound, so this is never called.
        let _ = policy;
        self
    }
}

/// [`Gate::fail`], for futures that do not know their protocol.
type Report<E> = fn(Arc<dyn Passage>, &mut AskError<E>);

/// Reports the result of an ask to its guard, and returns it. It is not compiled for each protocol.
#[inline(never)]
fn end<T, E>(
    mut result: Result<T, AskError<E>>,
    answer: &mut Answer<T, E>,
    report: Report<E>,
    delayed: &mut Delayed<Result<T, AskError<E>>>,
    cx: &mut Context<'_>,
) -> Poll<Result<T, AskError<E>>> {
    if let (Some(passage), Err(error)) = (answer.passage.take(), &mut result) {
        report(passage, error);
    }
    delayed.pass(result, cx)
}

/// The ways in which an ask is sent.
#[derive(Clone, Copy, PartialEq)]
enum Patience {
    Await,
    /// Like `Await`, in a handler that forwards the ask. It has no waker, and so does not wait for a slot yet.
    HandOver,
    /// The ask fails where it would wait.
    None,
}

/// Queues the message, after it has passed its circuit breaker and its rate limit.
#[inline(never)]
fn queue<T, E>(
    guard: Option<&mut impl Gate>,
    delivery: &mut dyn AnyDelivery,
    answer: &mut Answer<T, E>,
    patience: Patience,
    cx: &mut Context<'_>,
) -> Poll<Result<(), AskError<E>>> {
    let Some(guard) = guard.filter(|_| delivery.is_pending()) else {
        answer.begin(delivery)?;
        return enter(delivery, answer, patience, cx);
    };
    queue_guarded(guard, delivery, answer, patience, cx)
}

#[cfg_attr(not(debug_assertions), inline(always))]
fn queue_guarded<T, E>(
    guard: &mut impl Gate,
    delivery: &mut dyn AnyDelivery,
    answer: &mut Answer<T, E>,
    patience: Patience,
    cx: &mut Context<'_>,
) -> Poll<Result<(), AskError<E>>> {
    ready!(pass(guard, delivery, answer, patience, cx))?;
    let queued = enter(delivery, answer, patience, cx);
    match guard.offered(&queued, delivery, answer.terms(), cx.waker()) {
        Ok(()) => queued,
        Err(open) => Poll::Ready(Err(answer.refused(open, delivery))),
    }
}

/// Queues the message in the mailbox, or sends it to another node.
#[cfg_attr(not(debug_assertions), inline(always))]
fn enter<T, E>(
    delivery: &mut dyn AnyDelivery,
    answer: &mut Answer<T, E>,
    patience: Patience,
    cx: &mut Context<'_>,
) -> Poll<Result<(), AskError<E>>> {
    if patience == Patience::Await {
        return answer.queue_begun(delivery, cx);
    }
    let waker = (patience == Patience::HandOver).then_some(cx.waker());
    match delivery.queue_now() {
        Ok(()) => Poll::Ready(Ok(())),
        Err(Refused::Full) if waker.is_some() && delivery.actor().overflow == Overflow::Wait => {
            Poll::Pending
        }
        Err(refused) => answer.reroute(refused, delivery, waker),
    }
}

#[cfg_attr(not(debug_assertions), inline(always))]
fn pass<T, E>(
    guard: &mut impl Gate,
    delivery: &mut dyn AnyDelivery,
    answer: &mut Answer<T, E>,
    patience: Patience,
    cx: &mut Context<'_>,
) -> Poll<Result<(), AskError<E>>> {
    // The timeout counts from here. It shares one reading of the clock with the limit and the breaker.
    let now = answer.limit.map(|_| delivery.actor().executor().now());
    if let Some(now) = now {
        let has_waited = answer.deadline().is_some();
        answer.begin_at(now, delivery)?;
        if has_waited && patience != Patience::None && answer.is_late(now, delivery.actor()) {
            return answer.poll_late(delivery, cx).map(Err);
        }
    }
    let ask = Asking {
        terms: answer.terms(),
        timeout: answer.limit.zip(answer.deadline()),
        now,
        mark: answer.mark(delivery.actor()),
    };
    match guard.poll(ask, delivery, (patience != Patience::None).then_some(&*cx)) {
        Poll::Ready(passed) => {
            Poll::Ready(passed.map_err(|refused| answer.refused(refused, delivery)))
        }
        Poll::Pending => answer.poll_late(delivery, cx).map(Err),
    }
}

impl<P: Protocol, T, E> Future for Ask<P, T, E> {
    type Output = Result<T, AskError<E>>;

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let this = self.get_mut();
        if let Some(value) = this.answer.take_value() {
            return Poll::Ready(Ok(value));
        }
        this.poll_slowly(cx)
    }
}

impl<P: Protocol, T, E> Drop for Ask<P, T, E> {
    #[inline]
    fn drop(&mut self) {
        if !self.answer.is_empty() {
            abandon(self.guard.as_mut(), &self.delivery, &mut self.answer);
        }
    }
}

/// Abandons the answer of an ask that is dropped. Waiting for a slot or a permit is part of the ask:
/// behind a stuck actor with a full mailbox, every caller gives up there.
#[cold]
#[inline(never)]
fn abandon<T, E>(
    guard: Option<&mut impl Gate>,
    delivery: &dyn AnyDelivery,
    answer: &mut Answer<T, E>,
) {
    let waits_for_permit = guard.as_deref().is_some_and(Gate::waits_for_permit);
    guard.into_iter().for_each(Gate::leave);
    if waits_for_permit && delivery.is_pending() {
        // The ask was counted as queued while it waited for its permit. It is now counted as returned, as after a
        // timeout, so that it does not vanish from the counts.
        delivery.actor().count_end(None, MessageEnd::Returned);
    }
    let has_begun = delivery.has_begun() || waits_for_permit;
    answer.abandon(delivery.actor(), has_begun);
}

impl<P: Protocol, T, E> fmt::Debug for Ask<P, T, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "Ask({}, {})",
            self.delivery.handle().label(),
            self.answer.message
        )
    }
}

/// A future of the reply to an ask that was sent with [`Ask::send`]. It does not keep the actor
/// alive, but an actor that loses its last handle still handles its queued messages.
///
/// # Cancel safety
/// If the future is dropped, the handler still runs, with the exceptions that [`Ask`] names.
#[must_use = "it has the reply, or the error if the ask was refused; await it, or wait for it with `.wait()`"]
pub struct Sent<T, E: 'static = Infallible> {
    /// Dropped by [`Answer::abandon`].
    answer: ManuallyDrop<Answer<T, E>>,
    /// A pointer, because this type does not know the protocol that names the gate.
    report: Report<E>,
    actor: Arc<dyn AnyActor>,
    refused: Option<AskError<E>>,
    delayed: Delayed<Result<T, AskError<E>>>,
}

impl<T, E> Unpin for Sent<T, E> {}

impl<T, E> Sent<T, E> {
    /// Blocks this thread until the reply arrives.
    ///
    /// # Errors
    /// Returns the errors of the ask. In a handler on a shared worker thread it fails immediately.
    pub fn wait(mut self) -> Result<T, AskError<E>> {
        match wait(&mut self) {
            Ok(answer) => answer,
            Err(refused) => {
                let refused = Refused::WaitInHandler(refused);
                let error = AskError::refused(refused, &*self.actor, self.answer.message);
                let error = error.handled(self.refused.is_none());
                Err(self.answer.fail(error, &*self.actor))
            }
        }
    }
}

impl<T, E> Future for Sent<T, E> {
    type Output = Result<T, AskError<E>>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let this = self.get_mut();
        if let Some(result) = this.delayed.take() {
            return Poll::Ready(result);
        }
        if let Some(error) = this.refused.take() {
            return this.delayed.pass(Err(error), cx);
        }
        let actor = &this.actor;
        let result = match this.answer.take_value() {
            Some(value) => Ok(value),
            None => ready!(this.answer.poll(&**actor, &|| Arc::clone(actor) as _, cx)),
        };
        end(result, &mut this.answer, this.report, &mut this.delayed, cx)
    }
}

impl<T, E> Drop for Sent<T, E> {
    #[inline]
    fn drop(&mut self) {
        if !self.answer.is_empty() {
            self.answer.abandon(&*self.actor, true);
        }
    }
}

impl<T, E> fmt::Debug for Sent<T, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Sent({}, {})", self.actor.label(), self.answer.message)
    }
}
