//! The events of an incarnation that do not come through its mailbox: messages to itself, timers,
//! pipes, and the ends of monitored and linked actors.
//!
//! They take no slot in the mailbox, so they count against no capacity, and no overflow policy
//! drops them. The message loop takes them in turns with the mail.

mod choice;

use std::collections::VecDeque;
use std::panic::resume_unwind;
use std::sync::{Arc, Weak};
use std::time::Duration;

use zctor_trace::Trace;

use self::choice::Lane;
use crate::actor::events::own_messages::{OwnMessages, Ready, Sender};
use crate::actor::events::pipe_results::Discard;
use crate::actor::events::pipes::{Pipes, Role};
use crate::actor::events::signal_queue::SignalQueue;
use crate::actor::events::stop_wait::{StopWait, has_forwards, report_dropped};
use crate::actor::events::timers::Timers;
use crate::cell::flags::ARRIVED;
use crate::cell::monitored::watchers::WatchId;
use crate::cell::{Cell, Core};
use crate::exit::{Exit, Place, ShutdownReason};
use crate::failure::Failure;
use crate::lifecycle::signals::{Signal, Tag};
use crate::meter::MessageEnd;
use crate::protocol::{Kind, Protocol, with_kind};
use crate::system::registry::AnyActor;
use crate::util::ordered_map::OrderedMap;
use crate::util::{catch_panic, shrink};

/// The signals that an actor makes messages of. Messages to itself are handled in any case.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum SignalFilter {
    All,
    /// The last handle is gone. Timers, streams and futures that are no work must not keep the actor from stopping.
    WithoutHandles,
    /// The actor stops, so timers and monitors are ignored. Futures that are no work matter only if it
    /// `is_awaited` by a caller, and the items of streams have their turn after the last mail.
    Stopping {
        is_awaited: bool,
    },
}

/// The source of the message in a handler. A batch has the first one that any of its messages has.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Source {
    /// The mailbox, an item of a stream, or the output of a future that is work.
    Work,
    /// The actor has sent it to itself.
    Own,
    /// A timer, a monitor or a link.
    Prompt,
    /// The output of a future that is no work, such as the last read of a socket.
    Future,
}

/// The local events of one incarnation.
#[allow(missing_debug_implementations)]
pub struct LocalEvents<P: Protocol> {
    pub sent: OwnMessages<P>,
    pub timers: Timers<P>,
    pub(crate) pipes: Pipes<P>,
    pub(crate) monitors: OrderedMap<Tag, Monitoring<P>>,
    /// Makes a message of the end of a linked actor, if this one traps exits.
    pub(crate) trap: Option<Box<dyn FnMut(Exit) -> P + Send>>,
    /// The error of [`Context::fail`](crate::Context::fail).
    pub(crate) failure: Option<Failure>,
    /// The reason of [`Context::shut_down`](crate::Context::shut_down), or of a supervisor that ends itself.
    pub(crate) shutdown_reason: Option<Box<ShutdownReason>>,
    pub(crate) stop_wait: StopWait,
    /// [`Context::stop`](crate::Context::stop) was called, so no further item of a stream is handled.
    pub(crate) stops_itself: bool,
    pub(crate) handles: Source,
    /// The time since the start of the system when the handler of an item has begun, and the stream whose window
    /// depends on it.
    timed_item: Option<(Option<Tag>, Duration)>,
    /// The time that the handler of the last such item has taken.
    item_took: Duration,
    tags: u64,
    /// An empty list for the next signals.
    spare: Vec<Signal>,
    /// Signals that are not handled yet, except for `notices`.
    signals: SignalQueue<Lane<P>, Signal>,
    /// The exits of monitored and linked actors, each with the value of `mails` at which it is due. So an exit is
    /// handled after the messages that were queued when it was noticed, including all that the exited actor has
    /// sent.
    notices: VecDeque<(u64, Signal)>,
    /// The number of mails that were handled.
    mails: u64,
    /// A message was handled since the last call of `next`.
    active: bool,
    /// The last local event was a signal, so a message to itself is next: an endless stream cannot
    /// delay those.
    signal_last: bool,
    /// The cause of the signal whose message was made last, until that message is sealed.
    cause: Trace,
}

