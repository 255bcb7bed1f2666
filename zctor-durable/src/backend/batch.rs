//! [`Batch`]: the writes of many transactions as one.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::intake::{Admission, Admitted};
use super::jobs::change::JobChange;
use super::records::{
    Address, Dead, Failure, KEYS_OF_A_ROW, Message, MessageKey, Receipt, StateRow, Write,
};
use super::roster::Change;
use super::table::layout::Table;
use super::table::writes::{MarkChange, TableBatch, ViewRows};
use crate::base::ids::{IdClock, MessageId};
use crate::base::time::WallTime;

/// A batch with more new lanes than this is a fan-out, whose tells would wait in memory for their turns.
const MAX_FIRST_TELLS: usize = 1_024;

/// Each row occurs once, with its last value, so a hot key costs one write. The rows are sorted,
/// which a B-tree writes fastest.
#[derive(Debug, Default)]
pub(crate) struct Batch {
    pub(crate) states: BTreeMap<Address, Option<StateRow>>,
    pub(crate) messages: BTreeMap<MessageKey, Option<Message>>,
    /// The tells that must be stored before this batch.
    pub(crate) handled: BTreeSet<MessageKey>,
    pub(crate) receipts: BTreeMap<(Address, Arc<str>), Receipt>,
    /// Applied after the `receipts`.
    pub(crate) deleted_receipts: BTreeSet<(Address, Arc<str>)>,
    pub(crate) failures: BTreeMap<MessageId, Option<Failure>>,
    pub(crate) dead: BTreeMap<MessageId, Option<Dead>>,
    /// By their IDs. They are applied before the messages and the dead letters.
    pub(crate) revived: BTreeMap<MessageId, Message>,
    /// In the order of their phases.
    pub(crate) jobs: Vec<Arc<JobChange>>,
    /// Their lanes have no new tells among the `messages`.
    pub(crate) admissions: Vec<Arc<Admission>>,
    /// Applied after all rows. No two concern the same row.
    pub(crate) changes: Vec<Change>,
    /// In the order of their names, so that two nodes lock them in the same order.
    pub(crate) tables: Vec<TableBatch>,
    /// The committer moves them to `tables`, or drops them, before a database gets the batch.
    pub(crate) fills: Vec<(Address, Arc<Table>, ViewRows)>,
    /// Applied in their order, after the `changes`.
    pub(crate) marks: Vec<(Arc<Table>, MarkChange)>,
    /// The present time, by which receipts expire.
    pub(crate) now: WallTime,
    /// The clock of this node's IDs. The commit stores it in the node's fence row, so that a later node begins with
    /// higher IDs.
    pub(crate) clock: IdClock,
}

