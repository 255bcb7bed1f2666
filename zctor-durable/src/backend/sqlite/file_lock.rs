//! [`FileLock`]: the lock that keeps a second process away from a store.

use std::fs::{File, TryLockError};
use std::io;
use std::path::Path;

/// An exclusive lock, which ends when it is dropped.
pub(super) struct FileLock(File);

impl FileLock {
    pub(super) fn try_new(file: File) -> Result<FileLock, TryLockError> {
        file.try_lock()?;
        Ok(FileLock(file))
    }
}

impl Drop for FileLock {
    fn drop(&mut self) {
        // Closing is not enough: a child process shares the lock between `fork` and `exec`.
        let _ = self.0.unlock();
    }
}

/// Opens or creates a lock file. Windows refuses to lock a file that is open only for appending.
pub(super) fn open_lock_file(name: &Path) -> io::Result<File> {
    File::options()
        .write(true)
        .create(true)
        .truncate(false)
        .open(name)
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn dropped_lock_is_free_while_a_child_has_its_descriptor() {
        let name = std::env::temp_dir().join(format!("zctor-lock-{}", std::process::id()));
        let open = || open_lock_file(&name).unwrap();
        let file = open();
        let _inherited = file.try_clone().unwrap();
        let lock = FileLock::try_new(file).unwrap();
        assert!(FileLock::try_new(open()).is_err());
        drop(lock);
        assert!(FileLock::try_new(open()).is_ok());
        std::fs::remove_file(name).unwrap();
    }
}
