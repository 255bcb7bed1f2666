//! [`Sweep`]: a pass over all tells of a kind, a page at a time.
//!
//! A healthy store sweeps at the start, when shards move, and every five minutes while other nodes
//! store tells. It also sweeps for the tells of a node that has no link to it, and so cannot announce
//! them.

use std::sync::Arc;

use crate::backend::delivery::{Position, ScanPage};
use crate::base::time::{Millis, WallTime};

/// A sweep may take so many milliseconds and be repeated immediately. For the time beyond that, it
/// pauses four times as long.
const FREE_TIME: Millis = 20;

pub(super) struct Sweep {
    /// The next page of the sweep that is under way.
    next: Option<Position>,
    /// The key at which its last page has ended.
    passed: Option<Arc<str>>,
    /// The time of the next sweep.
    due: Option<WallTime>,
    /// The milliseconds that its scans have taken.
    spent: Millis,
}

impl Default for Sweep {
    fn default() -> Sweep {
        Sweep {
            next: None,
            passed: None,
            due: Some(WallTime::MIN),
            spent: 0,
        }
    }
}

impl Sweep {
    /// Plans a sweep that begins at this time, or immediately after the present one.
    pub(super) fn plan(&mut self, at: WallTime) {
        self.due = Some(self.due.unwrap_or(at).min(at));
    }

    pub(super) fn wake_at(&self) -> Option<WallTime> {
        self.next.as_ref().map(|_| WallTime::MIN).or(self.due)
    }

    pub(super) fn begin(&mut self) -> Position {
        self.next.take().unwrap_or_else(|| {
            (self.due, self.spent) = (None, 0);
            Position::start()
        })
    }

    /// Takes the result of a scan, or None if it has failed. Returns the pause before the next one.
    pub(super) fn end(&mut self, page: Option<&ScanPage>, took: Millis) -> Millis {
        self.spent += took;
        match page {
            // From the start, so that a damaged page blocks only the keys behind it.
            None => self.plan(WallTime::MIN),
            Some(page) => {
                page.next_due.into_iter().for_each(|due| self.plan(due));
                self.next.clone_from(&page.next);
            }
        }
        self.passed = self.next.as_ref().map(|next| Arc::clone(&next.key));
        match self.next {
            Some(_) => 0,
            None => (4 * (self.spent - FREE_TIME)).clamp(0, 10_000),
        }
    }
}
