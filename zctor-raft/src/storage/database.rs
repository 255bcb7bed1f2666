//! The log and the state in redb and its journal: creation, recovery, commits and reads. All calls
//! block.

use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use redb::{CompactionMode, ReadableDatabase, ReadableTable, StorageBackend, TableDefinition};
use zctor::extend::guard::lock;

use super::backlog::Backlog;
use super::error::{At, Result, StorageError};
use super::identity::{IDENTITY, Identity};
use super::journal::{JOURNAL, Journal};
use super::mark::{MARK, Mark};
use super::reclaim::Space;
use super::records::{Change, EntryRecord, FORMAT, State, after, seal, unseal};

use super::volume::{Claim, File, Volume};

pub(super) const LOG: &str = "log.redb";
/// The name of a copy of the log or the journal, until it is complete.
pub(super) const COPY: &str = "copy.new";
const ENTRIES: TableDefinition<u64, &[u8]> = TableDefinition::new("entries");
const STATE: TableDefinition<u64, &[u8]> = TableDefinition::new("state");
const MIN_PAGE_CACHE: usize = 128 << 10;
/// The number of purged entries that a checkpoint deletes beyond those it adds. A long purge at
/// once would delay the appends.
const PURGE_STEP: u64 = 1024;
/// The progress that redb reports only when it rolls back its last commit.
const ROLLBACK_PROGRESS: f64 = 0.3;

pub(super) struct Database {
    redb: redb::Database,
    backlog: Backlog,
    journal: Mutex<Journal>,
    mark: Mark,
    path: PathBuf,
    rolled_back: bool,
    /// The size of the entries in redb, purged ones included.
    entry_bytes: AtomicU64,
}

pub(super) struct Opened {
    pub(super) database: Database,
    pub(super) claim: Claim,
    pub(super) state: State,
    /// The size of the entries after the snapshot.
    pub(super) bytes: u64,
    pub(super) recovery: Option<String>,
}

/// Opens and checks a storage. An empty one gets `identity`.
pub(super) fn open(volume: &dyn Volume, identity: &Identity) -> Result<Opened> {
    let path = volume.path();
    let claim = volume
        .claim()
        .at(path)?
        .ok_or_else(|| StorageError::InUse { path: path.into() })?;
    let names = volume.names().at(path)?;
    let has = |name: &str| names.iter().any(|known| known == name);
    let missing = |name| StorageError::corrupt(&path.join(name), "the file is missing");
    // Before the first write, in case the file of the claim was deleted under a running replica.
    let log = has(LOG).then(|| lock_log(volume)).transpose()?;
    if has(COPY) {
        volume.remove(COPY).at(&path.join(COPY))?;
    }
    let (database, member, format) = if has(IDENTITY) {
        let (member, format) = identity.stored(volume)?;
        let log = log.ok_or_else(|| missing(LOG))?;
        if format == 1 {
            // The journal is all that format 2 adds.
            Journal::create(volume)?;
        } else if !has(JOURNAL) {
            return Err(missing(JOURNAL));
        }
        (Database::open(volume, log)?, member, format)
    } else {
        // A creation that was cut short has left an empty mark, or no log.
        if has(LOG) && !(has(MARK) && Mark::open(volume)?.is_empty()?) {
            return Err(missing(IDENTITY));
        }
        let database = Database::create(volume, log, identity)?;
        (database, identity.member, FORMAT)
    };
    volume.sync().at(path)?;
    let (state, torn) = database.recover(member, path)?;
    if format < FORMAT {
        Identity {
            member,
            ..identity.clone()
        }
        .write(volume)?;
        volume.sync().at(path)?;
    }
    let bytes = database.count_bytes(&state).at(&database.path)?;
    let recovery = torn.then(|| {
        format!(
            "{path:?} had a torn tail: an unfinished write was dropped, and the log ends before index {}",
            after(state.last),
        )
    });
    database.mark.write(&state, true)?;
    database.mark.sync()?;
    Ok(Opened {
        database,
        claim,
        state,
        bytes,
        recovery,
    })
}

pub(super) fn lock_log(volume: &dyn Volume) -> Result<Box<dyn File>> {
    let path = volume.path();
    let file = volume.open_locked(LOG).at(&path.join(LOG))?;
    file.ok_or_else(|| StorageError::InUse { path: path.into() })
}

