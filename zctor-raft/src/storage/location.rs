//! The public choice of storage.

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use super::volume::{Directory, Memory, Volume};

/// The location where a replica keeps its vote, log and snapshot.
///
/// A clone refers to the same location, which only one replica can use at a time. Nothing is read
/// or created until the replica starts, so a [`StorageError`](crate::StorageError) appears only
/// then.
///
/// ```
/// use zctor_raft::Storage;
///
/// let storage = match std::env::var_os("LEDGER_DATA") {
///     Some(path) => Storage::directory(path),
///     None => Storage::memory(),
/// };
/// # let _ = storage;
/// ```
#[derive(Clone)]
pub struct Storage {
    volume: Arc<VolumeOfGroup>,
    #[cfg(feature = "test")]
    pub(super) opened: Arc<std::sync::Mutex<std::sync::Weak<super::writer::Shared>>>,
}

type VolumeOfGroup = dyn Fn(&str) -> Arc<dyn Volume> + Send + Sync;

impl Storage {
    /// Returns storage in a directory, which is created if needed. Votes and log entries are on
    /// disk before they are acknowledged. Each replica needs its own directory, so on Kubernetes
    /// use a persistent volume for each pod.
    #[must_use]
    pub fn directory(path: impl Into<PathBuf>) -> Self {
        let path = path.into();
        let path = std::path::absolute(&path).unwrap_or(path);
        Self::new(move |_| Arc::new(Directory::new(path.clone())))
    }

    /// Returns storage in memory, for tests. A replica that restarts with a clone of this value
    /// finds its earlier data.
    #[must_use]
    pub fn memory() -> Self {
        let memory = Arc::new(Memory::default());
        Self::new(move |_| memory.clone())
    }

    /// Returns storage on the disk of a simulated node, with that disk's delays and faults. File
    /// names begin with the group's name and a `/`. This function needs the feature `test`.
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
