//! [`Work`]: the user's code that an errand runs, and the hashes that identify it in the ledger.

use std::fmt;
use std::sync::LazyLock;
use std::time::UNIX_EPOCH;

use zctor::extend::guard::plain;

use crate::backend::table::layout::Table;
use crate::format::body::Body;
use crate::format::json::fnv;

/// Tells one build from another, because a corrected handler needs no new version. If two builds look the same,
/// an errand only waits for the end of its pause.
static PROGRAM: LazyLock<Option<(u64, u64)>> = LazyLock::new(|| {
    let file = std::env::current_exe().ok()?.metadata().ok()?;
    let modified = file.modified().ok()?.duration_since(UNIX_EPOCH).ok()?;
    Some((file.len(), modified.as_secs()))
});

/// Returns a hash that changes when the code of an enum with these versions may have changed.
pub(super) fn release(versions: &[u32]) -> u64 {
    let (size, modified) = PROGRAM.unwrap_or_default();
    let parts = versions
        .iter()
        .copied()
        .map(u64::from)
        .chain([size, modified]);
    fnv(parts.flat_map(u64::to_le_bytes))
}

/// The user's code that runs for a key without a caller. Each kind of work also decodes and upgrades the key's
/// state.
#[derive(Clone, Copy)]
pub(crate) enum Work<'a> {
    Fill(&'a Table),
    Sample,
    /// With the encoded query.
    Watch(&'a [u8]),
}

impl Work<'_> {
    /// Returns a hash that is the same in each release. This is a stored format.
    pub(super) fn code(self) -> u64 {
        let (sort, name) = match self {
            Work::Fill(view) => (b'f', &*view.name),
            Work::Sample => (b's', ""),
            Work::Watch(query) => (b'w', Body::parse(query).variant()),
        };
        fnv(name.bytes().chain([sort]))
    }

    /// Keeps a harmless query from clearing the record of the same variant with other fields.
    pub(super) fn arguments(self) -> u64 {
        match self {
            Work::Watch(query) => zctor_codec::digest(query),
            Work::Fill(_) | Work::Sample => 0,
        }
    }
}

impl fmt::Display for Work<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Work::Fill(view) => write!(f, "the view `{}`", view.name),
            Work::Sample => f.write_str("the sample"),
            Work::Watch(query) => write!(f, "the watch `{}`", plain(Body::parse(query).variant())),
        }
    }
}
