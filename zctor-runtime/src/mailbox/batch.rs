//! [`Batch`], the parameter of a handler of batched messages.

use std::collections::{VecDeque, vec_deque};
use std::fmt;
use std::iter::FusedIterator;

use crate::util::catch_panic;

/// Collected messages of one variant, for the handler of a message with `#[batch]`. It is an
/// iterator that owns the messages, in the order of their arrival. A handler never gets an empty
/// batch.
///
/// An item is the field of the message, or a tuple of its fields, or `()`. The items of an ask have
/// a [`Reply`](crate::Reply) each. Items that the handler does not take are dropped with the batch.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::Batch;
///
/// #[actor]
/// enum Log {
///     #[batch(max = 100, within = "10ms")]
///     Write(String),
///     #[reply(usize)]
///     #[batch(max = 10, within = "1ms")]
///     Length(String),
///     #[reply(Vec<String>)]
///     Lines,
/// }
/// #[derive(Default)]
/// struct LogState { lines: Vec<String>, writes: u32 }
///
/// #[handlers]
/// impl LogActor for LogState {
///     fn write(&mut self, batch: Batch<String>) {
///         self.lines.extend(batch);
///         self.writes += 1;
///     }
///     fn length(&mut self, batch: Batch<(String, Reply<usize>)>) {
///         for (text, reply) in batch { reply.send(text.len()) }
///     }
///     fn lines(&self) -> Vec<String> { self.lines.clone() }
/// }
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let log = Log::spawn(&system, LogState::default());
/// log.write("one".to_owned())?;
/// log.write("two".to_owned())?;
/// // A message of another variant is handled after the batch that was collected before it.
/// assert_eq!(log.lines().wait()?, ["one", "two"]);
/// assert_eq!(log.length("three".to_owned()).wait()?, 5);
/// # system.shutdown().wait() }
/// ```
pub struct Batch<T> {
    items: VecDeque<T>,
}

impl<T> Batch<T> {
    #[doc(hidden)]
    #[must_use]
    pub fn one(item: T) -> Batch<T> {
        Batch::from(vec![item])
    }

    /// Returns the number of items that are left.
    #[must_use]
    pub fn len(&self) -> usize {
        self.items.len()
    }

    /// Returns true if no items are left.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    /// Returns an iterator over references to the items that are left.
    pub fn iter(&self) -> vec_deque::Iter<'_, T> {
        self.items.iter()
    }

    /// Returns the items that are left as a slice.
    pub fn as_slice(&mut self) -> &[T] {
        self.items.make_contiguous()
    }
}

/// Makes a batch without an actor, for tests that call a handler directly.
///
/// ```
/// use zctor::Batch;
///
/// let batch = Batch::from(vec![1, 2, 3]);
/// assert_eq!(batch.len(), 3);
/// assert_eq!(batch.sum::<i32>(), 6);
/// ```
impl<T> From<Vec<T>> for Batch<T> {
    fn from(items: Vec<T>) -> Self {
        Batch {
            items: items.into(),
        }
    }
}

impl<T> Iterator for Batch<T> {
    type Item = T;

    fn next(&mut self) -> Option<T> {
        self.items.pop_front()
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.items.len(), Some(self.items.len()))
    }
}

impl<T> DoubleEndedIterator for Batch<T> {
    fn next_back(&mut self) -> Option<T> {
        self.items.pop_back()
    }
}

impl<T> ExactSizeIterator for Batch<T> {}

impl<T> FusedIterator for Batch<T> {}

impl<'a, T> IntoIterator for &'a Batch<T> {
    type Item = &'a T;
    type IntoIter = vec_deque::Iter<'a, T>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<T> Drop for Batch<T> {
    fn drop(&mut self) {
        // The drops of items are the user's code, and may panic.
        catch_panic::drop_each(self.items.drain(..));
    }
}

impl<T: fmt::Debug> fmt::Debug for Batch<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Batch").field(&self.items).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn items_keep_their_order() {
        let mut batch = Batch::from(vec!['a', 'b', 'c']);
        assert_eq!(batch.iter().collect::<String>(), "abc");
        assert_eq!(batch.as_slice(), ['a', 'b', 'c']);
        assert_eq!((&batch).into_iter().count(), 3);
        assert_eq!(format!("{batch:?}"), "Batch(['a', 'b', 'c'])");
        assert_eq!(batch.by_ref().rev().collect::<String>(), "cba");
        assert!(batch.is_empty());
    }
}
