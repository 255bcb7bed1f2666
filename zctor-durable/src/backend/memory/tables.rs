//! The users' tables of the database in memory, and the marks of their views.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::Bound::{Excluded, Included, Unbounded};

use super::nodes::Nodes;
use crate::backend::roster::Shards;
use crate::backend::table::difference::{Existing, ExistingColumn, plan};
use crate::backend::table::gap::Gap;
use crate::backend::table::layout::{Cells, Column, KEY, KeyColumn, SEQ, Table};
use crate::backend::table::remedy::{Dialect, widen_key};
use crate::backend::table::rename::{self, Rename};
use crate::backend::table::selection::{Segment, Selection};
use crate::backend::table::stamp::Stamp;
use crate::backend::table::value::{Type, Value};
use crate::backend::table::writes::{MarkChange, TableBatch};
use crate::base::error::StoreError;
use crate::base::ids::{Epoch, NodeId};

/// Sorts after each value that a column holds.
const LAST: Value = Value::Time(i64::MAX);

#[derive(Clone, Default)]
pub(crate) struct UserTables(HashMap<String, Stored>);

#[derive(Clone)]
struct Stored {
    owner: (String, bool),
    /// The columns of all programs that have used it.
    columns: Vec<Column>,
    /// By key and `seq`.
    rows: BTreeMap<Vec<Value>, Vec<Value>>,
    /// By the positions of their columns. The primary key is one of them.
    indexes: BTreeMap<Vec<usize>, BTreeSet<Vec<Value>>>,
    marks: HashMap<u8, ViewMark>,
    /// The marks of the made-up views, by their names.
    stamps: HashMap<String, HashMap<u8, ViewMark>>,
}

#[derive(Clone, PartialEq)]
struct ViewMark {
    epoch: Epoch,
    signature: String,
    is_filled: bool,
}

fn pick<T: Clone>(values: &[T], positions: &[usize]) -> Vec<T> {
    positions.iter().map(|at| values[*at].clone()).collect()
}

impl UserTables {
    pub(super) fn prepare(
        &mut self,
        table: &Table,
        may_have_states: bool,
    ) -> Result<Vec<Rename>, StoreError> {
        let stored = self.0.entry(table.name.clone()).or_insert_with(|| Stored {
            owner: (table.kind.clone(), table.view.is_some()),
            columns: table.columns.clone(),
            rows: BTreeMap::new(),
            indexes: [(vec![KEY, SEQ], BTreeSet::new())].into(),
            marks: HashMap::new(),
            stamps: HashMap::from_iter(
                (table.view.is_some() && may_have_states).then(|| unfilled(table)),
            ),
        });
        let existing = stored.existing();
        let additions = plan(table, &existing).map_err(StoreError::configuration)?;
        for column in pick(&table.columns, &additions.columns) {
            stored.columns.push(column);
            stored
                .rows
                .values_mut()
                .for_each(|row| row.push(Value::Null));
            stored.marks.clear();
        }
        let positions = stored.positions(table).expect("it has all columns now");
        for index in pick(&table.indexes, &additions.indexes) {
            let index = pick(&positions, &index);
            let entries = stored.rows.values().map(|row| pick(row, &index)).collect();
            stored.indexes.insert(index, entries);
        }
        Ok(rename::of_this_start(table, &existing))
    }

    pub(super) fn key_column(&self, name: &str) -> KeyColumn {
        match self.0.get(name).map(|stored| stored.columns[KEY].of) {
            None => KeyColumn::Missing,
            Some(Type::Numeric) => KeyColumn::Wide,
            Some(_) => KeyColumn::Narrow(widen_key(name, &Dialect::Memory)),
        }
    }

    /// Returns the stored position of each of a table's columns.
    pub(super) fn check(&self, table: &Table) -> Result<Vec<usize>, StoreError> {
        let positions = self
            .0
            .get(&table.name)
            .and_then(|stored| stored.positions(table));
        positions.ok_or_else(|| missing(table))
    }

