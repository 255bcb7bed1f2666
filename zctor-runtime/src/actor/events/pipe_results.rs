//! [`Results`]: the output of a future or the items of a stream, which wait for their actor.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Wake, Waker};

use crate::actor::events::read_ahead::ReadAhead;
use crate::actor::events::stop_wait::report_dropped;
use crate::cell::Cell;
use crate::cell::options::traffic::Waiting;
use crate::mailbox::conflate::{Latest, Put};
use crate::meter::MessageEnd;
use crate::protocol::variant::used_options;
use crate::protocol::{Protocol, with_kind};
use crate::system::registry::AnyActor;
use crate::util::catch_panic;
use crate::util::lock::lock;

/// The number of the only result of a pipe.
pub(crate) const PIPED: u64 = 0;

/// The reason why the results of a pipe are dropped.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Discard {
    Aborted,
    /// The actor has stopped itself, and so wants no further item.
    Unwanted,
    /// The incarnation has ended for any other reason.
    Abandoned,
}

impl Discard {
    pub(super) fn report(self, actor: &dyn AnyActor, items: usize) {
        if self == Discard::Abandoned {
            report_dropped(actor, "the items that its streams have read ahead", items);
        }
    }

    fn drop_item<P: Protocol>(self, actor: &Cell<P>, item: P) {
        match self {
            Discard::Aborted => catch_panic::dispose(item),
            Discard::Unwanted => actor.discard_own(item.seal(), MessageEnd::Unwanted),
            Discard::Abandoned => actor.discard_own(item.seal(), MessageEnd::Abandoned),
        }
    }
}

pub(super) struct Results<P: Protocol> {
    queue: Mutex<Queue<P>>,
    latest: Latest<P::Latest, P::Envelope>,
}

pub(super) struct Taken<P> {
    pub(super) message: P,
    /// No other result waits.
    pub(super) is_last: bool,
    /// The stream reads on only when it is told that the handler has returned.
    pub(super) awaits_handler: bool,
}

struct Queue<P: Protocol> {
    messages: VecDeque<(u64, P)>,
    next: u64,
    /// Counts the output of a future as waiting for its actor.
    counted: Option<Waiting>,
    read_ahead: ReadAhead,
    /// The stream is polled although its actor stops.
    is_answering: bool,
    /// Set while the stream is paused.
    waker: Option<Waker>,
    closed: Option<Discard>,
}

impl<P: Protocol> Results<P> {
    pub(super) fn new() -> Results<P> {
        let queue = Mutex::new(Queue {
            messages: VecDeque::new(),
            next: PIPED,
            counted: None,
            read_ahead: ReadAhead::default(),
            is_answering: false,
            waker: None,
            closed: None,
        });
        Results {
            queue,
            latest: Latest::new(),
        }
    }

    /// Returns the number of the message, or the message if the pipe is closed.
    fn push(&self, message: P, counted: Option<Waiting>) -> Result<u64, (P, Discard)> {
        let mut queue = lock(&self.queue);
        if let Some(why) = queue.closed {
            return Err((message, why));
        }
        let number = queue.next;
        queue.next += 1;
        if counted.is_some() {
            // A future has only this output.
            queue.messages.reserve_exact(1);
        }
        queue.messages.push_back((number, message));
        queue.counted = counted;
        Ok(number)
    }

    /// Stores the output of a future. Returns false, and drops it, if the pipe was aborted.
    pub(super) fn put_output(&self, actor: &Arc<Cell<P>>, message: P) -> bool {
        let pushed = self.push(message, Some(actor.wait_outside()));
        pushed.map_err(catch_panic::dispose).is_ok()
    }

    /// Stores an item of a stream, and calls `queued` with its number unless it replaces another. Returns false
    /// if the stream must [pause](Results::poll_resumed).
    pub(super) fn put_item(
        &self,
        actor: &Cell<P>,
        mut message: P,
        in_a_row: &mut usize,
        queued: &dyn Fn(u64),
    ) -> bool {
        // The stream was in this poll when its pipe was closed.
        let drop_late = |(item, why): (P, Discard)| {
            why.drop_item(actor, item);
            why.report(actor, 1);
        };
        if const { used_options(P::VARIANTS).latest } {
            let envelope = message.seal();
            if let Some(key) = P::latest(&envelope) {
                let kind = P::kind(&envelope);
                match self
                    .latest
                    .put(key, envelope, |it| self.push(P::open(it), None))
                {
                    Put::Queued(number) => queued(number),
                    Put::Replaced(older) => actor.replaced_own(kind, older),
                    Put::Refused(late) => drop_late(late),
                }
                let mut queue = lock(&self.queue);
                let waiting = queue.messages.len();
                queue.read_ahead.note_latest_item(waiting, in_a_row);
                return queue.may_read();
            }
            message = P::open(envelope);
        }
        self.push(message, None).map_or_else(drop_late, queued);
        let mut queue = lock(&self.queue);
        let waiting = queue.messages.len();
        queue.read_ahead.note_item(waiting);
        queue.may_read()
    }

