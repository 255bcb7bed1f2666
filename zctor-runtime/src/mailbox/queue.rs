//! The queue in a mailbox: a [`FlumeQueue`], or a [`LockFreeQueue`] with
//! `mailbox = lock_free`.
//!
//! A queue only stores messages. [`MailboxState`](crate::mailbox::state::MailboxState)
//! counts them and decides which sender schedules the actor.
//!
//! flume is the default since it is maintained and tested by many others, and hands a long queue
//! over with its memory. The channel is unbounded, and only `try_send`, `try_recv` and `drain`
//! are used: its other functions wait, which is for the mailbox and the executor.
//!
//! The lock-free queue is an option and not the default, since it is slower without a capacity: the
//! default hands a long queue to the actor under a single lock, while here each message costs its
//! sender two atomic exchanges, and the actor two and a fence. A bounded queue is never handed over
//! as a whole, since a place is free when a handler takes the message. There the lock-free ring
//! saves two locks for each message.

#![allow(
    unreachable_pub,
    reason = "Rust 1.88 overlooks the bound of `Protocol::Queue`"
)]

use std::collections::VecDeque;
use std::fmt;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::{Acquire, Release};
use std::sync::{Mutex, OnceLock};

use flume::{Drain, Receiver, Sender};

use crate::queue::{Bounded, Unbounded};
use crate::util::lock::{SpinMutex, lock, spin_lock};
use crate::util::shrink;

/// A queue with many senders. The actor takes messages out, and so do senders that
/// make room by the policy `drop_oldest`.
pub trait MailQueue<T>: Send + Sync {
    /// True if a long queue should be taken with [`drain`](MailQueue::drain), because
    /// that costs less than taking its messages one by one, and returns its memory.
    const DRAINS: bool;

    /// Creates an empty queue for at most `capacity` messages.
    fn new(capacity: Option<usize>) -> Self;

    fn push(&self, item: T);

    /// Pushes the message that wakes an idle actor. It may overtake others, as those were all sent
    /// at the same time or later.
    #[inline]
    fn push_first(&self, item: T) {
        self.push(item);
    }

    fn pop(&self) -> Option<T>;

    /// Like [`pop`](MailQueue::pop), with the result in an empty `place`.
    #[inline]
    fn pop_into(&self, place: &mut Option<T>) {
        fill(place, self.pop());
    }

    fn len(&self) -> usize;

    /// Takes all messages with their memory. `None` if they have to be taken one by
    /// one.
    fn drain(&self) -> Option<Drain<'_, T>> {
        None
    }
}

/// Writes to an empty place, without the code to drop a value there. Returns true if it is full now.
#[cfg_attr(not(debug_assertions), inline(always))]
pub(crate) fn fill<T>(place: &mut Option<T>, item: Option<T>) -> bool {
    debug_assert!(place.is_none());
    std::mem::forget(std::mem::replace(place, item));
    place.is_some()
}

/// An unbounded flume channel, with a place for one message before it.
///
/// Most messages between actors find their receiver idle. They go through that place, which is
/// beside the mailbox's counter, and so touch three fewer cache lines.
#[repr(C)]
pub struct FlumeQueue<T> {
    /// Locked also while the channel is read. Otherwise a sender could fill it after the receiver's
    /// look, and that sender's next message would be taken first.
    first: SpinMutex<Option<T>>,
    /// Created by the first call of `push`.
    channel: OnceLock<(Sender<T>, Receiver<T>)>,
}

impl<T: Send> fmt::Debug for FlumeQueue<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "FlumeQueue({} messages)", self.len())
    }
}

impl<T: Send> MailQueue<T> for FlumeQueue<T> {
    const DRAINS: bool = true;

    fn new(_: Option<usize>) -> FlumeQueue<T> {
        FlumeQueue {
            first: SpinMutex::new(None),
            channel: OnceLock::new(),
        }
    }

    // Not inlined, so that the functions around it are: they would be too large with it.
    #[inline(never)]
    fn push(&self, item: T) {
        // It fails only without a receiver. Unlike `send` it has no code to wait for a place, which
        // an unbounded channel always has.
        let _ = self.channel.get_or_init(flume::unbounded).0.try_send(item);
    }

    #[inline]
    fn push_first(&self, item: T) {
        if let Some(mut first) = self.first.try_lock()
            && first.is_none()
        {
            *first = Some(item);
        } else {
            self.push(item);
        }
    }

