//! [`RowId`]: names the rows for whose locks a commit can wait. Only PostgreSQL locks single rows.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use super::batch::Batch;
use super::intake::Admitted;
use super::records::{Address, MessageKey, Write};
use super::table::layout::Table;
use super::table::value::Value;
use super::table::writes::TableWrite;
use crate::base::ids::MessageId;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum RowId {
    State(Address),
    Message(MessageKey),
    Receipt(Address, Arc<str>),
    Failure(MessageId),
    Dead(MessageId),
    /// In a user's table: one appended row, or without a `seq` all rows that a view has for the key.
    User {
        table: String,
        of: Address,
        key: Value,
        seq: Option<i64>,
    },
}

impl RowId {
    fn user(table: &Table, key: &Value, seq: i64) -> RowId {
        RowId::User {
            table: table.name.clone(),
            of: Address::new(&*table.kind, table.stored_key(key)),
            key: key.clone(),
            seq: table.view.is_none().then_some(seq),
        }
    }

    fn with_record(slot: &MessageKey) -> [RowId; 2] {
        [RowId::Message(slot.clone()), RowId::Failure(slot.1)]
    }

    fn of_admitted(new: &Admitted) -> Option<RowId> {
        let once = new.once.as_ref()?;
        Some(RowId::Receipt(once.of.clone(), Arc::clone(&once.id)))
    }

    /// Returns the rows that a write changes, if they exist.
    pub(crate) fn of_write(write: &Write) -> Vec<RowId> {
        match write {
            Write::State(of, _) => vec![RowId::State(of.clone())],
            Write::Message(slot, _) | Write::Handled(slot) => vec![RowId::Message(slot.clone())],
            Write::Receipt(of, id, _) | Write::DeleteReceipt(of, id) => {
                vec![RowId::Receipt(of.clone(), Arc::clone(id))]
            }
            // A commit locks a tell before the record of its attempts.
            Write::Failure(id, Some(row)) => RowId::with_record(&(row.lane.clone(), *id)).into(),
            Write::Failure(id, None) => vec![RowId::Failure(*id)],
            Write::Dead(id, _) => vec![RowId::Dead(*id)],
            Write::Revive(letter) => {
                vec![RowId::Dead(letter.id), RowId::Message(letter.message_key())]
            }
            Write::Admit(admission) => admission
                .messages
                .iter()
                .filter_map(RowId::of_admitted)
                .collect(),
            Write::Job(change) => RowId::with_record(&change.slot).into(),
            Write::Table(table, TableWrite::Delete(key, seq)) => {
                vec![RowId::user(table, key, *seq)]
            }
            Write::Table(table, TableWrite::View(rows)) | Write::Fill(_, table, rows) => {
                vec![RowId::user(table, &rows.key, 0)]
            }
            Write::Table(_, TableWrite::Append(_)) | Write::Change(_) | Write::Marks(..) => {
                Vec::new()
            }
        }
    }

    /// Like [`of_write`](Self::of_write), for all writes of a batch.
    pub(crate) fn of_batch(batch: &Batch) -> BTreeSet<RowId> {
        let mut all = BTreeSet::from_iter(batch.states.keys().cloned().map(RowId::State));
        let slots = batch.messages.keys().chain(&batch.handled).cloned();
        let revived = batch.revived.values().map(|letter| letter.message_key());
        all.extend(slots.chain(revived).map(RowId::Message));
        let receipts = batch.receipts.keys().chain(&batch.deleted_receipts);
        all.extend(receipts.cloned().map(|(of, id)| RowId::Receipt(of, id)));
        all.extend(batch.admitted().filter_map(RowId::of_admitted));
        for (id, row) in &batch.failures {
            all.extend(RowId::of_write(&Write::Failure(*id, row.clone())));
        }
        let letters = batch.dead.keys().chain(batch.revived.keys());
        all.extend(letters.copied().map(RowId::Dead));
        all.extend(
            batch
                .jobs
                .iter()
                .flat_map(|job| RowId::with_record(&job.slot)),
        );
        for rows in &batch.tables {
            let table = &rows.table;
            all.extend(
                rows.deleted_ranges()
                    .map(|(key, seq, _)| RowId::user(table, key, seq)),
            );
            if table.view.is_some() {
                all.extend(
                    rows.put
                        .keys()
                        .map(|(key, seq)| RowId::user(table, key, *seq)),
                );
            }
        }
        all
    }

    pub(crate) fn table(&self) -> &str {
        match self {
            RowId::State(_) => "zctor_states",
            RowId::Message(_) => "zctor_messages",
            RowId::Receipt(..) => "zctor_receipts",
            RowId::Failure(_) => "zctor_failures",
            RowId::Dead(_) => "zctor_dead_letters",
            RowId::User { table, .. } => table,
        }
    }
}

impl fmt::Display for RowId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            RowId::State(of) | RowId::Receipt(of, _) | RowId::User { of, .. } => {
                write!(f, "a row of {of}")
            }
            RowId::Message((lane, _)) => write!(f, "a row of {}", lane.to),
            RowId::Failure(id) | RowId::Dead(id) => write!(f, "the row with the ID {}", id.0),
        }?;
        write!(f, " in the table `{}`", self.table())
    }
}