/// [`LocalEvents`] as the message loop uses them. They are type-erased, so that their code is
/// compiled only for protocols with a handler that uses them.
pub(crate) trait AnyLocalEvents<P: Protocol>: Send {
    fn all(&mut self) -> &mut LocalEvents<P>;

    /// Returns the next message.
    ///
    /// `no_mail` tells that the mailbox was empty. With `ready` only messages that are ready are returned. The others stay
    /// with their timers and streams, so that they can be cancelled and do not pile up.
    fn next(
        &mut self,
        cell: &Arc<Cell<P>>,
        signals: SignalFilter,
        no_mail: bool,
        ready: Option<Ready<'_, P>>,
    ) -> Option<P::Envelope>;

    /// Called before a handler gets so many mails. They are none for a batch of the actor's own messages.
    fn count_mail(&mut self, actor: &Core, messages: u64);

    /// See [`Context::may_wait_for_work`](crate::Context::may_wait_for_work).
    fn may_wait_for_work(&mut self, cell: &Cell<P>, is_awaited: bool) -> bool;

    /// See [`Context::expects_work`](crate::Context::expects_work).
    fn expects_work(&self, cell: &Cell<P>, is_awaited: bool) -> bool;

    /// See [`Context::poll_last_work`](crate::Context::poll_last_work).
    fn has_last_work(&mut self, cell: &Arc<Cell<P>>) -> bool;

    /// Removes timers, pipes and monitors, and drops the messages that were not handled.
    fn close(self: Box<Self>, cell: &Cell<P>);
}

impl<P: Protocol> AnyLocalEvents<P> for LocalEvents<P> {
    fn all(&mut self) -> &mut LocalEvents<P> {
        self
    }

    fn next(
        &mut self,
        cell: &Arc<Cell<P>>,
        signals: SignalFilter,
        no_mail: bool,
        mut ready: Option<Ready<'_, P>>,
    ) -> Option<P::Envelope> {
        self.end_item(cell);
        self.pipes.note_returned(cell);
        if std::mem::take(&mut self.active) {
            self.timers.restart_receive_timeout(cell);
        }
        let mut next = None;
        if std::mem::take(&mut self.signal_last) {
            next = self.next_sent(cell, &mut ready);
        }
        if next.is_none() {
            let message = match (signals, &mut ready) {
                (SignalFilter::Stopping { is_awaited }, ready) => {
                    self.next_in_stop(cell, is_awaited, ready)
                }
                (SignalFilter::All, None) => self.next_signal(cell, no_mail),
                (SignalFilter::All, ready) => self.next_due(cell, no_mail, &|_| true, ready),
                (SignalFilter::WithoutHandles, ready) => {
                    self.next_due(cell, no_mail, &|role| role == Some(Role::Work), ready)
                }
            };
            self.signal_last = message.is_some();
            next = message.map(P::seal);
            let cause = std::mem::take(&mut self.cause);
            if let Some(envelope) = &mut next {
                cell.stamp_own(envelope, cause);
            }
        }
        let next = next.or_else(|| self.next_sent(cell, &mut ready))?;
        cell.set_own_waiting(self.sent.len());
        self.active = true;
        Some(next)
    }

    fn count_mail(&mut self, actor: &Core, messages: u64) {
        self.end_item(actor);
        self.mails += messages;
        if messages > 0 {
            self.handles = Source::Work;
        } else if self.pipes.has_streams() {
            self.timed_item = Some((None, actor.system.events.since_start()));
        }
        self.active = true;
    }

    fn may_wait_for_work(&mut self, cell: &Cell<P>, is_awaited: bool) -> bool {
        if !is_awaited {
            self.pipes.stop_answering();
        }
        let may_answer = is_awaited && (self.pipes.may_answer() || !self.sent.is_empty());
        let has_futures = self.pipes.has_running_work();
        (may_answer || has_futures || self.may_have_items(cell))
            && (self.stop_wait).lasts(cell, is_awaited || has_forwards(cell), has_futures)
    }

