//! [`Source`]: a store's file that is opened only to be read.

use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use rusqlite::{Connection, OpenFlags, Row};

use super::file::{beside, check_version, explain, is_new};
use super::file_lock::{FileLock, open_lock_file};
use super::migrations;
use super::mistakes::check_owner_of_log;
use super::tables::{marks, schema};
use crate::backend::table::layout::Table;
use crate::backend::table::stamp::Stamp;
use crate::base::error::StoreError;

/// One moment of a store. No service can open the file while this exists.
pub(crate) struct Source {
    pub(crate) store_id: String,
    /// The highest clock of any process that has had the store.
    pub(crate) clock: i64,
    path: PathBuf,
    connection: Connection,
    _lock: Option<FileLock>,
}

impl Source {
    /// This blocks.
    pub(crate) fn open(path: &Path) -> Result<Source, StoreError> {
        let path = find(path)?;
        let _lock = lock(&path)?;
        let connection = connect(&path)?;
        let failed = |error| explain(&path, "read", error);
        connection.execute_batch("BEGIN").map_err(failed)?;
        let known = "SELECT id, (SELECT coalesce(max(clock), 0) FROM zctor_nodes) FROM zctor_store";
        let known = connection.query_row(known, [], |row| row.try_into());
        let (store_id, clock) = known.map_err(failed)?;
        Ok(Source {
            store_id,
            clock,
            path,
            connection,
            _lock,
        })
    }

    /// Returns false for a table that was added after the release that has last opened the file.
    pub(crate) fn has_table(&self, name: &str) -> Result<bool, StoreError> {
        let found = migrations::has(&self.connection, name);
        found.map_err(|error| explain(&self.path, "read", error))
    }

    /// Returns the tables of `#[derive(Row)]`.
    pub(crate) fn user_tables(&self) -> Result<Vec<Table>, StoreError> {
        let tables =
            schema::all(&self.connection).map_err(|error| explain(&self.path, "read", error))?;
        tables.into_iter().collect::<Result<_, _>>().map_err(|name| {
            StoreError::configuration(format_args!("someone has altered the file's table {name:?}; give its columns plain lowercase names, beginning with `key` and `seq`"))
        })
    }

    /// Returns the marks of a made-up view.
    pub(crate) fn stamps(&self, view: &Table) -> Result<Vec<Stamp>, StoreError> {
        marks::stamps(&self.connection, view).map_err(|error| explain(&self.path, "read", error))
    }

    /// Calls `visit` for each row of a query, until it fails. This blocks.
    pub(crate) fn each_row(
        &self,
        query: &str,
        mut visit: impl FnMut(&Row<'_>) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let failed = |error| explain(&self.path, "read", error);
        let mut select = self.connection.prepare(query).map_err(failed)?;
        let mut rows = select.query([]).map_err(failed)?;
        while let Some(row) = rows.next().map_err(failed)? {
            visit(row)?;
        }
        Ok(())
    }
}

fn not_a_store(path: &Path) -> StoreError {
    StoreError::configuration(format_args!("{path:?} is not the file of a store"))
}

/// Returns the real path of a file that exists.
pub(super) fn find(path: &Path) -> Result<PathBuf, StoreError> {
    check_version(path, rusqlite::version_number())?;
    let path = path.canonicalize().map_err(|error| {
        StoreError::configuration(format_args!("cannot open the store {path:?}")).caused_by(error)
    })?;
    if !path.is_file() {
        return Err(not_a_store(&path));
    }
    Ok(path)
}

/// Returns a connection that cannot write or checkpoint.
pub(super) fn connect(path: &Path) -> Result<Connection, StoreError> {
    let log = beside(path, "-wal");
    if fs::metadata(&log).is_ok_and(|log| log.len() > 0) {
        check_owner_of_log(path, &log)?;
    }
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let connection =
        Connection::open_with_flags(path, flags).map_err(|error| explain(path, "read", error))?;
    if is_new(&connection, path)? {
        return Err(not_a_store(path));
    }
    Ok(connection)
}

/// Takes the lock that a service takes. Returns None for a backup in a read-only folder: it has no
/// lock file, so no service has it open.
fn lock(path: &Path) -> Result<Option<FileLock>, StoreError> {
    let name = beside(path, "-lock");
    let failed = |error| {
        StoreError::configuration(format_args!("cannot lock {path:?} with {name:?}"))
            .caused_by(error)
    };
    let is_read_only = |error: &io::Error| {
        [ErrorKind::PermissionDenied, ErrorKind::ReadOnlyFilesystem].contains(&error.kind())
    };
    let file = match File::open(&name) {
        Err(error) if error.kind() == ErrorKind::NotFound => match open_lock_file(&name) {
            Err(error) if is_read_only(&error) => return Ok(None),
            created => created,
        },
        opened => opened,
    };
    let file = file.map_err(failed)?;
    match FileLock::try_new(file) {
        Ok(lock) => Ok(Some(lock)),
        Err(TryLockError::Error(error)) => Err(failed(error)),
        Err(TryLockError::WouldBlock) => Err(StoreError::unavailable(format_args!(
            "the store {path:?} is open; stop its service first, because the copy would miss later \
             commits"
        ))),
    }
}
