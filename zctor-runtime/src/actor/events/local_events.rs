//! The events of an incarnation that do not come through its mailbox: messages to itself, timers,
//! pipes, and the ends of monitored and linked actors.
//!
//! They take no slot in the mailbox, so they count against no capacity, and no overflow policy
//! drops them. The message loop takes them in turns with the mail.

mod in_stop;

use std::collections::VecDeque;
use std::panic::resume_unwind;
use std::sync::{Arc, Weak};

use crate::actor::events::own_messages::{OwnMessages, Ready};
use crate::actor::events::pipe_results::{Loss, PIPED};
use crate::actor::events::pipes::Pipes;
use crate::actor::events::stop_wait::{ItemTime, StopWait, has_forwards, report_dropped};
use crate::actor::events::timers::Timers;
use crate::cell::ends::MessageEnd;
use crate::cell::flags::ARRIVED;
use crate::cell::monitored::watchers::Ticket;
use crate::cell::{Cell, Core};
#[cfg(feature = "test")]
use crate::executor::message_hooks;
use crate::exit::ShutdownReason;
use crate::exit::{Exit, Place};
use crate::failure::Failure;
use crate::lifecycle::signals::{Signal, Tag};
use crate::protocol::{Kind, Protocol, with_kind};
use crate::system::registry::AnyActor;
#[cfg(feature = "tracing")]
use crate::trace::Trace;
use crate::util::catch_panic;
use crate::util::ordered_map::OrderedMap;
use crate::util::shrink;

/// The signals that an actor makes messages of. Messages to itself are handled in any case.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum SignalFilter {
    All,
    /// The actor stops, so timers and monitors are ignored. Unmarked futures matter only if it
    /// `is_awaited` by a caller, and the items of streams have their turn after the last mail.
    Stopping {
        is_awaited: bool,
    },
}

/// The local events of one incarnation.
pub(crate) struct LocalEvents<P: Protocol> {
    pub(crate) sent: OwnMessages<P>,
    pub(crate) timers: Timers<P>,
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
    /// The current message is one that the actor has sent to itself.
    pub(crate) handles_own: bool,
    item_time: ItemTime,
    tags: u64,
    /// Signals that are not handled yet, except for `notices`.
    signals: VecDeque<Signal>,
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
    #[cfg(feature = "tracing")]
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

    /// See [`Context::may_wait_for_work`](crate::Context::may_wait_for_work).
    fn may_wait_for_work(&mut self, cell: &Cell<P>, is_awaited: bool) -> bool;

