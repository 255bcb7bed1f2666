//! The context of a replicated actor: its values come from the log, and most methods are refused.

use std::sync::Mutex;
use std::time::SystemTime;

use crate::cell::Core;
use crate::util::lock::lock;

/// Fails the build if a method of the context is called for a replicated protocol `P`.
macro_rules! not_replicated {
    ($method:literal, clock) => {
        not_replicated!($method, "each replica has its own clock. Use `ctx.time()`, which comes from the log entry")
    };
    ($method:literal, timer) => {
        not_replicated!($method, "a timer is not in the log. Store a deadline from `ctx.time()`, and let a client send a command when it is due")
    };
    ($method:literal, effect) => {
        not_replicated!($method, "its effect would happen on each replica, and again when the log is replayed. Return what is to be done, and let the caller do it")
    };
    ($method:literal, local) => {
        not_replicated!($method, "it belongs to one node, and replicas must agree. Use only the state, the message, `ctx.time()`, `ctx.random()` and `ctx.name()`")
    };
    ($method:literal, end) => {
        not_replicated!($method, "it would end all replicas, and again at each start. Return an `Err`, or call `Replica::stop` outside of the handler")
    };
    ($method:literal, $reason:literal) => {
        const {
            assert!(
                !P::ZCTOR_REPLICATED,
                concat!("a replicated actor cannot call `ctx.", $method, "`: ", $reason)
            )
        }
    };
}
pub(crate) use not_replicated;

/// The time and the state of the random numbers for the message that a replica applies.
pub(crate) struct EntryValues(pub(crate) Mutex<(SystemTime, u64)>);

impl EntryValues {
    /// Returns None for an actor that was spawned locally.
    pub(crate) fn of(core: &Core) -> Option<&EntryValues> {
        core.rare().latest.get()?.downcast_ref()
    }

    pub(crate) fn time(&self) -> SystemTime {
        lock(&self.0).0
    }

    /// Returns the next number of SplitMix64. Stored logs depend on it, so it must never change.
    pub(crate) fn random(&self) -> u64 {
        let (_, state) = &mut *lock(&self.0);
        *state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (*state ^ (*state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }
}
