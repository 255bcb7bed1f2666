//! The dispatcher's side of a turn: its start, its review while it is slow, and what follows its end.

use std::sync::{Arc, Weak};
use std::time::Duration;

use super::{Dispatcher, Requested};
use crate::backend::delivery::{LanePage, Rest, ScanIndex};
use crate::backend::records::{Failure, Write};
use crate::base::ids::MessageId;
use crate::base::time::{Millis, Uptime};
use crate::engine::tenure::Tenure;
use crate::engine::transaction::{Chain, Transaction};
use crate::work::delivery::event::Event;
use crate::work::delivery::keys::First;
use crate::work::delivery::load::Weight;
use crate::work::delivery::plan::{Part, Plan};
use crate::work::delivery::turn::{Disposition, Ended, Ticket, Turn};
use crate::work::poison::crashes::{self, REFRESH};
use crate::work::poison::isolation::Probe;
use crate::work::poison::screening::Screening;

/// The milliseconds for which a key rests after a turn that has failed. The rest grows with the time
/// for which the key has been stuck.
pub(super) const MIN_REST: Millis = 250;
const MAX_REST: Millis = 5_000;

/// The least rest of a key whose next timer is still on its way to the dispatcher.
const SHORT_REST: Millis = 4;

/// A turn is slow once its handlers have run for `SLOW_HANDLER`, or once it has waited for its actor for
/// `SLOW_ACTOR` milliseconds. A brisk one is looked at after each `REVIEW` milliseconds.
const SLOW_HANDLER: Duration = Duration::from_millis(20);
const SLOW_ACTOR: Millis = 250;
const REVIEW: Millis = 25;

/// The most errors of refused commits that are remembered. An entry is never used up if its key moves to another
/// node, so the map is cleared at this size. Forgetting an error only repeats an attempt.
const MAX_REFUSALS: usize = 100_000;

/// A turn that is with its actor.
pub(super) struct Running {
    turn: Weak<Turn>,
    tenure: Arc<Tenure>,
    parts: Vec<Part>,
    weight: Weight,
    is_brisk: bool,
    probe: Option<(Arc<Probe>, MessageId, Failure)>,
    begun: Uptime,
    /// The times of its next review, and of the next refresh of its probe's record.
    review_at: Uptime,
    refresh_at: Uptime,
}

impl Dispatcher {
    pub(super) fn begin_turn(
        &mut self,
        request: Requested,
        pages: &mut impl Iterator<Item = LanePage>,
        is_restricted: bool,
    ) {
        let Requested {
            key,
            tenure,
            edition,
            lanes,
            is_backlog,
        } = request;
        let delivery = Arc::clone(&self.delivery);
        let engine = &delivery.engine;
        let since = self.started.max(tenure.since);
        let mut plan = Plan {
            lanes: Vec::new(),
            screening: Screening::new(engine, &delivery.isolation, &tenure, since),
        };
        for (lane, page) in lanes.into_iter().zip(pages) {
            if let Rest::Later { due, is_indexed } = page.rest {
                let index = match (lane.0.is_timer(), is_indexed) {
                    (true, _) => ScanIndex::Timers,
                    (false, true) => ScanIndex::Retries,
                    (false, false) => ScanIndex::Tells,
                };
                self.finder.expect(index, due);
            }
            plan.add(lane, page, |id| self.refusals.get(&id).cloned());
        }
        plan.sort_timers();
        for suspect in plan.screening.parked {
            self.parked.add(suspect, &delivery.isolation);
        }

        let messages = plan.lanes.iter().map(|(part, _)| part.ids.len()).sum();
        let mut weight = Weight {
            messages,
            bytes: 0,
            is_backlog,
        };
        let events = Arc::clone(&self.events);
        let at_end = move |ended| events.push(Event::Ended(ended));
        let turn = Turn::new(&key, &tenure, messages, at_end);
        let (mut tickets, mut parts) = (Vec::with_capacity(messages), Vec::new());
        for (part, deliveries) in plan.lanes {
            let lane_end = tickets.len() + deliveries.len();
            for (waiting, uncounted) in deliveries {
                weight.bytes += waiting.message.body.len();
                tickets.push(Ticket {
                    is_first_of_lane: part.ids.first() == Some(&waiting.message.id),
                    message: waiting.message,
                    failure: waiting.failure.map(Box::new),
                    uncounted,
                    edition,
                    turn: Arc::clone(&turn),
                    position: tickets.len(),
                    lane_end,
                });
            }
            parts.push(part);
        }
        // The next read would leave the same large message out again.
        if is_restricted && messages == 0 && parts.iter().any(|part| part.has_more) {
            let lanes = parts.drain(..).filter(|part| part.has_more);
            self.keys
                .put_back(&key, Vec::new(), lanes.map(|part| part.listed).collect());
            self.rest(&key, MIN_REST);
            return;
        }

        let begun = engine.uptime();
        let review_at = begun + REVIEW;
        let running = Running {
            turn: Arc::downgrade(&turn),
            tenure: Arc::clone(&tenure),
            parts,
            weight,
            is_brisk: true,
            probe: plan.screening.probe,
            begun,
            review_at,
            refresh_at: begun + REFRESH,
        };
        self.load.begin(weight);
        self.running.insert(Arc::clone(&key), running);
        self.reviews.insert((review_at, key));
        if plan.screening.records.is_empty() {
            return Arc::clone(&self.inbox).deliver(tickets);
        }
        let events = Arc::clone(&self.events);
        self.record(&tenure, plan.screening.records, move || {
            events.push(Event::Recorded(tickets));
        });
    }

