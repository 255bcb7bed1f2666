//! The log and the state in redb: creation, recovery, commits and reads. All calls block.

use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use redb::{ReadableDatabase, ReadableTable, TableDefinition};

use super::backlog::Backlog;
use super::error::{At, Result, StorageError};
use super::identity::{IDENTITY, Identity};
use super::mark::{MARK, Mark};
use super::records::{EntryRecord, State, after, seal, unseal};
use super::volume::{Claim, Volume};

pub(super) const LOG: &str = "log.redb";
const ENTRIES: TableDefinition<u64, &[u8]> = TableDefinition::new("entries");
const STATE: TableDefinition<u64, &[u8]> = TableDefinition::new("state");
const PAGE_CACHE: usize = 16 << 20;
/// The number of purged entries that a commit deletes beyond those it adds. A long purge in one
/// commit would delay the appends.
const PURGE_STEP: u64 = 256;
/// The progress that redb reports only when it rolls back its last commit.
const ROLLBACK_PROGRESS: f64 = 0.3;

pub(super) enum Change {
    Append(EntryRecord),
    RemoveFrom(u64),
}

pub(super) struct Database {
    redb: redb::Database,
    backlog: Backlog,
    mark: Mark,
    path: PathBuf,
    rolled_back: bool,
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
    let (database, member) = if has(IDENTITY) {
        let member = identity.stored_member(volume)?;
        if !has(LOG) {
            return Err(missing(LOG));
        }
        (Database::open(volume)?, member)
    } else {
        // A creation that was cut short has left an empty mark, or no log.
        if has(LOG) && !(has(MARK) && Mark::open(volume)?.is_empty()?) {
            return Err(missing(IDENTITY));
        }
        (Database::create(volume, identity)?, identity.member)
    };
    volume.sync().at(path)?;
    let (state, bytes) = database.load().at(&database.path)?;
    if state.member != member {
        return Err(StorageError::corrupt(
            &database.path,
            "it is the log of another member",
        ));
    }
    let torn = database.mark.check(&state, &database.path)? || database.rolled_back;
    let recovery = torn.then(|| {
        format!(
            "{:?} had a torn tail: an unfinished write was dropped, and the log ends before index {}",
            database.path,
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

impl Database {
    fn create(volume: &dyn Volume, identity: &Identity) -> Result<Self> {
        for name in [MARK, LOG] {
            let empty = volume.open(name).and_then(|file| {
                file.set_len(0)?;
                file.sync()?;
                volume.sync()
            });
            empty.at(&volume.path().join(name))?;
        }
        let database = Self::open(volume)?;
        let state = State {
            member: identity.member,
            ..State::default()
        };
        database.transact(&[], &state).at(&database.path)?;
        database.backlog.drain().at(&database.path)?;
        identity.write(volume)?;
        Ok(database)
    }

    fn open(volume: &dyn Volume) -> Result<Self> {
        let path = volume.path().join(LOG);
        let file = volume.open(LOG).at(&path)?;
        // A killed process may have left a commit that is readable, and not yet durable.
        file.sync().at(&path)?;
        let backlog = Backlog::new(file);
        let rolled_back = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&rolled_back);
        let redb = redb::Builder::new()
            .set_cache_size(PAGE_CACHE)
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
            mark,
            path,
            rolled_back,
        })
    }

    fn load(&self) -> Result<(State, u64), redb::Error> {
        let transaction = self.redb.begin_read()?;
        let states = transaction.open_table(STATE)?;
        let state: State = states
            .get(0)?
            .and_then(|bytes| Some(unseal(bytes.value())?.0))
            .ok_or_else(|| redb::Error::Corrupted("the record with the vote is damaged".into()))?;
        let start = after(state.snapshot.as_ref().and_then(|(meta, _)| meta.last));
        let mut bytes = 0;
        for row in transaction.open_table(ENTRIES)?.range(start..)? {
            bytes += row?.1.value().len() as u64;
        }
        Ok((state, bytes))
    }

    /// Commits with one sync. After `Full`, `finish` must succeed before the next commit.
    pub(super) fn commit(&self, changes: &[Change], state: &State) -> Result<()> {
        self.mark.write(state, false)?;
        self.transact(changes, state).at(&self.path)?;
        self.finish(state)
    }

    /// Writes the part of the last commit for which the disk had no room.
    pub(super) fn finish(&self, state: &State) -> Result<()> {
        self.backlog.drain().at(&self.path)?;
        self.mark.write(state, true)
    }

    fn transact(&self, changes: &[Change], state: &State) -> Result<(), redb::Error> {
        let transaction = self.redb.begin_write()?;
        let mut entries = transaction.open_table(ENTRIES)?;
        for change in changes {
            match change {
                Change::Append(entry) => drop(entries.insert(entry.id.index, &*seal(entry))?),
                Change::RemoveFrom(index) => entries.retain_in(*index.., |_, _| false)?,
            }
        }
        let first = entries.first()?.map(|(index, _)| index.value());
        if let Some(first) = first.filter(|first| *first < after(state.purged)) {
            let end = first.saturating_add(PURGE_STEP + changes.len() as u64);
            entries.retain_in(..end.min(after(state.purged)), |_, _| false)?;
        }
        drop(entries);
        transaction.open_table(STATE)?.insert(0, &*seal(state))?;
        Ok(transaction.commit()?)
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
        // An older mark stays true.
        let _ = self.mark.sync();
    }
}
