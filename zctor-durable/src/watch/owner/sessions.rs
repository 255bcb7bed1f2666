//! [`Session`]: the updates that wait for the poll of one client.

use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::engine::tenure::Term;
use crate::watch::protocol::{BATCH, Content, HEARTBEAT, OVERHEAD, Update, Updates};
use crate::watch::round_robin::RoundRobin;

/// A client that has not polled for this time is considered gone.
const EXPIRY: Duration = Duration::from_secs(10);

/// Answers an exchange. Dropping it tells the client that its session has ended.
pub(crate) type Answer = Box<dyn FnOnce(Updates) + Send>;

pub(super) struct Session {
    term: Arc<Term>,
    poll: Option<Answer>,
    polled_at: Instant,
    /// The latest update of each subscription, so a slow client holds one value.
    outbox: RoundRobin<Update>,
    /// The remainder of a reply whose first part was sent.
    rest: Option<Update>,
}

impl Session {
    pub(super) fn new(term: Arc<Term>, now: Instant) -> Session {
        Session {
            term,
            poll: None,
            polled_at: now,
            outbox: RoundRobin::default(),
            rest: None,
        }
    }

    pub(super) fn park(&mut self, poll: Answer, now: Instant) {
        (self.poll, self.polled_at) = (Some(poll), now);
    }

    pub(super) fn post(&mut self, update: Update) {
        self.outbox.insert(update.id, update);
    }

    pub(super) fn cancel(&mut self, id: u64) {
        self.outbox.remove(id);
    }

    /// Returns true if other nodes may have changed all of its keys, or if its client has gone.
    pub(super) fn has_ended(&self, now: Instant) -> bool {
        self.term.end.get().is_some() || self.poll.is_none() && now >= self.polled_at + EXPIRY
    }

    /// Answers the poll if there are updates, or if it `beats` and a heartbeat is due.
    pub(super) fn flush(
        &mut self,
        beats: bool,
        now: Instant,
        doubt: impl FnOnce() -> Option<String>,
    ) {
        let has_updates = self.rest.is_some() || !self.outbox.is_empty();
        let is_due = has_updates || beats && now >= self.polled_at + HEARTBEAT;
        if let Some(answer) = self.poll.take_if(|_| is_due) {
            self.polled_at = now;
            let (updates, doubt) = (self.next_batch(), doubt());
            answer(Updates { updates, doubt });
        }
    }

    fn next_batch(&mut self) -> Vec<Update> {
        let (mut updates, mut left) = (Vec::new(), BATCH);
        while left > 0
            && let Some(mut update) = self.rest.take().or_else(|| Some(self.outbox.pop()?.1))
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
}
