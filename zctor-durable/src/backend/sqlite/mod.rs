//! A store in a SQLite file, for one process.
//!
//! One connection commits. A second one loads states and messages, so that a load does not wait for a
//! sync, and a third one serves the reads that may take long. A fourth reads the users' tables, if there are
//! any. Each call runs on a thread for blocking work.
//!
//! Only the first connection may write or checkpoint. The program chooses the version of SQLite, and
//! before 3.51.3 a checkpoint that races with another connection's commit can corrupt the file. The
//! checkpoint of the last connection that closes is safe, because it has an exclusive lock.
//!
//! Outside of `tables/` and `migrations/`, write each statement as one string literal, so that
//! `tests/durable/plans.rs` finds it.

mod chores;
mod delivery;
mod file;
mod file_lock;
mod integers;
mod interrupt;
mod job_changes;
mod jobs;
pub(crate) mod location;
mod lookup;
pub(super) mod migrations;
mod mistakes;
mod pages;
mod reads;
#[cfg(feature = "postgres")]
pub(crate) mod source;
pub(super) mod tables;
mod writes;

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use rusqlite::{Connection, ErrorCode, TransactionBehavior};
use zctor::System;
use zctor::extend::guard::{lock, plain};

use self::file::explain;
use self::file_lock::FileLock;
use self::interrupt::Interruptible;
use self::mistakes::OpenFiles;
use super::batch::Batch;
use super::delivery::{LanePage, LaneRead, Scan, ScanIndex, ScanPage};
use super::erased::Erased;
use super::jobs::apply::{Verdicts, change_jobs, refusal};
use super::lookup::{LetterSearch, Listed, Lookup, Matches, RetryPosition, SentJobs, Summary};
use super::records::{Address, Dead, MessageKey};
use super::roster::{Change, Shards};
use super::table::layout::{Cells, KeyColumn, Table};
use super::table::rename::Rename;
use super::table::selection::Selection;
use super::table::stamp::Stamp;
use super::table::writes::altered;
use super::{
    Answer, Backend, Commit, Failed, Fence, FenceMove, Found, Heads, Read, Session, Survey,
};
use crate::base::error::StoreError;
use crate::base::ids::{MessageId, NodeId};
use crate::base::time::WallTime;

/// None after the store is closed.
type Shared = Arc<Mutex<Option<Connection>>>;

type Work = Box<dyn FnOnce(&Path) -> Result<Erased, StoreError> + Send>;

pub(crate) struct Sqlite {
    system: System,
    path: Arc<Path>,
    files: Arc<OpenFiles>,
    writer: Shared,
    reader: Shared,
    surveyor: Shared,
    lister: Shared,
    lock: Mutex<Option<FileLock>>,
}

impl Sqlite {
    /// Opens or creates the file, and joins. This blocks.
    pub(crate) fn open(
        system: System,
        path: &Path,
        now: WallTime,
    ) -> Result<(Sqlite, Session), StoreError> {
        let opened = file::open(path, now)?;
        let files = OpenFiles::new([opened.path.clone(), file::beside(&opened.path, "-wal")]);
        let sqlite = Sqlite {
            system,
            files: Arc::new(files),
            path: opened.path.into(),
            writer: Arc::new(Mutex::new(Some(opened.writer))),
            reader: Arc::new(Mutex::new(Some(opened.reader))),
            surveyor: Arc::new(Mutex::new(Some(opened.surveyor))),
            lister: Shared::default(),
            lock: Mutex::new(Some(opened.lock)),
        };
        Ok((sqlite, opened.session))
    }

    /// Opens a store only to read it, beside the service that may have it open. This blocks.
    #[cfg(feature = "postgres")]
    pub(crate) fn for_lookups(system: System, path: &Path) -> Result<Sqlite, StoreError> {
        let path = source::find(path)?;
        let connection = source::connect(&path)?;
        // A file of an earlier release lacks this table, so the queries join an empty one.
        let failures = include_str!("migrations/0002_failures.sql");
        let has_failures = connection.execute_batch(failures).is_ok();
        let table = failures
            .split_inclusive("STRICT;")
            .next()
            .filter(|_| !has_failures);
        let table = table
            .unwrap_or_default()
            .replace("CREATE TABLE", "CREATE TEMP TABLE");
        connection
            .execute_batch(&table)
            .map_err(|error| explain(&path, "read", error))?;
        Ok(Sqlite {
            system,
            files: Arc::new(OpenFiles::new([path.clone(), file::beside(&path, "-wal")])),
            path: path.into(),
            writer: Shared::default(),
            reader: Shared::default(),
            surveyor: Arc::new(Mutex::new(Some(connection))),
            lister: Shared::default(),
            lock: Mutex::default(),
        })
    }

