//! The queue of `mailbox = lock_free`, in which no sender waits for a lock.
//!
//! A bounded queue gives the actor one message at a time, since a slot is free when a handler takes its message.
//! There a ring saves two locks for each message.
//!
//! An unbounded queue is a [`TwoLanes`]. A queue without any lock costs both ends several atomic operations for each
//! message, while the default queue changes hands as a whole. So a sender first *tries* the lock of such a queue, and
//! uses the one without a lock only where the default mailbox would put it to sleep.
//!
//! A thread that is interrupted in the middle of a push delays the receiver, although no thread sleeps meanwhile.
//! (This is not the state "counted, not yet pushed" of the mailbox: the message is partly in the queue.)

#![allow(
    unreachable_pub,
    reason = "Rust 1.88 overlooks the bound of `Protocol::Queue`"
)]

use std::collections::{VecDeque, vec_deque};
use std::sync::OnceLock;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::{fmt, hint, iter, mem};

use spin::mutex::SpinMutexGuard;

use crate::mailbox::queue::{Drains, MailQueue};
use crate::queue::{Bounded, Unbounded};
use crate::util::lock::{SpinMutex, spin_lock};

/// A ring takes so many bytes at most. A queue with a larger capacity grows on demand.
const RING: usize = 1 << 20;

/// The bytes of the messages that the actor takes from the back lane together, so that they stay in its cache.
const BATCH: usize = 16 << 10;

/// A sender tries a taken lock so many more times, each after `PAUSE` hints to the processor: a few microseconds.
const TRIES: usize = 4;
const PAUSE: usize = 128;

/// The queues of crossbeam are boxed, since they keep their ends apart by whole cache lines.
pub enum LockFreeQueue<T> {
    Unbounded(TwoLanes<T>),
    /// Has a capacity, but grows and shrinks.
    Segments(Box<Unbounded<T>>),
    /// Allocates all slots up front.
    Ring(Box<Bounded<T>>),
}

/// A queue whose senders use `back` only if they cannot get the lock of `front`.
///
/// Only the holder of the lock takes messages from `back`, and a sender never does, because it could have to wait for
/// an interrupted push. Instead it notes in `front` how many messages of `back` precede its own. So a message
/// overtakes none whose push has ended before.
#[derive(Debug)]
pub struct TwoLanes<T> {
    front: SpinMutex<Front<T>>,
    /// Created when a sender first gives up on the lock.
    back: OnceLock<Box<Unbounded<T>>>,
    /// A sender has given up on the lock, whose holder has probably lost its processor. Others then do not pause.
    is_stuck: AtomicBool,
}

/// The messages are in the order of these fields, and the rest of the back lane follows.
#[derive(Debug)]
struct Front<T> {
    /// The message that wakes an idle actor, stored inline to save an allocation. It may be taken first, because no
    /// other queued message was completely pushed before its send began.
    first: Option<T>,
    earlier: Option<Box<Earlier<T>>>,
    rest: VecDeque<T>,
}

#[derive(Debug)]
struct Earlier<T> {
    /// Messages of the front lane, each run with the number of messages in the back lane that follow it.
    runs: VecDeque<(VecDeque<T>, usize)>,
    /// The sum of those numbers.
    noted: usize,
}

impl<T> TwoLanes<T> {
    fn new() -> TwoLanes<T> {
        let (first, earlier, rest) = (None, None, VecDeque::new());
        TwoLanes {
            front: SpinMutex::new(Front {
                first,
                earlier,
                rest,
            }),
            back: OnceLock::new(),
            is_stuck: AtomicBool::new(false),
        }
    }

    #[inline]
    fn push(&self, item: T) {
        let Some(mut front) = self.front.try_lock().or_else(|| self.try_lock_again()) else {
            return self.push_back(item);
        };
        if let Some(back) = self.back.get()
            && back.len() > front.earlier.as_ref().map_or(0, |it| it.noted)
        {
            self.is_stuck.store(false, Relaxed);
            front.end_run(back.len());
        }
        front.rest.push_back(item);
    }

