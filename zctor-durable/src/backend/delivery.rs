//! The two reads behind the delivery of stored messages.
//!
//! A [`Scan`] finds the lanes that have work, and returns no message. A [`LaneRead`] returns the first
//! messages of lanes that are named. A lane that a commit has just written needs no scan, so its cost
//! does not depend on what else is stored.

use std::sync::Arc;

use super::records::{Failure, Lane, Message};
use super::roster::Shards;
use crate::base::ids::MessageId;
use crate::base::time::WallTime;

/// A read leaves further lanes for the next one when its messages have this many bytes.
pub(crate) const READ_BYTES: usize = 4 << 20;

/// A read returns no further message of a lane that has this many bytes.
pub(crate) const LANE_BYTES: usize = 1 << 20;

#[derive(Clone, Debug)]
pub(crate) struct LaneRead {
    pub(crate) kind: Arc<str>,
    pub(crate) lanes: Vec<LaneRange>,
    /// A lane ends before its first message that is due later.
    pub(crate) now: WallTime,
    /// A lane ends before its first message that is larger.
    pub(crate) max_body: usize,
}

#[derive(Clone, Debug)]
pub(crate) struct LaneRange {
    pub(crate) lane: Lane,
    /// Tells up to this ID are known to be handled. Skipping them matters on PostgreSQL, where
    /// deleted rows stay in the index for as long as any snapshot can see them.
    pub(crate) after: MessageId,
    pub(crate) limit: usize,
}

/// A stored message, and the record of its earlier attempts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Waiting {
    pub(crate) message: Message,
    pub(crate) failure: Option<Failure>,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct LanePage {
    pub(crate) messages: Vec<Waiting>,
    pub(crate) rest: Rest,
}

/// The part of a lane that follows the messages of a page.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Rest {
    #[default]
    Empty,
    /// The read has stopped at a limit.
    Unread,
    /// The next message is not due. It is missing from [`ScanIndex::Retries`] if the store has no record
    /// of its last attempt.
    Later { due: WallTime, is_indexed: bool },
}

impl LaneRead {
    /// Returns a page for each lane. `read` passes the rows of a lane to its second argument, until
    /// that returns false.
    pub(crate) fn collect<E>(
        &self,
        mut read: impl FnMut(&LaneRange, &mut dyn FnMut(Waiting) -> bool) -> Result<(), E>,
    ) -> Result<Vec<LanePage>, E> {
        let mut total = 0;
        let read_lane = |range: &LaneRange| {
            let (mut page, mut bytes) = (LanePage::default(), 0);
            if total >= READ_BYTES {
                page.rest = Rest::Unread;
                return Ok(page);
            }
            read(range, &mut |row| {
                let (due, size) = (row.message.due, row.message.body.len());
                if due > self.now {
                    let is_indexed = row.failure.is_some_and(|failure| failure.due == due);
                    page.rest = Rest::Later { due, is_indexed };
                } else if page.messages.len() >= range.limit
                    || bytes >= LANE_BYTES
                    || size > self.max_body
                {
                    page.rest = Rest::Unread;
                } else {
                    bytes += size;
                    page.messages.push(row);
                }
                page.rest == Rest::Empty
            })?;
            total += bytes;
            Ok(page)
        };
        self.lanes.iter().map(read_lane).collect()
    }
}

/// A request for the next lanes with work, among the actors of one kind.
#[derive(Clone, Debug)]
pub(crate) struct Scan {
    pub(crate) kind: Arc<str>,
    /// Messages to the keys of other shards are passed over, as if they did not exist.
    pub(crate) shards: Shards,
    pub(crate) index: ScanIndex,
    pub(crate) from: Position,
    pub(crate) now: WallTime,
    /// An index by time is not read beyond this time.
    pub(crate) horizon: WallTime,
    /// The most rows to read.
    pub(crate) limit: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ScanIndex {
    /// All tells, by key and lane. It finds the lanes whose first tell is due.
    Tells,
    /// Timers by time, key and name.
    Timers,
    /// The records of failures, by the time of the next attempt and by ID.
    Retries,
}

/// The first row of a scan. Each index uses only its own columns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Position {
    pub(crate) due: WallTime,
    pub(crate) key: Arc<str>,
    pub(crate) name: Arc<str>,
    pub(crate) id: MessageId,
}

