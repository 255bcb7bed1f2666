//! The task that commits: all changes that gather during one commit share the next one.

use std::ops::Range;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock};
use std::time::Duration;

use futures_util::future::{Either, select};
use tokio::sync::{Notify, Semaphore};
use zctor::extend::guard::{catch, lock};
use zctor::timers::Sleep;

use super::blocking::Io;
use super::database::{Database, LOG, Opened};
use super::error::{At, Result, StorageError};
use super::log::{Log, within};
use super::reclaim::{LOOK_AFTER, PAUSE, Space, Step};
use super::records::{EntryRecord, after};
use super::snapshot::StoredSnapshot;
use super::volume::Claim;

/// The time between two attempts to write to a full disk.
const RETRY: Duration = Duration::from_millis(100);

/// A callback for the moment at which a change is durable, or has failed.
pub(super) type Done = Box<dyn FnOnce(Result<()>) + Send>;

pub(super) struct Shared {
    pub(super) io: Io,
    pub(super) full: AtomicBool,
    /// The growth of the log between two purges.
    pub(super) usual_bytes: AtomicU64,
    /// A semaphore without permits, which is closed when the files are free.
    pub(super) closed: Semaphore,
    pending: Mutex<Pending>,
    database: RwLock<Option<(Database, Claim)>>,
    changed: Notify,
}

pub(super) struct Pending {
    pub(super) log: Log,
    pub(super) snapshot: Option<StoredSnapshot>,
    pub(super) failure: Option<StorageError>,
    /// The error of a read that has found damaged entries.
    pub(super) damage: Option<StorageError>,
    /// One callback for each change that is not durable, the oldest first.
    pub(super) waiting: Vec<Done>,
    pub(super) closing: bool,
}

impl Shared {
    /// Starts the writer of an open storage.
    pub(super) fn start(io: Io, opened: Opened, snapshot: Option<StoredSnapshot>) -> Arc<Self> {
        let log = Log::new(opened.state, opened.bytes);
        let shared = Arc::new(Self {
            io,
            full: AtomicBool::new(false),
            usual_bytes: AtomicU64::new(0),
            closed: Semaphore::new(0),
            pending: Mutex::new(Pending {
                log,
                snapshot,
                failure: None,
                damage: None,
                waiting: Vec::new(),
                closing: false,
            }),
            database: RwLock::new(Some((opened.database, opened.claim))),
            changed: Notify::new(),
        });
        shared.io.system.spawn(Writer(Arc::clone(&shared)).run());
        shared
    }

    pub(super) fn pending(&self) -> MutexGuard<'_, Pending> {
        lock(&self.pending)
    }

    /// Makes a change visible at once, and durable in the order of the calls.
    pub(super) fn submit(&self, change: impl FnOnce(&mut Pending) -> Done) -> Result<()> {
        let mut pending = self.pending();
        if pending.closing {
            return Err(pending.failure.clone().unwrap_or(StorageError::Closed));
        }
        let done = change(&mut pending);
        pending.waiting.push(done);
        drop(pending);
        self.changed.notify_one();
        Ok(())
    }

    /// Refuses further changes, and lets the writer end after a last commit.
    pub(super) fn begin_close(&self) {
        self.pending().closing = true;
        self.changed.notify_one();
    }

    /// Records the first failure.
    pub(super) fn fail(&self, error: &StorageError) {
        if !matches!(error, StorageError::Closed) {
            self.pending().failure.get_or_insert_with(|| error.clone());
        }
    }

    /// Reads entries from the disk and the cache. It blocks.
    pub(super) fn read(&self, range: Range<u64>, limit: u64) -> Result<Vec<EntryRecord>> {
        loop {
            let pending = self.pending();
            let (cuts, (on_disk, cached)) =
                (pending.log.cuts, pending.log.read(range.clone(), limit));
            drop(pending);
            if on_disk.is_empty() {
                return Ok(cached);
            }
            let stored = self.with_database(|database| database.read(on_disk.clone(), limit))?;
            if self.pending().log.cuts != cuts {
                continue;
            }
            let entries = within(limit, stored.into_iter().chain(cached));
            return match entries
                .windows(2)
                .find(|pair| pair[0].id.index + 1 != pair[1].id.index)
            {
                None => Ok(entries),
                Some(pair) => Err(StorageError::corrupt(
                    &self.io.volume.path().join(LOG),
                    format!("entry {} is missing", pair[0].id.index + 1),
                )),
            };
        }
    }

    /// Returns the use of the database file. It blocks.
    pub(super) fn space(&self) -> Result<Space> {
        let start = after(self.pending().log.state.purged);
        self.with_database(|database| database.space(start))
    }

    /// Shortens the database file. It blocks, and reads from the disk wait meanwhile.
    fn compact(&self) -> Result<()> {
        let open = self.database.write();
        let mut open = open.unwrap_or_else(PoisonError::into_inner);
        open.as_mut().ok_or(StorageError::Closed)?.0.compact()
    }

    fn with_database<T>(&self, work: impl FnOnce(&Database) -> Result<T>) -> Result<T> {
        let open = self.database.read().unwrap_or_else(PoisonError::into_inner);
        work(&open.as_ref().ok_or(StorageError::Closed)?.0)
    }

    /// Acknowledges the oldest `count` changes.
    fn acknowledge(&self, count: usize, was_checkpoint: bool) {
        self.full.store(false, Ordering::Relaxed);
        let mut pending = self.pending();
        pending.log.end_commit();
        if was_checkpoint {
            pending.log.evict(self.io.volume.cache_bytes());
        }
        let durable: Vec<_> = pending.waiting.drain(..count).collect();
        drop(pending);
        durable.into_iter().for_each(|done| done(Ok(())));
    }
}