    /// Pauses and tries the lock a few times. The pause lets the other core send a run of messages, because two
    /// senders in step move several cache lines for each one.
    #[cold]
    fn try_lock_again(&self) -> Option<SpinMutexGuard<'_, Front<T>>> {
        if self.is_stuck.load(Relaxed) {
            return None;
        }
        let front = (0..TRIES).find_map(|_| {
            (0..PAUSE).for_each(|_| hint::spin_loop());
            self.front.try_lock()
        });
        self.is_stuck.store(front.is_none(), Relaxed);
        front
    }

    #[cold]
    fn push_back(&self, item: T) {
        self.back.get_or_init(Box::default).push(item);
    }

    #[inline]
    fn pop(&self) -> Option<T> {
        let mut front = spin_lock(&self.front);
        if front.first.is_some() {
            return front.first.take();
        }
        match front.next_lane() {
            Lane::Front(run) => run.pop_front(),
            Lane::Back(_) => front.pop_back_lane(self.back.get()?),
        }
    }

    fn len(&self) -> usize {
        let front = spin_lock(&self.front);
        let runs = front.earlier.iter().flat_map(|it| &it.runs);
        let back = self.back.get().map_or(0, |back| back.len());
        usize::from(front.first.is_some())
            + runs.map(|run| run.0.len()).sum::<usize>()
            + front.rest.len()
            + back
    }

    fn drain(&self) -> VecDeque<T> {
        let mut front = spin_lock(&self.front);
        let mut all = match (front.next_lane(), self.back.get()) {
            (Lane::Front(run), _) => mem::take(run),
            (Lane::Back(count), Some(back)) if !back.is_empty() => {
                let count = count.min(BATCH / size_of::<T>().max(1)).max(1);
                iter::from_fn(|| front.pop_back_lane(back))
                    .take(count)
                    .collect()
            }
            // It is empty, but its memory is to be freed.
            (Lane::Back(_), _) => mem::take(&mut front.rest),
        };
        let first = front.first.take();
        drop(front);
        first.into_iter().for_each(|first| all.push_front(first));
        all
    }
}

/// The place of the next messages after `first`.
enum Lane<'a, T> {
    Front(&'a mut VecDeque<T>),
    /// With the most that may be taken there.
    Back(usize),
}

impl<T> Front<T> {
    /// Notes that all messages in the back lane precede the next one in this lane.
    #[cold]
    fn end_run(&mut self, in_back: usize) {
        let (runs, noted) = (VecDeque::new(), 0);
        let earlier = self
            .earlier
            .get_or_insert_with(|| Box::new(Earlier { runs, noted }));
        let further = in_back - mem::replace(&mut earlier.noted, in_back);
        earlier.runs.push_back((mem::take(&mut self.rest), further));
    }

    #[inline]
    fn next_lane(&mut self) -> Lane<'_, T> {
        match self.earlier.as_mut().and_then(|it| it.runs.front_mut()) {
            Some((run, count)) if run.is_empty() => Lane::Back(*count),
            Some((run, _)) => Lane::Front(run),
            None if self.rest.is_empty() => Lane::Back(usize::MAX),
            None => Lane::Front(&mut self.rest),
        }
    }

    fn pop_back_lane(&mut self, back: &Unbounded<T>) -> Option<T> {
        let item = back.pop()?;
        if let Some(Earlier { runs, noted }) = self.earlier.as_deref_mut()
            && let Some((_, count)) = runs.front_mut()
        {
            (*count, *noted) = (*count - 1, *noted - 1);
            if *count == 0 {
                runs.pop_front();
            }
        }
        self.earlier.take_if(|it| it.runs.is_empty());
        Some(item)
    }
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
    type Drained<'a> = vec_deque::IntoIter<T>;
}

