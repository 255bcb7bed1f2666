//! The waiting side of an ask: the reply, or the error in its place.

use std::pin::Pin;
use std::sync::{Arc, PoisonError};
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use zctor_executor::deadline::{Deadline, Expiry};
use zctor_executor::ticker::Mark;

use crate::cell::Core;
use crate::cell::route::calls::Caller;
use crate::cell::route::remote::Outstanding;
use crate::deadlock::cycle::Awaited;
use crate::deadlock::tracker::{self, Note};
use crate::deadlock::{HandedOver, Waiter};
use crate::exit::crash::Crash;
use crate::exit::poll_errors::CrashReceiver;
use crate::gate::pass::Passage;
use crate::mailbox::refused::Refused;
use crate::messaging::ask_error::AskError;
use crate::messaging::ask_error::count::count_dropped;
use crate::messaging::reply_channel::{AwaitedReply, NoReply, Outcome};
use crate::messaging::reply_slot::{PassedOn, Receiver};
use crate::messaging::send::AnyDelivery;
use crate::messaging::timeout::Timeout;
use crate::meter::MessageEnd;
use crate::protocol::terms::Terms;
use crate::system::registry::AnyActor;
use crate::util::cold_option::ColdOption;
use crate::util::platform::Instant;

/// The waiting side of an ask. It does not depend on the protocol: the message is in a
/// [`Delivery`](crate::messaging::send::Delivery) until it is queued.
// The times come last, here and in `Ask`. Fields behind their padding are zeroed by a misaligned
// write, which stalls the first poll.
#[repr(C)]
pub(crate) struct Answer<T, E: 'static> {
    reply: Receiver<Outcome<T, E>>,
    rare: ColdOption<Box<Rare>>,
    note: Note,
    /// Set only for an ask with a deferred reply.
    handed_over: ColdOption<HandedOver>,
    /// Set from the close of `reply` until the guards of the ask have heard how it has ended.
    pub(crate) passage: ColdOption<Arc<dyn Passage>>,
    pub(crate) message: &'static str,
    pub(crate) limit: Option<Duration>,
    /// None until the time begins to count.
    deadline: ColdOption<Timeout>,
}

/// The state that few asks have.
enum Rare {
    /// The handler has crashed, and the reason is not known yet.
    Crashed(Crashed),
    /// The message is with another node.
    Remote { _cancels: Outstanding },
    /// The ask waits for room in the queue to another node.
    WaitsForRoute,
}

/// A wait for the reason of a crash.
struct Crashed {
    reason: oneshot::AsyncReceiver<Crash>,
    deadline: Deadline,
    /// False if the handler has only dropped its reply, and may well succeed.
    is_certain: bool,
}

/// Returns the timeout of that wait. The reason is known when the panic has been caught. That may never
/// happen: a handler may catch it itself and go on, and the drop of a state may wait for this task.
///
/// Only the reason tells a resumed error from a crash, so a busy machine must not cut that wait short.
pub fn crash_reason_limit(actor: &dyn AnyActor) -> Duration {
    match actor.variants().iter().any(|variant| variant.resumes) {
        true => Duration::from_secs(5),
        false => Duration::from_millis(100),
    }
}

impl Crashed {
    fn awaited(reason: CrashReceiver, is_certain: bool, actor: &dyn AnyActor) -> Box<Rare> {
        Box::new(Rare::Crashed(Crashed {
            reason: reason.into_inner().unwrap_or_else(PoisonError::into_inner),
            deadline: Deadline::after(actor.executor(), crash_reason_limit(actor)),
            is_certain,
        }))
    }

    /// Returns None if the reason stays unknown.
    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<Option<Crash>> {
        match Pin::new(&mut self.reason).poll(cx) {
            Poll::Ready(crash) => Poll::Ready(crash.ok()),
            Poll::Pending => self.deadline.poll_passed(cx).map(|()| None),
        }
    }
}

impl<T, E> Answer<T, E> {
    pub(crate) fn new(
        awaited: AwaitedReply<T, E>,
        message: &'static str,
        limit: Option<Duration>,
    ) -> Answer<T, E> {
        let AwaitedReply { reply, handed_over } = awaited;
        Answer {
            reply,
            rare: ColdOption::NONE,
            passage: ColdOption::NONE,
            message,
            limit,
            deadline: ColdOption::NONE,
            note: Note::default(),
            handed_over: ColdOption::new(handed_over),
        }
    }

    pub(crate) fn terms(&self) -> Option<&Terms> {
        self.reply.terms()
    }