    fn blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Path) -> Result<T, StoreError> + Send + 'static,
    ) -> Answer<T> {
        let done = self.spawn(Box::new(|path| work(path).map(Erased::new)));
        Box::pin(async { done.await.map(Erased::restore) })
    }

    fn spawn(&self, work: Work) -> Answer<Erased> {
        let path = Arc::clone(&self.path);
        let done = self.system.spawn_blocking(move || work(&path));
        Box::pin(async move {
            done.await.map_err(|error| {
                StoreError::unavailable("the store has stopped").caused_by(error)
            })?
        })
    }

    /// Like `blocking`, for a read that ends when its answer is dropped.
    fn interruptible<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Path, Interruptible) -> Result<T, StoreError> + Send + 'static,
    ) -> Answer<T> {
        let (caller, read) = interrupt::pair();
        let done = self.spawn(Box::new(|path| work(path, read).map(Erased::new)));
        Box::pin(async move {
            let _caller = caller;
            done.await.map(Erased::restore)
        })
    }

    fn query<T: Send + 'static>(
        &self,
        connection: &Shared,
        query: impl FnOnce(&Connection, &Path) -> rusqlite::Result<T> + Send + 'static,
    ) -> Answer<T> {
        let connection = Arc::clone(connection);
        self.interruptible(move |path, read| {
            let connection = lock(&connection);
            let connection = connection.as_ref().ok_or_else(|| closed(path))?;
            let failed = |error| explain(path, "read", error);
            let _reading = read.begin(connection).map_err(failed)?;
            query(connection, path).map_err(failed)
        })
    }

    /// Runs a query that may be slow on the connection for surveys.
    fn look_up<T: Send + 'static>(
        &self,
        query: impl FnOnce(&Connection) -> rusqlite::Result<T> + Send + 'static,
    ) -> Answer<T> {
        self.query(&self.surveyor, |connection, _| query(connection))
    }

    /// Runs a query of the users' tables, on a connection that opens at its first use.
    fn list<T: Send + 'static>(
        &self,
        query: impl FnOnce(&Connection) -> rusqlite::Result<T> + Send + 'static,
    ) -> Answer<T> {
        let (lister, reader) = (Arc::clone(&self.lister), Arc::clone(&self.reader));
        let files = Arc::clone(&self.files);
        self.interruptible(move |path, read| {
            let mut lister = lock(&lister);
            // `close` takes the reader before the lister, so no connection outlasts it.
            if lister.is_none() && lock(&reader).is_some() {
                files.check()?;
                *lister = Some(file::connect_reader(path)?);
            }
            let connection = lister.as_ref().ok_or_else(|| closed(path))?;
            let failed = |error| explain(path, "read", error);
            let _reading = read.begin(connection).map_err(failed)?;
            query(connection).map_err(failed)
        })
    }
}

fn closed(path: &Path) -> StoreError {
    StoreError::unavailable(format_args!(
        "the store {path:?} is closed, because its system has shut down"
    ))
}