/// Guard of the writer task. Its drop frees the files, also when the system drops the task.
struct Writer(Arc<Shared>);

/// The next look for space that can be freed.
struct Look {
    due: Sleep,
    /// The value of `Log::appended` when the wait of `LOOK_AFTER` began.
    appended: u64,
}

impl Writer {
    async fn run(self) {
        if let Err(error) = self.commit_until_closed().await {
            self.0.fail(&error);
        }
        let system = self.0.io.system.clone();
        drop(system.spawn_blocking(move || drop(self)));
    }

    async fn commit_until_closed(&self) -> Result<()> {
        let (mut look, mut purged) = (None::<Look>, None);
        loop {
            let latest = self.0.pending().log.state.purged;
            if look.is_none() && latest != purged {
                (look, purged) = (Some(self.later_look()), latest);
            }
            let changed = pin!(self.0.changed.notified());
            if let Some(Look { due, appended }) = &mut look {
                // The timer comes first, so that constant commits do not put it off.
                if let Either::Left(_) = select(due, changed).await {
                    look = self.reclaim(*appended).await?;
                }
            } else {
                changed.await;
            }
            let closing = self.0.pending().closing;
            if closing || !self.0.pending().waiting.is_empty() {
                self.commit(false).await?;
            }
            if closing {
                return Ok(());
            }
        }
    }

    fn later_look(&self) -> Look {
        Look {
            due: self.0.io.system.sleep(LOOK_AFTER),
            appended: self.0.pending().log.appended,
        }
    }

    /// Takes one step to free space, and returns the time of the next one.
    async fn reclaim(&self, appended: u64) -> Result<Option<Look>> {
        let (io, shared) = (&self.0.io, Arc::clone(&self.0));
        let space = io.run(move || shared.space()).await?;
        let growth = match self.0.pending().log.appended == appended {
            true => 0,
            false => self.0.usual_bytes.load(Ordering::Relaxed),
        };
        match space.next_step(growth) {
            Step::Delete => {
                self.commit(true).await?;
                let due = io.system.sleep(PAUSE);
                Ok(Some(Look { due, appended }))
            }
            Step::Compact => {
                let shared = Arc::clone(&self.0);
                match io.run(move || shared.compact()).await {
                    Err(StorageError::Full { .. }) => self.commit(true).await?,
                    compacted => compacted?,
                }
                Ok(None)
            }
            Step::Wait => Ok(Some(self.later_look())),
            Step::Done => Ok(None),
        }
    }

    async fn commit(&self, is_checkpoint: bool) -> Result<()> {
        let io = &self.0.io;
        let (batch, count) = {
            let mut pending = self.0.pending();
            (Arc::new(pending.log.begin_commit()), pending.waiting.len())
        };
        if let Some(delay) = io.volume.delay() {
            delay.await.at(io.volume.path())?;
        }
        loop {
            let (shared, batch) = (Arc::clone(&self.0), Arc::clone(&batch));
            let attempt = io.run(move || {
                let (changes, state) = &*batch;
                // A write to a deleted file would succeed, and be lost.
                let volume = &shared.io.volume;
                volume.check_in_place().at(volume.path())?;
                shared.with_database(|database| {
                    match shared.full.load(Ordering::Relaxed) {
                        false => database.commit(changes, state, is_checkpoint)?,
                        true => database.finish(state)?,
                    }
                    // On this thread, which saves a task switch on the way to the reply.
                    shared.acknowledge(count, database.has_all_entries());
                    Ok(())
                })
            });
            match attempt.await {
                Err(StorageError::Full { .. }) if self.0.pending().closing => {
                    return Err(StorageError::Closed);
                }
                Err(StorageError::Full { .. }) => self.0.full.store(true, Ordering::Relaxed),
                done => return done,
            }
            io.system.sleep(RETRY).await;
        }
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        self.0.pending().closing = true;
        let open = self
            .0
            .database
            .write()
            .unwrap_or_else(PoisonError::into_inner)
            .take();
        if let Some((database, _claim)) = open {
            // redb commits as it closes, and may panic on a damaged page.
            let _ = catch(|| database.close());
        }
        let mut pending = self.0.pending();
        let error = pending.failure.clone().unwrap_or(StorageError::Closed);
        let waiting = std::mem::take(&mut pending.waiting);
        drop(pending);
        waiting
            .into_iter()
            .for_each(|done| done(Err(error.clone())));
        self.0.closed.close();
    }
}
