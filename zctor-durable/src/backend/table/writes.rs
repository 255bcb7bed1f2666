//! The writes to users' tables, and the marks that say for which shards a view is complete.
//!
//! A node without a view writes states without rows. Each claim raises the *epoch* of its shard, and in a
//! store with one process the epoch is the ID of that process's fence. So a shard's rows agree with its states
//! if its mark is filled and has the shard's present epoch.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::layout::{Cells, KEY, Table, seq_of};
use super::value::Value;

#[derive(Clone, Debug)]
pub(crate) enum TableWrite {
    Append(Cells),
    /// Deletes the appended row with this key and `seq`, if it exists.
    Delete(Value, i64),
    View(ViewRows),
}

/// All rows that a view has for one key. Their `seq` counts from 0.
#[derive(Clone, Debug)]
pub(crate) struct ViewRows {
    pub(crate) key: Value,
    pub(crate) rows: Vec<Cells>,
    /// True if the table may have more.
    pub(crate) may_shrink: bool,
}

impl TableWrite {
    pub(crate) fn bytes(&self) -> usize {
        match self {
            TableWrite::Append(cells) => bytes(cells),
            TableWrite::Delete(key, _) => key.bytes(),
            TableWrite::View(view) => view.rows.iter().map(bytes).sum(),
        }
    }
}

pub(crate) fn bytes(cells: &Cells) -> usize {
    cells.iter().map(Value::bytes).sum()
}

/// The writes of one batch to one table. No row is both put and deleted.
#[derive(Debug)]
pub(crate) struct TableBatch {
    pub(crate) table: Arc<Table>,
    /// By key and `seq`. An appended row is new. A view's row may exist, and is then written only if it differs.
    pub(crate) put: BTreeMap<(Value, i64), Cells>,
    /// The appended rows to delete.
    deleted: BTreeSet<(Value, i64)>,
    /// For a view: the rows of each key are deleted from this `seq` on.
    lengths: BTreeMap<Value, i64>,
}

impl TableBatch {
    pub(crate) fn new(table: Arc<Table>) -> TableBatch {
        TableBatch {
            table,
            put: BTreeMap::new(),
            deleted: BTreeSet::new(),
            lengths: BTreeMap::new(),
        }
    }

    pub(crate) fn add(&mut self, write: TableWrite) {
        match write {
            TableWrite::Append(cells) => self.put(cells),
            TableWrite::Delete(key, seq) => _ = self.deleted.insert((key, seq)),
            TableWrite::View(ViewRows {
                key,
                rows,
                may_shrink,
            }) => {
                if may_shrink {
                    let length = rows.len() as i64;
                    let surplus = (key.clone(), length)..=(key.clone(), i64::MAX);
                    self.put.extract_if(surplus, |_, _| true).for_each(drop);
                    self.lengths.insert(key, length);
                }
                rows.into_iter().for_each(|cells| self.put(cells));
            }
        }
    }

    fn put(&mut self, cells: Cells) {
        let seq = seq_of(&cells);
        if let Some(length) = self.lengths.get_mut(&cells[KEY]) {
            *length = (*length).max(seq + 1);
        }
        self.put.insert((cells[KEY].clone(), seq), cells);
    }

    /// Returns the key, and the first and the last `seq`, of the rows to delete.
    pub(crate) fn deleted_ranges(&self) -> impl Iterator<Item = (&Value, i64, i64)> {
        let single = self.deleted.iter().map(|(key, seq)| (key, *seq, *seq));
        single.chain(
            self.lengths
                .iter()
                .map(|(key, length)| (key, *length, i64::MAX)),
        )
    }

    /// Returns true if it decides each row that a view has for this key.
    pub(crate) fn has_all_rows(&self, key: &Value) -> bool {
        let put = self.put.range((key.clone(), 0)..=(key.clone(), i64::MAX));
        self.lengths.get(key) == Some(&(put.count() as i64))
    }

    pub(crate) fn rows(&self) -> usize {
        self.put.len() + self.deleted.len() + self.lengths.len()
    }

    pub(crate) fn bytes(&self) -> usize {
        self.put.values().map(bytes).sum()
    }
}

/// Explains a statement that has failed because of its table.
pub(crate) fn altered(Table { name, kind, .. }: &Table, cause: &str) -> String {
    format!(
        "the table `{name}` is missing, changed or not accessible ({cause}); undo that, or restart a node of `{kind}`, \
         which creates a missing table and names any other difference. A new table lacks the appended rows of \
         the former one"
    )
}

/// A change of the marks of one view, for the shards that the committing node has after the batch's claims
/// and releases. It does not touch the view's table, so no lock on that table delays it.
#[derive(Clone, Debug)]
pub(crate) enum MarkChange {
    /// Sets the marks of these shards: not filled, with their present epochs and the view's signature.
    Begin(Vec<u8>),
    /// Makes the marks of these shards filled, if they still are as `Begin` has set them. A node that creates the
    /// table or adds a column deletes its marks, and thereby voids a filling that is under way.
    Finish(Vec<u8>),
    /// Gives the present epoch to each filled mark that has the view's signature and the epoch before.
    Carry,
}
