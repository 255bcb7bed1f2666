//! A directory of the file system.

use std::ops::Bound;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::{fs, io};

use redb::backends::FileBackend;
use redb::{BackendError, StorageBackend};

use super::{Claim, File, Volume};

pub(crate) const LOCK: &str = "lock";
/// The byte that `open_locked` locks. It is behind all data, since Windows blocks reads of locked
/// bytes. redb locks it for a writer too, so a tool cannot change the database meanwhile.
const LOCKED_BYTE: u64 = 1 << 62;

pub(crate) struct Directory {
    path: PathBuf,
    /// The path and the id of the file of `open_locked`.
    locked: OnceLock<(PathBuf, FileId)>,
}

/// The device and the inode of a file, on Unix.
type FileId = Option<(u64, u64)>;

fn file_id(path: &Path) -> io::Result<FileId> {
    let _metadata = fs::metadata(path)?;
    #[cfg(unix)]
    return Ok(Some({
        use std::os::unix::fs::MetadataExt;
        (_metadata.dev(), _metadata.ino())
    }));
    #[cfg(not(unix))]
    Ok(None)
}

struct Locked(fs::File);

impl Drop for Locked {
    fn drop(&mut self) {
        // Closing is not enough: a child process shares the lock between `fork` and `exec`.
        let _ = self.0.unlock();
    }
}

impl Directory {
    pub(crate) fn new(path: PathBuf) -> Self {
        let locked = OnceLock::new();
        Self { path, locked }
    }

    fn path_of(&self, name: &str) -> io::Result<PathBuf> {
        self.check_in_place().map(|()| self.path.join(name))
    }

    fn file(&self, name: &str) -> io::Result<fs::File> {
        let mut options = fs::File::options();
        options.read(true).write(true).create(true).truncate(false);
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        options.open(self.path_of(name)?)
    }
}

/// Makes the name of a file or directory durable. Only Unix can open a directory for that.
pub(crate) fn sync_parent(path: &Path) -> io::Result<()> {
    match std::path::absolute(path)?.parent() {
        Some(parent) if cfg!(unix) => fs::File::open(parent)?.sync_all(),
        _ => Ok(()),
    }
}

impl Volume for Directory {
    fn path(&self) -> &Path {
        &self.path
    }

    fn claim(&self) -> io::Result<Option<Claim>> {
        let path = std::path::absolute(&self.path)?;
        let missing: Vec<_> = path.ancestors().take_while(|path| !path.exists()).collect();
        fs::create_dir_all(&path)?;
        missing.into_iter().try_for_each(sync_parent)?;
        let file = self.file(LOCK)?;
        match file.try_lock() {
            Ok(()) => Ok(Some(Box::new(Locked(file)))),
            Err(fs::TryLockError::WouldBlock) => Ok(None),
            Err(fs::TryLockError::Error(error)) => Err(error),
        }
    }

    fn names(&self) -> io::Result<Vec<String>> {
        fs::read_dir(&self.path)?
            .map(|entry| Ok(entry?.file_name().to_string_lossy().into()))
            .collect()
    }

    fn open(&self, name: &str) -> io::Result<Box<dyn File>> {
        Ok(Box::new(RealFile(FileBackend::new(self.file(name)?))))
    }

    fn open_locked(&self, name: &str) -> io::Result<Option<Box<dyn File>>> {
        let file = RealFile(FileBackend::new(self.file(name)?));
        let byte = Bound::Included(LOCKED_BYTE);
        // Where a part of a file cannot be locked, the lock of `claim` is the only one.
        if matches!(file.0.try_lock_range(byte, byte), Ok(false)) {
            return Ok(None);
        }
        let path = self.path.join(name);
        let id = file_id(&path)?;
        self.locked.get_or_init(|| (path, id));
        Ok(Some(Box::new(file)))
    }

    fn check_in_place(&self) -> io::Result<()> {
        use io::ErrorKind::{NotADirectory, NotFound};
        let is_in_place = |(path, id): &(PathBuf, FileId)| match file_id(path) {
            Ok(found) => found == *id,
            Err(error) => !matches!(error.kind(), NotFound | NotADirectory),
        };
        match self.locked.get().is_none_or(is_in_place) {
            true => Ok(()),
            false => Err(io::Error::other(
                "the directory or its log was moved, deleted or replaced while the replica ran. \
                 Move it back, or replace the member",
            )),
        }
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        fs::rename(self.path_of(from)?, self.path.join(to))
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        fs::remove_file(self.path_of(name)?)
    }

    fn sync(&self) -> io::Result<()> {
        sync_parent(&self.path.join(LOCK))
    }
}

/// A file behind redb's backend, which reads and writes at offsets on each platform.
struct RealFile(FileBackend);

impl Drop for RealFile {
    fn drop(&mut self) {
        // Unlocks, for the same reason as `Locked`.
        let _ = self.0.close();
    }
}

fn to_io(error: BackendError) -> io::Error {
    match error {
        BackendError::Io(error) => error,
        other => io::Error::other(other),
    }
}

impl File for RealFile {
    fn len(&self) -> io::Result<u64> {
        self.0.len().map_err(to_io)
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.0.set_len(len).map_err(to_io)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.0.read(offset, out).map_err(to_io)
    }

    fn write(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.0.write(offset, bytes).map_err(to_io)
    }

    fn sync(&self) -> io::Result<()> {
        self.0.sync_data().map_err(to_io)
    }
}
