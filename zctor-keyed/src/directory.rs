//! The table from keys to their actors, in shards so that threads seldom wait for one another.

use std::hash::{BuildHasher, Hash, RandomState};
use std::sync::{PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use hashbrown::HashTable;

const SHARDS: usize = 64;

pub(crate) struct Directory<T> {
    /// Keys often come from requests, so their hashes must not be predictable.
    hasher: RandomState,
    shards: Box<[Shard<T>]>,
}

/// The entries have their hashes, so that a table grows without reading any key.
#[repr(align(128))]
struct Shard<T>(RwLock<HashTable<(u64, T)>>);

// A panic in the `Eq` of a key leaves the table as it was.
impl<T> Shard<T> {
    fn read(&self) -> RwLockReadGuard<'_, HashTable<(u64, T)>> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, HashTable<(u64, T)>> {
        self.0.write().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<T> Directory<T> {
    pub(crate) fn new() -> Directory<T> {
        Directory {
            hasher: RandomState::new(),
            shards: (0..SHARDS).map(|_| Shard(RwLock::default())).collect(),
        }
    }

    #[inline]
    pub(crate) fn hash(&self, key: &impl Hash) -> u64 {
        self.hasher.hash_one(key)
    }

    /// A table uses the lowest and the highest bits of a hash, so the shard comes from others.
    #[inline]
    fn shard(&self, hash: u64) -> &Shard<T> {
        &self.shards[(hash >> 40) as usize % SHARDS]
    }

    /// Calls `look` with the entry for which `is` returns true. The entry cannot be removed
    /// meanwhile.
    #[inline]
    pub(crate) fn find<R>(
        &self,
        hash: u64,
        is: impl Fn(&T) -> bool,
        look: impl FnOnce(&T) -> R,
    ) -> Option<R> {
        let table = self.shard(hash).read();
        let (_, entry) = table.find(hash, |(other, entry)| *other == hash && is(entry))?;
        Some(look(entry))
    }

    /// Adds `new`, unless there is an entry for which `is` returns true. Then `new` is given back,
    /// with the result of `look`.
    pub(crate) fn insert<R>(
        &self,
        hash: u64,
        new: T,
        is: impl Fn(&T, &T) -> bool,
        look: impl FnOnce(&T) -> R,
    ) -> Option<(T, R)> {
        let mut table = self.shard(hash).write();
        if let Some((_, old)) = table.find(hash, |(other, old)| *other == hash && is(old, &new)) {
            return Some((new, look(old)));
        }
        table.insert_unique(hash, (hash, new), |(hash, _)| *hash);
        None
    }

    /// Removes the entry for which `is` returns true, if `may_go` agrees under the lock.
    pub(crate) fn remove(
        &self,
        hash: u64,
        is: impl Fn(&T) -> bool,
        may_go: impl FnOnce() -> bool,
    ) -> Option<T> {
        let mut table = self.shard(hash).write();
        if !may_go() {
            return None;
        }
        let entry = table.find_entry(hash, |(other, entry)| *other == hash && is(entry));
        let ((_, removed), _) = entry.ok()?.remove();
        let len = table.len();
        if table.capacity() > 8 * len.max(8) {
            table.shrink_to(2 * len, |(hash, _)| *hash);
        }
        Some(removed)
    }

    /// Returns the entries of each shard in turn, in no order.
    pub(crate) fn entries(&self) -> impl Iterator<Item = T>
    where
        T: Clone,
    {
        self.shards.iter().flat_map(|shard| {
            let table = shard.read();
            Vec::from_iter(table.iter().map(|(_, entry)| entry.clone()))
        })
    }
}
