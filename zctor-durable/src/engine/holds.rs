//! [`Holds`]: lets a repair change the rows of a key behind the back of its actor.
//!
//! A state in memory has a [`Clearance`]. A [`Hold`] revokes the clearance of its key, waits for
//! the handler that is using it, and gives out no new one until the repair is committed. Messages that the
//! dispatcher has read earlier are then recognized by their *edition*, and read again.

use std::collections::HashMap;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicI64, AtomicU8, AtomicU32};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use zctor::System;
use zctor::extend::guard::lock;

use super::transaction::Chain;
use crate::backend::records::Address;
use crate::base::ids::MessageId;
use crate::format::json::fnv;

/// Repairs are rare, so those who wait for one look again after this time, and need no waker.
const PAUSE: Duration = Duration::from_millis(5);

const IN_USE: u8 = 1;
const REVOKED: u8 = 2;
/// Set by `reserve_idle` while the outcome of a job is on its way to the key. The next use of the clearance clears
/// the flag.
const RESERVED: u8 = 4;

struct Usage {
    flags: AtomicU8,
    chain: Arc<Chain>,
}

/// None for a key that is held. The map is never iterated, so its random order has no effect.
type Keys = HashMap<Address, Option<Arc<Usage>>>;

pub(crate) struct Holds {
    keys: Mutex<Keys>,
    /// The editions, by the hash of the key. If two keys share one, a hold of either only causes a needless read
    /// for the other.
    editions: [AtomicU32; 1024],
    /// The highest ID of a tell that a repair has removed. The announcement of a commit may still bring a copy of
    /// that tell, so the dispatcher does not rely on copies up to this ID.
    last_removed: AtomicI64,
}

impl Default for Holds {
    fn default() -> Holds {
        Holds {
            keys: Mutex::default(),
            editions: [const { AtomicU32::new(0) }; _],
            last_removed: AtomicI64::new(MessageId::MIN.0),
        }
    }
}

impl Holds {
    pub(crate) fn last_removed(&self) -> MessageId {
        MessageId(self.last_removed.load(SeqCst))
    }

    pub(crate) fn note_removed(&self, id: MessageId) {
        self.last_removed.fetch_max(id.0, SeqCst);
    }

    fn counter(&self, key: &str) -> &AtomicU32 {
        &self.editions[fnv(key.bytes()) as usize % self.editions.len()]
    }

    /// Returns a number that changes at the end of each hold of this key.
    pub(crate) fn edition(&self, key: &str) -> u32 {
        self.counter(key).load(SeqCst)
    }

    /// Changes the edition of a key, so that the messages that were read for it are read again.
    pub(crate) fn outdate(&self, key: &str) {
        self.counter(key).fetch_add(1, SeqCst);
    }

    /// Waits until a key is not held, and returns the locked map.
    async fn when_free(&self, of: &Address, system: &System) -> MutexGuard<'_, Keys> {
        loop {
            {
                let keys = lock(&self.keys);
                // In a system that has ended, no sleep waits, and nothing is committed.
                if !matches!(keys.get(of), Some(None)) || system.has_ended() {
                    return keys;
                }
            }
            system.sleep(PAUSE).await;
        }
    }

    /// Returns true if a key is in memory, and has no running handler and no open transaction. That is only a hint.
    /// It is given once between two messages, so jobs that end together do not fill the mailbox.
    pub(crate) fn reserve_idle(&self, of: &Address) -> bool {
        let keys = lock(&self.keys);
        keys.get(of).and_then(Option::as_ref).is_some_and(|it| {
            !it.chain.has_open()
                && it
                    .flags
                    .compare_exchange(0, RESERVED, SeqCst, SeqCst)
                    .is_ok()
        })
    }

    /// Returns a clearance that is in use, for the state that `chain` will change.
    pub(crate) async fn clearance(
        self: &Arc<Self>,
        of: &Address,
        chain: Arc<Chain>,
        system: &System,
    ) -> Clearance {
        let flags = AtomicU8::new(IN_USE);
        let usage = Arc::new(Usage { flags, chain });
        self.when_free(of, system)
            .await
            .insert(of.clone(), Some(Arc::clone(&usage)));
        Clearance {
            holds: Arc::clone(self),
            of: of.clone(),
            usage,
        }
    }

    /// Waits until no handler of the key can queue another transaction.
    pub(crate) async fn hold<'a>(&'a self, of: &'a Address, system: &System) -> Hold<'a> {
        let revoked = self.when_free(of, system).await.insert(of.clone(), None);
        let hold = Hold { holds: self, of };
        while let Some(Some(usage)) = &revoked
            && usage.flags.fetch_or(REVOKED, SeqCst) & IN_USE != 0
            && !system.has_ended()
        {
            system.sleep(PAUSE).await;
        }
        hold
    }
}

/// The assurance that no repair has changed the rows of a key since they were read.
pub(crate) struct Clearance {
    holds: Arc<Holds>,
    of: Address,
    usage: Arc<Usage>,
}

impl Clearance {
    /// Keeps repairs out until [`leave`](Clearance::leave). Returns false if the clearance is revoked.
    pub(crate) fn enter(&self) -> bool {
        let enter = |bits| (bits & REVOKED == 0).then_some(IN_USE);
        self.usage.flags.try_update(SeqCst, SeqCst, enter).is_ok()
    }

    pub(crate) fn leave(&self) {
        self.usage.flags.fetch_and(!IN_USE, SeqCst);
    }

    pub(crate) fn is_revoked(&self) -> bool {
        self.usage.flags.load(SeqCst) & REVOKED != 0
    }
}

impl Drop for Clearance {
    fn drop(&mut self) {
        self.leave();
        let mut keys = lock(&self.holds.keys);
        if matches!(keys.get(&self.of), Some(Some(usage)) if Arc::ptr_eq(usage, &self.usage)) {
            keys.remove(&self.of);
        }
    }
}

pub(crate) struct Hold<'a> {
    holds: &'a Holds,
    of: &'a Address,
}

impl Drop for Hold<'_> {
    fn drop(&mut self) {
        self.holds.outdate(&self.of.key);
        lock(&self.holds.keys).remove(self.of);
    }
}
