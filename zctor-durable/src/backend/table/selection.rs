//! [`Selection`]: one page of a table, as ranges that each database reads from an index without a filter.

use std::ops::Bound::{self, Excluded, Unbounded};
use std::sync::Arc;

use super::layout::{KEY, SEQ, Table};
use super::value::Value;

#[derive(Clone, Debug)]
pub(crate) struct Selection {
    pub(crate) table: Arc<Table>,
    /// The columns of the index, or of the primary key. Null sorts before all values.
    pub(crate) order: Vec<usize>,
    pub(crate) is_descending: bool,
    /// The rows of each segment follow the rows of the one before.
    pub(crate) segments: Vec<Segment>,
    /// For all segments together.
    pub(crate) limit: usize,
}

/// The rows whose first columns are `equal`, where null equals null, and whose next column is in a range.
#[derive(Clone, Debug, Default)]
pub(crate) struct Segment {
    pub(crate) equal: Vec<Value>,
    /// No bound is null, and even a range without bounds has no null.
    pub(crate) range: Option<(Bound<Value>, Bound<Value>)>,
}

impl Selection {
    /// Returns the first rows of `segment`, in the order of an index or else of the primary key.
    pub(crate) fn new(
        table: Arc<Table>,
        index: Option<usize>,
        segment: Segment,
        is_descending: bool,
        limit: usize,
    ) -> Selection {
        let order = index.map_or_else(|| vec![KEY, SEQ], |at| table.indexes[at].clone());
        let segments = vec![segment];
        Selection {
            table,
            order,
            is_descending,
            segments,
            limit,
        }
    }

    /// Returns the part of its one segment that follows a position in that segment.
    ///
    /// SQL's `(a, b) > (1, 2)` would skip nulls, so this gives `a = 1 AND b > 2`, and then `a > 1`.
    pub(crate) fn segments_behind(&self, position: &[Value]) -> Vec<Segment> {
        let (whole, mut segments) = (&self.segments[0], Vec::new());
        for (depth, value) in position.iter().enumerate().skip(whole.equal.len()).rev() {
            let given = whole.range.clone().filter(|_| depth == whole.equal.len());
            let has_nulls = given.is_none() && self.table.columns[self.order[depth]].is_nullable;
            let (from, to) = given.unwrap_or((Unbounded, Unbounded));
            let range = Some(match (value, self.is_descending) {
                (Value::Null, true) => continue,
                (Value::Null, false) => (from, to),
                (value, true) => (from, Excluded(value.clone())),
                (value, false) => (Excluded(value.clone()), to),
            });
            let equal = position[..depth].to_vec();
            segments.push(Segment { equal, range });
            if self.is_descending && has_nulls {
                let equal = [&position[..depth], &[Value::Null]].concat();
                segments.push(Segment { equal, range: None });
            }
        }
        segments
    }

    /// Returns the values of a row in the columns of the order.
    pub(crate) fn position(&self, cells: &[Value]) -> Vec<Value> {
        self.order.iter().map(|at| cells[*at].clone()).collect()
    }
}
