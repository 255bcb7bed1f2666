//! Store buffers as on x86: a store that is not `SeqCst` reaches other threads late.
//!
//! The store is done immediately, and other threads are shown the old value until the buffer of its thread is flushed.
//! `Arc` is the real one and flushes no buffer, so a failure in this mode may be impossible on a real processor.

use crate::world::{World, with};

/// The longest delay of a store, in steps.
const LONGEST: u64 = 200;

pub(crate) struct Store {
    thread: usize,
    address: usize,
    old: u64,
    new: u64,
    until_step: u64,
}

impl World {
    /// Flushes the whole buffer of each thread that has a store for which `is_due` holds.
    fn flush_if(&mut self, is_due: impl Fn(&Store) -> bool) {
        let Some(stores) = &mut self.delayed else {
            return;
        };
        while let Some(thread) = stores.iter().find(|it| is_due(it)).map(|it| it.thread) {
            stores.retain(|it| it.thread != thread);
        }
    }
}

/// Flushes the buffer of this thread, as a fence or a lock does.
pub fn flush() {
    flush_for(0);
}

/// Like [`flush`], for an operation that reads and writes `address`, and so must see each earlier store there.
pub fn flush_for(address: usize) {
    with(|world| {
        let me = world.current;
        world.flush_if(|it| it.thread == me || it.address == address);
    });
}

/// Hides a store from the other threads for some steps.
pub fn delay(address: usize, old: u64, new: u64) {
    with(|world| {
        let thread = world.current;
        world.flush_if(|it| it.thread != thread && it.address == address);
        if let Some(stores) = &mut world.delayed {
            let until_step = world.steps + world.dice.below(LONGEST);
            stores.push(Store {
                thread,
                address,
                old,
                new,
                until_step,
            });
        }
    });
}

/// Returns the value at `address` as this thread sees it.
pub fn load(address: usize, newest: u64) -> u64 {
    with(|world| {
        let steps = world.steps;
        world.flush_if(|it| it.until_step <= steps);
        let hidden = || {
            world
                .delayed
                .iter()
                .flatten()
                .filter(|it| it.address == address && it.thread != world.current)
        };
        match hidden().next().zip(hidden().next_back()) {
            // With another value, the memory has been freed and is used again.
            Some((first, last)) if last.new == newest => first.old,
            _ => newest,
        }
    })
}
