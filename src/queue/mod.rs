//! Queues without locks, for data that does not go through a mailbox.
//!
//! Messages between actors go through their mailboxes. These queues are for other data: jobs that
//! any free thread may take, results that no caller waits for, or the latest measurements of a
//! sensor. Any number of threads and actors can push and pop. A queue is shared in an
//! [`Arc`](std::sync::Arc) or a `static`:
//!
//! - [`Unbounded`] has no capacity limit;
//! - [`Bounded`] has a fixed capacity, allocated when the queue is made. If it is full, `push`
//!   returns the item, and `push_over` replaces the oldest one.
//!
//! They are thin wrappers of crossbeam's `SegQueue` and `ArrayQueue`. No function blocks: `pop`
//! returns `None` if the queue is empty, and `push` an error if it is full. For a consumer that is
//! woken when an item arrives, use an actor.
//!
//! # Progress
//!
//! The queues have no lock, so no thread sleeps on one. They are not lock-free in the strict sense,
//! in which some thread always makes progress: a thread that is interrupted in the middle of an
//! operation can delay others. This happens
//!
//! - in a `push`, between reserving a slot and writing the item: the `pop` of that slot waits;
//! - in a `pop` from a [`Bounded`] queue in which all other slots are full: the next `push` waits;
//! - in a `push` to the last slot of a memory block of an [`Unbounded`] queue: others wait.
//!
//! A waiting thread spins. With an [`Unbounded`] queue it soon yields to other threads; with a
//! [`Bounded`] one it spins until the operating system preempts it.
//!
//! The operating system does not preempt a thread with real-time priority for one of lower
//! priority. If the two share a core, the real-time thread may spin forever. Give that thread a
//! dedicated core, or use a lock with priority inheritance.
//!
//! ```
//! use std::thread;
//! use zctor::queue::Unbounded;
//!
//! static JOBS: Unbounded<u64> = Unbounded::new();
//!
//! (1..=100).for_each(|job| JOBS.push(job));
//! let done: u64 = thread::scope(|scope| {
//!     let work = || std::iter::from_fn(|| JOBS.pop()).sum::<u64>();
//!     let workers = [scope.spawn(work), scope.spawn(work)];
//!     workers.map(|worker| worker.join().unwrap()).iter().sum()
//! });
//! assert_eq!(done, 5050);
//! ```

/// Makes `$iter`, which wraps a `$queue`, the owning iterator of that queue.
macro_rules! into_iter {
    ($queue:ident, $iter:ident) => {
        impl<T> IntoIterator for $queue<T> {
            type Item = T;
            type IntoIter = $iter<T>;

            fn into_iter(self) -> $iter<T> {
                $iter(self)
            }
        }

        impl<T> std::fmt::Debug for $iter<T> {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.debug_tuple(stringify!($iter)).field(&self.0).finish()
            }
        }

        impl<T> Iterator for $iter<T> {
            type Item = T;

            fn next(&mut self) -> Option<T> {
                self.0.pop()
            }

            fn size_hint(&self) -> (usize, Option<usize>) {
                let len = self.0.len();
                (len, Some(len))
            }
        }

        impl<T> ExactSizeIterator for $iter<T> {}
        impl<T> std::iter::FusedIterator for $iter<T> {}
    };
}

mod bounded;
mod unbounded;

pub use crate::queue::bounded::{Bounded, BoundedIntoIter};
pub use crate::queue::unbounded::{Unbounded, UnboundedIntoIter};
