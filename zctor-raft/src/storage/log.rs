//! The log as its readers see it: ahead of the disk, with the recent entries in memory. No I/O.

use std::collections::BTreeMap;
use std::ops::Range;

use super::records::{Change, EntryRecord, LogIdRecord, State, after};

/// The memory of a cached entry beside its content: its share of the map, and two allocations.
const CACHE_OVERHEAD: u64 = 192;

fn memory(entry: &EntryRecord) -> u64 {
    entry.size() + CACHE_OVERHEAD
}

pub(super) struct Log {
    /// The state with all changes. Its `commit` is the last one that has begun.
    pub(super) state: State,
    /// The size of the entries found at the start and appended since.
    pub(super) appended: u64,
    /// The value of `appended` that the last durable commit covers, and the one that has begun.
    synced: u64,
    begun: u64,
    /// The number of the last durable commit.
    pub(super) durable_commit: u64,
    /// The number of truncations and purges, each of which outdates a read from the disk.
    pub(super) cuts: u64,
    /// The entries from `cached_from` on, each with its commit. redb has the earlier ones.
    cache: BTreeMap<u64, (u64, EntryRecord)>,
    cached_from: u64,
    cached_bytes: u64,
    changes: Vec<Change>,
}

impl Log {
    pub(super) fn new(state: State, appended: u64) -> Self {
        Self {
            cached_from: after(state.last),
            durable_commit: state.commit,
            state,
            appended,
            synced: appended,
            begun: appended,
            cuts: 0,
            cache: BTreeMap::new(),
            cached_bytes: 0,
            changes: Vec::new(),
        }
    }

    pub(super) fn append(&mut self, mut entry: EntryRecord) {
        entry.shrink_to_fit();
        if entry.id.index < after(self.state.last) {
            self.remove_from(entry.id.index);
        }
        self.state.last = Some(entry.id);
        self.appended += entry.size();
        self.cached_bytes += memory(&entry);
        self.cache
            .insert(entry.id.index, (self.state.commit + 1, entry.clone()));
        self.changes.push(Change::Append(entry));
    }

    pub(super) fn truncate_after(&mut self, last: Option<LogIdRecord>) {
        if after(last) < after(self.state.last) {
            self.remove_from(after(last));
            self.state.last = std::cmp::max_by_key(last, self.state.purged, |id| after(*id));
        }
    }

    fn remove_from(&mut self, index: u64) {
        for (_, entry) in self.cache.split_off(&index).into_values() {
            self.cached_bytes -= memory(&entry);
        }
        self.cached_from = self.cached_from.min(index);
        self.changes.push(Change::RemoveFrom(index));
        self.cuts += 1;
    }

    pub(super) fn purge(&mut self, last: LogIdRecord) {
        self.state.purged = self.state.purged.max(Some(last));
        if after(self.state.last) <= after(self.state.purged) {
            self.state.last = self.state.purged;
        }
        self.cuts += 1;
    }

    /// Takes the changes that have gathered, for one commit.
    pub(super) fn begin_commit(&mut self) -> (Vec<Change>, State) {
        self.state.commit += 1;
        self.begun = self.appended;
        (std::mem::take(&mut self.changes), self.state.clone())
    }

    pub(super) fn unsynced_bytes(&self) -> u64 {
        self.appended - self.synced
    }

    /// Called once the commit that has begun is durable.
    pub(super) fn end_commit(&mut self) {
        self.synced = self.begun;
        self.durable_commit = self.state.commit;
    }

    /// Drops entries from the cache, once redb has all commits that have begun.
    pub(super) fn evict(&mut self, keep_bytes: u64) {
        while let Some(oldest) = self.cache.first_entry()
            && oldest.get().0 <= self.state.commit
            && (self.cached_bytes > keep_bytes || *oldest.key() < after(self.state.purged))
        {
            let (_, entry) = oldest.remove();
            self.cached_bytes -= memory(&entry);
            self.cached_from = after(Some(entry.id));
        }
    }

    /// Splits a read into the indexes that only the disk has, and the entries behind them.
    pub(super) fn read(&self, range: Range<u64>, limit: u64) -> (Range<u64>, Vec<EntryRecord>) {
        let start = range.start.max(after(self.state.purged));
        let end = range.end.max(start);
        let cached = self
            .cache
            .range(start..end)
            .map(|(_, (_, entry))| entry.clone());
        (start..end.min(self.cached_from), within(limit, cached))
    }
}

/// Collects the first entries that fit in `limit` bytes, and at least one.
pub(super) fn within(limit: u64, entries: impl Iterator<Item = EntryRecord>) -> Vec<EntryRecord> {
    let mut size = 0;
    let fits = |entry: &EntryRecord| {
        let first = size == 0;
        size += entry.size();
        first || size <= limit
    };
    entries.take_while(fits).collect()
}
