//! The size limit of a W3C `tracestate`.

/// W3C Trace Context asks that longer entries are the first to be dropped.
const LONG_ENTRY: usize = 128;

/// Drops entries from the end of a `tracestate` until it has at most `max_bytes`, the long entries first.
#[doc(hidden)]
#[must_use]
pub fn shorten_tracestate(state: &str, max_bytes: usize) -> String {
    let mut excess = state.len().saturating_sub(max_bytes);
    let mut entries = Vec::from_iter(state.rsplit(','));
    for only_long in [true, false] {
        entries.retain(|entry| {
            let stays = excess == 0 || (only_long && entry.len() <= LONG_ENTRY);
            if !stays {
                excess = excess.saturating_sub(entry.len() + 1);
            }
            stays
        });
    }
    entries.reverse();
    entries.join(",")
}
