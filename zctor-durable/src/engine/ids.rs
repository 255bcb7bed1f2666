//! The IDs of stored messages.
//!
//! An ID is the value of a counter, the *clock*, followed by ten bits that tell the live nodes of a
//! store apart. Each commit stores the clock, and a node that takes a shard over goes on above the
//! clocks of all others. So the IDs of one sender rise across restarts and moves, which keeps its
//! tells in order. The database cannot assign them, because a handler needs the ID of a timer before
//! the commit.
//!
//! Each tell first raises the clock to the present time, in microseconds since 2000.

use std::sync::atomic::AtomicI64;
use std::sync::atomic::Ordering::Relaxed;

use crate::backend::{Session, time_of};

/// A SQLite store has one node, whose bits are 0.
const NODE_BITS: u32 = 10;

#[derive(Default)]
pub(crate) struct Ids {
    clock: AtomicI64,
    slot: AtomicI64,
}

impl Ids {
    pub(crate) fn begin(&self, session: &Session) {
        self.slot.store(session.slot.into(), Relaxed);
        self.pass(session.clock);
    }

    /// Makes the next IDs higher than those of a node with this clock.
    pub(crate) fn pass(&self, clock: i64) {
        self.clock.fetch_max(clock, Relaxed);
    }

    pub(crate) fn next(&self) -> i64 {
        (self.clock.fetch_add(1, Relaxed) + 1) << NODE_BITS | self.slot.load(Relaxed)
    }

    /// Returns the highest ID that any node can have made with this clock.
    pub(crate) fn highest(clock: i64) -> i64 {
        clock << NODE_BITS | ((1 << NODE_BITS) - 1)
    }

    /// Returns roughly the time at which a tell was sent: see `health/ages.rs`.
    pub(crate) fn time_of(id: i64) -> i64 {
        time_of(id >> NODE_BITS)
    }

    /// Returns the bits of an ID that tell the nodes apart.
    pub(crate) fn slot_of(id: i64) -> i64 {
        id & ((1 << NODE_BITS) - 1)
    }

    pub(crate) fn clock(&self) -> i64 {
        self.clock.load(Relaxed)
    }
}