fn commit(
    connection: &mut Connection,
    path: &Path,
    step: FenceMove,
    batch: &Batch,
) -> Result<(Commit, Heads, Verdicts), Failed> {
    let write = |error| explain(path, "write to", error);
    // A transaction that begins as a read could not wait for the write lock later.
    let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate);
    let transaction = transaction.map_err(|error| Failed::Unavailable(write(error)))?;
    let failed = |error: rusqlite::Error| {
        match error.sqlite_error_code() {
            // A damaged page fails only the rows on it.
            Some(
                ErrorCode::ConstraintViolation | ErrorCode::TooBig | ErrorCode::DatabaseCorrupt,
            ) => Failed::Refused(write(error)),
            _ => Failed::Unavailable(write(error)),
        }
    };
    let commit = writes::apply(&transaction, step, batch).map_err(failed)?;
    let mut verdicts = Verdicts::default();
    let mut heads = Heads::new();
    if commit == Commit::Applied {
        if let Some(error) = refusal(&&*transaction, step.node, batch).map_err(failed)? {
            return Err(Failed::Refused(error));
        }
        verdicts = change_jobs(&mut &*transaction, step.node, batch).map_err(failed)?;
        heads = writes::heads(&transaction, batch).map_err(failed)?;
        if batch.changes.contains(&Change::Leave) {
            writes::leave(&transaction, step.node).map_err(failed)?;
        }
        for rows in &batch.tables {
            tables::rows::write(&transaction, rows).map_err(|error| {
                match blame(&rows.table, &error) {
                    Some(error) => Failed::Table(rows.table.name.clone(), error),
                    None => failed(error),
                }
            })?;
        }
        for (view, change) in &batch.marks {
            tables::marks::change(&transaction, step.node, view, change).map_err(failed)?;
        }
    }
    match transaction.commit() {
        Ok(()) => Ok((commit, heads, verdicts)),
        // The frame that commits was not written. After a failed sync it may have been.
        Err(error) if is_unwritten(&error) => Err(Failed::Unavailable(write(error))),
        Err(error) => Err(Failed::Unknown(write(error))),
    }
}

/// Names the table if that is why a statement has failed.
fn blame(table: &Table, error: &rusqlite::Error) -> Option<StoreError> {
    tables::rows::is_altered(error)
        .then(|| StoreError::configuration(altered(table, &plain(error))))
}

fn is_unwritten(error: &rusqlite::Error) -> bool {
    error.sqlite_error().is_some_and(|error| {
        error.code == ErrorCode::DiskFull
            || i32::from(error.extended_code) == rusqlite::ffi::SQLITE_IOERR_WRITE
    })
}

impl Backend for Sqlite {
    fn commit(&self, step: FenceMove, batch: Arc<Batch>) -> Answer<(Commit, Heads), Failed> {
        let (writer, files) = (Arc::clone(&self.writer), Arc::clone(&self.files));
        let answered = Arc::clone(&batch);
        let done = self.blocking(move |path| {
            if let Err(error) = files.check() {
                return Ok(Err(Failed::Unavailable(error)));
            }
            Ok(match &mut *lock(&writer) {
                Some(connection) => commit(connection, path, step, &batch),
                None => Err(Failed::Unavailable(closed(path))),
            })
        });
        Box::pin(async move {
            let (commit, heads, verdicts) = done.await.map_err(Failed::Unknown)??;
            verdicts.publish(&answered);
            Ok((commit, heads))
        })
    }

    fn fence(&self, node: NodeId) -> Answer<Fence> {
        self.query(&self.writer, move |connection, _| {
            writes::fence(connection, node)
        })
    }

    fn read(&self, reads: Vec<Read>) -> Answer<Vec<Result<Found, StoreError>>> {
        self.query(&self.reader, move |connection, path| {
            // One transaction takes the file's locks once.
            let transaction = connection.unchecked_transaction()?;
            let read = |read| {
                reads::read(&transaction, read).map_err(|error| explain(path, "read", error))
            };
            Ok(reads.iter().map(read).collect())
        })
    }

    fn lanes(&self, read: LaneRead) -> Answer<Vec<LanePage>> {
        self.query(&self.reader, move |connection, _| {
            delivery::lanes(connection, &read)
        })
    }

    fn scan(&self, scan: Scan) -> Answer<ScanPage> {
        let connection = match scan.index {
            ScanIndex::Tells => &self.surveyor,
            ScanIndex::Timers | ScanIndex::Retries => &self.reader,
        };
        self.query(connection, move |connection, _| {
            delivery::scan(connection, &scan)
        })
    }

    fn backlog(&self, to: Address) -> Answer<u64> {
        self.look_up(move |connection| reads::backlog(connection, &to))
    }

    fn survey(&self, now: WallTime, crowded: u64) -> Answer<Survey> {
        self.query(&self.surveyor, move |connection, path| {
            let log = std::fs::metadata(file::beside(path, "-wal"));
            Ok(Survey {
                log_bytes: Some(log.map_or(0, |log| log.len())),
                ..reads::survey(connection, now, crowded)?
            })
        })
    }

