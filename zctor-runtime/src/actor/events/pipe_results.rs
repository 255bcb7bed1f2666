//! [`Results`]: the output of a future or the items of a stream, which wait for their actor.
//!
//! A stream is paused while a window of its items waits. An item with `#[latest]` replaces the waiting item
//! with its key, and so may never fill the window. A stream that is always ready would then spin, so it is
//! also paused after many items in a row, until the actor has handled one.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};

use crate::actor::events::stop_wait::report_dropped;
use crate::cell::Cell;
use crate::cell::ends::MessageEnd;
use crate::cell::options::traffic::Waiting;
use crate::mailbox::conflate::{Latest, Put};
use crate::protocol::variant::used_options;
use crate::protocol::{Protocol, with_kind};
use crate::system::registry::AnyActor;
use crate::util::catch_panic;
use crate::util::lock::lock;

/// The number of the only result of a pipe.
pub(crate) const PIPED: u64 = 0;
/// The number of items of a stream that may wait.
const WINDOW: usize = 16;
/// The number of items with `#[latest]` that may wait, which is larger because an item can only replace one
/// that waits. It also limits the items in a row.
const LATEST_WINDOW: usize = 1024;

/// The reason why the results of a pipe are dropped.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Loss {
    Aborted,
    /// The actor has stopped itself, and so wants no further item.
    Unwanted,
    /// The incarnation has ended for any other reason.
    Abandoned,
}

impl Loss {
    pub(super) fn report(self, actor: &dyn AnyActor, items: usize) {
        if self == Loss::Abandoned {
            report_dropped(actor, "the items that its streams have read ahead", items);
        }
    }

    fn drop_item<P: Protocol>(self, actor: &Cell<P>, item: P) {
        match self {
            Loss::Aborted => catch_panic::dispose(item),
            Loss::Unwanted => actor.discard_own(item.seal(), MessageEnd::Unwanted),
            Loss::Abandoned => actor.discard_own(item.seal(), MessageEnd::Abandoned),
        }
    }
}

pub(super) struct Results<P: Protocol> {
    queue: Mutex<Queue<P>>,
    latest: Latest<P::Latest, P::Envelope>,
}

struct Queue<P: Protocol> {
    messages: VecDeque<(u64, P)>,
    next: u64,
    /// Counts the output of a future as waiting for its actor.
    counted: Option<Waiting>,
    /// Set while the stream is paused: it continues when at most so many items are left.
    resumes_at: Option<usize>,
    waker: Option<Waker>,
    closed: Option<Loss>,
}

impl<P: Protocol> Results<P> {
    pub(super) fn new() -> Results<P> {
        let queue = Mutex::new(Queue {
            messages: VecDeque::new(),
            next: PIPED,
            counted: None,
            resumes_at: None,
            waker: None,
            closed: None,
        });
        Results {
            queue,
            latest: Latest::new(),
        }
    }

    /// Returns the number of the message, or the message if the pipe is closed.
    fn push(&self, message: P, counted: Option<Waiting>) -> Result<u64, (P, Loss)> {
        let mut queue = lock(&self.queue);
        if let Some(loss) = queue.closed {
            return Err((message, loss));
        }
        let number = queue.next;
        queue.next += 1;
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
        let drop_late = |(item, loss): (P, Loss)| {
            loss.drop_item(actor, item);
            loss.report(actor, 1);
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
                let is_spinning = *in_a_row >= LATEST_WINDOW;
                if is_spinning {
                    *in_a_row = 0;
                }
                return self.may_continue(LATEST_WINDOW, is_spinning);
            }
            message = P::open(envelope);
        }
        self.push(message, None).map_or_else(drop_late, queued);
        self.may_continue(WINDOW, false)
    }

    /// Pauses the stream if its window is full, or if it spins.
    fn may_continue(&self, window: usize, is_spinning: bool) -> bool {
        let mut queue = lock(&self.queue);
        queue.resumes_at = match queue.messages.len() {
            _ if queue.closed.is_some() => Some(0),
            waiting if waiting >= window => Some(window / 2),
            waiting if is_spinning => waiting.checked_sub(1),
            _ => None,
        };
        queue.resumes_at.is_none()
    }

    /// Ready when a paused stream may continue.
    pub(super) fn poll_resumed(&self, cx: &Context<'_>) -> Poll<()> {
        let waker = cx.waker().clone();
        let mut queue = lock(&self.queue);
        if queue.resumes_at.is_none() {
            return Poll::Ready(());
        }
        let replaced = queue.waker.replace(waker);
        drop(queue);
        drop(replaced);
        Poll::Pending
    }

    pub(super) fn take(&self, number: u64) -> Option<P> {
        let mut queue = lock(&self.queue);
        let position = queue.position(number)?;
        let (_, message) = queue.messages.remove(position)?;
        let left = queue.messages.len();
        let resumed = queue.resumes_at.take_if(|most| left <= *most);
        let (waker, counted) = (
            resumed.and_then(|_| queue.waker.take()),
            queue.counted.take(),
        );
        drop(queue);
        drop(counted);
        let message = self.newest(message);
        waker.into_iter().for_each(catch_panic::wake);
        Some(message)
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
    pub(super) fn close(&self, actor: &Cell<P>, loss: Loss) -> usize {
        let mut queue = lock(&self.queue);
        queue.closed = Some(loss);
        let (mut messages, counted) = (std::mem::take(&mut queue.messages), queue.counted.take());
        drop(queue);
        if counted.is_some()
            && let Some((_, output)) = messages.pop_front()
        {
            actor.discard_own(output.seal(), MessageEnd::Unwanted);
        }
        let items = messages.len();
        for (_, item) in messages {
            loss.drop_item(actor, self.newest(item));
        }
        items
    }
}

impl<P: Protocol> Queue<P> {
    fn position(&self, number: u64) -> Option<usize> {
        self.messages.iter().position(|(other, _)| *other == number)
    }
}
