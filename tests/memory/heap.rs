//! Counts the allocations of this program. A test that counts runs in a process of its own: see
//! [`alone`](crate::support::alone).

use std::alloc::System;

use stats_alloc::{INSTRUMENTED_SYSTEM, StatsAlloc};

#[global_allocator]
static COUNTING: &StatsAlloc<System> = &INSTRUMENTED_SYSTEM;

/// Returns the number of allocations and reallocations during `work`.
pub(crate) fn allocations(work: impl FnOnce()) -> u64 {
    let count = || {
        let stats = COUNTING.stats();
        (stats.allocations + stats.reallocations) as u64
    };
    let before = count();
    work();
    count() - before
}

/// Returns the number of all bytes that were allocated so far.
pub(crate) fn bytes_allocated() -> usize {
    COUNTING.stats().bytes_allocated
}

/// Returns the number of live allocations.
pub(crate) fn in_use() -> isize {
    let stats = COUNTING.stats();
    stats.allocations as isize - stats.deallocations as isize
}

/// Returns the number of live bytes.
pub(crate) fn bytes_in_use() -> isize {
    let stats = COUNTING.stats();
    stats.bytes_allocated as isize - stats.bytes_deallocated as isize
}
