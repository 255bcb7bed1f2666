//! [`Records`]: the tables of the database in memory, and the statements on them.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::ops::Bound::{Excluded, Included, Unbounded};
use std::sync::Arc;

use super::nodes::Nodes;
use super::tables::UserTables;
use crate::backend::batch::Batch;
use crate::backend::intake::Admitted;
use crate::backend::jobs::CLAIMED;
use crate::backend::jobs::apply::{Verdicts, change_jobs, refusal};
use crate::backend::records::{
    Address, Dead, Failure, Lane, Message, MessageKey, Receipt, StateRow,
};
use crate::backend::{
    Commit, Failed, FenceMove, Found, Head, Heads, KindSurvey, LATE, MAX_LATE, Read, Survey,
};
use crate::base::error::StoreError;
use crate::base::ids::MessageId;
use crate::base::time::WallTime;

/// The kind, the time, the key and the name of a timer.
type DueEntry = (Arc<str>, WallTime, Arc<str>, Arc<str>);

/// The sender, the key and the ID of a job.
type SenderEntry = (Arc<str>, Arc<str>, MessageId);

#[derive(Clone, Default)]
pub(crate) struct Records {
    pub(super) nodes: Nodes,
    pub(crate) states: BTreeMap<Address, StateRow>,
    pub(crate) tells: BTreeMap<MessageKey, Message>,
    /// The index of senders, for each kind.
    pub(super) senders: BTreeMap<Arc<str>, BTreeSet<SenderEntry>>,
    /// The index of deadlines: the lane of each job by its kind, its deadline and its ID.
    pub(super) deadlines: BTreeMap<(Arc<str>, WallTime, MessageId), Lane>,
    pub(crate) timers: BTreeMap<Lane, Message>,
    /// The timers by kind and time.
    pub(super) due: BTreeSet<DueEntry>,
    pub(super) failures: BTreeMap<MessageId, Failure>,
    /// The kind, the time and the ID of each failure.
    pub(super) retries: BTreeSet<(Arc<str>, WallTime, MessageId)>,
    pub(super) receipts: BTreeMap<(Address, Arc<str>), Receipt>,
    pub(super) expiries: BTreeSet<(WallTime, Address, Arc<str>)>,
    pub(super) dead: BTreeMap<MessageId, Dead>,
    pub(crate) tables: UserTables,
    /// The names of the tables that another program has locked.
    pub(crate) locked: HashSet<String>,
}

impl Records {
    pub(crate) fn promote(&mut self) {
        self.nodes.timeline += 1;
    }

    pub(super) fn commit(
        &mut self,
        step: FenceMove,
        batch: &Batch,
    ) -> Result<(Commit, Verdicts), Failed> {
        let fence = self.nodes.fence(step.node);
        let is_missing = |slot| !self.tells.contains_key(slot);
        if step.begins_at(fence) && batch.handled.iter().any(is_missing) {
            let error = StoreError::unavailable("a tell that was handled is not stored");
            return Err(Failed::Refused(error));
        }
        if step.begins_at(fence)
            && let Ok(Some(error)) = refusal(self, step.node, batch)
        {
            return Err(Failed::Refused(error));
        }
        for rows in batch.tables.iter().filter(|_| step.begins_at(fence)) {
            let name = &rows.table.name;
            let locked =
                || StoreError::unavailable(format_args!("the simulated table `{name}` is locked"));
            if let Some(error) = self
                .locked
                .contains(name)
                .then(locked)
                .or(self.tables.check(&rows.table).err())
            {
                return Err(Failed::Table(name.clone(), error));
            }
        }
        if !self.nodes.raise(step) {
            return Ok((Commit::Fenced(fence), Verdicts::default()));
        }
        for (id, message) in &batch.revived {
            if self.dead.remove(id).is_some() {
                self.put_tell(&message.message_key(), Some(message));
            }
        }
        for (address, state) in &batch.states {
            put(&mut self.states, address, state.as_ref());
        }
        for (slot, message) in &batch.messages {
            self.put_message(slot, message.as_ref());
        }
        batch.admitted().for_each(|it| self.admit(it, batch.now));
        for (id, failure) in &batch.failures {
            self.put_failure(*id, failure.as_ref());
        }
        for _ in 0..batch.receipts_to_purge() {
            if self
                .expiries
                .first()
                .is_some_and(|first| first.0 <= batch.now)
                && let Some((_, address, id)) = self.expiries.pop_first()
            {
                self.receipts.remove(&(address, id));
            }
        }
        for (key, receipt) in &batch.receipts {
            self.put_receipt(key, receipt);
        }
        for key in &batch.deleted_receipts {
            if let Some(old) = self.receipts.remove(key) {
                self.expiries
                    .remove(&(old.expires, key.0.clone(), key.1.clone()));
            }
        }
        for (id, dead) in &batch.dead {
            put(&mut self.dead, id, dead.as_ref());
        }
        let Ok(verdicts) = change_jobs(self, step.node, batch);
        for change in &batch.changes {
            self.nodes.change(step, change);
        }
        self.nodes.date_revocations(batch.now);
        batch.tables.iter().for_each(|rows| self.tables.write(rows));
        for (view, change) in &batch.marks {
            self.tables
                .change_marks(&self.nodes, step.node, view, change);
        }
        Ok((Commit::Applied, verdicts))
    }