impl<T: Send> MailQueue<T> for LockFreeQueue<T> {
    fn new(capacity: Option<usize>) -> LockFreeQueue<T> {
        match capacity {
            Some(capacity) if fits_ring::<T>(capacity) => {
                LockFreeQueue::Ring(Box::new(Bounded::new(capacity)))
            }
            Some(_) => LockFreeQueue::Segments(Box::default()),
            None => LockFreeQueue::Unbounded(TwoLanes::new()),
        }
    }

    #[inline]
    fn push(&self, item: T) {
        match self {
            LockFreeQueue::Unbounded(queue) => queue.push(item),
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
    fn push_first(&self, item: T) {
        if let LockFreeQueue::Unbounded(queue) = self
            && let Some(mut front) = queue.front.try_lock()
            && front.first.is_none()
        {
            front.first = Some(item);
        } else {
            self.push(item);
        }
    }

    #[inline]
    fn pop(&self) -> Option<T> {
        match self {
            LockFreeQueue::Unbounded(queue) => queue.pop(),
            LockFreeQueue::Segments(queue) => queue.pop(),
            LockFreeQueue::Ring(queue) => queue.pop(),
        }
    }

    fn len(&self) -> usize {
        match self {
            LockFreeQueue::Unbounded(queue) => queue.len(),
            LockFreeQueue::Segments(queue) => queue.len(),
            LockFreeQueue::Ring(queue) => queue.len(),
        }
    }

    fn drain(&self) -> Option<vec_deque::IntoIter<T>> {
        match self {
            LockFreeQueue::Unbounded(queue) => Some(queue.drain().into_iter()),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Pushes as a sender does that finds the lock taken.
    fn push_while_locked(queue: &TwoLanes<usize>, items: impl Iterator<Item = usize>) {
        let _front = spin_lock(&queue.front);
        items.for_each(|item| queue.push(item));
    }

    #[test]
    fn messages_keep_their_order_across_both_lanes() {
        let queue = TwoLanes::new();
        for turn in (0..30).step_by(10) {
            (turn..turn + 4).for_each(|item| queue.push(item));
            push_while_locked(&queue, turn + 4..turn + 10);
        }
        assert_eq!((queue.len(), queue.back.get().unwrap().len()), (30, 18));
        assert!(iter::from_fn(|| queue.pop()).eq(0..30));
        assert!(spin_lock(&queue.front).earlier.is_none());
    }

    #[test]
    fn long_back_lane_is_taken_in_batches_before_later_messages() {
        let queue = TwoLanes::new();
        queue.push(1);
        spin_lock(&queue.front).first = Some(0);
        push_while_locked(&queue, 2..BATCH);
        queue.push(BATCH);
        assert_eq!(queue.drain(), [0, 1]);
        let batch = queue.drain();
        assert_eq!(batch.len(), BATCH / size_of::<usize>());
        let rest = iter::repeat_with(|| queue.drain()).take_while(|it| !it.is_empty());
        assert!(batch.into_iter().chain(rest.flatten()).eq(2..=BATCH));
    }

    #[test]
    fn message_overtakes_none_whose_push_has_ended() {
        use std::sync::atomic::AtomicUsize;
        use std::sync::atomic::Ordering::SeqCst;

        const SENDERS: usize = 4;
        const EACH: usize = 50_000;
        let queue = TwoLanes::new();
        let pushed = [const { AtomicUsize::new(0) }; SENDERS];
        std::thread::scope(|scope| {
            for sender in 0..SENDERS {
                let (queue, pushed) = (&queue, &pushed);
                scope.spawn(move || {
                    for _ in 0..EACH {
                        queue.push((sender, pushed.each_ref().map(|it| it.load(SeqCst))));
                        pushed[sender].fetch_add(1, SeqCst);
                    }
                });
            }
            let mut taken = [0; SENDERS];
            while taken != [EACH; SENDERS] {
                for (sender, earlier) in queue.pop().into_iter().chain(queue.drain()) {
                    assert_eq!(earlier[sender], taken[sender]);
                    assert!(iter::zip(earlier, taken).all(|(earlier, taken)| earlier <= taken));
                    taken[sender] += 1;
                }
            }
        });
    }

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