    /// Commits rows of failures, and then calls `then`. After a failure, `then` is dropped.
    fn record(&self, tenure: &Tenure, rows: Vec<Write>, then: impl FnOnce() + Send + 'static) {
        // They must precede the release of the shard, or they could overwrite the next owner's rows.
        if let Ok(_permit) = tenure.enter() {
            let then = |stored: Result<(), _>| drop(stored.map(|()| then()));
            let chain = Chain::of(&tenure.term);
            self.engine
                .submit(Transaction::new(Some(&chain), rows, then));
        }
    }

    pub(super) fn end_turn(&mut self, Ended { key, dispositions }: Ended) {
        let Some(running) = self.running.remove(&key) else {
            return;
        };
        self.reviews.remove(&(running.review_at, Arc::clone(&key)));
        if running.is_brisk {
            self.load.end_brisk(running.weight);
        }
        self.load.end(running.weight);
        if let Some((_, id, row)) = running.probe {
            self.parked.wake();
            // The attempt was recorded in advance, in case it ends the process, and the process has survived. If
            // that record stayed, the next exit would be blamed on this message, even weeks later.
            if !matches!(
                dispositions.first(),
                Some(Disposition::Gone | Disposition::Waits)
            ) {
                self.record(&running.tenure, vec![Write::Failure(id, Some(row))], || {});
            }
        }
        if self.refusals.len() >= MAX_REFUSALS {
            self.refusals.clear();
        }
        let (mut unserved, mut served, mut rest) = (Vec::new(), Vec::new(), &dispositions[..]);
        for mut part in running.parts {
            let own;
            (own, rest) = rest.split_at(part.ids.len());
            for (id, disposition) in part.ids.iter().zip(own) {
                match disposition {
                    Disposition::Refused(error) => {
                        drop(self.refusals.insert(*id, Arc::clone(error)))
                    }
                    Disposition::Gone | Disposition::Waits => drop(self.refusals.remove(id)),
                    _ => {}
                }
            }
            let (gone, has_more) = part.outcome(own);
            let floor = gone.unwrap_or(part.after);
            if !part.listed.is_timer() && floor > MessageId::MIN && self.engine.is_shared() {
                let lane = self.lane(&key, &part.listed);
                self.floors
                    .set(lane, &running.tenure, floor, self.engine.now());
                part.listed.first = First::Tell(MessageId::MAX);
            }
            match (has_more, gone) {
                (false, _) => {}
                (true, None) => unserved.push(part.listed),
                (true, Some(_)) => served.push(part.listed),
            }
        }
        self.keys.put_back(&key, unserved, served);

        let has = |wanted: Disposition| dispositions.contains(&wanted);
        let is_decided = |disposition: &&Disposition| {
            ![
                Disposition::Untouched,
                Disposition::Deferred,
                Disposition::Lost,
            ]
            .contains(disposition)
        };
        let handled = dispositions.iter().filter(is_decided).count();
        let is_refused = dispositions
            .iter()
            .any(|disposition| matches!(disposition, Disposition::Refused(_)));
        if has(Disposition::Lost) && !is_refused || handled == 0 && has(Disposition::Untouched) {
            self.rest(&key, MIN_REST);
        } else if handled == 0 && has(Disposition::Deferred) {
            self.rest(&key, SHORT_REST);
        } else {
            self.keys
                .end_turn(&key, handled, has(Disposition::Untouched));
        }
    }

    /// Lets a key rest. The time is random, so that keys whose common commit has failed because of one
    /// of them do not meet again.
    pub(super) fn rest(&mut self, key: &Arc<str>, least: Millis) {
        let random = self.engine.system.random();
        self.keys.rest(key, self.engine.uptime(), |stuck| {
            let pause = (stuck / 2).clamp(least, MAX_REST);
            pause - (random % (pause / 2).unsigned_abs()).cast_signed()
        });
    }

    /// Finds the turns that have become slow, and refreshes the records of probes.
    pub(super) fn review_turns(&mut self, now: Uptime) {
        while self.reviews.first().is_some_and(|(at, _)| *at <= now)
            && let Some((_, key)) = self.reviews.pop_first()
        {
            self.review_turn(key, now);
        }
    }

    fn review_turn(&mut self, key: Arc<str>, now: Uptime) {
        let running = self.running.get_mut(&key);
        let Some((turn, running)) = running.and_then(|run| Some((run.turn.upgrade()?, run))) else {
            return;
        };
        let is_slow = now - running.begun >= SLOW_ACTOR
            || turn.has_run_for(SLOW_HANDLER, self.engine.system.now());
        let seems_slow = running.is_brisk && is_slow && !turn.waits_for_store();
        if seems_slow && self.lag.is_low() {
            running.is_brisk = false;
            self.load.end_brisk(running.weight);
        }
        let is_stale = running.refresh_at <= now;
        if is_stale {
            running.refresh_at = now + REFRESH;
        }
        // A store that is away would else keep the dispatcher busy with reviews.
        let is_young = running.is_brisk && (seems_slow || now - running.begun < SLOW_ACTOR);
        if running.is_brisk || running.probe.is_some() {
            running.review_at = if is_young {
                now + REVIEW
            } else {
                running.refresh_at
            };
            self.reviews.insert((running.review_at, key));
        }
        if is_stale && let Some((probe, id, row)) = &running.probe {
            let tenure = Arc::clone(&running.tenure);
            let row = crashes::refreshed(row, probe.uptime(now));
            let rows = vec![Write::Failure(*id, Some(row))];
            turn.before_first_disposition(|| self.record(&tenure, rows, || {}));
        }
    }
}
