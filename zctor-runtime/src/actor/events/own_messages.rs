//! The messages that an actor has sent to itself.

use std::collections::VecDeque;
use std::convert::Infallible;

use crate::cell::Cell;
use crate::deadlock::tracker;
use crate::mailbox::conflate::{Latest, Put};
use crate::mailbox::receiver::Next;
use crate::mailbox::selective_receive::{Source, offer};
use crate::mailbox::stash::{Position, Stash};
use crate::protocol::variant::used_options;
use crate::protocol::{Kind, Protocol};
use crate::request::Request;
use crate::util::shrink;

/// Asks the hook `ready` for a kind of message.
pub(crate) type Ready<'a, P> = &'a mut dyn FnMut(<P as Protocol>::Kind) -> bool;

/// A message, and what has made it.
pub(crate) type Own<P> = (<P as Protocol>::Envelope, Sender);

#[allow(missing_debug_implementations)]
pub enum Sender {
    /// With the request for which that handler has worked.
    Handler(Option<Request>),
    /// A monitor or a link.
    Notice,
}

/// A queue of messages, with a stash for those that were not ready.
#[allow(missing_debug_implementations)]
pub struct OwnMessages<P: Protocol> {
    sent: VecDeque<Own<P>>,
    stash: Stash<Own<P>>,
    /// The newer messages with `#[latest]`, which have replaced those in the queue.
    latest: Option<Box<Latest<P::Latest, P::Envelope>>>,
}

impl<P: Protocol> OwnMessages<P> {
    pub(crate) fn new() -> OwnMessages<P> {
        OwnMessages {
            sent: VecDeque::new(),
            stash: Stash::new(),
            latest: None,
        }
    }

    pub(crate) fn push(&mut self, cell: &Cell<P>, envelope: P::Envelope) {
        if const { used_options(P::VARIANTS).latest }
            && let Some(key) = P::latest(&envelope)
        {
            let (kind, latest) = (
                P::kind(&envelope),
                self.latest.get_or_insert_with(|| Box::new(Latest::new())),
            );
            let queue = |envelope| -> Result<(), Infallible> {
                self.sent
                    .push_back((envelope, Sender::Handler(tracker::request())));
                Ok(())
            };
            if let Put::Replaced(older) = latest.put(key, envelope, queue) {
                cell.replaced_own(kind, older);
            }
            return;
        }
        self.sent
            .push_back((envelope, Sender::Handler(tracker::request())));
    }

    pub(crate) fn len(&self) -> usize {
        self.sent.len() + self.stash.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Adds the message of a notice to the stash.
    pub(crate) fn stash(&mut self, envelope: P::Envelope) {
        self.stash
            .put(P::kind(&envelope).index(), (envelope, Sender::Notice));
    }

    /// Takes the first message; with `ready`, the first that is ready.
    pub fn next(&mut self, ready: &mut Option<Ready<'_, P>>) -> Option<Own<P>> {
        let queued = self.next_queued(ready)?;
        if const { used_options(P::VARIANTS).latest }
            && let Some(latest) = &self.latest
        {
            return Some((latest.newest(queued.0, P::latest), queued.1));
        }
        Some(queued)
    }

    fn next_queued(&mut self, ready: &mut Option<Ready<'_, P>>) -> Option<Own<P>> {
        let Some(ready) = ready else {
            let oldest = self.stash.take_oldest();
            return oldest.or_else(|| shrink::pop(&mut self.sent));
        };
        match offer(self, ready) {
            Next::Item(own) => Some(own),
            _ => None,
        }
    }
}

impl<P: Protocol> Source<P::Kind, Own<P>> for OwnMessages<P> {
    fn held_after(&self, position: Option<Position>) -> Option<(Position, P::Kind)> {
        let (position, (envelope, _)) = self.stash.front_after(position)?;
        Some((position, P::kind(envelope)))
    }

    fn release(&mut self, kind: P::Kind, _: bool) -> Option<Own<P>> {
        self.stash.take(kind.index())
    }

    fn fetch(&mut self) -> Next<P::Kind> {
        let Some(own) = shrink::pop(&mut self.sent) else {
            return Next::Nothing;
        };
        let kind = P::kind(&own.0);
        self.stash.put(kind.index(), own);
        Next::Item(kind)
    }
}
