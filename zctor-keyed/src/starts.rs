//! Tells a factory that is broken from one that is asked for keys that do not exist.
//!
//! Both return errors, and both may fail each start while the real keys are active. But only a broken
//! one fails for keys that it has started before.

use std::sync::Mutex;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;

use zctor::extend::guard::{lock, plain};
use zctor::stopping::{Crash, Place};

/// The most keys that are remembered as having started.
const KNOWN: usize = 4096;
/// So many known keys must fail without a good start between them, because one may have been deleted.
const OUTAGE: u32 = 3;

/// The time of a failed start in nanoseconds, and its error.
type Failed = Option<(u64, String)>;

pub(crate) struct Starts {
    /// The upper halves of hashes, indexed by their lower bits. Empty if the factory cannot fail.
    known: Box<[AtomicU32]>,
    /// The known keys that have failed since the last good start.
    relapses: AtomicU32,
    /// The starts that have timed out, and whose crashes are still to come.
    timeouts: AtomicU32,
    pub(crate) last_failure: Mutex<Failed>,
    /// The last failure that an unknown key does not explain.
    pub(crate) last_fault: Mutex<Failed>,
}

impl Starts {
    pub(crate) fn new(is_fallible: bool) -> Starts {
        let known = if is_fallible { KNOWN } else { 0 };
        Starts {
            known: (0..known).map(|_| AtomicU32::new(0)).collect(),
            relapses: AtomicU32::new(0),
            timeouts: AtomicU32::new(0),
            last_failure: Mutex::default(),
            last_fault: Mutex::default(),
        }
    }

    /// Returns the slot of a key, and its mark, which is never 0.
    fn slot(&self, hash: u64) -> Option<(&AtomicU32, u32)> {
        let slot = self.known.get(hash as usize % KNOWN)?;
        Some((slot, (hash >> 32) as u32 | 1))
    }

    pub(crate) fn succeeded(&self, hash: u64) {
        if let Some((slot, mark)) = self.slot(hash) {
            slot.store(mark, Relaxed);
            self.relapses.store(0, Relaxed);
        }
    }

    pub(crate) fn timed_out(&self) {
        self.timeouts.fetch_add(1, Relaxed);
    }

    pub(crate) fn failed(&self, hash: u64, crash: &Crash, now: u64) {
        // The key is forgotten, so that it counts once however often it is called.
        if let Some((slot, mark)) = self.slot(hash)
            && slot.compare_exchange(mark, 0, Relaxed, Relaxed).is_ok()
        {
            self.relapses.fetch_add(1, Relaxed);
        }
        let error = plain(&format_args!("{} crashed {crash}", crash.actor()));
        if self.timeouts.swap(0, Relaxed) > 0
            || crash.is_panic()
            || crash.place() != Place::State
            || self.relapses.load(Relaxed) >= OUTAGE
        {
            *lock(&self.last_fault) = Some((now, error.clone()));
        }
        *lock(&self.last_failure) = Some((now, error));
    }
}