    fn pop(&self) -> Option<T> {
        let mut item = None;
        self.pop_into(&mut item);
        item
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn pop_into(&self, place: &mut Option<T>) {
        let mut first = spin_lock(&self.first);
        if first.is_some() {
            fill(place, first.take());
        } else if let Some((_, receiver)) = self.channel.get() {
            fill(place, receiver.try_recv().ok());
        }
    }

    fn len(&self) -> usize {
        let first = usize::from(spin_lock(&self.first).is_some());
        first + self.channel.get().map_or(0, |channel| channel.1.len())
    }

    fn drain(&self) -> Option<Drain<'_, T>> {
        let (first, channel) = (spin_lock(&self.first), self.channel.get()?);
        first.is_none().then(|| channel.1.drain())
    }
}

/// A queue that is empty most of the time, which its counter shows without the lock.
#[derive(Debug)]
pub(crate) struct RareQueue<T> {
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
    pub(crate) fn push(&self, item: T) {
        let mut queue = lock(&self.queue);
        queue.push_back(item);
        self.len.store(queue.len(), Release);
    }

    #[cfg(feature = "extend")]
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

/// The queues of [`queue`](crate::queue): without a lock, and in a box, since
/// they keep both of their ends apart by whole cache lines.
///
/// A sender that is interrupted between taking a place and filling it blocks the next receiver, like
/// a thread that has a lock, although no thread sleeps meanwhile. (This is not the state "counted, not
/// yet pushed" of the mailbox: the message is partly in the queue.)
#[derive(Debug)]
pub enum LockFreeQueue<T> {
    /// Grows and shrinks.
    Segments(Box<Unbounded<T>>),
    /// Has all its room from the beginning.
    Ring(Box<Bounded<T>>),
}

/// A ring takes so many bytes at most. A queue for more grows when they come.
const RING: usize = 1 << 20;

impl<T: Send> MailQueue<T> for LockFreeQueue<T> {
    const DRAINS: bool = false;

    fn new(capacity: Option<usize>) -> LockFreeQueue<T> {
        match capacity {
            // A place has a number besides the message.
            Some(capacity) if capacity <= RING / size_of::<(u64, T)>() => {
                LockFreeQueue::Ring(Box::new(Bounded::new(capacity)))
            }
            _ => LockFreeQueue::Segments(Box::default()),
        }
    }

    #[inline]
    fn push(&self, item: T) {
        match self {
            LockFreeQueue::Segments(queue) => queue.push(item),
            LockFreeQueue::Ring(queue) => {
                // What has a place is counted, what is counted has room here,
                // and what is taken out is counted out later.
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
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_message_precedes_the_channel_and_needs_none() {
        let queue = FlumeQueue::new(None);
        queue.push_first(0);
        assert!(queue.channel.get().is_none());
        queue.push(1);
        queue.push_first(2);
        assert!(queue.len() == 3 && queue.drain().is_none());
        assert_eq!(queue.pop(), Some(0));
        assert!(queue.drain().is_some_and(|rest| rest.eq([1, 2])));
    }

    #[test]
    fn receiver_that_polls_sees_a_first_message_before_the_next() {
        let (queue, taken) = (FlumeQueue::new(None), AtomicUsize::new(0));
        let mut order = Vec::new();
        std::thread::scope(|scope| {
            let sender = scope.spawn(|| {
                for number in (0..2_000).step_by(2) {
                    queue.push_first(number);
                    queue.push(number + 1);
                    while taken.load(Acquire) < number + 2 {
                        std::thread::park();
                    }
                }
            });
            while order.len() < 2_000 {
                order.extend(queue.pop());
                taken.store(order.len(), Release);
                sender.thread().unpark();
            }
        });
        assert!(order.is_sorted());
    }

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

    /// With its sequence number it takes twice its size.
    #[repr(align(128))]
    struct Aligned(#[expect(dead_code)] u8);

    #[test]
    fn large_capacity_gets_no_ring() {
        let is_ring = |capacity| match LockFreeQueue::<[u64; 3]>::new(capacity) {
            LockFreeQueue::Ring(ring) => Some(ring.capacity()) == capacity,
            LockFreeQueue::Segments(_) => false,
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
        assert!(matches!(
            LockFreeQueue::<[u8; 2 * RING]>::new(Some(1)),
            LockFreeQueue::Segments(_)
        ));
    }

    #[test]
    fn lock_free_queues_keep_order() {
        for capacity in [None, Some(100)] {
            let queue = LockFreeQueue::new(capacity);
            for turn in 0..5 {
                (0..100).for_each(|n| queue.push(turn * 100 + n));
                assert_eq!(queue.pop(), Some(turn * 100));
                assert_eq!(queue.len(), 99);
                let rest = std::iter::from_fn(|| queue.pop());
                assert!(rest.eq(turn * 100 + 1..turn * 100 + 100));
                assert_eq!(queue.pop(), None);
            }
        }
    }
}
