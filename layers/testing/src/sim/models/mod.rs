//! Models of the hardware of simulated nodes: clocks, disks and the network.
//!
//! They are pure: the caller passes the time, and wakes the wakers that they return. Each has
//! random numbers of its own, so that a change of the schedule changes few of their decisions.
//! `nodes/` has the public handles to them.

pub(crate) mod clock;
mod directory;
pub(crate) mod disk;
mod file;
pub(crate) mod machine;
pub(crate) mod network;
pub(crate) mod route;

use std::ops::RangeInclusive;
use std::time::Duration;

use zctor_executor::coarse_clock::nanos;

/// Returns a duration in `range`, whole microseconds after its start.
pub(crate) fn draw(random: &mut fastrand::Rng, range: &RangeInclusive<Duration>) -> Duration {
    let start = nanos(*range.start());
    let micros = nanos(*range.end()).saturating_sub(start) / 1000;
    Duration::from_nanos(start + 1000 * random.u64(..=micros))
}

/// Returns a number up to `last`, the same on machines with 32 and 64 bits.
pub(crate) fn up_to(random: &mut fastrand::Rng, last: usize) -> usize {
    random.u64(..=last as u64) as usize
}
