//! The queue of `mailbox = lock_free`, in which no sender waits for a lock.
//!
//! A bounded queue gives the actor one message at a time, since a slot is free when a handler takes its message.
//! There a ring saves two locks for each message.
//!
//! Any other queue is a list of segments, which costs both ends several atomic operations for each message. The default
//! queue changes hands as a whole, and so is faster for a single sender.
//!
//! A thread that is interrupted in the middle of a push delays the receiver, although no thread sleeps meanwhile.
//! (This is not the state "counted, not yet pushed" of the mailbox: the message is partly in the queue.)

use std::{fmt, iter};

use crossbeam_queue::{ArrayQueue, SegQueue};

use crate::mailbox::queue::{Drains, MailQueue};

/// A ring takes so many bytes at most. A queue with a larger capacity grows on demand.
const RING: usize = 1 << 20;

/// The queues of crossbeam are boxed, since they keep their ends apart by whole cache lines.
pub enum LockFreeQueue<T> {
    /// Grows and shrinks.
    Segments(Box<SegQueue<T>>),
    /// Allocates all slots up front.
    Ring(Box<ArrayQueue<T>>),
}

fn fits_ring<T>(capacity: usize) -> bool {
    // A slot has a number besides the message.
    capacity <= RING / size_of::<(u64, T)>()
}

impl<T: Send> fmt::Debug for LockFreeQueue<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "LockFreeQueue({} messages)", self.len())
    }
}

impl<T: Send> Drains<T> for LockFreeQueue<T> {
    type Drained<'a> = iter::Empty<T>;
}

impl<T: Send> MailQueue<T> for LockFreeQueue<T> {
    fn new(capacity: Option<usize>) -> LockFreeQueue<T> {
        match capacity {
            Some(capacity) if fits_ring::<T>(capacity) => {
                LockFreeQueue::Ring(Box::new(ArrayQueue::new(capacity)))
            }
            _ => LockFreeQueue::Segments(Box::default()),
        }
    }

    #[inline]
    fn push(&self, item: T) {
        match self {
            LockFreeQueue::Segments(queue) => queue.push(item),
            LockFreeQueue::Ring(queue) => {
                // The ring cannot be full: the mailbox counts each message against the capacity before this push,
                // and lowers the count only after the message has left the ring.
                let pushed = queue.push(item);
                assert!(pushed.is_ok(), "counted in, and there is no room");
            }
        }
    }

    #[inline]
    fn pop(&self) -> Option<T> {
        match self {
            LockFreeQueue::Segments(queue) => queue.pop(),
            LockFreeQueue::Ring(queue) => queue.pop(),
        }
    }

    fn len(&self) -> usize {
        match self {
            LockFreeQueue::Segments(queue) => queue.len(),
            LockFreeQueue::Ring(queue) => queue.len(),
        }
    }

    fn drain(&self) -> Option<iter::Empty<T>> {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// With its sequence number it takes twice its size.
    #[repr(align(128))]
    struct Aligned(#[expect(dead_code)] u8);

    #[test]
    fn large_capacity_gets_no_ring() {
        let is_ring = |capacity| match LockFreeQueue::<[u64; 3]>::new(capacity) {
            LockFreeQueue::Ring(ring) => Some(ring.capacity()) == capacity,
            _ => false,
        };
        assert!(is_ring(Some(1)) && is_ring(Some(RING / 32)));
        assert!(!is_ring(None) && !is_ring(Some(RING / 32 + 1)));
        assert!(
            !is_ring(Some(crate::mailbox::state::MOST)),
            "and takes no memory"
        );
        assert!(matches!(
            LockFreeQueue::<Aligned>::new(Some(RING / 256 + 1)),
            LockFreeQueue::Segments(_)
        ));
        assert!(!fits_ring::<[u8; 2 * RING]>(1));
    }

    #[test]
    fn lock_free_queues_keep_order() {
        for capacity in [None, Some(100)] {
            let queue = LockFreeQueue::new(capacity);
            for turn in 0..5 {
                (0..100).for_each(|n| queue.push(turn * 100 + n));
                assert_eq!(queue.pop(), Some(turn * 100));
                assert_eq!(queue.len(), 99);
                let rest = iter::from_fn(|| queue.pop());
                assert!(rest.eq(turn * 100 + 1..turn * 100 + 100));
                assert_eq!(queue.pop(), None);
            }
        }
    }
}