    /// See [`Context::expects_work`](crate::Context::expects_work).
    fn expects_work(&self, cell: &Cell<P>, is_awaited: bool) -> bool;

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
        self.item_time.end(cell);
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
                (SignalFilter::All, Some(ready)) => self.next_ready_signal(cell, no_mail, ready),
                (SignalFilter::All, None) => self.next_signal(cell, no_mail),
            };
            self.signal_last = message.is_some();
            next = message.map(P::seal);
            #[cfg(feature = "tracing")]
            match (&mut next, std::mem::take(&mut self.cause)) {
                (Some(envelope), cause) => cell.stamp_own(envelope, cause),
                (None, cause) => drop(cause),
            }
        }
        let next = next.or_else(|| self.next_sent(cell, &mut ready))?;
        cell.set_own_waiting(self.sent.len());
        (self.active, self.handles_own) = (true, !self.signal_last);
        Some(next)
    }

    fn may_wait_for_work(&mut self, cell: &Cell<P>, is_awaited: bool) -> bool {
        let may_answer = is_awaited && (self.pipes.has_futures() || !self.sent.is_empty());
        (may_answer || self.pipes.marked() > 0 || self.has_items(cell))
            && self.stop_wait.lasts(cell, is_awaited || has_forwards(cell))
    }

    fn expects_work(&self, cell: &Cell<P>, is_awaited: bool) -> bool {
        is_awaited && self.pipes.has_futures()
            || self.pipes.marked() > 0
            // The last item may have arrived since the actor has looked, and has then woken it.
            || self.takes_items(cell) && (self.pipes.is_reading() || cell.has_flag(ARRIVED))
    }

    fn close(mut self: Box<Self>, cell: &Cell<P>) {
        let links = cell.links();
        links.set_trapping(false);
        self.timers.clear(cell);
        for (_, monitoring) in self.monitors.take_all() {
            monitoring.remove();
        }
        self.signals.extend(links.arrivals.close());
        report_dropped(
            cell,
            "the futures of `finish_before_stop`",
            self.pipes.marked(),
        );
        for signal in std::mem::take(&mut self.signals) {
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
        let loss = match self.stops_itself && cell.place() == Place::Stop {
            true => Loss::Unwanted,
            false => Loss::Abandoned,
        };
        self.pipes.close(cell, loss);
        while let Some((envelope, _)) = self.sent.next(&mut None) {
            cell.discard_own(envelope, MessageEnd::Abandoned);
        }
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
            handles_own: false,
            item_time: ItemTime::default(),
            tags: 0,
            signals: VecDeque::new(),
            notices: VecDeque::new(),
            mails: 0,
            active: false,
            signal_last: false,
            #[cfg(feature = "tracing")]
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

    /// Called before a handler gets so many mails. They are none for a batch of the actor's own messages.
    pub(crate) fn count_mail(&mut self, actor: &Core, messages: u64) {
        self.item_time.end(actor);
        if messages == 0 && self.pipes.has_streams() {
            self.item_time.begin(actor);
        }
        self.mails += messages;
        self.handles_own &= messages == 0;
        self.active = true;
    }

    fn next_sent(
        &mut self,
        cell: &Cell<P>,
        ready: &mut Option<Ready<'_, P>>,
    ) -> Option<P::Envelope> {
        let (envelope, request) = self.sent.next(ready)?;
        cell.begin_request(request);
        Some(envelope)
    }

    fn next_signal(&mut self, cell: &Arc<Cell<P>>, mut no_mail: bool) -> Option<P> {
        if let Some(message) = self.next_notice(cell, &mut no_mail) {
            return Some(message);
        }
        while let Some(signal) = shrink::pop(&mut self.signals) {
            if let Some(message) = self.message_of(cell, signal) {
                return Some(message);
            }
        }
        None
    }

    fn next_ready_signal(
        &mut self,
        cell: &Arc<Cell<P>>,
        mut no_mail: bool,
        ready: Ready<'_, P>,
    ) -> Option<P> {
        // The message of a notice is made once, and then stashed like one to itself.
        while let Some(message) = self.next_notice(cell, &mut no_mail) {
            #[cfg_attr(not(feature = "tracing"), expect(unused_mut))]
            let mut envelope = message.seal();
            #[cfg(feature = "tracing")]
            cell.stamp_own(&mut envelope, Trace::NONE);
            self.sent.stash(envelope);
        }
        let mut at = 0;
        while let Some(signal) = self.signals.remove(at) {
            if self.must_wait(cell, at, &signal, ready) {
                self.signals.insert(at, signal);
                at += 1;
                continue;
            }
            shrink::trim(&mut self.signals);
            if let Some(message) = self.message_of(cell, signal) {
                return Some(message);
            }
        }
        None
    }

    /// Returns true if the message of a signal, which was at this position, is not ready.
    fn must_wait(
        &mut self,
        cell: &Arc<Cell<P>>,
        at: usize,
        signal: &Signal,
        ready: Ready<'_, P>,
    ) -> bool {
        let kind = match signal {
            Signal::TimerFired(timer) => self.timers.kind_of(cell, *timer),
            Signal::PipeDone(tag) => self.pipes.kind_of(*tag, PIPED),
            Signal::StreamItem(tag, number) => self.pipes.kind_of(*tag, *number),
            Signal::StreamEnded(tag) => {
                let is_item =
                    |other: &Signal| matches!(other, Signal::StreamItem(of, _) if of == tag);
                if self.signals.iter().take(at).any(is_item) {
                    return true;
                }
                self.pipes.kind_of_end(*tag)
            }
            Signal::Panicked(..) | Signal::ActorEnded(..) | Signal::LinkEnded(..) => None,
        };
        kind.is_some_and(|kind| !ready(kind))
    }

    /// Takes the signals that have arrived. Returns true if there was a notice.
    fn take_signals(&mut self, cell: &Cell<P>) -> bool {
        let Some(arrived) = cell.take_arrived() else {
            return false;
        };
        // Not `queued`, which may be too low for a moment.
        let after = self.mails + (cell.mailbox.len() + cell.collected()) as u64;
        let before = self.notices.len();
        for signal in arrived {
            match signal {
                Signal::ActorEnded(..) | Signal::LinkEnded(..) => {
                    self.notices.push_back((after, signal));
                }
                _ => self.signals.push_back(signal),
            }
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
        #[cfg(feature = "test")]
        if message_hooks::is_on() {
            cell.observe_own(&signal);
        }
        #[cfg(feature = "tracing")]
        self.keep_cause(&signal);
        // Before the message is made, because that may resume the panic of a future.
        cell.begin_request(match &signal {
            Signal::TimerFired(timer) => self.timers.request_of(*timer),
            Signal::PipeDone(tag)
            | Signal::StreamItem(tag, _)
            | Signal::StreamEnded(tag)
            | Signal::Panicked(tag, _) => self.pipes.request_of(*tag),
            Signal::ActorEnded(..) | Signal::LinkEnded(..) => None,
        });
        let message = self.make_message(cell, signal);
        if message.is_none() {
            cell.end_request();
        }
        message
    }

    fn make_message(&mut self, cell: &Arc<Cell<P>>, signal: Signal) -> Option<P> {
        match signal {
            Signal::TimerFired(timer) => self.timers.fire(cell, timer),
            Signal::PipeDone(tag) => self.pipes.take_piped(tag),
            Signal::StreamItem(tag, number) => {
                let (item, kind) = with_kind(self.pipes.take_item(tag, number)?);
                if P::VARIANTS[kind.index()].batch().is_none() {
                    self.item_time.begin(cell);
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
    #[cfg(feature = "tracing")]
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
    pub(crate) watched: Option<(Weak<dyn AnyActor>, Ticket)>,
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
