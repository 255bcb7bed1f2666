//! Damage that a running replica finds in data which it has applied, and so can replace.

use super::error::StorageError;
use super::store::Store;

impl Store {
    /// Returns the error of a failed read of the current snapshot, or of old entries.
    pub(crate) fn damage(&self) -> Option<StorageError> {
        let pending = self.0.shared.pending();
        let of_snapshot = pending.snapshot.as_ref().and_then(|it| it.damage());
        of_snapshot.or_else(|| pending.damage.clone())
    }

    /// Returns true if entries were damaged. The caller cuts the log behind them.
    pub(crate) fn forget_log_damage(&self) -> bool {
        self.0.shared.pending().damage.take().is_some()
    }
}