impl Database {
    fn create(
        volume: &dyn Volume,
        log: Option<Box<dyn File>>,
        identity: &Identity,
    ) -> Result<Self> {
        let empty = |file: &dyn File| {
            file.set_len(0)?;
            file.sync()?;
            volume.sync()
        };
        let mark = volume.open(MARK).and_then(|file| empty(&*file));
        mark.at(&volume.path().join(MARK))?;
        let log = log.map_or_else(|| lock_log(volume), Ok)?;
        empty(&*log).at(&volume.path().join(LOG))?;
        Journal::create(volume)?;
        let database = Self::open(volume, log)?;
        let state = State {
            member: identity.member,
            ..State::default()
        };
        database.transact(&[], &state).at(&database.path)?;
        database.backlog.drain().at(&database.path)?;
        identity.write(volume)?;
        Ok(database)
    }

    fn open(volume: &dyn Volume, file: Box<dyn File>) -> Result<Self> {
        let path = volume.path().join(LOG);
        // A killed process may have left a commit that is readable, and not yet durable.
        file.sync().at(&path)?;
        let backlog = Backlog::new(file);
        let rolled_back = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&rolled_back);
        let redb = redb::Builder::new()
            .set_cache_size(MIN_PAGE_CACHE.max(volume.cache_bytes() as usize / 2))
            .set_check_integrity_on_open(true)
            .set_repair_callback(move |repair| {
                flag.fetch_or(repair.progress() == ROLLBACK_PROGRESS, Ordering::Relaxed);
            })
            .create_with_backend(backlog.clone())
            .map_err(redb::Error::from)
            .at(&path)?;
        let (mark, rolled_back) = (Mark::open(volume)?, rolled_back.load(Ordering::Relaxed));
        Ok(Self {
            redb,
            backlog,
            journal: Mutex::new(Journal::open(volume)?),
            mark,
            path,
            rolled_back,
            entry_bytes: AtomicU64::new(0),
        })
    }

    /// Moves the commits of the journal into redb. Returns the last state, and true if an
    /// unfinished commit was dropped.
    fn recover(&self, member: u64, volume: &Path) -> Result<(State, bool)> {
        let is_own = |state: &State, path: &Path| match state.member == member {
            true => Ok(()),
            false => Err(StorageError::corrupt(
                path,
                "it is the log of another member",
            )),
        };
        let mut state = self.state().at(&self.path)?;
        is_own(&state, &self.path)?;
        let mut journal = lock(&self.journal);
        let unfinished = journal.replay(&mut state)?;
        is_own(&state, &volume.join(JOURNAL))?;
        let torn = self.mark.check(&state, volume)? || self.rolled_back || !unfinished.is_empty();
        if !journal.is_empty() {
            self.transact(&journal.take_changes(), &state)
                .at(&self.path)?;
        }
        journal.erase(&unfinished)?;
        Ok((state, torn))
    }

    fn state(&self) -> Result<State, redb::Error> {
        let states = self.redb.begin_read()?.open_table(STATE)?;
        states
            .get(0)?
            .and_then(|bytes| Some(unseal(bytes.value())?.0))
            .ok_or_else(|| redb::Error::Corrupted("the record with the vote is damaged".into()))
    }

    /// Sets `entry_bytes`, and returns the size of the entries after the snapshot.
    fn count_bytes(&self, state: &State) -> Result<u64, redb::Error> {
        let transaction = self.redb.begin_read()?;
        let start = after(state.snapshot.as_ref().and_then(|(meta, _)| meta.last));
        let (mut all, mut after_snapshot) = (0, 0);
        for row in transaction.open_table(ENTRIES)?.range(0..)? {
            let (index, bytes) = row?;
            // A compaction gives new checksums to the pages that it moves, damaged or not.
            let is_needed = index.value() >= after(state.purged);
            if is_needed && unseal::<EntryRecord>(bytes.value()).is_none() {
                let damage = format!("entry {} is damaged", index.value());
                return Err(redb::Error::Corrupted(damage));
            }
            let len = bytes.value().len() as u64;
            all += len;
            if index.value() >= start {
                after_snapshot += len;
            }
        }
        self.entry_bytes.store(all, Ordering::Relaxed);
        Ok(after_snapshot)
    }

    /// Commits with one sync. After `Full`, `finish` must succeed before the next commit.
    pub(super) fn commit(
        &self,
        changes: &[Change],
        state: &State,
        is_checkpoint: bool,
    ) -> Result<()> {
        self.mark.write(state, false)?;
        let mut journal = lock(&self.journal);
        // After a start on a full disk, the journal may have the only durable copy of its commits.
        if is_checkpoint || !self.backlog.is_empty() || !journal.append(changes, state)? {
            let mut all = journal.take_changes();
            all.extend_from_slice(changes);
            self.transact(&all, state).at(&self.path)?;
        }
        self.finish(state)
    }

    /// Returns true if [`read`](Self::read) sees all commits, as it does after a checkpoint.
    pub(super) fn has_all_entries(&self) -> bool {
        lock(&self.journal).is_empty()
    }

    /// Writes the part of the last commit for which the disk had no room.
    pub(super) fn finish(&self, state: &State) -> Result<()> {
        self.backlog.drain().at(&self.path)?;
        self.mark.write(state, true)
    }

    fn transact(&self, changes: &[Change], state: &State) -> Result<(), redb::Error> {
        let transaction = self.redb.begin_write()?;
        let mut entries = transaction.open_table(ENTRIES)?;
        let (mut added, mut removed) = (0, 0);
        let mut remove = |_: u64, bytes: &[u8]| {
            removed += bytes.len() as u64;
            false
        };
        for change in changes {
            match change {
                Change::Append(entry) => {
                    let bytes = seal(entry);
                    added += bytes.len() as u64;
                    entries.insert(entry.id.index, &*bytes)?;
                }
                Change::RemoveFrom(index) => entries.retain_in(*index.., &mut remove)?,
            }
        }
        let first = entries.first()?.map(|(index, _)| index.value());
        if let Some(first) = first.filter(|first| *first < after(state.purged)) {
            let end = first.saturating_add(PURGE_STEP + changes.len() as u64);
            entries.retain_in(..end.min(after(state.purged)), &mut remove)?;
        }
        drop(entries);
        transaction.open_table(STATE)?.insert(0, &*seal(state))?;
        transaction.commit()?;
        let bytes = self.entry_bytes.load(Ordering::Relaxed) + added;
        self.entry_bytes
            .store(bytes.saturating_sub(removed), Ordering::Relaxed);
        Ok(())
    }

    /// Returns the use of the file, for a log that begins at the index `start`.
    pub(super) fn space(&self, start: u64) -> Result<Space> {
        let first = || -> Result<_, redb::Error> {
            let table = self.redb.begin_read()?.open_table(ENTRIES)?;
            Ok(table.first()?.map(|(index, _)| index.value()))
        };
        let in_redb = first().at(&self.path)?;
        let in_journal = lock(&self.journal).first_index();
        let file_bytes = self.backlog.len().map_err(io::Error::other);
        Ok(Space {
            file_bytes: file_bytes.at(&self.path)?,
            entry_bytes: self.entry_bytes.load(Ordering::Relaxed),
            has_purged: in_redb.into_iter().chain(in_journal).any(|it| it < start),
        })
    }

    /// Moves the entries to the start of the file, and shortens it. After `Full`, the next commit
    /// completes the work.
    pub(super) fn compact(&mut self) -> Result<()> {
        let compacted = self.redb.compact(CompactionMode::Balanced);
        compacted.map_err(redb::Error::from).at(&self.path)?;
        self.backlog.drain().at(&self.path)
    }

    /// Reads entries until their size exceeds `limit`.
    pub(super) fn read(&self, range: Range<u64>, limit: u64) -> Result<Vec<EntryRecord>> {
        let read = || -> Result<_, redb::Error> {
            let table = self.redb.begin_read()?.open_table(ENTRIES)?;
            let (mut entries, mut size) = (Vec::new(), 0);
            for row in table.range(range)? {
                let (index, bytes) = row?;
                let index = index.value();
                let (entry, _) = unseal::<EntryRecord>(bytes.value())
                    .filter(|(entry, _)| entry.id.index == index)
                    .ok_or_else(|| redb::Error::Corrupted(format!("entry {index} is damaged")))?;
                size += entry.size();
                entries.push(entry);
                if size > limit {
                    break;
                }
            }
            Ok(entries)
        };
        read().at(&self.path)
    }

    pub(super) fn close(self) {
        drop(self.redb);
        // A failed sync is harmless: the mark then names an older commit, and never claims too much (see
        // `mark.rs`).
        let _ = self.mark.sync();
    }
}
