//! [`Receipts`]: what an active key knows of its receipts, so that a new ID needs no read.
//!
//! Only a key's owner writes its receipts, so whatever it has read stays true while its state is loaded.
//! Most keys have few receipts. The load brings their IDs, and the key keeps a hash of each. An ID
//! whose hash is missing is new, and any other is looked up.
//!
//! A key with more receipts reads a further page of IDs with each lookup. One with too many keeps no
//! hashes, and asks with each lookup which IDs of its waiting calls are stored. `hashes.rs` has a further
//! limit for all keys together.

mod hashes;

use std::collections::{HashMap, HashSet, VecDeque};
use std::sync::Arc;

pub(super) use self::hashes::Used;
use self::hashes::{Hashes, hash};
use crate::backend::records::{Address, Receipt};
use crate::backend::{Found, Read};
use crate::base::error::StoreError;
use crate::base::time::{Millis, Uptime};

/// The IDs of the first page, and of any page. Pages double, so a key that is soon idle reads few.
const FIRST_PAGE: usize = 16;
const MAX_PAGE: usize = 1_024;

/// A key keeps hashes if it has at most `MAX_STORED` receipts, which is eight calls a second for a day. At
/// `MAX_HASHES`, which take 5 MiB, it reads its IDs again, because some may have expired. The unit tests
/// have lower limits, so that they cross them often.
const MAX_STORED: usize = if cfg!(test) { 20_000 } else { 700_000 };
const MAX_HASHES: usize = MAX_STORED + MAX_STORED * 3 / 10;

/// The milliseconds after which a key with too many receipts counts them again.
const RECOUNT: Millis = 60 * 60 * 1_000;

/// The most waiting calls of one lookup.
pub(super) const MAX_AHEAD: usize = 512;

/// A lookup for a repetition also reads the receipts of further ones: at most so many, and so many
/// bytes if their replies are as large as in the last lookup.
const MAX_REPLIES: usize = 64;
const REPLY_BYTES: usize = 1 << 20;

/// The result of a lookup for the ID of a waiting call.
enum Ahead {
    New,
    Stored,
    Found(Receipt),
}

enum KnownIds {
    /// The hashes include the stored IDs before `from`, and the next page has `limit` IDs.
    Partial {
        from: Arc<str>,
        limit: usize,
    },
    Complete,
    TooMany {
        since: Uptime,
    },
}

pub(super) struct Receipts {
    /// The receipts that a read may not find yet, each with the number of its transaction.
    open: VecDeque<(u64, Arc<str>, Receipt)>,
    coverage: KnownIds,
    hashes: Hashes,
    /// The ID of the last lookup and its receipt, until they are recalled.
    found: Option<(Arc<str>, Option<Receipt>)>,
    ahead: HashMap<Arc<str>, Ahead>,
    /// The largest reply of the last lookup that has found any.
    reply_bytes: usize,
}

/// The reads of one lookup.
pub(super) struct ReceiptLookup {
    id: Option<Arc<str>>,
    waiting: Vec<Arc<str>>,
}

impl KnownIds {
    fn none() -> KnownIds {
        let (from, limit) = ("".into(), FIRST_PAGE);
        KnownIds::Partial { from, limit }
    }
}

impl Receipts {
    pub(super) fn new(used: Used) -> Receipts {
        Receipts {
            open: VecDeque::new(),
            coverage: KnownIds::none(),
            hashes: Hashes::new(used),
            found: None,
            ahead: HashMap::new(),
            reply_bytes: REPLY_BYTES,
        }
    }

    /// Forgets the receipts of the transactions before `settled`, which a read finds.
    pub(super) fn settle(&mut self, settled: u64) {
        while self.open.front().is_some_and(|it| it.0 < settled) {
            self.open.pop_front();
        }
    }

    /// Notes a receipt that the transaction with this number will store.
    pub(super) fn add(&mut self, transaction: u64, id: &Arc<str>, receipt: Receipt, now: Uptime) {
        self.open.push_back((transaction, Arc::clone(id), receipt));
        self.found = None;
        if let Some(ahead) = self.ahead.get_mut(id) {
            *ahead = Ahead::Stored;
        }
        if self.hashes.len() >= MAX_HASHES {
            self.count_again();
        } else if !matches!(self.coverage, KnownIds::TooMany { .. }) && !self.hashes.extend([id]) {
            self.give_up(now);
        }
    }

    fn count_again(&mut self) {
        self.hashes.clear();
        // A page may miss the open receipts.
        self.hashes.extend(self.open.iter().map(|(_, id, _)| id));
        self.coverage = KnownIds::none();
    }

    fn give_up(&mut self, now: Uptime) {
        self.hashes.clear();
        self.coverage = KnownIds::TooMany { since: now };
    }