    fn keys(&self, kind: Arc<str>, after: Option<Arc<str>>, limit: usize) -> Answer<Vec<Arc<str>>> {
        self.look_up(move |connection| reads::keys(connection, &kind, after.as_deref(), limit))
    }

    fn dead_letters(&self, from: MessageId, limit: usize) -> Answer<Vec<Dead>> {
        self.look_up(move |connection| reads::dead_letters(connection, from, limit))
    }

    fn prepare_table(&self, table: Arc<Table>, node: NodeId) -> Answer<Vec<Rename>> {
        let writer = Arc::clone(&self.writer);
        self.blocking(move |path| {
            let mut writer = lock(&writer);
            let writer = writer.as_mut().ok_or_else(|| closed(path))?;
            let failed = |error| {
                explain(
                    path,
                    &format!("create the table `{}` in", table.name),
                    error,
                )
            };
            tables::schema::prepare(writer, &table, node)
                .map_err(failed)?
                .map_err(StoreError::configuration)
        })
    }

    fn key_column(&self, table: String) -> Answer<KeyColumn> {
        self.list(move |connection| tables::schema::key_column(connection, &table))
    }

    fn select(&self, selection: Selection) -> Answer<Vec<Cells>> {
        let rows =
            self.list(
                move |connection| match tables::rows::select(connection, &selection) {
                    Ok(rows) => Ok(Ok(rows)),
                    Err(error) => blame(&selection.table, &error).map(Err).ok_or(error),
                },
            );
        Box::pin(async { rows.await? })
    }

    fn stamps(&self, view: Arc<Table>) -> Answer<Vec<Stamp>> {
        self.list(move |connection| tables::marks::stamps(connection, &view))
    }

    fn filled_shards(&self, view: Arc<Table>) -> Answer<Shards> {
        self.list(move |connection| tables::marks::filled_shards(connection, &view))
    }

    fn backup(&self, target: PathBuf) -> Answer<()> {
        self.blocking(move |path| file::backup(path, &target))
    }

    fn name(&self) -> String {
        format!("SQLite {}", plain(&self.path.display()))
    }

    fn close(&self) -> Answer<()> {
        let (reader, writer) = (Arc::clone(&self.reader), Arc::clone(&self.writer));
        let (surveyor, lister) = (Arc::clone(&self.surveyor), Arc::clone(&self.lister));
        let file_lock = lock(&self.lock).take();
        self.blocking(move |path| {
            drop(lock(&reader).take());
            drop(lock(&surveyor).take());
            drop(lock(&lister).take());
            // The last connection moves the write-ahead log into the file.
            let closed = lock(&writer).take().map_or(Ok(()), Connection::close);
            drop(file_lock);
            closed.map_err(|(_, error)| explain(path, "close", error))
        })
    }
}

impl Lookup for Sqlite {
    fn summary(&self, of: Address) -> Answer<Summary> {
        self.look_up(move |connection| lookup::summary(connection, &of))
    }

    fn messages(
        &self,
        from: Vec<MessageKey>,
        limit: usize,
        max_body: usize,
    ) -> Answer<Vec<Listed>> {
        self.look_up(move |connection| lookup::messages(connection, &from, limit, max_body))
    }

    fn sent(
        &self,
        sender: Arc<str>,
        from: MessageKey,
        limit: usize,
    ) -> Answer<Matches<MessageKey, MessageKey>> {
        self.look_up(move |connection| lookup::sent(connection, &sender, &from, limit))
    }

    fn jobs(&self, search: SentJobs) -> Answer<Matches<Listed, Arc<str>>> {
        let connection = if search.is_urgent {
            &self.reader
        } else {
            &self.surveyor
        };
        self.query(connection, move |connection, _| {
            lookup::jobs(connection, &search)
        })
    }

    fn failing_jobs(
        &self,
        kind: Arc<str>,
        from: RetryPosition,
        limit: usize,
    ) -> Answer<Matches<MessageKey, RetryPosition>> {
        self.look_up(move |connection| lookup::failing_jobs(connection, &kind, from, limit))
    }

    fn letters(&self, search: LetterSearch) -> Answer<Matches<Listed, MessageId>> {
        self.look_up(move |connection| lookup::letters(connection, &search))
    }
}