    fn expects_work(&self, cell: &Cell<P>, is_awaited: bool) -> bool {
        is_awaited && self.pipes.may_answer()
            || self.pipes.has_running_work()
            // The last item may have arrived since the actor has looked, and has then woken it.
            || self.takes_items(cell) && (self.pipes.is_reading() || cell.has_flag(ARRIVED))
    }

    fn has_last_work(&mut self, cell: &Arc<Cell<P>>) -> bool {
        if !self.pipes.has_running_work() {
            return false;
        }
        self.take_signals(cell);
        let is_work = |role| role == Some(Role::Work);
        while let Some(output) = self.next_of(cell, true, &is_work, &mut None) {
            cell.discard_own(output.seal(), MessageEnd::Abandoned);
            report_dropped(&**cell, "the outputs that come after its `on_stop`", 1);
        }
        self.pipes.has_running_work() && self.stop_wait.lasts(cell, false, true)
    }

    fn close(mut self: Box<Self>, cell: &Cell<P>) {
        let links = cell.links();
        links.set_trapping(false);
        self.timers.clear(cell);
        for (_, monitoring) in self.monitors.take_all() {
            monitoring.remove();
        }
        (links.arrivals.close().into_iter()).for_each(|it| self.signals.push(it));
        report_dropped(
            cell,
            "the futures that its handlers have started",
            self.pipes.work(),
        );
        self.report_cut_off_callers(cell);
        while let Some(signal) = self.signals.take_oldest() {
            let output = match signal {
                Signal::PipeDone(tag) => self.pipes.take_piped(tag),
                other => {
                    catch_panic::dispose(other);
                    None
                }
            };
            if let Some(output) = output {
                cell.discard_own(output.seal(), MessageEnd::Abandoned);
            }
        }
        let why = match self.stops_itself && cell.place() == Place::Stop {
            true => Discard::Unwanted,
            false => Discard::Abandoned,
        };
        self.pipes.close(cell, why);
        let mut own = 0;
        while let Some((envelope, sender)) = self.sent.next(&mut None) {
            own += usize::from(matches!(sender, Sender::Handler(_)));
            cell.discard_own(envelope, MessageEnd::Abandoned);
        }
        report_dropped(cell, "the messages that it has sent to itself", own);
        cell.set_own_waiting(0);
        catch_panic::dispose(self);
    }
}

impl<P: Protocol> LocalEvents<P> {
    /// Makes the empty state, and accepts signals from now on.
    pub(crate) fn open(cell: &Cell<P>) -> Box<LocalEvents<P>> {
        cell.links().arrivals.open();
        Box::new(LocalEvents {
            sent: OwnMessages::new(),
            timers: Timers::new(),
            pipes: Pipes::new(),
            monitors: OrderedMap::new(),
            trap: None,
            failure: None,
            shutdown_reason: None,
            stop_wait: StopWait::NotBegun,
            stops_itself: false,
            handles: Source::Work,
            timed_item: None,
            item_took: Duration::ZERO,
            tags: 0,
            spare: Vec::new(),
            signals: SignalQueue::new(),
            notices: VecDeque::new(),
            mails: 0,
            active: false,
            signal_last: false,
            cause: Trace::NONE,
        })
    }

    pub(crate) fn new_tag(&mut self, cell: &Cell<P>) -> Tag {
        self.tags += 1;
        Tag {
            incarnation: cell.incarnation(),
            number: self.tags,
        }
    }

    pub(crate) fn has_notices(&self) -> bool {
        !self.notices.is_empty()
    }

    /// Tells a stream how long the handler of its item has taken.
    #[inline]
    fn end_item(&mut self, actor: &Core) {
        if let Some((stream, began)) = self.timed_item.take() {
            self.item_took = actor.system.events.since_start().saturating_sub(began);
            if let Some(stream) = stream {
                self.pipes.note_time(stream, self.item_took);
            }
        }
    }

    /// Sets whether a stop waits for a pipe.
    pub(crate) fn set_awaited(&mut self, pipe: Tag, is_awaited: bool) {
        if self.pipes.set_awaited(pipe, is_awaited) {
            self.signals.unsort();
        }
    }