    /// Starts the clock, if it does not run yet.
    ///
    /// # Errors
    /// If the limit is zero: the message is dropped.
    #[inline]
    pub(crate) fn begin(&mut self, delivery: &mut dyn AnyDelivery) -> Result<(), AskError<E>> {
        match self.try_begin(delivery) {
            true => Ok(()),
            false => Err(self.expire_unsent(delivery)),
        }
    }

    /// Ends an ask whose timeout is zero.
    #[cold]
    fn expire_unsent(&mut self, delivery: &mut dyn AnyDelivery) -> AskError<E> {
        let was_queued = take_back(delivery);
        let error = self.timed_out(delivery.actor()).handled(was_queued);
        self.fail(error, delivery.actor())
    }

    /// Like [`begin`](Answer::begin), but returns false in place of its error, and then changes nothing.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn try_begin(&mut self, delivery: &mut dyn AnyDelivery) -> bool {
        match self.limit {
            Some(limit) if limit.is_zero() => return false,
            Some(limit) if self.deadline.is_none() => {
                let now = delivery.actor().executor().now();
                start_timeout(&mut self.deadline, self.reply.terms(), now, limit, delivery);
            }
            _ => {}
        }
        true
    }

    /// Like [`begin`](Answer::begin), for a caller that has read the clock.
    #[inline]
    pub(crate) fn begin_at(
        &mut self,
        now: Instant,
        delivery: &mut dyn AnyDelivery,
    ) -> Result<(), AskError<E>> {
        match self.limit {
            Some(limit) if limit.is_zero() => return Err(self.expire_unsent(delivery)),
            Some(limit) if self.deadline.is_none() => {
                start_timeout(&mut self.deadline, self.reply.terms(), now, limit, delivery);
            }
            _ => {}
        }
        Ok(())
    }

    /// Returns true if [`poll_late`](Answer::poll_late) would be ready.
    pub(crate) fn is_late(&self, now: Instant, actor: &dyn AnyActor) -> bool {
        matches!(&*self.deadline, Some(timeout) if timeout.has_expired(now, &**actor.executor()))
    }

    /// Queues the message within the time limit.
    pub(crate) fn queue(
        &mut self,
        delivery: &mut dyn AnyDelivery,
        cx: &mut Context<'_>,
    ) -> Poll<Result<(), AskError<E>>> {
        self.begin(delivery)?;
        self.queue_begun(delivery, cx)
    }

    /// Like [`queue`](Answer::queue), when the clock runs already.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn queue_begun(
        &mut self,
        delivery: &mut dyn AnyDelivery,
        cx: &mut Context<'_>,
    ) -> Poll<Result<(), AskError<E>>> {
        let sent = match delivery.queue(cx, self.deadline.as_ref().map(|it| &it.at)) {
            Poll::Ready(Ok(())) => return Poll::Ready(Ok(())),
            Poll::Ready(Err(refused)) => self.reroute(refused, delivery, Some(cx.waker())),
            Poll::Pending => Poll::Pending,
        };
        match sent {
            Poll::Pending => self.poll_late(delivery, cx).map(Err),
            sent => sent,
        }
    }

    /// Sends a refused message to another node if the actor is a proxy, and else returns the
    /// error. Pending only with a `waker`, while the queue to that node is full.
    #[cold]
    pub(crate) fn reroute(
        &mut self,
        refused: Refused,
        delivery: &mut dyn AnyDelivery,
        waker: Option<&Waker>,
    ) -> Poll<Result<(), AskError<E>>> {
        let deadline = self.deadline();
        let message = self.message;
        match reroute(refused, delivery, message, deadline, waker, &mut self.rare) {
            Ok(sent) => sent.map(Ok),
            Err(refused) => Poll::Ready(Err(self.refused(refused, delivery))),
        }
    }

    /// Ready when the time is over before the message was queued.
    #[cold]
    pub(crate) fn poll_late(
        &mut self,
        delivery: &mut dyn AnyDelivery,
        cx: &mut Context<'_>,
    ) -> Poll<AskError<E>> {
        let Some(timeout) = &mut *self.deadline else {
            return Poll::Pending;
        };
        ready!(timeout.poll(delivery.actor().executor(), None, cx));
        let late = self.expire(delivery.actor());
        let was_queued = take_back(delivery);
        Poll::Ready(late.handled(was_queued))
    }

    /// Drops the message unless it was queued, and returns the error.
    #[cold]
    pub(crate) fn refused(
        &mut self,
        refused: Refused,
        delivery: &mut dyn AnyDelivery,
    ) -> AskError<E> {
        let was_queued = take_back(delivery);
        let error = AskError::refused(refused, delivery.actor(), self.message);
        self.fail(error.handled(was_queued), delivery.actor())
    }

    /// Ends an ask that has got no reply with `error`, and counts it unless it had ended before.
    #[cold]
    pub(crate) fn fail(&mut self, error: AskError<E>, actor: &dyn AnyActor) -> AskError<E> {
        let was_open = self.is_open();
        self.finish();
        if was_open {
            actor.caller_left();
            error.counted(actor)
        } else {
            error
        }
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        Some(self.deadline.as_ref()?.at)
    }

    /// See [`Timeout::mark`].
    #[inline]
    pub(crate) fn mark(&self, actor: &Core) -> Option<Mark> {
        self.deadline
            .as_ref()?
            .mark(self.limit?, &actor.system.ticker)
    }

    /// Returns true until the ask has ended with a reply or an error.
    fn is_open(&self) -> bool {
        !self.reply.is_done() || self.rare.is_some()
    }

    /// Returns true if there is nothing to drop, as after most replies. The owner checks this in
    /// place of the drop of each field, so that counting cancellations costs other asks nothing.
    #[inline(always)]
    pub(crate) fn is_empty(&self) -> bool {
        self.reply.is_done()
            && self.is_plain()
            && self.note.is_none()
            && self.handed_over.is_none()
            && self.passage.is_none()
    }

    /// Drops the fields. An open ask is counted as cancelled, unless its answer has arrived, or it
    /// has never been sent and never waited to be. It still runs if it is in a mailbox of this process.
    #[cold]
    #[inline(never)]
    pub(crate) fn abandon(&mut self, actor: &dyn AnyActor, has_begun: bool) {
        let has_crashed = matches!(self.rare.as_deref(), Some(Rare::Crashed(it)) if it.is_certain);
        if self.is_open() && (has_begun || self.rare.is_some()) && !self.reply.is_sent() {
            count_dropped(actor, self.message, has_crashed);
            if !actor.is_proxy() {
                self.keep_passage();
                self.reply.leave();
            }
            self.finish();
            actor.caller_left();
        }
        self.finish();
        self.handed_over.clear();
        self.leave_passage();
    }

    /// Called before the reply channel is closed.
    fn keep_passage(&mut self) {
        if let Some(call) = self.reply.terms().and_then(Terms::last_call) {
            *self.passage = call.passage();
        }
    }

    /// Tells the guards that the caller has left.
    pub(crate) fn leave_passage(&mut self) {
        self.passage
            .take()
            .into_iter()
            .for_each(Passage::caller_left);
    }

    /// Moves the ask out, and leaves one that has ended.
    #[inline]
    pub(crate) fn take(&mut self) -> Answer<T, E> {
        let ended = AwaitedReply {
            reply: Receiver::DONE,
            handed_over: None,
        };
        std::mem::replace(self, Answer::new(ended, self.message, None))
    }

    /// Returns true if the reply is all that this ask waits for, as with most asks between actors.
    #[inline]
    fn is_plain(&self) -> bool {
        self.deadline.is_none() && self.rare.is_none()
    }

    /// Takes the value if it has come, and nothing else is left to do. It is the fast path before
    /// [`poll`](Answer::poll), which handles all cases.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn take_value(&mut self) -> Option<T> {
        if !self.reply.is_sent() || self.rare.is_some() {
            return None;
        }
        let value = self.reply.take_if(Result::is_ok)?.ok();
        self.deadline.clear();
        self.note.clear();
        value
    }

    /// Polls for the reply. While it stays pending, the deadlock detector knows the wait.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn poll(
        &mut self,
        actor: &dyn AnyActor,
        hold: &dyn Fn() -> Arc<dyn Waiter>,
        cx: &mut Context<'_>,
    ) -> Poll<Result<T, AskError<E>>> {
        let is_plain_poll = tracker::is_plain_poll_in(actor.system_address());
        let is_outside = !is_plain_poll && tracker::current_actor() == 0;
        // The system wakes its own actors when it gives one up, and other callers through its list.
        let is_own = is_plain_poll || !is_outside && actor.executor().in_actor_task();
        let uses_alarm = matches!(&*self.deadline, Some(timeout) if timeout.uses_alarm);
        let callers = (!is_own || uses_alarm).then_some(&actor.system.callers);
        let only_waits =
            (is_plain_poll || is_outside) && self.rare.is_none() && self.note.is_none();
        match self.reply.poll_guarded(callers, &mut self.passage, cx) {
            Poll::Pending
                if only_waits
                    && !(actor.system.callers.were_woken() && actor.is_given_up())
                    && (self.limit.is_none() || self.only_waits_with_limit()) => {}
            reply => {
                let polled = self.poll_reply(reply, actor, cx);
                if polled.is_ready() {
                    return polled;
                }
                if let Some(passed_on) = self.reply.passed_on() {
                    let deadline = self.deadline();
                    note_passed_on(&mut self.note, passed_on, self.message, deadline, hold, cx);
                    return Poll::Pending;
                }
            }
        }
        if let Some(demand) = actor.on_demand() {
            demand.note_waiting_caller(actor);
        }
        let handed_over = self.handed_over.as_ref();
        let deadline = self.deadline.as_ref().map(|timeout| &timeout.at);
        self.note.pending_until(
            cx,
            hold,
            self.message,
            Awaited::Answer,
            handed_over,
            deadline,
        );
        Poll::Pending
    }

    /// Returns true if a pending ask with a timeout has nothing more to do: the alarm that an earlier ask has set
    /// serves it too, and its message was not passed on while it was queued, as a durable actor's can be.
    #[inline]
    fn only_waits_with_limit(&self) -> bool {
        let has_alarm = |timeout: &Timeout| timeout.has_alarm(self.reply.listing());
        self.deadline.as_ref().is_some_and(has_alarm) && !self.reply.is_passed_on()
    }

    /// Looks at the result of the channel, and at all else that can end the ask.
    #[inline(never)]
    fn poll_reply(
        &mut self,
        reply: Poll<Option<Outcome<T, E>>>,
        actor: &dyn AnyActor,
        cx: &mut Context<'_>,
    ) -> Poll<Result<T, AskError<E>>> {
        if reply.is_pending() && self.reply.is_done() {
            return self.poll_crashed(actor, cx);
        }
        let cycle = self.note.verdict();
        let is_late = match &mut *self.deadline {
            None => false,
            // The sender drops a reply that is too late.
            Some(_) if reply.is_ready() => false,
            // A shutdown may have ended since the look at the channel. A reply before it has woken this task.
            Some(timeout) => {
                let expiry = timeout.poll(actor.executor(), self.reply.listing(), cx);
                expiry.is_ready() && !self.reply.is_sent()
            }
        };
        if is_late {
            return Poll::Ready(Err(self.expire(actor)));
        }
        let Poll::Ready(reply) = reply else {
            let refused = match cycle {
                Some(cycle) => Refused::Deadlock(cycle),
                None if tracker::is_leaving() && actor.is_paused() => Refused::Closed,
                // It counts as dead while it blocks a thread and owns the reply channel.
                None if actor.is_given_up() => Refused::Closed,
                None => return Poll::Pending,
            };
            let error = AskError::refused(refused, actor, self.message);
            return Poll::Ready(Err(self.fail(error, actor)));
        };
        let is_certain = matches!(reply, Some(Err(NoReply::Crashed(_))));
        if let Some(Err(NoReply::Crashed(reason) | NoReply::Dropped(reason))) = reply {
            self.note.clear();
            *self.rare = Some(Crashed::awaited(*reason, is_certain, actor));
            return self.poll_crashed(actor, cx);
        }
        self.finish();
        let error = match reply {
            Some(Ok(value)) => return Poll::Ready(Ok(value)),
            Some(Err(NoReply::Failed(error))) => {
                tracker::ask_failed(|| actor.failed_ask(self.message));
                actor.count_deferred_error(self.message);
                return Poll::Ready(Err(AskError::Failed(error)));
            }
            Some(Err(NoReply::Fault(fault))) => AskError::of_fault(fault, actor, self.message),
            Some(Err(NoReply::Remote(why))) => {
                AskError::of_remote(why.0, actor, self.message).coded(why.1)
            }
            Some(Err(NoReply::Forwarded(failed))) => {
                AskError::of_forward(*failed, actor, self.message).widen()
            }
            Some(Err(NoReply::NotStarted(reason))) => {
                AskError::stopped(actor.label(), self.message, Some(*reason)).handled(false)
            }
            Some(Err(NoReply::EndedWith(ended))) if ended.actor == actor.id => {
                AskError::of_ended_state(ended.failure, actor, self.message).widen()
            }
            Some(Err(NoReply::GivenUp)) => AskError::given_up(actor, self.message),
            Some(Err(NoReply::EndedWith(_) | NoReply::Crashed(_) | NoReply::Dropped(_))) | None => {
                AskError::dropped(actor, self.message)
            }
        };
        Poll::Ready(Err(error.counted(actor)))
    }

    /// Ready when the reason of the crash is known, or stays unknown.
    #[cold]
    fn poll_crashed(
        &mut self,
        actor: &dyn AnyActor,
        cx: &mut Context<'_>,
    ) -> Poll<Result<T, AskError<E>>> {
        // After its end this future stays pending.
        let Some(Rare::Crashed(crashed)) = self.rare.as_deref_mut() else {
            return Poll::Pending;
        };
        let crash = ready!(crashed.poll(cx));
        let error = match crashed.is_certain || crash.is_some() {
            true => AskError::of_crash(crash, actor.label(), self.message),
            false => AskError::dropped(actor, self.message),
        };
        Poll::Ready(Err(self.fail(error, actor)))
    }

    /// Ends an ask whose timeout has expired.
    #[cold]
    fn expire(&mut self, actor: &dyn AnyActor) -> AskError<E> {
        self.keep_passage();
        self.reply.close();
        actor.caller_left();
        self.rare.clear();
        self.note.clear();
        self.handed_over.clear();
        let is_early = self.deadline().is_none_or(|at| actor.executor().now() < at);
        let error = if is_early && actor.executor().is_terminated() {
            // The clock has stopped, and all actors with it.
            AskError::refused(Refused::Closed, actor, self.message)
        } else {
            self.timed_out(actor)
        };
        error.counted(actor)
    }

    fn timed_out(&self, actor: &dyn AnyActor) -> AskError<E> {
        AskError::timeout(actor.label(), self.message, self.limit.unwrap_or_default())
    }

    /// Closes the reply channel, and ends all waits.
    fn finish(&mut self) {
        self.keep_passage();
        self.reply.close();
        self.rare.clear();
        self.deadline.clear();
        self.note.clear();
    }
}

