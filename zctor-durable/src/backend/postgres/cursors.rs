//! [`Cursors`]: where a commit's searches in two indexes begin.
//!
//! The entries of deleted rows stay in an index until a vacuum, and for as long as any snapshot can see
//! them. A search that always began at the start would pass over all of them.

use crate::backend::batch::Batch;
use crate::backend::recent::Recent;
use crate::backend::records::Lane;
use crate::base::ids::MessageId;
use crate::base::time::{Millis, WallTime};

/// The milliseconds after which a purge begins with the oldest receipt again.
const PURGE_ROUND: Millis = 10_000;

/// While no expired receipt is left over, small commits share a purge for so long, or up to so many rows.
const PURGE_PAUSE: Millis = 100;
const PURGE_ROWS: usize = 512;

#[derive(Default)]
pub(super) struct Cursors {
    pub(super) purge: Purges,
    /// For each lane into which this node has recently told, the first tell that was waiting then.
    pub(super) firsts: Recent<Lane, MessageId, 16_384>,
}

/// One commit's deletion of expired receipts.
#[derive(Clone, Copy)]
pub(super) struct Purge {
    /// The expiry time at which it begins. After the commit, the time at which it has ended.
    pub(super) from: WallTime,
    /// The most rows, or zero if this commit skips the purge.
    pub(super) limit: usize,
    round_began: Option<WallTime>,
}

#[derive(Default)]
pub(super) struct Purges {
    from: WallTime,
    /// The time of the last purge from the start, which finds the receipts that were skipped.
    round_began: Option<WallTime>,
    /// The sum of the limits of the commits since the last purge.
    owed: usize,
}

impl Purges {
    /// Returns the purge of the next commit.
    pub(super) fn next(&mut self, batch: &Batch) -> Purge {
        let age = |time| batch.now.saturating_since(time).saturating_abs();
        if self
            .round_began
            .is_none_or(|began| age(began) >= PURGE_ROUND)
        {
            (self.from, self.round_began) = (WallTime::MIN, Some(batch.now));
        }
        let expiries = batch.receipts.values().map(|receipt| receipt.expires);
        self.from = expiries.fold(self.from, WallTime::min);
        self.owed += batch.receipts_to_purge();
        let is_due = self.owed >= PURGE_ROWS || age(self.from) >= PURGE_PAUSE;
        // A lock on the receipts must not delay a commit that has none, such as a heartbeat.
        let limit = if is_due && batch.receipts_to_purge() > 0 {
            std::mem::take(&mut self.owed)
        } else {
            0
        };
        Purge {
            from: self.from,
            limit,
            round_began: self.round_began,
        }
    }

    /// Notes where the purge of a commit has ended.
    pub(super) fn note(&mut self, purge: Purge) {
        // A later commit in flight may have begun a new round.
        if purge.limit > 0 && purge.round_began == self.round_began {
            self.from = purge.from;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::backend::records::{Address, Receipt, Write};

    #[test]
    fn small_commits_share_a_purge_with_the_sum_of_their_limits() {
        let receipt = Receipt {
            digest: 0,
            reply: [].into(),
            expires: WallTime::MAX,
        };
        let writes = [Write::Receipt(Address::new("K", "a"), "id".into(), receipt)];
        let mut purges = Purges::default();
        let mut limit_at = |now| {
            let from = WallTime(now);
            let purge = purges.next(&Batch::new(writes.iter(), from));
            purges.note(Purge { from, ..purge });
            purge.limit
        };
        assert_eq!([0, 1, 99, 100].map(&mut limit_at), [18, 0, 0, 3 * 18]);
        assert_eq!([100; 29].map(limit_at)[27..], [0, 29 * 18]);
    }
}