    /// Reports the callers whose answers a stream might have brought, if the stop had kept polling it.
    fn report_cut_off_callers(&self, actor: &Core) {
        let callers = actor.open_replies();
        let is_reported = matches!(self.stop_wait, StopWait::Expired);
        if callers > 0 && self.pipes.has_streams() && actor.place() == Place::Stop && !is_reported {
            actor.system.report_cut_short(
                &actor.label(),
                format_args!(
                    "stops although callers still wait: {callers}; if their answers come through a stream, \
                     give its key to `ctx.finish_before_stop`"
                ),
            );
        }
    }

    fn next_sent(
        &mut self,
        cell: &Cell<P>,
        ready: &mut Option<Ready<'_, P>>,
    ) -> Option<P::Envelope> {
        let (envelope, sender) = self.sent.next(ready)?;
        let request;
        (self.handles, request) = match sender {
            Sender::Handler(request) => (Source::Own, request),
            Sender::Notice => (Source::Prompt, None),
        };
        cell.begin_request(request);
        Some(envelope)
    }

    fn next_signal(&mut self, cell: &Arc<Cell<P>>, mut no_mail: bool) -> Option<P> {
        if let Some(message) = self.next_notice(cell, &mut no_mail) {
            return Some(message);
        }
        while let Some(signal) = self.signals.take_oldest() {
            if let Some(message) = self.message_of(cell, signal) {
                return Some(message);
            }
        }
        None
    }

    /// Like [`next_signal`](LocalEvents::next_signal), for an actor that passes over some signals.
    fn next_due(
        &mut self,
        cell: &Arc<Cell<P>>,
        mut no_mail: bool,
        is_due: &dyn Fn(Option<Role>) -> bool,
        ready: &mut Option<Ready<'_, P>>,
    ) -> Option<P> {
        // The message of a notice is made once, and then stashed like one to itself.
        while let Some(message) = self.next_notice(cell, &mut no_mail) {
            let mut envelope = message.seal();
            cell.stamp_own(&mut envelope, Trace::NONE);
            self.sent.stash(envelope);
        }
        self.next_of(cell, false, is_due, ready)
    }

    /// Takes the signals that have arrived. Returns true if there was a notice.
    fn take_signals(&mut self, cell: &Cell<P>) -> bool {
        let Some(mut arrived) = cell.take_arrived(&mut self.spare) else {
            return false;
        };
        // Not `queued`, which may be too low for a moment.
        let after = || self.mails + (cell.mailbox.len() + cell.collected()) as u64;
        let before = self.notices.len();
        for signal in arrived.drain(..) {
            match signal {
                Signal::ActorEnded(..) | Signal::LinkEnded(..) => {
                    self.notices.push_back((after(), signal));
                }
                // In a loop with `select!`, items would still be unread, and would delay no timer.
                Signal::TimerFired(_) => self.signals.push_ahead(signal, Signal::is_item),
                _ => self.signals.push(signal),
            }
        }
        if !shrink::is_large::<Signal>(arrived.capacity()) {
            self.spare = arrived;
        }
        self.notices.len() > before
    }

    /// Returns the message of the next notice, if all mail before it was handled.
    fn next_notice(&mut self, cell: &Arc<Cell<P>>, no_mail: &mut bool) -> Option<P> {
        loop {
            while let Some((after, _)) = self.notices.front()
                && (*no_mail || *after <= self.mails)
            {
                let (_, notice) = shrink::pop(&mut self.notices)?;
                if let Some(message) = self.message_of(cell, notice) {
                    return Some(message);
                }
            }
            if !self.take_signals(cell) {
                return None;
            }
            // The mailbox was empty earlier, and may have mail that was sent before these notices.
            *no_mail = false;
        }
    }