/// Fills the empty `timeout`, unless `limit` is beyond the range of the clock.
#[cfg_attr(not(debug_assertions), inline(always))]
fn start_timeout(
    timeout: &mut Option<Timeout>,
    terms: Option<&Terms>,
    now: Instant,
    limit: Duration,
    delivery: &mut dyn AnyDelivery,
) {
    let (at, system) = (now.checked_add(limit), &delivery.actor().system);
    let executor = &system.executor;
    *timeout = at.map(|at| Timeout::new(at, &**executor));
    if let Some((timeout, terms)) = timeout.as_ref().zip(terms) {
        terms.set_expiry(match timeout.uses_alarm {
            true => Expiry::in_real_time(timeout.at, timeout.mark(limit, &system.ticker)),
            false => Expiry::by(executor, timeout.at),
        });
    }
    delivery.set_deadline(at);
}

/// Records the wait of an ask that another actor than the `asked` one is to answer.
#[cold]
fn note_passed_on(
    note: &mut Note,
    PassedOn { to, is_new }: PassedOn,
    message: &'static str,
    deadline: Option<Instant>,
    asked: &dyn Fn() -> Arc<dyn Waiter>,
    cx: &Context<'_>,
) {
    if is_new {
        // The wait gets a new number, so a cycle through the former actor is not confirmed.
        note.clear();
    }
    let to = to.and_then(|to| to.upgrade());
    // As with a deferred reply, the answer may come at any time if no local actor is to give it.
    let open = to.is_none().then(HandedOver::default);
    open.iter().for_each(HandedOver::set);
    let target = || to.clone().unwrap_or_else(asked);
    note.pending_until(
        cx,
        &target,
        message,
        Awaited::Answer,
        open.as_ref(),
        deadline.as_ref(),
    );
}

/// Drops a message that was not queued, and counts it as returned. Returns true if it was queued.
fn take_back(delivery: &mut dyn AnyDelivery) -> bool {
    let is_pending = delivery.is_pending();
    if is_pending {
        delivery.withdraw();
        delivery.actor().count_end(None, MessageEnd::Returned);
    }
    !is_pending
}

/// The part of [`Answer::reroute`] that is compiled once.
fn reroute(
    refused: Refused,
    delivery: &mut dyn AnyDelivery,
    message: &str,
    deadline: Option<Instant>,
    waker: Option<&Waker>,
    rare: &mut Option<Box<Rare>>,
) -> Result<Poll<()>, Refused> {
    let caller = Caller::Asks(deadline);
    let (actor, slot) = delivery.parts();
    let sent = actor.send_remote(refused, slot, caller, waker)?;
    let Poll::Ready(ask) = sent else {
        rare.get_or_insert_with(|| Box::new(Rare::WaitsForRoute));
        return Ok(Poll::Pending);
    };
    actor.count_forwarded(message);
    *rare = ask.map(|ask| Box::new(Rare::Remote { _cancels: ask }));
    Ok(Poll::Ready(()))
}
