//! [`Hashes`]: a set of hashed IDs, whose memory counts against a budget that all keys of an enum share.

use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use crate::actor::queued::hash_of;

/// The capacity of all sets together, which takes about 48 MiB. Many keys that stay active would else
/// keep a hash for each request of a whole day.
pub(super) const BUDGET: usize = 8 << 20;

/// A set of this capacity is small beside its actor, so the budget does not apply to it.
const SMALL: usize = 64;

/// The capacity that the sets of one enum have in use.
pub(crate) type Used = Arc<AtomicUsize>;

pub(super) struct Hashes {
    set: HashSet<u32>,
    used: Used,
}

/// Returns None for an automatic ID, and for a user's that looks like one. The receipts of automatic
/// IDs are short-lived and hardly ever looked up, so they would only fill the set.
pub(super) fn hash(id: &str) -> Option<u32> {
    (!id.starts_with('~')).then(|| hash_of(id) as u32)
}

impl Hashes {
    pub(super) fn new(used: Used) -> Hashes {
        let set = HashSet::new();
        Hashes { set, used }
    }

    pub(super) fn len(&self) -> usize {
        self.set.len()
    }

    /// Returns true if the ID has certainly not been added.
    pub(super) fn lacks(&self, id: &str) -> bool {
        hash(id).is_some_and(|hash| !self.set.contains(&hash))
    }

    /// Returns false if the set has grown beyond the budget, and should be cleared.
    pub(super) fn extend<'a>(&mut self, ids: impl IntoIterator<Item = &'a Arc<str>>) -> bool {
        let before = self.set.capacity();
        self.set.extend(ids.into_iter().filter_map(|id| hash(id)));
        let (capacity, added) = (self.set.capacity(), self.set.capacity() - before);
        added == 0 || self.used.fetch_add(added, Relaxed) + added <= BUDGET || capacity <= SMALL
    }

    /// Frees the memory too.
    pub(super) fn clear(&mut self) {
        self.used
            .fetch_sub(std::mem::take(&mut self.set).capacity(), Relaxed);
    }
}

impl Drop for Hashes {
    fn drop(&mut self) {
        self.clear();
    }
}