    fn admit(&mut self, Admitted { message, once }: &Admitted, now: WallTime) {
        if let Some(once) = once {
            let key = (once.of.clone(), Arc::clone(&once.id));
            let is_known = self.receipts.get(&key).is_some_and(|it| it.expires > now);
            once.set_verdict(!is_known);
            if is_known {
                return;
            }
            self.put_receipt(&key, &once.receipt(message));
        }
        self.put_message(&message.message_key(), Some(message));
    }

    fn put_message(&mut self, slot: &MessageKey, message: Option<&Message>) {
        let Lane { to, is_timer, name } = &slot.0;
        if !is_timer {
            return self.put_tell(slot, message);
        }
        let entry = |due| (to.kind.clone(), due, to.key.clone(), name.clone());
        if let Some(old) = put(&mut self.timers, &slot.0, message) {
            self.due.remove(&entry(old.due));
        }
        self.due.extend(message.map(|new| entry(new.due)));
    }

    pub(super) fn put_tell(&mut self, slot: &MessageKey, tell: Option<&Message>) {
        let old = put(&mut self.tells, slot, tell);
        let (Lane { to, name, .. }, id) = slot;
        // The form of a job's key, as the other databases test it.
        if to.key.chars().nth(13) == Some('-') && to.key.chars().count() == 30 {
            self.index_deadline(old.as_ref(), tell);
            let index = self.senders.entry(to.kind.clone()).or_default();
            let entry = (name.clone(), to.key.clone(), *id);
            match tell {
                Some(_) => index.insert(entry),
                None => index.remove(&entry),
            };
        }
    }

    pub(super) fn put_failure(&mut self, id: MessageId, failure: Option<&Failure>) {
        let entry = |failure: &Failure| (failure.lane.to.kind.clone(), failure.due, id);
        if let Some(old) = put(&mut self.failures, &id, failure) {
            self.retries.remove(&entry(&old));
        }
        self.retries.extend(failure.map(entry));
    }

    pub(super) fn put_receipt(&mut self, key: &(Address, Arc<str>), receipt: &Receipt) {
        let entry = |expires| (expires, key.0.clone(), key.1.clone());
        if let Some(old) = self.receipts.insert(key.clone(), receipt.clone()) {
            self.expiries.remove(&entry(old.expires));
        }
        self.expiries.insert(entry(receipt.expires));
    }

    pub(crate) fn is_complete(&self, view: &str) -> bool {
        self.tables.is_complete(&self.nodes, view)
    }

    pub(super) fn heads(&self, batch: &Batch) -> Heads {
        let is_head = |tell: &&Message| {
            let first = self
                .tells
                .range((tell.lane.clone(), MessageId::MIN)..)
                .next();
            first.is_some_and(|(_, first)| first.id == tell.id)
        };
        let heads = batch.first_tells().into_iter().filter(is_head);
        heads.map(|tell| Head::of_whole_lane(tell.id)).collect()
    }