    pub(super) fn write(&mut self, batch: &TableBatch) {
        let positions = self.check(&batch.table).expect("the commit has checked it");
        let stored = self.0.get_mut(&batch.table.name).expect("it has columns");
        let id = |key: &Value, seq| vec![key.clone(), Value::Integer(seq)];
        for (key, first, last) in batch.deleted_ranges() {
            let deleted = stored.rows.range(id(key, first)..=id(key, last));
            for id in Vec::from_iter(deleted.map(|(id, _)| id.clone())) {
                stored.remove(&id);
            }
        }
        for ((key, seq), cells) in &batch.put {
            let before = stored.remove(&id(key, *seq));
            assert!(
                before.is_none() || batch.table.view.is_some(),
                "a bug in zctor-durable: a `seq` is used twice"
            );
            let mut row = before.unwrap_or_else(|| vec![Value::Null; stored.columns.len()]);
            for (at, value) in positions.iter().zip(cells.iter()) {
                row[*at] = value.clone();
            }
            for (index, entries) in &mut stored.indexes {
                entries.insert(pick(&row, index));
            }
            stored.rows.insert(id(key, *seq), row);
        }
    }

    pub(super) fn select(&self, selection: &Selection) -> Result<Vec<Cells>, StoreError> {
        let positions = self.check(&selection.table)?;
        let stored = &self.0[&selection.table.name];
        let index = stored.indexes.get(&pick(&positions, &selection.order));
        let (index, mut rows) = (index.ok_or_else(|| missing(&selection.table))?, Vec::new());
        for (from, to) in selection
            .segments
            .iter()
            .map(bounds)
            .filter(|(from, to)| from < to)
        {
            let mut entries = index.range(from..to);
            let next = || {
                if selection.is_descending {
                    entries.next_back()
                } else {
                    entries.next()
                }
            };
            for entry in std::iter::from_fn(next).take(selection.limit - rows.len()) {
                rows.push(pick(&stored.rows[&entry[entry.len() - 2..]], &positions).into());
            }
        }
        Ok(rows)
    }

    pub(super) fn change_marks(
        &mut self,
        nodes: &Nodes,
        node: NodeId,
        view: &Table,
        change: &MarkChange,
    ) {
        let Some(stored) = self.0.get_mut(real_name(view)) else {
            return;
        };
        let marks = if view.name == real_name(view) {
            &mut stored.marks
        } else {
            stored.stamps.entry(view.name.clone()).or_default()
        };
        let signature = view.signature();
        let mark = |epoch, is_filled| ViewMark {
            epoch,
            signature: signature.clone(),
            is_filled,
        };
        for (shard, row) in nodes
            .shards_of(&view.kind)
            .filter(|(_, row)| row.node == node)
        {
            let is = |epoch, is_filled| marks.get(&shard) == Some(&mark(epoch, is_filled));
            let is_filled = match change {
                MarkChange::Begin(shards) if shards.contains(&shard) => false,
                MarkChange::Finish(shards) if shards.contains(&shard) && is(row.epoch, false) => {
                    true
                }
                MarkChange::Carry if is(row.epoch.previous(), true) => true,
                _ => continue,
            };
            marks.insert(shard, mark(row.epoch, is_filled));
        }
    }

    pub(super) fn filled_shards(&self, nodes: &Nodes, view: &Table) -> Shards {
        let (stored, signature) = (self.0.get(&view.name), view.signature());
        let filled = nodes.shards_of(&view.kind).filter(|(shard, row)| {
            let mark = stored.and_then(|stored| stored.marks.get(shard));
            mark.is_some_and(|mark| {
                mark.is_filled && mark.epoch == row.epoch && mark.signature == signature
            })
        });
        filled.map(|(shard, _)| shard).collect()
    }

    pub(super) fn stamps(&self, nodes: &Nodes, view: &Table) -> Vec<Stamp> {
        let stored = self.0.get(real_name(view));
        let stamps = nodes.shards_of(&view.kind).filter_map(|(shard, row)| {
            let mark = stored?.stamps.get(&view.name)?.get(&shard)?;
            Some(Stamp {
                shard,
                signature: mark.signature.clone(),
                is_current: mark.is_filled && mark.epoch == row.epoch,
            })
        });
        stamps.collect()
    }

