//! A directory of the file system.

use std::path::{Path, PathBuf};
use std::{fs, io};

use redb::backends::FileBackend;
use redb::{BackendError, StorageBackend};

use super::{Claim, File, Volume};

pub(crate) struct Directory(pub(crate) PathBuf);

struct Locked(fs::File);

impl Drop for Locked {
    fn drop(&mut self) {
        // Closing is not enough: a child process shares the lock between `fork` and `exec`.
        let _ = self.0.unlock();
    }
}

impl Directory {
    fn file(&self, name: &str) -> io::Result<fs::File> {
        let mut options = fs::File::options();
        options.read(true).write(true).create(true).truncate(false);
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        options.open(self.0.join(name))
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
        &self.0
    }

    fn claim(&self) -> io::Result<Option<Claim>> {
        let path = std::path::absolute(&self.0)?;
        let missing: Vec<_> = path.ancestors().take_while(|path| !path.exists()).collect();
        fs::create_dir_all(&path)?;
        missing.into_iter().try_for_each(sync_parent)?;
        let file = self.file("lock")?;
        match file.try_lock() {
            Ok(()) => Ok(Some(Box::new(Locked(file)))),
            Err(fs::TryLockError::WouldBlock) => Ok(None),
            Err(fs::TryLockError::Error(error)) => Err(error),
        }
    }

    fn names(&self) -> io::Result<Vec<String>> {
        fs::read_dir(&self.0)?
            .map(|entry| Ok(entry?.file_name().to_string_lossy().into()))
            .collect()
    }

    fn open(&self, name: &str) -> io::Result<Box<dyn File>> {
        Ok(Box::new(RealFile(FileBackend::new(self.file(name)?))))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        fs::rename(self.0.join(from), self.0.join(to))
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        fs::remove_file(self.0.join(name))
    }

    fn sync(&self) -> io::Result<()> {
        sync_parent(&self.0.join("lock"))
    }
}

/// A file behind redb's backend, which reads and writes at offsets on each platform.
struct RealFile(FileBackend);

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