    pub(super) fn read(&self, read: Read) -> Found {
        match read {
            Read::Receipt(address, id) => {
                Found::Receipt(self.receipts.get(&(address, id)).cloned())
            }
            Read::ReceiptIds { of, from, limit } => {
                let own = self
                    .receipts
                    .range((of.clone(), from)..)
                    .map(|(key, _)| key);
                let own = own.take_while(|(address, _)| *address == of).take(limit);
                Found::ReceiptIds(own.map(|(_, id)| Arc::clone(id)).collect())
            }
            Read::Actor(address) => {
                let timers = self
                    .timers
                    .range(Lane::of_timer(address.clone(), "".into())..);
                let own = timers.take_while(|(lane, _)| lane.to == address);
                let names = own.map(|(lane, timer)| (lane.name.clone(), timer.id));
                Found::Actor(self.states.get(&address).cloned(), names.collect())
            }
        }
    }

    pub(super) fn keys(
        &self,
        kind: &Arc<str>,
        after: Option<Arc<str>>,
        limit: usize,
    ) -> Vec<Arc<str>> {
        let at = |key: Arc<str>| Address::new(kind.clone(), key);
        let start = after.map_or_else(|| Included(at("".into())), |key| Excluded(at(key)));
        let states = self.states.range((start, Unbounded));
        let own = states.take_while(|(address, _)| address.kind == *kind);
        own.take(limit)
            .map(|(address, _)| address.key.clone())
            .collect()
    }

    pub(super) fn dead_letters(&self, from: MessageId, limit: usize) -> Vec<Dead> {
        let dead = self.dead.range(from..).take(limit);
        dead.map(|(_, dead)| dead.clone()).collect()
    }

    pub(super) fn survey(&self, now: WallTime, crowded: u64) -> Survey {
        let mut kinds: BTreeMap<&Arc<str>, (u64, u64)> = BTreeMap::new();
        let mut actors: BTreeMap<&Address, u64> = BTreeMap::new();
        kinds.extend(self.states.keys().map(|address| (&address.kind, (0, 0))));
        let mut oldest = HashMap::new();
        let mut dead_letters = BTreeMap::new();
        for dead in self.dead.values() {
            *dead_letters
                .entry(dead.message.lane.to.kind.clone())
                .or_default() += 1;
        }
        for (lane, id) in self.tells.keys() {
            let lowest = oldest.entry(&lane.to.kind).or_insert(*id);
            *lowest = *id.min(lowest);
            kinds.entry(&lane.to.kind).or_default().0 += 1;
            *actors.entry(&lane.to).or_default() += 1;
        }
        for (kind, due, ..) in &self.due {
            kinds.entry(kind).or_default().1 += u64::from(*due <= now - LATE);
        }
        let kinds = kinds.into_iter().map(|(kind, (tells, late))| KindSurvey {
            kind: kind.clone(),
            tells,
            late_timers: late.min(MAX_LATE as u64),
            oldest: oldest.get(kind).copied(),
            oldest_error: oldest.get(kind).and_then(|id| {
                Some(
                    self.failures
                        .get(id)
                        .filter(|row| row.due > now - LATE && row.due != CLAIMED)?
                        .error
                        .clone(),
                )
            }),
        });
        actors.retain(|_, tells| *tells >= crowded);
        Survey {
            kinds: kinds.collect(),
            crowded: Vec::from_iter(actors.into_iter().map(|(to, tells)| (to.clone(), tells))),
            dead_letters,
            loss: None,
            log_bytes: None,
        }
    }
}

fn put<K: Ord + Clone, V: Clone>(
    table: &mut BTreeMap<K, V>,
    key: &K,
    row: Option<&V>,
) -> Option<V> {
    match row {
        Some(row) => table.insert(key.clone(), row.clone()),
        None => table.remove(key),
    }
}
