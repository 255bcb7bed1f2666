//! [`Cursors`]: where a commit's searches in two indexes begin.
//!
//! The entries of deleted rows stay in an index until a vacuum, and for as long as any snapshot can see
//! them. A search that always began at the start would pass over all of them.

use crate::backend::batch::Batch;
use crate::backend::recent::Recent;
use crate::backend::records::Lane;
use crate::ids::MessageId;
use crate::time::{Millis, WallTime};

/// The milliseconds after which a purge begins with the oldest receipt again.
const PURGE_ROUND: Millis = 10_000;

#[derive(Default)]
pub(super) struct Cursors {
    pub(super) purge: Purge,
    /// For each lane into which this node has recently told, the first tell that was waiting then.
    pub(super) firsts: Recent<Lane, MessageId, 16_384>,
}

/// The deletion of expired receipts.
#[derive(Clone, Copy, Default)]
pub(super) struct Purge {
    /// The expiry time at which it begins.
    pub(super) from: WallTime,
    /// The time of the last purge from the start, which finds the receipts that were skipped.
    round_began: Option<WallTime>,
}

impl Purge {
    /// Returns the purge of the next commit.
    pub(super) fn next(self, batch: &Batch) -> Purge {
        let is_recent =
            |began: WallTime| batch.now.saturating_since(began).saturating_abs() < PURGE_ROUND;
        if !self.round_began.is_some_and(is_recent) {
            return Purge {
                from: WallTime::MIN,
                round_began: Some(batch.now),
            };
        }
        let expiries = batch.receipts.values().map(|receipt| receipt.expires);
        let from = expiries.fold(self.from, WallTime::min);
        Purge { from, ..self }
    }
}
