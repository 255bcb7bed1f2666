//! A queue with a capacity.

use std::fmt;

use crossbeam_queue::ArrayQueue;

/// A queue without locks and with a fixed capacity. Any number of threads can push and pop.
///
/// The items from one thread are popped in the order in which that thread pushed them. All memory
/// is allocated when the queue is made, and none later.
///
/// ```
/// use zctor::queue::Bounded;
///
/// let queue = Bounded::new(2);
/// assert_eq!(queue.push("first"), Ok(()));
/// assert_eq!(queue.push("second"), Ok(()));
/// assert_eq!(queue.push("third"), Err("third"), "it is full");
/// assert_eq!(queue.pop(), Some("first"));
/// assert_eq!(queue.push("third"), Ok(()));
/// assert_eq!(queue.into_iter().collect::<Vec<_>>(), ["second", "third"]);
/// ```
pub struct Bounded<T>(ArrayQueue<T>);

impl<T> Bounded<T> {
    /// Returns an empty queue, and allocates the memory for `capacity` items.
    ///
    /// ```
    /// # use zctor::queue::Bounded;
    /// assert_eq!(Bounded::<u8>::new(8).capacity(), 8);
    /// ```
    ///
    /// # Panics
    /// If `capacity` is zero, or too large for the address space.
    #[must_use]
    pub fn new(capacity: usize) -> Bounded<T> {
        assert!(capacity > 0, "a queue needs room for at least one item");
        Bounded(ArrayQueue::new(capacity))
    }

    /// Adds `item` at the end.
    ///
    /// ```
    /// # use zctor::queue::Bounded;
    /// let queue = Bounded::new(1);
    /// assert_eq!(queue.push(1), Ok(()));
    /// assert_eq!(queue.push(2), Err(2));
    /// ```
    ///
    /// # Errors
    /// The item, if the queue is full.
    #[inline]
    pub fn push(&self, item: T) -> Result<(), T> {
        self.0.push(item)
    }

    /// Adds `item` at the end. If the queue is full, removes the first item and returns it.
    ///
    /// ```
    /// # use zctor::queue::Bounded;
    /// let last_two = Bounded::new(2);
    /// assert_eq!(last_two.push_over(1), None);
    /// assert_eq!(last_two.push_over(2), None);
    /// assert_eq!(last_two.push_over(3), Some(1));
    /// ```
    pub fn push_over(&self, item: T) -> Option<T> {
        self.0.force_push(item)
    }

    /// Removes the first item and returns it. None if the queue is empty.
    ///
    /// ```
    /// # use zctor::queue::Bounded;
    /// let queue = Bounded::new(2);
    /// queue.push(1)?;
    /// assert_eq!((queue.pop(), queue.pop()), (Some(1), None));
    /// # Ok::<(), i32>(())
    /// ```
    #[inline]
    pub fn pop(&self) -> Option<T> {
        self.0.pop()
    }

    /// Returns the number of items at some moment during the call.
    ///
    /// ```
    /// # use zctor::queue::Bounded;
    /// let queue = Bounded::new(2);
    /// queue.push(1)?;
    /// assert_eq!(queue.len(), 1);
    /// # Ok::<(), i32>(())
    /// ```
    #[must_use]
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns true if the queue has no items.
    ///
    /// ```
    /// # use zctor::queue::Bounded;
    /// assert!(Bounded::<u8>::new(2).is_empty());
    /// ```
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns true if the queue has as many items as its capacity.
    ///
    /// ```
    /// # use zctor::queue::Bounded;
    /// let queue = Bounded::new(1);
    /// queue.push(1)?;
    /// assert!(queue.is_full());
    /// # Ok::<(), i32>(())
    /// ```
    #[must_use]
    pub fn is_full(&self) -> bool {
        self.0.is_full()
    }

    /// Returns the number of items that the queue has memory for.
    ///
    /// ```
    /// # use zctor::queue::Bounded;
    /// assert_eq!(Bounded::<u8>::new(3).capacity(), 3);
    /// ```
    #[must_use]
    pub fn capacity(&self) -> usize {
        self.0.capacity()
    }
}

impl<T> fmt::Debug for Bounded<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Bounded")
            .field("len", &self.len())
            .field("capacity", &self.capacity())
            .finish()
    }
}

/// An iterator over the items of a [`Bounded`] queue, in order. It owns them.
///
/// ```
/// use zctor::queue::Bounded;
///
/// let queue = Bounded::new(2);
/// queue.push(1)?;
/// assert_eq!(queue.into_iter().collect::<Vec<_>>(), [1]);
/// # Ok::<(), i32>(())
/// ```
pub struct BoundedIntoIter<T>(Bounded<T>);

into_iter!(Bounded, BoundedIntoIter);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_queue_refuses_or_replaces_items() {
        let queue = Bounded::new(3);
        for lap in 0..10 {
            (0..3).for_each(|n| assert_eq!(queue.push(lap + n), Ok(())));
            assert_eq!((queue.push(99), queue.len()), (Err(99), 3));
            assert!(queue.is_full());
            assert_eq!(queue.push_over(lap + 3), Some(lap));
            (1..4).for_each(|n| assert_eq!(queue.pop(), Some(lap + n)));
            assert_eq!((queue.pop(), queue.len()), (None, 0));
        }
    }

    #[test]
    fn iterator_returns_items_in_order() {
        let queue = Bounded::new(8);
        (0..3).for_each(|n| assert_eq!(queue.push(n), Ok(())));
        assert_eq!(format!("{queue:?}"), "Bounded { len: 3, capacity: 8 }");
        let mut items = queue.into_iter();
        for n in 0..3 {
            assert_eq!(items.len(), 3 - n);
            assert_eq!(items.next(), Some(n));
        }
        assert_eq!((items.next(), items.next()), (None, None));
    }

    #[test]
    #[should_panic(expected = "room for at least one item")]
    fn capacity_of_zero_panics() {
        let _ = Bounded::<u8>::new(0);
    }

    #[test]
    #[should_panic(expected = "capacity")]
    fn capacity_beyond_all_memory_panics() {
        let _ = Bounded::<u8>::new(usize::MAX);
    }
}