impl Position {
    pub(crate) fn start() -> Position {
        Position::at(WallTime::MIN)
    }

    /// Returns the position before all rows with this time.
    pub(crate) fn at(due: WallTime) -> Position {
        Position {
            due,
            key: "".into(),
            name: "".into(),
            id: MessageId::MIN,
        }
    }

    /// Returns the position behind all tells of a lane.
    pub(crate) fn behind(key: &str, name: &str) -> Position {
        Position {
            key: key.into(),
            name: format!("{name}\0").into(),
            ..Position::start()
        }
    }
}

/// A row of an index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) lane: Lane,
    pub(crate) id: MessageId,
    pub(crate) due: WallTime,
    pub(crate) condition: Condition,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Condition {
    Normal,
    /// A tell that is not due, and that [`ScanIndex::Retries`] has too.
    Indexed,
    /// The record of a failure whose message is gone, such as a timer that was cancelled.
    Orphaned,
    /// Its key or lane is not UTF-8 after an edit by hand, so it cannot be named in a read.
    Damaged,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct ScanPage {
    /// The rows that are due.
    pub(crate) entries: Vec<Entry>,
    /// Set if the scan has stopped at its limit.
    pub(crate) next: Option<Position>,
    /// The earliest time of a row that is not due. Tells that are `Indexed` do not count.
    pub(crate) next_due: Option<WallTime>,
}

impl ScanPage {
    /// Collects rows that are in the order of the scan's index.
    pub(crate) fn of<E>(
        scan: &Scan,
        rows: impl Iterator<Item = Result<Entry, E>>,
    ) -> Result<ScanPage, E> {
        match scan.index {
            ScanIndex::Tells => ScanPage::of_tells(scan, rows),
            ScanIndex::Timers | ScanIndex::Retries => ScanPage::by_time(scan, rows),
        }
    }

    fn by_time<E>(
        scan: &Scan,
        rows: impl Iterator<Item = Result<Entry, E>>,
    ) -> Result<ScanPage, E> {
        let mut page = ScanPage::default();
        for entry in rows {
            let entry = entry?;
            if entry.due > scan.now {
                page.next_due = Some(entry.due).filter(|due| *due <= scan.horizon);
                break;
            }
            if page.entries.len() >= scan.limit && entry.condition != Condition::Damaged {
                page.next = Some(Position {
                    due: entry.due,
                    key: entry.lane.to.key,
                    name: entry.lane.name,
                    id: entry.id,
                });
                break;
            }
            page.entries.push(entry);
        }
        Ok(page)
    }

    /// The next page begins with the next lane, so a long lane costs at most one page.
    fn of_tells<E>(
        scan: &Scan,
        rows: impl Iterator<Item = Result<Entry, E>>,
    ) -> Result<ScanPage, E> {
        let (mut page, mut last) = (ScanPage::default(), None);
        for (entry, count) in rows.zip(1..) {
            let entry = entry?;
            let Lane { to, name, .. } = &entry.lane;
            if count >= scan.limit && entry.condition != Condition::Damaged {
                page.next = Some(Position::behind(&to.key, name));
            }
            if last.as_ref() != Some(&entry.lane) {
                last = Some(entry.lane.clone());
                if entry.due <= scan.now {
                    page.entries.push(entry);
                } else if entry.condition != Condition::Indexed {
                    page.next_due = Some(page.next_due.unwrap_or(WallTime::MAX).min(entry.due));
                }
            }
            if page.next.is_some() {
                break;
            }
        }
        Ok(page)
    }
}
