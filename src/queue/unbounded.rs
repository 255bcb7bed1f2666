//! A queue without a capacity limit.

use std::fmt;

use crossbeam_queue::SegQueue;

/// A queue without locks and without a capacity limit. Any number of threads can push and pop.
///
/// The items from one thread are popped in the order in which that thread pushed them. Memory is
/// allocated in blocks of 31 items, and each block is freed when its items have been popped. So a
/// burst of items does not keep its memory.
///
/// ```
/// use zctor::queue::Unbounded;
///
/// let queue = Unbounded::new();
/// queue.push("first");
/// queue.push("second");
/// assert_eq!(queue.len(), 2);
/// assert_eq!(queue.pop(), Some("first"));
/// assert_eq!(queue.into_iter().collect::<Vec<_>>(), ["second"]);
/// ```
pub struct Unbounded<T>(SegQueue<T>);

impl<T> Unbounded<T> {
    /// Returns an empty queue. It allocates no memory before the first `push`.
    ///
    /// ```
    /// use zctor::queue::Unbounded;
    ///
    /// static QUEUE: Unbounded<String> = Unbounded::new();
    /// assert!(QUEUE.is_empty());
    /// ```
    #[must_use]
    pub const fn new() -> Unbounded<T> {
        Unbounded(SegQueue::new())
    }

    /// Adds `item` at the end.
    ///
    /// ```
    /// # use zctor::queue::Unbounded;
    /// let queue = Unbounded::new();
    /// queue.push(1);
    /// assert_eq!(queue.len(), 1);
    /// ```
    #[inline]
    pub fn push(&self, item: T) {
        self.0.push(item);
    }

    /// Removes the first item and returns it. None if the queue is empty.
    ///
    /// ```
    /// # use zctor::queue::Unbounded;
    /// let queue = Unbounded::from_iter([1, 2]);
    /// assert_eq!((queue.pop(), queue.pop(), queue.pop()), (Some(1), Some(2), None));
    /// ```
    #[inline]
    pub fn pop(&self) -> Option<T> {
        self.0.pop()
    }

    /// Returns the number of items at some moment during the call.
    ///
    /// ```
    /// # use zctor::queue::Unbounded;
    /// assert_eq!(Unbounded::from_iter(0..100).len(), 100);
    /// ```
    #[must_use]
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns true if the queue has no items.
    ///
    /// ```
    /// # use zctor::queue::Unbounded;
    /// let queue = Unbounded::new();
    /// assert!(queue.is_empty());
    /// queue.push(1);
    /// assert!(!queue.is_empty());
    /// ```
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl<T> Default for Unbounded<T> {
    fn default() -> Unbounded<T> {
        Unbounded::new()
    }
}

impl<T> fmt::Debug for Unbounded<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Unbounded")
            .field("len", &self.len())
            .finish()
    }
}

impl<T> FromIterator<T> for Unbounded<T> {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Unbounded<T> {
        let mut queue = Unbounded::new();
        queue.extend(items);
        queue
    }
}

impl<T> Extend<T> for Unbounded<T> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, items: I) {
        items.into_iter().for_each(|item| self.push(item));
    }
}

/// An iterator over the items of an [`Unbounded`] queue, in order. It owns them.
///
/// ```
/// use zctor::queue::Unbounded;
///
/// let mut items = Unbounded::from_iter([1, 2, 3]).into_iter();
/// assert_eq!(items.next(), Some(1));
/// assert_eq!(items.len(), 2);
/// ```
pub struct UnboundedIntoIter<T>(Unbounded<T>);

into_iter!(Unbounded, UnboundedIntoIter);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn items_are_popped_in_order_across_memory_blocks() {
        static QUEUE: Unbounded<u32> = Unbounded::new();
        for lap in 0..100 {
            (0..lap).for_each(|n| QUEUE.push(n));
            assert_eq!(QUEUE.len(), lap as usize);
            assert_eq!(QUEUE.is_empty(), lap == 0);
            (0..lap).for_each(|n| assert_eq!(QUEUE.pop(), Some(n)));
            assert_eq!(QUEUE.pop(), None);
        }
    }

    #[test]
    fn iterator_returns_items_in_order() {
        let mut queue = Unbounded::default();
        queue.extend(0..70);
        queue.push(70);
        assert_eq!(format!("{queue:?}"), "Unbounded { len: 71 }");
        let mut items = queue.into_iter();
        for n in 0..71 {
            assert_eq!(items.len(), 71 - n);
            assert_eq!(items.next(), Some(n));
        }
        assert_eq!((items.next(), items.next()), (None, None));
    }
}