    /// Returns the receipt of an ID or its absence, or None if that needs a lookup.
    pub(super) fn recall(&mut self, id: &str) -> Option<Option<Receipt>> {
        if let Some((_, receipt)) = self.found.take().filter(|(other, _)| **other == *id) {
            return Some(receipt);
        }
        match self.ahead.get(id) {
            Some(Ahead::Found(receipt)) => return Some(Some(receipt.clone())),
            Some(Ahead::New) => return Some(None),
            _ if self.is_new(id) => return Some(None),
            _ => {}
        }
        let open = self.open.iter().rfind(|(_, other, _)| **other == *id);
        open.map(|(.., receipt)| Some(receipt.clone()))
    }

    fn is_new(&self, id: &str) -> bool {
        matches!(self.coverage, KnownIds::Complete) && self.hashes.lacks(id)
    }

    /// Adds to `reads` those for an ID that cannot be recalled, for the `waiting` calls, and for the next
    /// page. No receipt may be added until their results are taken.
    pub(super) fn begin_lookup(
        &mut self,
        (of, id): (&Address, Option<&Arc<str>>),
        mut waiting: Vec<Arc<str>>,
        now: Uptime,
        reads: &mut Vec<Read>,
    ) -> ReceiptLookup {
        let mut skipped = HashSet::from_iter(self.open.iter().map(|(_, id, _)| Arc::clone(id)));
        if matches!(self.coverage, KnownIds::TooMany { since } if now - since >= RECOUNT) {
            self.count_again();
        }
        waiting.retain(|id| !self.is_new(id) && HashSet::<_>::insert(&mut skipped, Arc::clone(id)));
        let receipt = |id: &Arc<str>| Read::Receipt(of.clone(), Arc::clone(id));
        let page = |from: &Arc<str>, limit| {
            let (of, from) = (of.clone(), Arc::clone(from));
            Read::ReceiptIds { of, from, limit }
        };
        reads.extend(id.map(receipt));
        if id.is_some_and(|id| self.ahead.contains_key(id)) {
            for ahead in self
                .ahead
                .values_mut()
                .filter(|it| matches!(it, Ahead::Found(_)))
            {
                *ahead = Ahead::Stored;
            }
            waiting.retain(|id| matches!(self.ahead.get(id), Some(Ahead::Stored)));
            waiting.truncate(MAX_REPLIES.min(REPLY_BYTES / (self.reply_bytes + 1)));
            reads.extend(waiting.iter().map(receipt));
        } else {
            // The first look is without the replies, which can be large.
            self.ahead = HashMap::new();
            reads.extend(waiting.iter().map(|id| page(id, 1)));
        }
        if let KnownIds::Partial { from, limit } = &self.coverage {
            reads.push(page(from, *limit));
        }
        let id = id.cloned();
        ReceiptLookup { id, waiting }
    }

    /// Takes the results of a lookup.
    ///
    /// # Errors
    /// The failure of the read for its own ID. A later lookup repeats any other read that has failed.
    pub(super) fn end_lookup(
        &mut self,
        ReceiptLookup { id, waiting }: ReceiptLookup,
        mut results: impl Iterator<Item = Result<Found, StoreError>>,
        now: Uptime,
    ) -> Result<(), StoreError> {
        if let Some(id) = id
            && let Some(Found::Receipt(receipt)) = results.next().transpose()?
        {
            self.reply_bytes = receipt
                .as_ref()
                .map_or(self.reply_bytes, |it| it.reply.len());
            self.found = Some((id, receipt));
        }
        for (id, result) in waiting.into_iter().zip(results.by_ref()) {
            let ahead = match result {
                Ok(Found::ReceiptIds(page)) if page.first() == Some(&id) => Ahead::Stored,
                Ok(Found::ReceiptIds(_) | Found::Receipt(None)) => Ahead::New,
                Ok(Found::Receipt(Some(receipt))) => {
                    self.reply_bytes = self.reply_bytes.max(receipt.reply.len());
                    Ahead::Found(receipt)
                }
                _ => continue,
            };
            self.ahead.insert(id, ahead);
        }
        if let Some(Ok(Found::ReceiptIds(page))) = results.next() {
            self.add_page(&page, now);
        }
        Ok(())
    }

    fn add_page(&mut self, page: &[Arc<str>], now: Uptime) {
        let KnownIds::Partial { limit, .. } = self.coverage else {
            return;
        };
        if !self.hashes.extend(page) || self.hashes.len() > MAX_STORED {
            return self.give_up(now);
        }
        self.coverage = match page.last() {
            Some(last) if page.len() == limit => KnownIds::Partial {
                // Automatic IDs begin with `~` and get no hash. The next page skips them by beginning at `\x7f`,
                // the character after `~`.
                from: if hash(last).is_some() {
                    Arc::clone(last)
                } else {
                    "\x7f".into()
                },
                limit: MAX_PAGE.min(2 * limit),
            },
            _ => KnownIds::Complete,
        };
    }
}

#[cfg(test)]
mod tests;
