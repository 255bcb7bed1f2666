//! [`Receipts`]: what an active key knows of its receipts, so that a new ID needs no read.
//!
//! Only a key's owner writes its receipts, so whatever it has read stays true while its state is loaded.
//! Most keys have few receipts. The load brings their IDs, and the key keeps a hash of each. An ID
//! whose hash is missing is new, and any other is looked up.
//!
//! A key with more receipts reads a further page of IDs with each lookup. One with too many keeps no
//! hashes, and looks up the IDs of all its waiting calls together.

use std::collections::{HashMap, HashSet, VecDeque};
use std::sync::Arc;

use super::queued::hash_of;
use crate::backend::rows::{Address, Receipt};
use crate::backend::{Found, Read};
use crate::error::StoreError;

/// The IDs of the first page, and of any page. Pages double, so a key that is soon idle reads few.
const FIRST_PAGE: usize = 16;
const MAX_PAGE: usize = 1_024;

/// A key keeps hashes if it has at most `MAX_STORED` receipts. At `MAX_HASHES`, which take 160 KiB, it
/// reads its IDs again, because some may have expired.
const MAX_STORED: usize = 20_000;
const MAX_HASHES: usize = 28_000;

/// The milliseconds after which a key with too many receipts counts them again.
const RECOUNT: i64 = 60 * 60 * 1_000;

/// The most waiting calls of one lookup.
pub(super) const MAX_AHEAD: usize = 512;

enum Coverage {
    /// The hashes include the stored IDs up to `after`, and the next page has `limit` IDs.
    Partial {
        after: Arc<str>,
        limit: usize,
    },
    Complete,
    TooMany {
        since: i64,
    },
}

pub(super) struct Receipts {
    /// The receipts that a read may not find yet, each with the number of its transaction.
    open: VecDeque<(u64, Arc<str>, Receipt)>,
    coverage: Coverage,
    hashes: HashSet<u32>,
    /// The results of the last lookup.
    ahead: HashMap<Arc<str>, Option<Receipt>>,
}

/// The reads of one lookup.
pub(super) struct Lookup {
    ids: Vec<Arc<str>>,
    has_page: bool,
}

impl Coverage {
    fn none() -> Coverage {
        let (after, limit) = ("".into(), FIRST_PAGE);
        Coverage::Partial { after, limit }
    }
}

/// Returns None for an automatic ID, and for a user's that looks like one. The receipts of automatic
/// IDs are short-lived and hardly ever looked up, so they would only fill the set.
fn hash(id: &str) -> Option<u32> {
    (!id.starts_with('~')).then(|| hash_of(id) as u32)
}

impl Receipts {
    pub(super) fn new() -> Receipts {
        Receipts {
            open: VecDeque::new(),
            coverage: Coverage::none(),
            hashes: HashSet::new(),
            ahead: HashMap::new(),
        }
    }

    /// Forgets the receipts of the transactions before `settled`, which a read finds.
    pub(super) fn settle(&mut self, settled: u64) {
        while self.open.pop_front_if(|it| it.0 < settled).is_some() {}
    }

    /// Notes a receipt that the transaction with this number will store.
    pub(super) fn add(&mut self, transaction: u64, id: &Arc<str>, receipt: Receipt) {
        self.open.push_back((transaction, Arc::clone(id), receipt));
        self.ahead.remove(id);
        if self.hashes.len() >= MAX_HASHES {
            // A page may miss the open receipts.
            self.hashes = self.open.iter().filter_map(|(_, id, _)| hash(id)).collect();
            self.coverage = Coverage::none();
        } else if !matches!(self.coverage, Coverage::TooMany { .. }) {
            self.hashes.extend(hash(id));
        }
    }

    /// Returns the receipt of an ID or its absence, or None if that needs a lookup.
    pub(super) fn recall(&mut self, id: &str) -> Option<Option<Receipt>> {
        let looked_up = self.ahead.remove(id);
        if self.ahead.is_empty() {
            self.ahead.shrink_to_fit();
        }
        if looked_up.is_some() || self.is_new(id) {
            return Some(looked_up.flatten());
        }
        let open = self.open.iter().rfind(|(_, other, _)| **other == *id);
        open.map(|(.., receipt)| Some(receipt.clone()))
    }

    fn is_new(&self, id: &str) -> bool {
        matches!(self.coverage, Coverage::Complete)
            && hash(id).is_some_and(|hash| !self.hashes.contains(&hash))
    }

    /// Adds the reads for these IDs to `reads`. No receipt may be added until their results are taken.
    pub(super) fn begin_lookup(
        &mut self,
        of: &Address,
        mut ids: Vec<Arc<str>>,
        now: i64,
        reads: &mut Vec<Read>,
    ) -> Lookup {
        let open = HashSet::<&str>::from_iter(self.open.iter().map(|(_, id, _)| &**id));
        ids.retain(|id| !self.is_new(id) && !open.contains(&**id));
        if matches!(self.coverage, Coverage::TooMany { since } if now - since >= RECOUNT) {
            self.hashes = open.into_iter().filter_map(hash).collect();
            self.coverage = Coverage::none();
        }
        reads.extend((ids.iter()).map(|id| Read::Receipt(of.clone(), Arc::clone(id))));
        let has_page = matches!(self.coverage, Coverage::Partial { .. });
        if let Coverage::Partial { after, limit } = &self.coverage {
            let (of, after, limit) = (of.clone(), Arc::clone(after), *limit);
            reads.push(Read::ReceiptIds { of, after, limit });
        }
        Lookup { ids, has_page }
    }

    /// Takes the results of a lookup.
    ///
    /// # Errors
    /// The failure of the first ID's read. Any other that has failed is looked up again.
    pub(super) fn end_lookup(
        &mut self,
        Lookup { ids, has_page }: Lookup,
        mut results: impl Iterator<Item = Result<Found, StoreError>>,
        now: i64,
    ) -> Result<(), StoreError> {
        self.ahead.clear();
        for (id, result) in ids.into_iter().zip(results.by_ref()) {
            match result {
                Ok(Found::Receipt(receipt)) => drop(self.ahead.insert(id, receipt)),
                Err(error) if self.ahead.is_empty() => return Err(error),
                _ => {}
            }
        }
        if has_page && let Some(Ok(Found::ReceiptIds(page))) = results.next() {
            self.add_page(&page, now);
        }
        Ok(())
    }

    fn add_page(&mut self, page: &[Arc<str>], now: i64) {
        let Coverage::Partial { limit, .. } = self.coverage else {
            return;
        };
        self.hashes.extend(page.iter().filter_map(|id| hash(id)));
        self.coverage = match page.last() {
            _ if self.hashes.len() > MAX_STORED => {
                self.hashes = HashSet::new();
                Coverage::TooMany { since: now }
            }
            Some(last) if page.len() == limit => Coverage::Partial {
                after: Arc::clone(last),
                limit: MAX_PAGE.min(2 * limit),
            },
            _ => Coverage::Complete,
        };
    }
}

#[cfg(test)]
mod tests;
