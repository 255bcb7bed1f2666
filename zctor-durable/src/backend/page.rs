//! [`Page`]: a bounded part of a long read, for the check and the chores.

use std::sync::Arc;

use super::records::StateRow;

/// A page ends with the row that takes it to this size.
pub(crate) const PAGE_BYTES: usize = 1 << 20;

pub(crate) struct Page<T> {
    pub(crate) rows: Vec<T>,
    is_full: bool,
}

impl<T> Page<T> {
    /// Takes rows until the page has `limit` of them, or [`PAGE_BYTES`].
    pub(super) fn collect<E>(
        source: impl Iterator<Item = Result<T, E>>,
        limit: usize,
        size: fn(&T) -> usize,
    ) -> Result<Page<T>, E> {
        let mut rows = Vec::new();
        let mut bytes = 0;
        for row in source {
            let row = row?;
            bytes += size(&row);
            rows.push(row);
            if rows.len() >= limit || bytes >= PAGE_BYTES {
                return Ok(Page {
                    rows,
                    is_full: true,
                });
            }
        }
        Ok(Page {
            rows,
            is_full: false,
        })
    }

    /// Returns the row behind which the next page begins, or None for the last page. A reader cannot wait for
    /// an empty page, because others keep appending.
    pub(crate) fn continues_after(&self) -> Option<&T> {
        self.rows.last().filter(|_| self.is_full)
    }
}

impl Page<PagedState> {
    /// Returns the `from` of the next page.
    pub(crate) fn next_key(&self) -> Option<String> {
        // No key has a NUL, so this is the lowest key that can follow.
        self.continues_after()
            .map(|last| format!("{}\x01", last.key))
    }
}

pub(crate) struct PagedState {
    pub(crate) key: Arc<str>,
    /// An error if the row has a version or a text that no commit writes.
    pub(crate) state: Result<StateRow, String>,
    /// For `Pages::view_rows`, which detects a later write by it.
    pub(crate) stamp: i64,
    pub(crate) bytes: usize,
}

impl PagedState {
    pub(super) fn new(key: Arc<str>, version: i64, json: &[u8], stamp: i64) -> PagedState {
        PagedState {
            key,
            state: state_row(version, json),
            stamp,
            bytes: json.len(),
        }
    }
}

fn state_row(version: i64, json: &[u8]) -> Result<StateRow, String> {
    Ok(StateRow {
        version: u32::try_from(version)
            .map_err(|_| format!("its version {version} is out of range"))?,
        json: str::from_utf8(json)
            .map_err(|error| error.to_string())?
            .into(),
    })
}
