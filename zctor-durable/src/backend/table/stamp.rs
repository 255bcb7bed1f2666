//! [`Stamp`]: a second mark of a view's shard, whose signature has the version of the state and the key's type.
//!
//! The first mark cannot have them, because clients compare its whole signature, and do not know the state's
//! version. Both marks are a stored format.

use super::layout::{KEY, Table};

/// Precedes the view's name in `zctor_view_marks`. No table has a space in its name.
pub(crate) const STAMP_OF: &str = "stamp of ";

/// A mark of a [made-up](Table::made_up) view.
pub(crate) struct Stamp {
    pub(crate) shard: u8,
    pub(crate) signature: String,
    /// True if it is filled, and has the shard's present epoch.
    pub(crate) is_current: bool,
}

impl Table {
    /// Returns the made-up view whose marks are the stamps, if this process fills this table.
    pub(crate) fn stamp(&self) -> Option<Table> {
        let host = self.view.and(self.host.as_ref())?;
        let mut stamp = self.made_up(STAMP_OF, host.state_version);
        // A signature lists only the fields, so the key is repeated as one.
        stamp.columns.push(self.columns[KEY].clone());
        Some(stamp)
    }
}