    /// Returns true if all shards are filled by one version of a view, like `zctor_views` in SQL.
    pub(super) fn is_complete(&self, nodes: &Nodes, name: &str) -> bool {
        self.0.get(name).is_some_and(|Stored { owner, marks, .. }| {
            nodes.shards_of(&owner.0).all(|(shard, row)| {
                let is_current = |mark: &ViewMark| mark.is_filled && mark.epoch == row.epoch;
                marks
                    .get(&shard)
                    .is_some_and(|mark| is_current(mark) && mark.signature == marks[&0].signature)
            })
        })
    }

    pub(super) fn names_of(&self, kind: &str) -> Vec<String> {
        let own = self.0.iter().filter(|(_, stored)| stored.owner.0 == kind);
        let mut names = Vec::from_iter(own.map(|(name, _)| name.clone()));
        names.sort();
        names
    }

    pub(super) fn erase_marks(&mut self, kind: &str) -> usize {
        let own = self.0.values_mut().filter(|stored| stored.owner.0 == kind);
        own.map(|stored| {
            let stamps = stored.stamps.drain().flat_map(|(_, marks)| marks);
            stored.marks.drain().chain(stamps).count()
        })
        .sum()
    }

    pub(crate) fn rows(&self, name: &str) -> impl Iterator<Item = &Vec<Value>> {
        self.0
            .get(name)
            .into_iter()
            .flat_map(|stored| stored.rows.values())
    }
}

impl Stored {
    fn positions(&self, table: &Table) -> Option<Vec<usize>> {
        let position =
            |column: &Column| self.columns.iter().position(|own| own.name == column.name);
        table.columns.iter().map(position).collect()
    }

    fn existing(&self) -> Existing {
        let names = Vec::from_iter(self.columns.iter().map(|column| column.name.clone()));
        Existing {
            dialect: Dialect::Memory,
            owner: Some(self.owner.clone()),
            columns: self.columns.iter().map(ExistingColumn::from).collect(),
            primary_key: pick(&names, &[KEY, SEQ]),
            indexes: self
                .indexes
                .keys()
                .map(|index| pick(&names, index))
                .collect(),
            obstacles: Vec::new(),
        }
    }

    fn remove(&mut self, id: &[Value]) -> Option<Vec<Value>> {
        let row = self.rows.remove(id)?;
        for (index, entries) in &mut self.indexes {
            entries.remove(&pick(&row, index));
        }
        Some(row)
    }
}

/// Returns the name and the marks of the gaps of a new view.
fn unfilled(view: &Table) -> (String, HashMap<u8, ViewMark>) {
    let gaps = Gap::Unfilled.of(view);
    let mark = ViewMark {
        epoch: Epoch(0),
        signature: gaps.signature(),
        is_filled: false,
    };
    let marks = Shards::ALL.iter().map(|shard| (shard, mark.clone()));
    (gaps.name, marks.collect())
}

/// Removes the prefix of a made-up view.
fn real_name(view: &Table) -> &str {
    view.name.rsplit(' ').next().unwrap_or_default()
}

fn missing(Table { name, kind, .. }: &Table) -> StoreError {
    StoreError::configuration(format_args!(
        "the table `{name}` is missing, or lacks a column or an index; the start of `{kind}` creates them"
    ))
}

/// Returns the first entry of an index that a segment can have, and the first behind it.
fn bounds(Segment { equal, range }: &Segment) -> (Vec<Value>, Vec<Value>) {
    let before = |value: &Value| [equal, std::slice::from_ref(value)].concat();
    let behind = |value: &Value| [before(value), vec![LAST]].concat();
    let from = match range {
        None => equal.clone(),
        Some((Unbounded, _)) => behind(&Value::Null),
        Some((Included(value), _)) => before(value),
        Some((Excluded(value), _)) => behind(value),
    };
    let to = match range {
        None | Some((_, Unbounded)) => before(&LAST),
        Some((_, Included(value))) => behind(value),
        Some((_, Excluded(value))) => before(value),
    };
    (from, to)
}
