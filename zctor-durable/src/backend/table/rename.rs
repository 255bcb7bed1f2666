//! [`Rename`]: two optional columns of appended rows that may be one field before and after it got a new name.
//!
//! A database cannot tell that from a removal and an addition, so it never fails a start.

use super::difference::Existing;
use super::layout::{Cells, Column, FIRST_FIELD, Table, is_plain, seq_of};
use super::remedy::Remedies;
use super::value::Value;

/// The positions of the two columns in a sample.
const FROM: usize = FIRST_FIELD;
const TO: usize = FROM + 1;

#[derive(Debug)]
pub(crate) struct Rename {
    /// The table has this column, and the program does not.
    pub(crate) from: Column,
    pub(crate) to: Column,
    /// True if this start adds the column `to`.
    pub(crate) is_new: bool,
    pub(crate) remedy: String,
}

/// Pairs each optional field with each older column of its type that the program lacks. The columns that a
/// rollback lacks are newer than its fields. A pair that is not new needs further evidence, because a mere
/// removal leaves the same columns.
pub(crate) fn candidates(table: &Table, existing: &Existing) -> Vec<Rename> {
    let mut renames = Vec::new();
    if table.view.is_some() {
        return renames;
    }
    let remedies = Remedies {
        table: &table.name,
        dialect: &existing.dialect,
    };
    for to in table.columns.iter().filter(|column| column.is_nullable) {
        for older in existing
            .columns
            .iter()
            .take_while(|found| found.name != to.name)
        {
            if older.of == to.of.name() && !table.has_column(&older.name) && is_plain(&older.name) {
                let from = Column {
                    name: older.name.clone(),
                    ..to.clone()
                };
                renames.push(Rename {
                    is_new: existing.columns.iter().all(|found| found.name != to.name),
                    remedy: remedies.copy(&from, to),
                    from,
                    to: to.clone(),
                });
            }
        }
    }
    renames
}

/// Returns the pairs whose newer column this start adds.
pub(crate) fn of_this_start(table: &Table, existing: &Existing) -> Vec<Rename> {
    let mut renames = candidates(table, existing);
    renames.retain(|rename| rename.is_new);
    renames
}

impl Rename {
    /// Returns the layout of a sample: `from`, `to`, and the other fields that could have the values of `from`.
    pub(crate) fn sampled(&self, table: &Table) -> Table {
        let (primary_key, fields) = table.columns.split_at(FIRST_FIELD);
        let others = fields
            .iter()
            .filter(|field| field.of == self.to.of && **field != self.to);
        let columns = primary_key
            .iter()
            .chain([&self.from, &self.to])
            .chain(others);
        Table {
            columns: columns.cloned().collect(),
            indexes: Vec::new(),
            ..table.clone()
        }
    }
}

/// Returns true if a row with neither value follows the last value of `from`, as it does after a removal.
pub(crate) fn has_gap(sample: &[Cells]) -> bool {
    let filled = sample.iter().filter(|row| row[FROM] != Value::Null);
    let last = filled.map(|row| seq_of(row)).max();
    let later = sample.iter().filter(|row| Some(seq_of(row)) > last);
    later
        .min_by_key(|row| seq_of(row))
        .is_some_and(|row| row[TO] == Value::Null)
}

/// Returns true if a sample has values in `from` that the program cannot see in any of its fields.
pub(crate) fn hides_values(sample: &[Cells]) -> bool {
    let filled = || sample.iter().filter(|row| row[FROM] != Value::Null);
    let is_copy = |at: usize| filled().all(|row| row[at] == row[FROM]);
    filled()
        .find(|row| row[TO] == Value::Null)
        .is_some_and(|row| !(TO..row.len()).any(is_copy))
}
