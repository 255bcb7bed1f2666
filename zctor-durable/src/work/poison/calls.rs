//! [`Quarantine`]: the calls that this node refuses, because each repetition has lost two owners.
//!
//! A call fails after its second lost owner, but its caller repeats it: a client after a 503, or a
//! stored message whose handler asks another key. Each repetition would end two more nodes. Owners also
//! die of other causes, so only a call that fails in this way a second time is refused.

use std::collections::HashMap;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use zctor::extend::guard::lock;

use crate::backend::records::Address;
use crate::engine::call::route::Call;

/// A call is repeated after one lost owner, because nodes also die of other causes.
pub(crate) const MAX_LOST_OWNERS: usize = 2;

const FIRST_PAUSE: Duration = Duration::from_secs(10);
const LATER_PAUSE: Duration = Duration::from_secs(10 * 60);

/// All failures are forgotten after this time without another.
const MEMORY: Duration = Duration::from_secs(60 * 60);

const CAPACITY: usize = 4_096;

struct Failures {
    count: u32,
    last: Instant,
}

#[derive(Default)]
pub(crate) struct Quarantine {
    calls: Mutex<Calls>,
    /// If false, `calls` has no failure. Without this flag, each call would have to lock `calls`.
    has_calls: AtomicBool,
}

#[derive(Default)]
struct Calls {
    by_key: HashMap<Address, HashMap<Identity, Failures>>,
    count: usize,
    last_failure: Option<Instant>,
}

/// The ID that the caller has given, and the digest of the message.
type Identity = (Option<Arc<str>>, u64);

fn identity(call: &Call) -> Identity {
    (call.id.clone(), zctor_codec::digest(&call.body))
}

impl Quarantine {
    /// Notes that a call, which has begun at this time, has lost two owners.
    pub(crate) fn failed(&self, call: &Call, begun: Instant, now: Instant) {
        let calls = &mut *lock(&self.calls);
        if calls.count >= CAPACITY {
            *calls = Calls::default();
        }
        let of_key = calls.by_key.entry(call.to.clone()).or_default();
        match of_key.get_mut(&identity(call)) {
            // Equal calls that were open together have lost the same owners.
            Some(failures) if begun < failures.last => {}
            Some(failures) => (failures.count, failures.last) = (failures.count + 1, now),
            None => {
                let (count, last) = (1, now);
                of_key.insert(identity(call), Failures { count, last });
                calls.count += 1;
            }
        }
        calls.last_failure = Some(now);
        self.has_calls.store(true, Relaxed);
    }

    /// Notes that a call was answered.
    pub(crate) fn passed(&self, call: &Call) {
        if self.has_calls.load(Relaxed)
            && let Some(of_key) = lock(&self.calls).by_key.get_mut(&call.to)
        {
            of_key.remove(&identity(call));
        }
    }

    /// Returns the reason why a call is refused now.
    pub(crate) fn refusal(&self, call: &Call, now: Instant) -> Option<String> {
        if !self.has_calls.load(Relaxed) {
            return None;
        }
        let calls = &mut *lock(&self.calls);
        let age = |time| now.saturating_duration_since(time);
        if calls.last_failure.is_none_or(|last| age(last) >= MEMORY) {
            *calls = Calls::default();
            self.has_calls.store(false, Relaxed);
        }
        let Failures { count, last } = calls.by_key.get(&call.to)?.get(&identity(call))?;
        let pause = match count {
            ..=1 => return None,
            2 => FIRST_PAUSE,
            _ => LATER_PAUSE,
        };
        let left = pause.checked_sub(age(*last))?;
        Some(format!(
            "the same message to this key has lost two nodes {count} times in a row, so this node \
             refuses it for another {} s; its handler may be what ends them",
            left.as_millis().div_ceil(1_000)
        ))
    }
}
