//! [`Plan`]: which of the messages that were read make up a key's turn, and in which order.

use std::sync::Arc;

use super::keys::Listed;
use super::suspects::{self, FATAL, Suspect, Trial};
use super::turn::{Fate, Verdict};
use crate::backend::delivery::{LanePage, Rest, Waiting};
use crate::backend::rows::{Failure, Write};
use crate::engine::shared::Engine;
use crate::engine::tenure::Tenure;

/// A lane of a turn.
pub(super) struct Part {
    pub(super) listed: Listed,
    /// The ID behind which it was read.
    pub(super) after: i64,
    /// The IDs of its messages in the turn.
    pub(super) ids: Vec<i64>,
    /// True if more messages may be due.
    pub(super) has_more: bool,
}

impl Part {
    /// Returns the ID of the last message that is gone, and whether the lane must be read again.
    pub(super) fn outcome(&self, fates: &[Fate]) -> (Option<i64>, bool) {
        let gone = fates.iter().take_while(|fate| **fate == Fate::Gone).count();
        let has_more = match fates.get(gone) {
            None => self.has_more,
            // An index by time finds the first, and the second waits for another version.
            Some(Fate::Waits | Fate::Unreadable) => false,
            Some(_) => true,
        };
        (gone.checked_sub(1).map(|last| self.ids[last]), has_more)
    }
}

type Delivery = (Waiting, Option<Verdict>);

pub(super) struct Plan<'a> {
    engine: &'a Engine,
    tenure: &'a Tenure,
    /// The engine's uptime from which this node could handle the key's messages.
    since: i64,
    is_job: bool,
    pub(super) lanes: Vec<(Part, Vec<Delivery>)>,
    /// The rows to commit before any handler runs.
    pub(super) records: Vec<Write>,
    /// The trial of the turn's first message, and that message's ID and its row in waiting.
    pub(super) trial: Option<(Arc<Trial>, i64, Failure)>,
    pub(super) parked: Vec<Suspect>,
}

impl<'a> Plan<'a> {
    pub(super) fn new(
        engine: &'a Engine,
        tenure: &'a Tenure,
        since: i64,
        is_job: bool,
    ) -> Plan<'a> {
        Plan {
            engine,
            tenure,
            since,
            is_job,
            lanes: Vec::new(),
            records: Vec::new(),
            trial: None,
            parked: Vec::new(),
        }
    }

    /// Adds the messages of a lane. `refusal` returns the error of a commit that is not counted yet.
    pub(super) fn add(
        &mut self,
        (mut listed, after): (Listed, i64),
        page: LanePage,
        refusal: impl Fn(i64) -> Option<Arc<str>>,
    ) {
        let (mut has_more, mut deliveries) = (page.rest == Rest::Unread, Vec::new());
        let read = page.messages.len();
        for mut waiting in page.messages {
            if listed.is_timer && listed.first != waiting.message.due {
                // It was set again, so other timers of the key may have to go first.
                (listed.first, has_more) = (waiting.message.due, true);
                break;
            }
            let crashes = suspects::crashes(&waiting, self.tenure);
            let verdict = match refusal(waiting.message.id) {
                Some(error) => Some(Verdict::Refused(error)),
                None => (crashes >= FATAL).then_some(Verdict::Fatal(crashes)),
            };
            if verdict.is_none() && crashes > 0 {
                // A trial must be the first message of its turn, so that its handler really begins.
                if !deliveries.is_empty() || self.lanes.iter().any(|(_, others)| !others.is_empty())
                {
                    has_more = true;
                } else if self.begin_trial(&mut waiting, crashes) {
                    deliveries.push((waiting, None));
                    has_more |= read > 1;
                } else {
                    has_more = false;
                }
                break;
            }
            if verdict.is_none() && suspects::is_inherited(&waiting, self.tenure) {
                let row = suspects::record(&waiting, 0, self.tenure, self.engine.now());
                self.record_attempt(&mut waiting, &row, 0);
            }
            deliveries.push((waiting, verdict));
        }
        let ids = deliveries.iter().map(|(waiting, _)| waiting.message.id);
        let part = Part {
            listed,
            after,
            ids: ids.collect(),
            has_more,
        };
        self.lanes.push((part, deliveries));
    }

    /// Puts timers with the same time into the order in which they were set.
    pub(super) fn sort_timers(&mut self) {
        let first = self
            .lanes
            .iter()
            .position(|(_, deliveries)| !deliveries.is_empty());
        let trial = first.filter(|_| self.trial.is_some());
        let lanes = &mut self.lanes[trial.map_or(0, |trial| trial + 1)..];
        for run in lanes.chunk_by_mut(|one, next| one.0.listed.is_timer && next.0.listed.is_timer) {
            run.sort_by_key(|(_, deliveries)| {
                let first = deliveries.first();
                first.map(|(waiting, _)| (waiting.message.due, waiting.message.id))
            });
        }
    }

    fn record_attempt(&mut self, waiting: &mut Waiting, row: &Failure, uptime: i64) {
        let row = suspects::begun(row, uptime);
        let earlier = waiting.failure.replace(row.clone());
        // An earlier turn may have recorded it, and have ended before its handler. The record of a trial
        // is taken back then, by a write that this read may have missed.
        if row.crashes > 0 || earlier.is_none_or(|earlier| earlier.running_on != row.running_on) {
            self.records
                .push(Write::Failure(waiting.message.id, Some(row)));
        }
    }

    /// Returns false if the suspect must wait.
    fn begin_trial(&mut self, waiting: &mut Waiting, crashes: u32) -> bool {
        let (now, id) = (self.engine.uptime(), waiting.message.id);
        let mut row = suspects::record(waiting, crashes, self.tenure, self.engine.now());
        let earlier = waiting.failure.as_ref();
        if crashes > 1 && earlier.is_some_and(|earlier| earlier.crashes < crashes) {
            self.engine.report_suspect(&waiting.message, crashes);
        }
        // The time before its first trial says nothing about a message, because it was one of many.
        if crashes == 1 {
            row.uptime = 0;
        }
        // This node has passed the probation if it has begun a trial before.
        let is_own = earlier.is_some_and(|earlier| earlier.running_on == self.tenure.term.node);
        let probation = suspects::probation(crashes, row.uptime);
        let from = self.since + if is_own { 0 } else { probation };
        let waited = (now - self.since - probation).max(0);
        if from <= now
            && let Some(trial) =
                self.engine
                    .trials
                    .begin(crashes, (probation, waited), self.is_job, now)
        {
            self.record_attempt(waiting, &row, trial.uptime(now));
            self.trial = Some((trial, id, row));
            return true;
        }
        // If the shard moves meanwhile, its next owner could not tell the crash from a clean exit.
        if !is_own && earlier != Some(&row) {
            self.records.push(Write::Failure(id, Some(row)));
        }
        let (lane, due) = (waiting.message.lane.clone(), waiting.message.due);
        self.parked.push(Suspect {
            lane,
            id,
            due,
            crashes,
            from,
        });
        false
    }
}
