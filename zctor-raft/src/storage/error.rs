//! The errors of storage.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fmt, io};

pub(super) type Result<T, E = StorageError> = std::result::Result<T, E>;

/// The reason why a [`Storage`](crate::Storage) or a backup cannot be used.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum StorageError {
    /// Another replica has the storage open.
    InUse {
        /// The directory.
        path: PathBuf,
    },
    /// A later release wrote the data. Nothing was changed.
    NewerFormat {
        /// The file that names the format.
        path: PathBuf,
        /// The version of its format.
        found: u32,
        /// The latest version that this release reads.
        supported: u32,
    },
    /// The data belongs to a replica with another group name or node name.
    OtherReplica {
        /// The directory.
        path: PathBuf,
        /// The stored name of the group.
        group: String,
        /// The stored name of the node.
        node: String,
    },
    /// Data that was on the disk is damaged or missing.
    Corrupt {
        /// The file, or its directory.
        path: PathBuf,
        /// A description of the damage and its location.
        damage: String,
    },
    /// The disk is full, or a quota is used up.
    Full {
        /// The file that could not be written.
        path: PathBuf,
    },
    /// The operating system has returned another error.
    Io {
        /// The file or directory.
        path: PathBuf,
        /// The error.
        error: Arc<io::Error>,
    },
    /// A backup needs a snapshot, and the replica has none.
    NoSnapshot,
    /// The replica or its system has stopped.
    Closed,
}

pub(super) fn is_corrupt(error: &StorageError) -> bool {
    matches!(error, StorageError::Corrupt { .. })
}

pub(super) fn is_full(error: &io::Error) -> bool {
    use io::ErrorKind::{QuotaExceeded, StorageFull};
    matches!(error.kind(), StorageFull | QuotaExceeded)
}

impl StorageError {
    pub(super) fn corrupt(path: &Path, damage: impl Into<String>) -> Self {
        let (path, damage) = (path.into(), damage.into());
        Self::Corrupt { path, damage }
    }
}

/// Adds the file to the error of a result.
pub(super) trait At<T> {
    fn at(self, path: &Path) -> Result<T>;
}

impl<T> At<T> for io::Result<T> {
    fn at(self, path: &Path) -> Result<T> {
        self.map_err(|error| match error.downcast::<StorageError>() {
            Ok(ours) => ours,
            Err(error) if is_full(&error) => StorageError::Full { path: path.into() },
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                StorageError::corrupt(path, "the file is cut short")
            }
            Err(error) => StorageError::Io {
                path: path.into(),
                error: error.into(),
            },
        })
    }
}

impl<T> At<T> for Result<T, redb::Error> {
    fn at(self, path: &Path) -> Result<T> {
        self.or_else(|error| match error {
            redb::Error::Io(error) if error.kind() != io::ErrorKind::InvalidData => {
                Err(error).at(path)
            }
            redb::Error::PreviousIo => Err(io::Error::other(error.to_string())).at(path),
            other => Err(StorageError::corrupt(path, other.to_string())),
        })
    }
}

impl fmt::Display for StorageError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::InUse { path } => write!(
                f,
                "{path:?} is in use by another replica: stop that one, or give each its own directory"
            ),
            Self::NewerFormat {
                path,
                found,
                supported,
            } => write!(
                f,
                "{path:?} has the format {found}, and this release reads formats up to \
                 {supported}: run the release that wrote it, or a later one"
            ),
            Self::OtherReplica { path, group, node } => write!(
                f,
                "{path:?} has the data of the group {group:?} on the node {node:?}: use these \
                 names, or another directory"
            ),
            Self::Corrupt { path, damage } => write!(
                f,
                "{path:?} is corrupt: {damage}. Replace the member with one on empty storage, or \
                 restore an intact backup"
            ),
            Self::Full { path } => write!(f, "the disk is full: free some space for {path:?}"),
            Self::Io { path, error } => write!(f, "cannot use {path:?}: {error}"),
            Self::NoSnapshot => {
                f.write_str("the replica has no snapshot yet: wait until it has joined its group")
            }
            Self::Closed => f.write_str("the storage is closed: its replica or system has stopped"),
        }
    }
}

impl std::error::Error for StorageError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Io { error, .. } => Some(&**error),
            _ => None,
        }
    }
}

impl From<StorageError> for io::Error {
    fn from(error: StorageError) -> Self {
        let kind = match &error {
            StorageError::Full { .. } => io::ErrorKind::StorageFull,
            StorageError::Corrupt { .. } => io::ErrorKind::InvalidData,
            _ => io::ErrorKind::Other,
        };
        io::Error::new(kind, error)
    }
}
