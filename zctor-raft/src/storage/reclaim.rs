//! The rules by which the space of purged entries returns to the file system. No I/O.
//!
//! A checkpoint deletes only a few purged entries, an idle replica makes no checkpoint, and redb
//! shortens its file only if the end is free. So the writer looks at the database some time after
//! each purge, and takes the steps that [`Space::next_step`] names.

use std::time::Duration;

/// The time from a purge to the first look, and between the looks at a log that is in use.
pub(super) const LOOK_AFTER: Duration = Duration::from_secs(10);
/// The time between two steps, in which the disk is free for appends.
pub(super) const PAUSE: Duration = Duration::from_millis(100);
/// The size of a file that needs no compaction, in multiples of its entries and beyond them.
const FACTOR: u64 = 4;
const SLACK: u64 = 1 << 20;

/// The use of the database file.
#[derive(Clone, Copy)]
pub(super) struct Space {
    pub(super) file_bytes: u64,
    pub(super) entry_bytes: u64,
    /// True if the database or the journal still has purged entries.
    pub(super) has_purged: bool,
}

#[derive(Debug, PartialEq)]
pub(super) enum Step {
    /// Make a checkpoint, which deletes purged entries.
    Delete,
    Compact,
    /// Look again later.
    Wait,
    Done,
}

impl Space {
    /// `growth` is the size of the entries that are expected before the next purge. Their space is
    /// kept, because commits wait during a compaction.
    pub(super) fn next_step(self, growth: u64) -> Step {
        let fits =
            |bytes: u64| self.file_bytes <= bytes.saturating_mul(FACTOR).saturating_add(SLACK);
        if self.has_purged {
            Step::Delete
        } else if fits(self.entry_bytes) {
            Step::Done
        } else if fits(self.entry_bytes.saturating_add(growth)) {
            Step::Wait
        } else {
            Step::Compact
        }
    }
}
