//! Frees the memory of queues that were long and are nearly empty now.
//!
//! A queue is checked when an item is taken out of it, and moves to less memory when one slot in 32 is
//! used. To become sparse again it must first grow to many times that length, so the items of a burst
//! share the cost. There is no timer, and a message of a quiet actor costs nothing.

use std::collections::VecDeque;
use std::mem::{replace, take};
use std::sync::MutexGuard;

/// A queue with less memory than this, in bytes, keeps it.
const SMALL: usize = 2 * 1024;

/// A queue with room for so few items keeps its memory, for items of any size.
const FEW: usize = 4;

/// A larger queue is sparse when one slot in so many is used.
pub(crate) const SPARSE: usize = 32;

/// Returns the most items that a queue may have room for without being large.
const fn small<T>() -> usize {
    match SMALL.checked_div(size_of::<T>()) {
        Some(slots) if slots > FEW => slots,
        Some(_) => FEW,
        // Items without a size take no memory.
        None => usize::MAX,
    }
}

/// Returns true if a queue with this capacity was long at some time.
#[inline]
pub(crate) const fn is_large<T>(capacity: usize) -> bool {
    capacity > small::<T>()
}

/// Returns true if most of a queue's memory is unused.
#[inline]
pub(crate) fn is_sparse<T>(queue: &VecDeque<T>) -> bool {
    is_large::<T>(queue.capacity()) && queue.len() <= queue.capacity() / SPARSE
}

/// Moves the items of a sparse queue to less memory. Returns the old memory, for
/// a caller that holds a lock to free it later.
#[cold]
#[inline(never)]
pub(crate) fn move_to_less<T>(queue: &mut VecDeque<T>) -> VecDeque<T> {
    if queue.is_empty() {
        return take(queue);
    }
    let mut less = VecDeque::with_capacity((2 * queue.len()).max(small::<T>() / 2));
    // Not `append`, which would add 300 lines of LLVM IR to each protocol.
    while let Some(item) = queue.pop_front() {
        less.push_back(item);
    }
    replace(queue, less)
}

/// Frees most of the memory of a sparse queue after its lock is released.
#[cold]
#[inline(never)]
pub(crate) fn unlock_and_trim<T>(mut queue: MutexGuard<'_, VecDeque<T>>) {
    let old = move_to_less(&mut *queue);
    drop(queue);
    drop(old);
}

/// Frees most of the memory of a queue if it is sparse.
#[inline]
pub fn trim<T>(queue: &mut VecDeque<T>) {
    if is_sparse(queue) {
        move_to_less(queue);
    }
}

/// Takes the first item, and trims the queue.
#[inline]
pub fn pop<T>(queue: &mut VecDeque<T>) -> Option<T> {
    let item = queue.pop_front();
    trim(queue);
    item
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drained_queue_keeps_order_and_little_memory() {
        for left in [0, 1, 100] {
            let mut queue: VecDeque<_> = (0..10_000_u64).collect();
            while queue.len() > left {
                pop(&mut queue);
            }
            assert!(queue.capacity() <= SPARSE * left.max(8), "{left}");
            assert!(queue.into_iter().eq((10_000 - left as u64)..10_000));
        }
    }

    #[test]
    fn short_queue_is_left_alone() {
        let mut numbers = VecDeque::with_capacity(SMALL / 8);
        numbers.push_back(1_u64);
        let room = numbers.capacity();
        assert_eq!(pop(&mut numbers), Some(1));
        assert_eq!(numbers.capacity(), room);
        let mut large = VecDeque::with_capacity(FEW);
        large.push_back([0_u8; 2 * SMALL]);
        assert!(pop(&mut large).is_some());
        assert_eq!(large.capacity(), FEW);
        let mut nothing = VecDeque::from([(); 1000]);
        assert!(pop(&mut nothing).is_some() && nothing.len() == 999);
    }
}
