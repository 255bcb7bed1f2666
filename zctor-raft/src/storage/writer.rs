//! The task that commits: all changes that gather during one commit share the next one.

use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock};
use std::time::Duration;

use tokio::sync::{Notify, Semaphore};
use zctor_cluster::__private::lock;

use super::blocking::Io;
use super::database::{Database, LOG, Opened};
use super::error::{At, Result, StorageError};
use super::log::{Log, within};
use super::records::EntryRecord;
use super::snapshot::StoredSnapshot;
use super::volume::Claim;

/// The time between two attempts to write to a full disk.
const RETRY: Duration = Duration::from_millis(100);

/// A callback for the moment at which a change is durable, or has failed.
pub(super) type Done = Box<dyn FnOnce(Result<()>) + Send>;

pub(super) struct Shared {
    pub(super) io: Io,
    pub(super) full: AtomicBool,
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
    /// One callback for each change that is not durable, the oldest first.
    pub(super) waiting: Vec<Done>,
    closing: bool,
}

impl Shared {
    /// Starts the writer of an open storage.
    pub(super) fn start(io: Io, opened: Opened, snapshot: Option<StoredSnapshot>) -> Arc<Self> {
        let log = Log::new(opened.state, opened.bytes);
        let shared = Arc::new(Self {
            io,
            full: AtomicBool::new(false),
            closed: Semaphore::new(0),
            pending: Mutex::new(Pending {
                log,
                snapshot,
                failure: None,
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

impl Writer {
    async fn run(self) {
        if let Err(error) = self.commit_until_closed().await {
            self.0.fail(&error);
        }
        let system = self.0.io.system.clone();
        drop(system.spawn_blocking(move || drop(self)));
    }

    async fn commit_until_closed(&self) -> Result<()> {
        loop {
            self.0.changed.notified().await;
            let closing = self.0.pending().closing;
            if closing || !self.0.pending().waiting.is_empty() {
                self.commit().await?;
            }
            if closing {
                return Ok(());
            }
        }
    }

    async fn commit(&self) -> Result<()> {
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
                        false => database.commit(changes, state)?,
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
            let _ = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| database.close()));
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
