//! The public choice of storage.

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use super::volume::{Directory, Memory, Volume};

/// The place where a replica keeps its vote, log and snapshot.
///
/// A clone is the same place. One replica can use it at a time. Nothing is read or created
/// before the replica starts, which reports a [`StorageError`](crate::StorageError).
///
/// ```
/// use zctor_raft::Storage;
///
/// let storage = match std::env::var_os("LEDGER_DATA") {
///     Some(path) => Storage::directory(path),
///     None => Storage::memory(),
/// };
/// ```
#[derive(Clone)]
pub struct Storage {
    volume: Arc<VolumeOfGroup>,
    #[cfg(feature = "test")]
    pub(super) opened: Arc<std::sync::Mutex<std::sync::Weak<super::writer::Shared>>>,
}

type VolumeOfGroup = dyn Fn(&str) -> Arc<dyn Volume> + Send + Sync;

impl Storage {
    /// Stores in a directory, which is created if needed. Votes and entries are on the disk
    /// before they are acknowledged. Each replica needs its own directory.
    #[must_use]
    pub fn directory(path: impl Into<PathBuf>) -> Self {
        let path = path.into();
        let path = std::path::absolute(&path).unwrap_or(path);
        Self::new(move |_| Arc::new(Directory::new(path.clone())))
    }

    /// Stores in memory, for tests. A replica that starts again with a clone finds its data.
    #[must_use]
    pub fn memory() -> Self {
        let memory = Arc::new(Memory::default());
        Self::new(move |_| memory.clone())
    }

    /// Stores on the disk of a simulated node, with its delays and faults. The names of the
    /// files begin with that of the group and a `/`. It needs the feature `test`.
    #[cfg(feature = "test")]
    #[must_use]
    pub fn simulated(node: &zctor::sim::SimNode) -> Self {
        let node = node.clone();
        Self::new(move |group| Arc::new(super::volume::Simulated::new(&node, group)))
    }

    fn new(volume: impl Fn(&str) -> Arc<dyn Volume> + Send + Sync + 'static) -> Self {
        Self {
            volume: Arc::new(volume),
            #[cfg(feature = "test")]
            opened: Arc::default(),
        }
    }

    pub(super) fn volume(&self, group: &str) -> Arc<dyn Volume> {
        (self.volume)(group)
    }
}

impl fmt::Debug for Storage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Storage")
            .field(&self.volume("(simulated)").path())
            .finish()
    }
}
