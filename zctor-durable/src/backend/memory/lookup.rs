//! The reads of one key in memory.

use std::convert::Infallible;
use std::sync::Arc;

use super::records::Records;
use crate::backend::lookup::{
    LetterSearch, Listed, Matches, RetryPosition, SHOWN_ERROR, SHOWN_STATE, SentJobs, Summary,
};
use crate::backend::records::{Address, Failure, Message, MessageKey};
use crate::base::ids::MessageId;
use crate::base::time::WallTime;
use crate::format::body::is_job_key;

impl Records {
    pub(super) fn summary(&self, of: &Address) -> Summary {
        let state = self.states.get(of).map(|row| {
            let json = (row.json.len() <= SHOWN_STATE).then(|| row.json.to_string());
            (row.version.into(), row.json.len() as u64, json)
        });
        let mut members = self.nodes.roster(false).members.into_iter();
        let owner = members
            .find(|member| self.nodes.is_shared() && member.node == self.nodes.shard_of(of).node);
        let kinds = self.survey(WallTime::default(), u64::MAX).kinds.into_iter();
        Summary {
            state,
            owner: owner.map(|member| member.contact.name),
            kinds: kinds.map(|kind| kind.kind).collect(),
        }
    }

    fn listed(&self, message: &Message, max_body: usize) -> Listed {
        let body = message.body[..max_body.min(message.body.len())].into();
        Listed {
            message: Message {
                body,
                ..message.clone()
            },
            bytes: message.body.len() as u64,
            failure: self.failures.get(&message.id).cloned(),
            death: None,
        }
    }

    pub(super) fn messages(&self, from: &MessageKey, limit: usize, max_body: usize) -> Vec<Listed> {
        let timers = self.timers.range(&from.0..).map(|(_, timer)| timer);
        let rows: &mut dyn Iterator<Item = &Message> = match from.0.is_timer {
            true => &mut timers.filter(|timer| timer.message_key() >= *from),
            false => &mut self.tells.range(from..).map(|(_, tell)| tell),
        };
        let own = rows.take_while(|message| message.lane.to == from.0.to);
        own.take(limit)
            .map(|message| self.listed(message, max_body))
            .collect()
    }

    pub(super) fn sent(
        &self,
        sender: &Arc<str>,
        from: &MessageKey,
        limit: usize,
    ) -> Matches<MessageKey, MessageKey> {
        let slots = self.tells.range(from..).map(|(slot, _)| slot);
        let slots = slots.take_while(|slot| slot.0.to.kind == from.0.to.kind);
        let rows =
            slots.map(|slot| Ok((slot.clone(), (slot.0.name == *sender).then(|| slot.clone()))));
        let Ok(matches) = Matches::of::<Infallible>(rows, limit);
        matches
    }

    pub(super) fn sent_jobs(&self, search: &SentJobs) -> Matches<Listed, Arc<str>> {
        let after = (
            search.sender.clone(),
            search.after.clone(),
            MessageId(i64::MAX),
        );
        let entries = self
            .senders
            .get(&search.kind)
            .into_iter()
            .flat_map(|index| index.range(&after..));
        let own = entries
            .take_while(|(sender, ..)| *sender == search.sender)
            .take(search.limit);
        let jobs =
            own.filter_map(|(_, key, id)| self.tells.get(&search.slot(Arc::clone(key), *id)));
        let letters =
            self.dead
                .values()
                .map(|dead| &dead.message)
                .filter(|Message { lane, id, .. }| {
                    search.with_letters
                        && !lane.is_timer
                        && lane.name == search.sender
                        && lane.to.kind == search.kind
                        && lane.to.key > search.after
                        && is_job_key(&lane.to.key, *id)
                });
        let found = jobs.chain(letters).map(|job| {
            let Listed { message, bytes, .. } = self.listed(job, search.max_body);
            let is_dead = self.dead.contains_key(&job.id);
            search.row(message.lane.to.key, job.id, message.body, bytes, is_dead)
        });
        search.page(found.collect())
    }

    pub(super) fn failing_jobs(
        &self,
        kind: &Arc<str>,
        (due, id): RetryPosition,
        limit: usize,
    ) -> Matches<MessageKey, RetryPosition> {
        let entries = self.retries.range((Arc::clone(kind), due, id)..);
        let rows = entries
            .take_while(|(of, ..)| of == kind)
            .map(|(_, due, id)| {
                let Failure { lane, error, .. } = &self.failures[id];
                let is_match = !lane.is_timer && !error.is_empty() && is_job_key(&lane.to.key, *id);
                Ok(((*due, *id), is_match.then(|| (lane.clone(), *id))))
            });
        let Ok(matches) = Matches::of::<Infallible>(rows, limit);
        matches
    }

    pub(super) fn letters(&self, search: &LetterSearch) -> Matches<Listed, MessageId> {
        let rows = self.dead.range(search.from..).map(|(id, dead)| {
            let lane = &dead.message.lane;
            let concerns =
                |key: &Address| lane.to == *key || !lane.is_timer && lane.name == key.as_sender();
            let listed = search.of.as_ref().is_none_or(concerns).then(|| Listed {
                death: Some((dead.at, dead.error.chars().take(SHOWN_ERROR).collect())),
                ..self.listed(
                    &Message {
                        due: WallTime::IMMEDIATELY,
                        period: None,
                        ..dead.message.clone()
                    },
                    search.max_body,
                )
            });
            Ok((*id, listed))
        });
        let Ok(matches) = Matches::of::<Infallible>(rows, search.limit);
        matches
    }
}
