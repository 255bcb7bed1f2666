//! [`Cursors`]: where a commit's searches in two indexes begin.
//!
//! The entries of deleted rows stay in an index until a vacuum, and for as long as any snapshot can see
//! them. A search that always began at the start would pass over all of them.

use crate::backend::batch::Batch;
use crate::backend::recent::Recent;
use crate::backend::rows::Lane;

/// The milliseconds after which a purge begins with the oldest receipt again.
const PURGE_ROUND: u64 = 10_000;

/// Small commits share a purge, until it may delete so many receipts, or for so many milliseconds.
const PURGE_SIZE: usize = 256;
const PURGE_PAUSE: u64 = 200;

#[derive(Default)]
pub(super) struct Cursors {
    pub(super) purge: Purge,
    /// For each lane into which this node has recently told, the first tell that was waiting then.
    pub(super) firsts: Recent<Lane, i64, 16_384>,
}

/// The deletion of expired receipts.
#[derive(Clone, Copy, Default)]
pub(super) struct Purge {
    /// The expiry time at which it begins.
    pub(super) from: i64,
    /// The most receipts that this commit deletes.
    pub(super) limit: usize,
    /// The limits of the commits that have left the purge to a later one.
    deferred: usize,
    last: Option<i64>,
    /// The time of the last purge from the start, which finds the receipts that were skipped.
    round_began: Option<i64>,
}

impl Purge {
    /// Returns the purge of the next commit.
    pub(super) fn next(mut self, batch: &Batch) -> Purge {
        let is_within =
            |time: Option<i64>, limit| time.is_some_and(|it| it.abs_diff(batch.now) < limit);
        let expiries = batch.receipts.values().map(|receipt| receipt.expires);
        self.from = expiries.fold(self.from, i64::min);
        (self.limit, self.deferred) = (0, self.deferred + batch.receipts_to_purge());
        if batch.receipts.is_empty()
            || self.deferred < PURGE_SIZE && is_within(self.last, PURGE_PAUSE)
        {
            return self;
        }
        (self.limit, self.deferred, self.last) = (self.deferred, 0, Some(batch.now));
        if !is_within(self.round_began, PURGE_ROUND) {
            (self.from, self.round_began) = (i64::MIN, Some(batch.now));
        }
        self
    }
}
