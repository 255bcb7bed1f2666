//! Blocking work, off the worker threads.

use std::io;
use std::sync::Arc;

use zctor::{BlockingError, System};

use super::error::{At, Result, StorageError};
use super::volume::Volume;

/// A volume, and the system that runs its blocking calls.
#[derive(Clone)]
pub(super) struct Io {
    pub(super) system: System,
    pub(super) volume: Arc<dyn Volume>,
}

impl Io {
    /// Runs `work` off the worker threads.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> Result<T> + Send + 'static,
    ) -> Result<T> {
        match self.system.spawn_blocking(work).await {
            Ok(result) => result,
            Err(BlockingError::NotDone) if self.system.has_ended() => Err(StorageError::Closed),
            // redb may panic on a page that was damaged after the check at the start.
            Err(error) => Err(io::Error::other(error)).at(self.volume.path()),
        }
    }
}
