//! Runs the threads of a program one at a time, and lets a seed decide which one takes each *step*.
//!
//! A step is an access to shared memory or to the clock. The crate in `../std` reports each one to [`world`], which
//! has the threads and the virtual clock. The threads are coroutines of shuttle, and `schedule.rs` chooses among them.
//! Scenarios need only the functions of this file.

#![forbid(unsafe_code)]

pub mod buffers;
mod dice;
mod explore;
mod schedule;
mod trace;
pub mod world;

use std::time::Duration;

pub use crate::explore::{Options, explore, fail, saw};
pub use crate::trace::note;
use crate::world::{Wait, step, wait, with};

/// Returns a number below `end`, which the seed decides.
pub fn choose(end: u64) -> u64 {
    with(|world| world.dice.below(end))
}

/// Returns one of `all`, which the seed decides.
pub fn pick<T: Copy>(all: &[T]) -> T {
    all[choose(all.len() as u64) as usize]
}

/// Returns true for half of the seeds.
pub fn coin() -> bool {
    choose(2) == 0
}

/// Lets the other threads take up to `most` steps.
#[track_caller]
pub fn pause(most: u64) {
    let steps = 2 + choose(most);
    wait(Wait::until_step(with(|world| world.steps) + steps));
}

/// Waits until no other thread can run. No time passes, so no timer can hide a lost wake-up.
#[track_caller]
pub fn settle() {
    wait(Wait::until_step(u64::MAX));
}

/// Moves the clock while the other threads run.
#[track_caller]
pub fn advance(by: Duration) {
    step();
    note(|| format!("moves the clock by {by:?}"));
    with(|world| world.move_clock(world.now + by));
}

/// Returns the virtual time since the start of the run. This is no step.
pub fn elapsed() -> Duration {
    with(|world| world.now)
}
