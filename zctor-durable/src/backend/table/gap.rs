//! [`Gap`]: a third mark of a view's shard, which says why the table lacks rows.
//!
//! Unlike the other marks, it ignores epochs and versions, so it outlasts restarts, moves and later fillings.

use super::layout::Table;

/// Precedes the view's name in `zctor_view_marks`.
pub(crate) const GAPS_OF: &str = "gaps of ";

/// The numbers are the versions in the marks' signatures, so they are a stored format.
#[derive(Clone, Copy)]
pub(crate) enum Gap {
    /// A shard without such a mark has no gap either.
    Closed = 0,
    /// The column `key` was too narrow for a key with rows.
    LargeKeys = 1,
    /// The table is new, and no filling has passed over the shard's states yet.
    Unfilled = 2,
}

impl Gap {
    /// Returns the made-up view whose `Begin` gives shards of `view` this gap.
    pub(crate) fn of(self, view: &Table) -> Table {
        view.made_up(GAPS_OF, self as u32)
    }
}
