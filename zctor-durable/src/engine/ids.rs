//! The IDs of stored messages.
//!
//! An ID is the value of a counter, the *clock*, followed by ten bits that tell the live nodes of a
//! store apart. Each commit stores the clock, and a node that takes over begins above it. So the IDs
//! of one sender rise across restarts, which keeps its tells in order. The database cannot assign
//! them, because a handler needs the ID of a timer before the commit.

use std::sync::atomic::AtomicI64;
use std::sync::atomic::Ordering::Relaxed;

/// A SQLite store has one node, whose bits are 0.
const NODE_BITS: u32 = 10;

pub(crate) struct Ids(AtomicI64);

impl Ids {
    pub(crate) fn after(clock: i64) -> Ids {
        Ids(AtomicI64::new(clock))
    }

    pub(crate) fn next(&self) -> i64 {
        (self.0.fetch_add(1, Relaxed) + 1) << NODE_BITS
    }

    pub(crate) fn clock(&self) -> i64 {
        self.0.load(Relaxed)
    }
}
