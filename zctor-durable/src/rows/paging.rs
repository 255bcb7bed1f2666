//! Reads a table in pages. A *cursor* has the position of a page's last row in its index, so each page costs
//! the same, and rows that come and go shift no other.
//!
//! A cursor comes back from a browser, so it is checked, and can never widen its read.

use std::ops::Bound::{self, Included, Unbounded};
use std::ops::RangeBounds;
use std::sync::Arc;

use crate::backend::records::Write;
use crate::backend::table::layout::{Cells, KEY, seq_of};
use crate::backend::table::selection::Selection;
use crate::backend::table::value::{Type, Value};
use crate::backend::table::writes::TableWrite;
use crate::base::error::StoreError;
use crate::engine::shared::Engine;

/// Even the longest entry of an index has a shorter cursor.
const MAX_CURSOR: usize = 64 << 10;

/// The rows that one commit deletes.
const DELETED_TOGETHER: usize = 500;

/// Returns a page of `all`, which has one segment, and the cursor of the next page if there is one.
pub(crate) async fn page(
    engine: &Engine,
    all: &Selection,
    cursor: Option<&str>,
) -> Result<(Vec<Cells>, Option<String>), StoreError> {
    let (mut page, fixed) = (all.clone(), all.segments[0].equal.len());
    if let Some(cursor) = cursor {
        let position = decode(all, cursor).ok_or_else(|| {
            StoreError::invalid_input(format_args!(
                "the cursor is invalid for this read of the table `{}`; pass the `next` of a page",
                all.table.name
            ))
        })?;
        let (has_begun, has_more) = locate(engine, all, &position[fixed]).await?;
        if !has_more {
            return Ok((Vec::new(), None));
        } else if has_begun {
            page.segments = all.segments_behind(&position);
        }
    }
    page.limit += 1;
    let mut rows = engine.backend.select(page).await?;
    let next =
        (rows.len() > all.limit).then(|| encode(&all.position(&rows[all.limit - 1])[fixed..]));
    rows.truncate(all.limit);
    Ok((rows, next))
}

/// Returns true if the range may have rows up to this value, and true if it may have rows from it on. A cursor
/// can be outside of a range that has moved, such as the last hour.
async fn locate(
    engine: &Engine,
    all: &Selection,
    value: &Value,
) -> Result<(bool, bool), StoreError> {
    let Some((from, to)) = all.segments[0].range.clone() else {
        return Ok((true, true));
    };
    let below = may_have_rows(engine, all, value, (from, Included(value.clone()))).await?;
    let above = may_have_rows(engine, all, value, (Included(value.clone()), to)).await?;
    Ok(if all.is_descending {
        (above, below)
    } else {
        (below, above)
    })
}

async fn may_have_rows(
    engine: &Engine,
    all: &Selection,
    end: &Value,
    range: (Bound<Value>, Bound<Value>),
) -> Result<bool, StoreError> {
    let column = &all.table.columns[all.order[all.segments[0].equal.len()]];
    if column.of != Type::Text || range.0 == Unbounded || range.1 == Unbounded {
        return Ok(range.contains(end));
    }
    // Only the database knows its collation.
    let mut probe = all.clone();
    (probe.segments[0].range, probe.limit) = (Some(range), 1);
    Ok(!engine.backend.select(probe).await?.is_empty())
}

fn encode(position: &[Value]) -> String {
    hex::encode(serde_json::to_vec(position).expect("values are plain data"))
}

fn decode(all: &Selection, cursor: &str) -> Option<Vec<Value>> {
    let json = hex::decode(Some(cursor).filter(|cursor| cursor.len() <= MAX_CURSOR)?).ok()?;
    let (rest, segment): (Vec<Value>, _) = (serde_json::from_slice(&json).ok()?, &all.segments[0]);
    let columns = &all.order[segment.equal.len()..];
    let fits = |(value, at): (&Value, &usize)| match value {
        Value::Null => all.table.columns[*at].is_nullable,
        value => all.table.read_type(*at).holds(value),
    };
    let is_valid = rest.len() == columns.len()
        && rest.iter().zip(columns).all(fits)
        && (segment.range.is_none() || rest[0] != Value::Null);
    is_valid.then(|| [segment.equal.clone(), rest].concat())
}

/// Deletes the rows of `all` in many small commits, and returns their number.
pub(crate) async fn delete(
    engine: &Engine,
    mut all: Selection,
    mut cursor: Option<String>,
) -> Result<u64, StoreError> {
    let mut count = 0;
    all.limit = DELETED_TOGETHER;
    loop {
        // With a cursor, PostgreSQL does not pass the deleted rows again.
        let (rows, next) = page(engine, &all, cursor.as_deref()).await?;
        let delete = |cells: &Cells| {
            Write::Table(
                Arc::clone(&all.table),
                TableWrite::Delete(cells[KEY].clone(), seq_of(cells)),
            )
        };
        engine
            .commit(None, rows.iter().map(delete).collect())
            .await?;
        count += rows.len() as u64;
        match next {
            Some(next) => cursor = Some(next),
            None => return Ok(count),
        }
    }
}
