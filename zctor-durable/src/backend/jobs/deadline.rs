//! [`DeadlineSearch`]: one read of the *index of deadlines*. Its cost does not depend on the backlog.
//!
//! SQLite and PostgreSQL take a job's deadline from the bytes of its body, so the index needs no further write.
//! A body with a header begins with `0b ff`. The header is MessagePack, in which
//! the deadline is `cf` and eight big-endian bytes. It is followed by `answers: nil`, or `a7 616e7377657273 c0`,
//! which no earlier string can contain, because `c0` is not UTF-8. A deadline that does not begin with two zeros is
//! thousands of years away, and has no entry.

use std::sync::Arc;

use crate::backend::records::MessageKey;
use crate::base::ids::MessageId;
use crate::base::time::WallTime;

#[derive(Clone, Debug)]
pub(crate) struct DeadlineSearch {
    pub(crate) kind: Arc<str>,
    /// All results have a later deadline, or this deadline and a higher ID. The time is not negative.
    pub(crate) after: (WallTime, MessageId),
    /// The first result with a later deadline is the last.
    pub(crate) due_by: WallTime,
    /// At least 1.
    pub(crate) limit: usize,
}

/// Jobs by their deadlines and IDs.
pub(crate) type Deadlines = Vec<(WallTime, MessageKey)>;

impl DeadlineSearch {
    /// Returns true if no further result may follow these.
    pub(in crate::backend) fn is_complete(&self, found: &Deadlines) -> bool {
        found.len() >= self.limit || found.last().is_some_and(|(at, _)| *at > self.due_by)
    }
}

/// Decodes a value of the index. Only a damaged body gives another length.
pub(in crate::backend) fn decode(bytes: &[u8]) -> Option<WallTime> {
    Some(WallTime(i64::from_be_bytes(bytes.try_into().ok()?)))
}
