//! [`OwnerSession`]: the updates that wait for the poll of one client.

use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::engine::tenure::Term;
use crate::watch::protocol::{BATCH, Content, HEARTBEAT, OVERHEAD, Update, Updates};
use crate::watch::round_robin::RoundRobin;

/// A client that has not polled for this time is considered gone.
const EXPIRY: Duration = Duration::from_secs(10);

/// Larger replies have a separate line, so that their many parts do not delay the small ones.
const SMALL: usize = 4 << 10;

/// With so many bytes of unsent replies, further large ones are dropped, and their client asks again.
const MAX_UNSENT: usize = 128 << 20;

/// Answers an exchange. Dropping it tells the client that its session has ended.
pub(crate) type PollAnswer = Box<dyn FnOnce(Updates) + Send>;

pub(super) struct OwnerSession {
    term: Arc<Term>,
    poll: Option<PollAnswer>,
    polled_at: Instant,
    /// The latest update of each subscription, so a slow client holds one value.
    small: RoundRobin<Update>,
    large: RoundRobin<Update>,
    large_bytes: usize,
    /// The remainder of a reply whose first part was sent.
    rest: Option<Update>,
}

impl OwnerSession {
    pub(super) fn new(term: Arc<Term>, now: Instant) -> OwnerSession {
        OwnerSession {
            term,
            poll: None,
            polled_at: now,
            small: RoundRobin::default(),
            large: RoundRobin::default(),
            large_bytes: 0,
            rest: None,
        }
    }

    pub(super) fn park(&mut self, poll: PollAnswer, now: Instant) {
        (self.poll, self.polled_at) = (Some(poll), now);
    }

    pub(super) fn post(&mut self, mut update: Update) {
        self.cancel(update.id);
        if update.content.bytes() > SMALL && self.large_bytes >= MAX_UNSENT {
            let reason = "the replies of watches are produced faster than they can be sent";
            update.content = Content::Lost(reason.to_owned());
        }
        // An update must not overtake the one before it.
        if update.content.bytes() > SMALL
            || self.rest.as_ref().is_some_and(|rest| rest.id == update.id)
        {
            self.large_bytes += update.content.bytes();
            self.large.insert(update.id, update);
        } else {
            self.small.insert(update.id, update);
        }
    }

    pub(super) fn cancel(&mut self, id: u64) {
        self.small.remove(id);
        self.large_bytes -= self
            .large
            .remove(id)
            .map_or(0, |update| update.content.bytes());
    }

    /// Returns true if other nodes may have changed all of its keys, or if its client has gone.
    pub(super) fn has_ended(&self, now: Instant) -> bool {
        self.term.has_ended() || self.poll.is_none() && now >= self.polled_at + EXPIRY
    }

    /// Answers the poll if there are updates, or at a tick if a heartbeat is due.
    pub(super) fn flush(
        &mut self,
        is_tick: bool,
        now: Instant,
        doubt: impl FnOnce() -> Option<String>,
    ) {
        let has_updates = self.rest.is_some() || !self.small.is_empty() || !self.large.is_empty();
        let is_due = has_updates || is_tick && now >= self.polled_at + HEARTBEAT;
        if let Some(answer) = self.poll.take_if(|_| is_due) {
            self.polled_at = now;
            let (updates, doubt) = (self.next_batch(), doubt());
            answer(Updates { updates, doubt });
        }
    }

    fn next_batch(&mut self) -> Vec<Update> {
        let (mut updates, mut left) = (Vec::new(), BATCH);
        while left > BATCH / 2
            && let Some((_, update)) = self.small.pop()
        {
            left -= OVERHEAD + update.content.bytes();
            updates.push(update);
        }
        while left > 0
            && let Some(mut update) = self.rest.take().or_else(|| self.next_large())
        {
            if let Content::Reply(reply) = &mut update.content
                && reply.len() > left
            {
                let content = Content::Part(reply.split_to(left));
                updates.push(Update { content, ..update });
                self.rest = Some(update);
                break;
            }
            left = left.saturating_sub(OVERHEAD + update.content.bytes());
            updates.push(update);
        }
        updates
    }

    fn next_large(&mut self) -> Option<Update> {
        let (_, update) = self.large.pop()?;
        self.large_bytes -= update.content.bytes();
        Some(update)
    }
}