impl Batch {
    pub(crate) fn new<'a>(writes: impl Iterator<Item = &'a Write>, now: WallTime) -> Batch {
        let mut batch = Batch {
            now,
            ..Batch::default()
        };
        for write in writes.cloned() {
            match write {
                Write::State(address, state) => _ = batch.states.insert(address, state),
                Write::Message(slot, message) => _ = batch.messages.insert(slot, message),
                Write::Handled(slot) => _ = batch.handled.insert(slot),
                Write::Receipt(address, id, receipt) => {
                    let row = (address, id);
                    batch.deleted_receipts.remove(&row);
                    batch.receipts.insert(row, receipt);
                }
                Write::DeleteReceipt(address, id) => {
                    batch.deleted_receipts.insert((address, id));
                }
                Write::Failure(id, failure) => _ = batch.failures.insert(id, failure),
                Write::Dead(id, dead) => _ = batch.dead.insert(id, dead),
                Write::Revive(message) => _ = batch.revived.insert(message.id, message),
                Write::Job(change) => batch.jobs.push(change),
                Write::Admit(admission) => batch.admissions.push(admission),
                Write::Change(change) => batch.changes.push(change),
                Write::Table(table, write) => batch.table(table).add(write),
                Write::Fill(address, view, rows) => batch.fills.push((address, view, rows)),
                Write::Marks(view, change) => batch.marks.push((view, change)),
            }
        }
        batch.jobs.sort_by_key(|change| change.phase());
        batch
    }

    pub(crate) fn table(&mut self, table: Arc<Table>) -> &mut TableBatch {
        let at = self
            .tables
            .binary_search_by(|known| known.table.name.cmp(&table.name));
        let at = at.unwrap_or_else(|at| {
            self.tables.insert(at, TableBatch::new(table));
            at
        });
        &mut self.tables[at]
    }

    pub(crate) fn rows(&self) -> usize {
        let admitted = self.admitted().count() + self.admitted_letters().count();
        let messages = self.messages.len() + self.dead.len() + self.revived.len() + admitted;
        let tables = self.tables.iter().map(TableBatch::rows).sum::<usize>();
        let receipts = self.receipts.len() + self.deleted_receipts.len();
        self.states.len() + tables + messages + self.failures.len() + receipts + self.jobs.len()
    }

    /// Returns roughly the size of its statement.
    pub(crate) fn bytes(&self) -> usize {
        let states = self.states.values().flatten().map(|row| row.json.len());
        let messages = self.new_messages().map(|message| message.body.len());
        let replies = self.receipts.values().map(|receipt| receipt.reply.len());
        let errors = self.failures.values().flatten().map(|row| row.error.len());
        let dead = self.dead.values().flatten().chain(self.admitted_letters());
        let dead = dead.map(|dead| dead.message.body.len() + dead.error.len());
        let values = states.chain(messages).chain(replies).chain(errors);
        let tables = self.tables.iter().map(TableBatch::bytes);
        let jobs = self.jobs.iter().map(|change| change.bytes());
        values.chain(dead).chain(tables).chain(jobs).sum::<usize>() + self.rows() * KEYS_OF_A_ROW
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.rows() == 0
            && self.admissions.is_empty()
            && self.changes.is_empty()
            && self.marks.is_empty()
    }

    /// Returns the tells and timers that it adds or changes, including those that the database may skip.
    pub(crate) fn new_messages(&self) -> impl Iterator<Item = &Message> {
        let messages = self.messages.values().flatten();
        messages
            .chain(self.revived.values())
            .chain(self.answers_of_jobs())
            .chain(self.admitted().map(|it| &it.message))
    }

    pub(crate) fn admitted(&self) -> impl Iterator<Item = &Admitted> {
        self.admissions.iter().flat_map(|it| &it.messages)
    }

    pub(super) fn admitted_letters(&self) -> impl Iterator<Item = &Dead> {
        self.admissions.iter().flat_map(|it| &it.dead)
    }

    fn answers_of_jobs(&self) -> impl Iterator<Item = &Message> {
        let changes = self.jobs.iter().filter(|change| change.may_apply());
        changes.filter_map(|change| change.answer())
    }

    /// Returns the keys whose states or timers it changes, which is all that a query can see.
    pub(crate) fn changed_keys(&self) -> impl Iterator<Item = &Address> {
        let timers = self.messages.keys().filter(|(lane, _)| lane.is_timer);
        self.states.keys().chain(timers.map(|(lane, _)| &lane.to))
    }

    /// Returns the first new tell of each lane, unless there are very many.
    pub(crate) fn first_tells(&self) -> Vec<&Message> {
        let mut firsts = Vec::<&Message>::new();
        // A job that this batch claims is offered to no node.
        let claimed = LazyCell::new(|| BTreeSet::from_iter(self.jobs.iter().map(|it| it.slot.1)));
        let is_new_tell = |message: &&Message| {
            !message.lane.is_timer
                && message.due == WallTime::IMMEDIATELY
                && !claimed.contains(&message.id)
        };
        for tell in self.messages.values().flatten().filter(is_new_tell) {
            if firsts.len() > MAX_FIRST_TELLS {
                return Vec::new();
            } else if firsts.last().is_none_or(|last| last.lane != tell.lane) {
                firsts.push(tell);
            }
        }
        firsts
    }

    /// Returns how many expired receipts the commit deletes at most, before it adds its own. It is
    /// more than it adds, so the table stops growing without a task that cleans it.
    pub(crate) fn receipts_to_purge(&self) -> usize {
        match self.receipts.len() + self.admitted().filter(|it| it.once.is_some()).count() {
            0 => 0,
            added => 2 * added + 16,
        }
    }
}
