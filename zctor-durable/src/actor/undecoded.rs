//! The stored messages that this version cannot decode.
//!
//! They wait for a version that can, unless no version would call their handler. That holds for a request
//! after its deadline, and for an answer to a key that was deleted since its ask.

use std::sync::Arc;

use zctor::extend::guard::plain;
use zctor::extend::{LogEntry, Services};

use super::attempts::StoredAttempt;
use super::shared::KindState;
use super::staged::Staged;
use crate::backend::records::Address;
use crate::backend::{Found, Read};
use crate::base::time::{Millis, WallTime};
use crate::engine::transaction::{Chain, Transaction};
use crate::format::body::{Body, Header};
use crate::work::delivery::event::Event;
use crate::work::delivery::turn::{Disposition, Ticket};
use crate::work::delivery::unreadable::Record;

/// The least time until the next look, so that many deadlines share one sweep.
const PAUSE: Millis = 1_000;

/// The undecoded messages of one turn that may be obsolete, each with its decoder's error.
pub(crate) struct Undecoded {
    kind: Arc<KindState>,
    requests: Vec<(Ticket, String)>,
    answers: Vec<(Ticket, String)>,
}

impl Undecoded {
    pub(crate) fn new(kind: &Arc<KindState>) -> Undecoded {
        Undecoded {
            kind: Arc::clone(kind),
            requests: Vec::new(),
            answers: Vec::new(),
        }
    }

    /// Lets the turn continue without this message and the rest of its lane.
    pub(crate) fn set_aside(&mut self, ticket: Ticket, error: String) {
        let Header {
            deadline, answers, ..
        } = Body::parse(&ticket.message.body).header;
        let is_overdue = deadline.is_some_and(|end| end <= self.kind.engine.now());
        // A message that is left like this is read again.
        ticket.end(Disposition::Deferred);
        if !is_overdue && answers.is_none() {
            self.keep(&ticket, &error);
            deadline.into_iter().for_each(|end| self.sweep_at(end));
        } else if ticket.is_first_of_lane {
            let list = if is_overdue {
                &mut self.requests
            } else {
                &mut self.answers
            };
            list.push((ticket, error));
        }
    }

    /// Removes the obsolete messages in a task. The turn lasts until that is committed.
    pub(crate) fn remove_obsolete(mut self) {
        let Some((first, _)) = self.requests.first().or(self.answers.first()) else {
            return;
        };
        let key = first.message.lane.to.clone();
        self.kind.engine.system.clone().spawn(async move {
            if !self.answers.is_empty() {
                self.drop_unwanted_answers(&key).await;
            }
            if !self.requests.is_empty() {
                self.expire_requests(&key).await;
            }
        });
    }

    /// A marker is committed with its request and is never set again, so the read needs no hold.
    async fn drop_unwanted_answers(&mut self, key: &Address) {
        let mut found = self.kind.engine.read(vec![Read::Actor(key.clone())]).await;
        let answers = std::mem::take(&mut self.answers);
        let mut staged = match found.pop() {
            Some(Ok(Found::Actor(_, timers))) => {
                Staged::new(Arc::clone(&self.kind), key.clone(), timers)
            }
            Some(Ok(_)) => return answers.iter().for_each(|(it, error)| self.keep(it, error)),
            _ => return answers.iter().for_each(|(it, _)| it.end(Disposition::Lost)),
        };
        for (ticket, error) in answers {
            let attempt = StoredAttempt::of(&ticket, &self.kind.parts);
            if !attempt.is_unwanted_answer(&staged) {
                self.keep(&ticket, &error);
            } else if let Ok(_permit) = Arc::clone(ticket.tenure()).enter() {
                attempt.consume(&mut staged);
                self.submit(ticket, &mut staged);
            }
        }
    }

    /// The hold keeps a repair from answering too, and the key's tells in the order of their IDs.
    async fn expire_requests(&mut self, key: &Address) {
        let engine = &self.kind.engine;
        let _hold = engine.holds.hold(key, &engine.system).await;
        let mut staged = Staged::new(Arc::clone(&self.kind), key.clone(), Vec::new());
        for (ticket, error) in std::mem::take(&mut self.requests) {
            if !ticket.is_outdated(&engine.holds)
                && let Ok(_permit) = Arc::clone(ticket.tenure()).enter()
            {
                let attempt = StoredAttempt::of(&ticket, &self.kind.parts);
                let failure = attempt.expire_unreadable(&mut staged, &error);
                let (name, verb) = (attempt.body.variant(), failure.verb);
                engine.system.report(
                    LogEntry::error("durable"),
                    format_args!("{key} {verb} the stored `{}`, which {failure}", plain(name)),
                );
                self.submit(ticket, &mut staged);
            }
        }
    }

    fn keep(&self, ticket: &Ticket, error: &str) {
        ticket.end(Disposition::Unreadable);
        let delivery = &self.kind.parts.delivery;
        delivery.report_unreadable(&ticket.message.lane, error);
    }

    fn sweep_at(&self, time: WallTime) {
        let event = Event::SweepAt(time.max(self.kind.engine.now() + PAUSE));
        self.kind.parts.delivery.notify(&self.kind.name, event);
    }

    fn submit(&self, ticket: Ticket, staged: &mut Staged) {
        let unreadable = &self.kind.parts.delivery.unreadable;
        unreadable.clear(&staged.address, Record::Message);
        // The sweep reports the key again if another of its messages cannot be read.
        self.sweep_at(WallTime::MIN);
        let writes = std::mem::take(&mut staged.changes).writes;
        let chain = Chain::of(&ticket.tenure().term);
        let then = move |stored: Result<(), _>| {
            ticket.end(stored.map_or(Disposition::Lost, |()| Disposition::Gone));
        };
        self.kind
            .engine
            .submit(Transaction::new(Some(&chain), writes, then));
    }
}