    /// Returns the message of a signal. None if its timer, pipe or monitor was removed.
    fn message_of(&mut self, cell: &Arc<Cell<P>>, signal: Signal) -> Option<P> {
        if const { P::TAP.is_some() }
            && let Some(simulator) = &cell.system.simulator
        {
            simulator.on_signal(&signal);
        }
        if zctor_trace::IS_ON {
            self.keep_cause(&signal);
        }
        // Before the message is made, because that may resume the panic of a future.
        cell.begin_request(match &signal {
            Signal::TimerFired(timer) => self.timers.request_of(*timer),
            Signal::PipeDone(tag)
            | Signal::StreamItem(tag, _)
            | Signal::StreamEnded(tag)
            | Signal::Panicked(tag, _) => self.pipes.request_of(*tag),
            Signal::ActorEnded(..) | Signal::LinkEnded(..) => None,
        });
        let source = match &signal {
            Signal::TimerFired(_) | Signal::ActorEnded(..) | Signal::LinkEnded(_) => Source::Prompt,
            Signal::PipeDone(tag) if self.pipes.role_of(*tag) == Some(Role::Future) => {
                Source::Future
            }
            _ => Source::Work,
        };
        let message = self.make_message(cell, signal);
        match message {
            Some(_) => self.handles = source,
            None => drop(cell.end_request()),
        }
        message
    }

    fn make_message(&mut self, cell: &Arc<Cell<P>>, signal: Signal) -> Option<P> {
        match signal {
            Signal::TimerFired(timer) => self.timers.fire(cell, timer),
            Signal::PipeDone(tag) => self.pipes.take_piped(tag),
            Signal::StreamItem(tag, number) => {
                let (item, ends) = self.pipes.take_item(cell, tag, number)?;
                if ends {
                    self.signals.push(Signal::StreamEnded(tag));
                }
                let (item, kind) = with_kind(item);
                let variant = &P::VARIANTS[kind.index()];
                if variant.batch().is_none() {
                    let stream = (!variant.is_latest()).then_some(tag);
                    self.timed_item = Some((stream, cell.system.events.since_start()));
                }
                Some(item)
            }
            Signal::StreamEnded(tag) => self.pipes.finish(tag),
            Signal::Panicked(tag, panic) => {
                if self.pipes.abort(cell, tag) {
                    cell.at_pipe();
                    resume_unwind(panic);
                }
                catch_panic::dispose(panic);
                None
            }
            Signal::ActorEnded(tag, exit) => {
                let monitoring = self.monitors.remove(&tag)?;
                cell.at_notice();
                Some((monitoring.make)(exit))
            }
            Signal::LinkEnded(exit) => {
                let make = self.trap.as_mut()?;
                cell.at_notice();
                Some(make(exit))
            }
        }
    }

    /// Copies the cause of a signal, since its timer or pipe is removed when the message is taken.
    fn keep_cause(&mut self, signal: &Signal) {
        let cause = match signal {
            Signal::TimerFired(timer) => self.timers.cause_of(*timer),
            Signal::PipeDone(tag) | Signal::StreamItem(tag, _) | Signal::StreamEnded(tag) => {
                self.pipes.cause_of(*tag)
            }
            Signal::Panicked(..) | Signal::ActorEnded(..) | Signal::LinkEnded(..) => None,
        };
        self.cause = cause.cloned().unwrap_or_default();
    }

    /// Removes the trapped ends for which `of` returns true.
    pub(crate) fn forget_exits(&mut self, cell: &Cell<P>, of: &impl Fn(&Exit) -> bool) {
        self.take_signals(cell);
        let forgotten = |signal: &Signal| matches!(signal, Signal::LinkEnded(exit) if of(exit));
        self.notices.retain(|(_, signal)| !forgotten(signal));
    }
}

/// A monitor, in the actor that has set it.
pub(crate) struct Monitoring<P> {
    pub(crate) make: Box<dyn FnOnce(Exit) -> P + Send>,
    /// The monitored actor, and the monitor's number there. None if the actor had ended before.
    pub(crate) watched: Option<(Weak<dyn AnyActor>, WatchId)>,
}

impl<P> Monitoring<P> {
    pub(crate) fn remove(self) {
        if let Some((watched, ticket)) = &self.watched
            && let Some(watched) = watched.upgrade()
        {
            watched.unwatch(*ticket);
        }
        catch_panic::dispose(self.make);
    }
}
