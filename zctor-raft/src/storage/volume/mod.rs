//! Files by name: in a directory, in memory or on a simulated disk. All calls may block.

mod directory;
mod memory;
#[cfg(feature = "test")]
mod simulated;

use std::io;
use std::path::Path;

use futures_util::future::BoxFuture;

pub(super) use directory::{Directory, LOCK, sync_parent};
pub(super) use memory::Memory;
#[cfg(feature = "test")]
pub(super) use simulated::Simulated;

/// The exclusive use of a volume, until it is dropped.
pub(super) type Claim = Box<dyn Send + Sync>;

pub(super) trait Volume: Send + Sync {
    /// Returns the name of the volume in errors.
    fn path(&self) -> &Path;
    /// Creates the volume if needed, and locks it. Returns `None` if it is in use.
    fn claim(&self) -> io::Result<Option<Claim>>;
    fn names(&self) -> io::Result<Vec<String>>;
    /// Opens a file, and creates it if needed.
    fn open(&self, name: &str) -> io::Result<Box<dyn File>>;
    /// Opens the file that holds the data, and creates it if needed. It stays locked while it is
    /// open, since the lock of `claim` can be deleted. Returns `None` if it is in use.
    fn open_locked(&self, name: &str) -> io::Result<Option<Box<dyn File>>> {
        self.open(name).map(Some)
    }
    /// Fails if the file of `open_locked` has lost its name. The path may then lead to the volume
    /// of another process, so the calls that take a name fail too.
    fn check_in_place(&self) -> io::Result<()> {
        Ok(())
    }
    fn rename(&self, from: &str, to: &str) -> io::Result<()>;
    fn remove(&self, name: &str) -> io::Result<()>;
    /// Makes the names of the files durable.
    fn sync(&self) -> io::Result<()>;

    /// Returns the wait for one sync, if blocking calls take no time.
    fn delay(&self) -> Option<BoxFuture<'static, io::Result<()>>> {
        None
    }

    /// Returns the size of the recent entries that stay in memory. redb caches half as much.
    fn cache_bytes(&self) -> u64 {
        32 << 20
    }

    /// Returns the size of the journal. A checkpoint of a larger one would delay commits for longer.
    /// The size is part of the format: a shorter file counts as corrupt.
    fn journal_bytes(&self) -> u64 {
        512 << 10
    }
}

pub(super) trait File: Send + Sync {
    fn len(&self) -> io::Result<u64>;
    fn set_len(&self, len: u64) -> io::Result<()>;
    /// Fills all of `out`, or fails with `UnexpectedEof`.
    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()>;
    fn write(&self, offset: u64, bytes: &[u8]) -> io::Result<()>;
    fn sync(&self) -> io::Result<()>;

    /// Syncs, and never fails with `StorageFull`: the kernel drops the pages of a failed sync, so
    /// a second one would succeed without them.
    fn sync_without_retry(&self) -> io::Result<()> {
        self.sync()
            .map_err(|error| io::Error::other(format!("a sync failed: {error}")))
    }

    /// Reads the start of the file, up to `limit` bytes.
    fn head(&self, limit: usize) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; self.len()?.min(limit as u64) as usize];
        self.read(0, &mut bytes)?;
        Ok(bytes)
    }
}
