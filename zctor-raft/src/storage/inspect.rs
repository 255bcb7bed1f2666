//! A view of the log, for the invariants of this crate's explorations.

use zctor::extend::guard::lock;

use super::location::Storage;
use super::records::seal;

impl Storage {
    /// Returns the index, term and bytes of each entry, if the storage is open and readable.
    #[doc(hidden)]
    pub fn __entries(&self) -> Option<Vec<(u64, u64, Vec<u8>)>> {
        let shared = lock(&self.opened).upgrade()?;
        let entries = shared.read(0..u64::MAX, u64::MAX).ok()?;
        Some(
            entries
                .into_iter()
                .map(|entry| (entry.id.index, entry.id.term, seal(&entry)))
                .collect(),
        )
    }
}