    /// Ready when a paused stream may continue.
    pub(super) fn poll_resumed(&self, cx: &Context<'_>) -> Poll<()> {
        self.poll_until(cx, Queue::may_read)
    }

    /// Ready if the stream is polled although its actor stops.
    pub(super) fn poll_answering(&self, cx: &Context<'_>) -> Poll<()> {
        self.poll_until(cx, |queue| queue.is_answering)
    }

    fn poll_until(&self, cx: &Context<'_>, holds: fn(&mut Queue<P>) -> bool) -> Poll<()> {
        let waker = cx.waker().clone();
        let mut queue = lock(&self.queue);
        if holds(&mut queue) {
            return Poll::Ready(());
        }
        let replaced = queue.waker.replace(waker);
        drop(queue);
        drop(replaced);
        Poll::Pending
    }

    pub(super) fn set_answering(&self, is_answering: bool) {
        self.change(|queue| queue.is_answering = is_answering);
    }

    pub(super) fn read_ahead(&self, change: impl FnOnce(&mut ReadAhead)) {
        self.change(|queue| change(&mut queue.read_ahead));
    }

    /// Wakes a paused stream if it may read after the change.
    fn change<T>(&self, change: impl FnOnce(&mut Queue<P>) -> T) -> T {
        let mut queue = lock(&self.queue);
        let result = change(&mut queue);
        if queue.waker.is_some()
            && queue.may_read()
            && let Some(waker) = queue.waker.take()
        {
            drop(queue);
            catch_panic::wake(waker);
        }
        result
    }

    pub(super) fn take(&self, number: u64) -> Option<Taken<P>> {
        let (mut taken, counted) = self.change(|queue| {
            let (_, message) = queue.messages.remove(queue.position(number)?)?;
            let taken = Taken {
                message,
                is_last: queue.messages.is_empty(),
                awaits_handler: queue.read_ahead.note_taken(),
            };
            Some((taken, queue.counted.take()))
        })?;
        drop(counted);
        taken.message = self.newest(taken.message);
        Some(taken)
    }

    pub(super) fn is_empty(&self) -> bool {
        lock(&self.queue).messages.is_empty()
    }

    /// Returns the item that has replaced `message`, or else `message`.
    fn newest(&self, message: P) -> P {
        match const { used_options(P::VARIANTS).latest } {
            true => P::open(self.latest.newest(message.seal(), P::latest)),
            false => message,
        }
    }

    pub(super) fn kind_of(&self, number: u64) -> Option<P::Kind> {
        let mut queue = lock(&self.queue);
        let position = queue.position(number)?;
        let (number, message) = queue.messages.remove(position)?;
        let (message, kind) = with_kind(message);
        queue.messages.insert(position, (number, message));
        Some(kind)
    }

    /// Drops the results that wait, and all later ones. Returns the number of items of a stream among them.
    pub(super) fn close(&self, actor: &Cell<P>, why: Discard) -> usize {
        let mut queue = lock(&self.queue);
        queue.closed = Some(why);
        let (mut messages, counted) = (std::mem::take(&mut queue.messages), queue.counted.take());
        drop(queue);
        if counted.is_some()
            && let Some((_, output)) = messages.pop_front()
        {
            actor.discard_own(output.seal(), MessageEnd::Unwanted);
        }
        let items = messages.len();
        for (_, item) in messages {
            why.drop_item(actor, self.newest(item));
        }
        items
    }
}

/// The actor wakes a new stream when the poll that has attached it is over.
impl<P: Protocol> Wake for Results<P> {
    fn wake(self: Arc<Self>) {
        self.read_ahead(ReadAhead::settle);
    }
}

impl<P: Protocol> Queue<P> {
    fn may_read(&mut self) -> bool {
        self.closed.is_none() && self.read_ahead.may_read(self.messages.len())
    }

    fn position(&self, number: u64) -> Option<usize> {
        self.messages.iter().position(|(other, _)| *other == number)
    }
}
