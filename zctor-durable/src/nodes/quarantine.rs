//! [`Quarantine`]: the calls that this node refuses, because each repetition has lost two owners.
//!
//! A call fails after its second lost owner, but its caller repeats it: a client after a 503, or a
//! stored message whose handler asks another key. Each repetition would end two more nodes. Owners also
//! die of other causes, so only a call that fails in this way a second time is refused.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

use zctor::extend::guard::lock;

use crate::backend::rows::Address;
use crate::engine::call::Call;

const FIRST_PAUSE: Duration = Duration::from_secs(60);
const LATER_PAUSE: Duration = Duration::from_secs(10 * 60);

/// A failure is forgotten after this time.
const MEMORY: Duration = Duration::from_secs(60 * 60);

const CAPACITY: usize = 4_096;

struct Failures {
    count: u32,
    last: Instant,
}

#[derive(Default)]
pub(super) struct Quarantine {
    /// By key, and by the digest of the message. A client may repeat a request with a new ID.
    calls: Mutex<BTreeMap<(Address, u64), Failures>>,
    /// Spares each call the lock and the digest.
    has_calls: AtomicBool,
}

fn identity(call: &Call) -> (Address, u64) {
    (call.to.clone(), zctor_codec::digest(&call.body))
}

impl Quarantine {
    /// Notes that a call, which has begun at this time, has lost two owners.
    pub(super) fn failed(&self, call: &Call, begun: Instant, now: Instant) {
        let calls = &mut *lock(&self.calls);
        calls.retain(|_, failures| now - failures.last < MEMORY);
        let has_capacity = calls.len() < CAPACITY;
        match calls.get_mut(&identity(call)) {
            // Equal calls that were open together have lost the same owners.
            Some(failures) if begun < failures.last => {}
            Some(failures) => (failures.count, failures.last) = (failures.count + 1, now),
            None if has_capacity => {
                let (count, last) = (1, now);
                calls.insert(identity(call), Failures { count, last });
            }
            None => {}
        }
        self.has_calls.store(true, Relaxed);
    }

    /// Notes that a call was answered.
    pub(super) fn passed(&self, call: &Call) {
        if self.has_calls.load(Relaxed) {
            let identity = identity(call);
            let calls = &mut *lock(&self.calls);
            calls.remove(&identity);
            self.has_calls.store(!calls.is_empty(), Relaxed);
        }
    }

    /// Returns the reason why a call is refused now.
    pub(super) fn refusal(&self, call: &Call, now: Instant) -> Option<String> {
        if !self.has_calls.load(Relaxed) {
            return None;
        }
        let identity = identity(call);
        let calls = lock(&self.calls);
        let Failures { count, last } = calls.get(&identity)?;
        let pause = match count {
            ..=1 => return None,
            2 => FIRST_PAUSE,
            _ => LATER_PAUSE,
        };
        let left = pause.checked_sub(now.saturating_duration_since(*last))?;
        Some(format!(
            "the same message to this key has lost two nodes {count} times in a row, so this node \
             refuses it for another {} s; its handler may be what ends them",
            left.as_secs() + 1
        ))
    }
}
