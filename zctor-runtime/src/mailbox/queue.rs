//! The queue in a mailbox: a [`FlumeQueue`], or the one in `lock_free.rs`.
//!
//! A queue only stores messages. [`MailboxState`](crate::mailbox::state::MailboxState)
//! counts them and decides which sender schedules the actor.
//!
//! flume is the default since it is maintained and tested by many others, and hands a long queue
//! over with its memory. The channel is unbounded, and only `try_send`, `try_recv` and `drain`
//! are used: its other functions wait, which is for the mailbox and the executor.

use std::collections::VecDeque;
use std::fmt;
use std::sync::Mutex;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::{Acquire, Release};

use flume::{Drain, Receiver, Sender};

use crate::util::cold_option::ColdOnce;
use crate::util::lock::lock;
use crate::util::shrink;

/// A queue with many senders. The actor takes messages out, and so do senders that
/// make room by the policy `drop_oldest`.
#[expect(clippy::len_without_is_empty, reason = "no caller needs it")]
pub trait MailQueue<T>: Drains<T> + Send + Sync {
    /// Creates an empty queue for at most `capacity` messages.
    fn new(capacity: Option<usize>) -> Self;

    fn push(&self, item: T);

    fn pop(&self) -> Option<T>;

    fn len(&self) -> usize;

    /// Takes many messages with their memory, which costs less than taking them one by one. `None` if they
    /// have to be taken one by one.
    fn drain(&self) -> Option<Self::Drained<'_>>;
}

/// The result of [`MailQueue::drain`]. In that trait it would need the bound `Self: 'a`, with which the compiler
/// cannot prove that the message loop is `Send`.
pub trait Drains<T> {
    type Drained<'a>: ExactSizeIterator<Item = T> + Send;
}

/// Writes to an empty slot, without the code to drop a value there. Returns true if it is full now.
#[cfg_attr(not(debug_assertions), inline(always))]
pub(crate) fn fill<T>(slot: &mut Option<T>, item: Option<T>) -> bool {
    debug_assert!(slot.is_none());
    std::mem::forget(std::mem::replace(slot, item));
    slot.is_some()
}

/// An unbounded flume channel. The first message creates it, so the cell of a proxy needs none.
pub struct FlumeQueue<T>(ColdOnce<(Sender<T>, Receiver<T>)>);

impl<T: Send> fmt::Debug for FlumeQueue<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "FlumeQueue({} messages)", self.len())
    }
}

impl<T: Send> Drains<T> for FlumeQueue<T> {
    type Drained<'a> = Drain<'a, T>;
}

impl<T: Send> MailQueue<T> for FlumeQueue<T> {
    fn new(_: Option<usize>) -> FlumeQueue<T> {
        FlumeQueue(ColdOnce::new())
    }

    // Not inlined, so that the functions around it are: they would be too large with it.
    #[inline(never)]
    fn push(&self, item: T) {
        // It fails only without a receiver. Unlike `send` it has no code to wait for a slot, which
        // an unbounded channel always has.
        let _ = self.0.get_or_init(flume::unbounded).0.try_send(item);
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn pop(&self) -> Option<T> {
        self.0.get()?.1.try_recv().ok()
    }

    fn len(&self) -> usize {
        self.0.get().map_or(0, |channel| channel.1.len())
    }

    fn drain(&self) -> Option<Drain<'_, T>> {
        Some(self.0.get()?.1.drain())
    }
}

/// A queue that is empty most of the time, which its counter shows without the lock.
#[derive(Debug)]
pub struct RareQueue<T> {
    queue: Mutex<VecDeque<T>>,
    len: AtomicUsize,
}

impl<T> Default for RareQueue<T> {
    fn default() -> RareQueue<T> {
        RareQueue {
            queue: Mutex::default(),
            len: AtomicUsize::new(0),
        }
    }
}

impl<T> RareQueue<T> {
    pub fn push(&self, item: T) {
        let mut queue = lock(&self.queue);
        queue.push_back(item);
        self.len.store(queue.len(), Release);
    }

    pub(crate) fn push_front(&self, item: T) {
        let mut queue = lock(&self.queue);
        queue.push_front(item);
        self.len.store(queue.len(), Release);
    }

    pub(crate) fn pop(&self) -> Option<T> {
        if self.len() == 0 {
            return None;
        }
        let mut queue = lock(&self.queue);
        let item = queue.pop_front();
        self.len.store(queue.len(), Release);
        if shrink::is_sparse(&queue) {
            shrink::unlock_and_trim(queue);
        }
        item
    }

    pub(crate) fn len(&self) -> usize {
        self.len.load(Acquire)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rare_queue_keeps_order_and_returns_memory() {
        let queue = RareQueue::default();
        assert_eq!(queue.pop(), None);
        (0..1000).for_each(|n| queue.push(n));
        assert!(std::iter::from_fn(|| queue.pop()).eq(0..1000));
        assert!(lock(&queue.queue).capacity() < 600);
        queue.push(7);
        assert_eq!(queue.pop(), Some(7));
    }
}
