//! [`CallLoad`]: a limit on the calls that a node holds, which bounds its memory during an outage.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

const MAX_CALLS: u64 = 65_536;
const MAX_BYTES: u64 = 256 << 20;

#[derive(Default)]
pub(super) struct CallLoad {
    pub(super) calls: AtomicU64,
    bytes: AtomicU64,
}

impl CallLoad {
    /// Reserves nothing, so concurrent callers can exceed the limit by one call each.
    ///
    /// # Errors
    /// The reason why a message of this size is refused now.
    pub(super) fn admit(&self, bytes: usize) -> Result<(), String> {
        let (calls, held) = (self.calls.load(Relaxed), self.bytes.load(Relaxed));
        if calls < MAX_CALLS && held + bytes as u64 <= MAX_BYTES {
            return Ok(());
        }
        let mib = held >> 20;
        Err(format!(
            "{calls} calls with {mib} MiB wait for durable actors"
        ))
    }

    pub(super) fn add(&self, bytes: usize) {
        self.calls.fetch_add(1, Relaxed);
        self.bytes.fetch_add(bytes as u64, Relaxed);
    }

    pub(super) fn remove(&self, bytes: usize) {
        self.calls.fetch_sub(1, Relaxed);
        self.bytes.fetch_sub(bytes as u64, Relaxed);
    }
}
