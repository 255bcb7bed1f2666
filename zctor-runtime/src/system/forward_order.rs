//! The order of forwarded asks that wait for room in a mailbox or for a permit of a rate limit.
//!
//! A task of its own sends each such ask, and tasks run in any order. To keep the order of asks
//! from one sender to one actor, their tasks wait in a queue: each sends its message when those
//! before it were sent or dropped.

use std::collections::HashMap;
use std::mem::replace;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::{Acquire, Release};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};

use crate::id::ActorId;
use crate::util::catch_panic;
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;

/// The queues of a system: one for each [`Parties`] with asks that wait.
#[derive(Default)]
pub(crate) struct ForwardQueues {
    /// The number of asks that wait, readable without the lock. Usually zero.
    waiting: AtomicUsize,
    inner: Mutex<Inner>,
}

#[derive(Default)]
struct Inner {
    /// The number of the last position.
    last: u64,
    queues: HashMap<Parties, OrderedMap<u64, Option<Waker>>>,
    /// The wakers of tasks whose turn has come, for the thread that calls `wake_due`.
    due: Vec<Waker>,
    waking: bool,
}

/// Sender and receiver of forwarded asks.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Parties {
    /// The address of the sending actor's task; 0 for all senders that are not actors.
    pub(crate) from: usize,
    pub(crate) to: ActorId,
    /// The variant, if it may wait for its rate limit: such asks have a queue of their own.
    pub(crate) limited: Option<&'static str>,
}

impl ForwardQueues {
    /// Returns true if no ask waits between these parties.
    pub(crate) fn is_free(&self, parties: Parties) -> bool {
        self.waiting.load(Acquire) == 0 || !lock(&self.inner).queues.contains_key(&parties)
    }

    /// Adds a task at the end of the queue.
    pub(crate) fn enter(self: &Arc<Self>, parties: Parties) -> InLine {
        let mut inner = lock(&self.inner);
        inner.last += 1;
        let number = inner.last;
        inner
            .queues
            .entry(parties)
            .or_default()
            .insert(number, None);
        self.waiting.fetch_add(1, Release);
        drop(inner);
        let queues = Arc::clone(self);
        InLine {
            queues,
            parties,
            number,
        }
    }

    /// Wakes the tasks whose turn has come, one after the other.
    ///
    /// When the system has ended, to wake a task drops it, and its [`InLine`]. If that drop woke the
    /// next task itself, a long queue would overflow the stack.
    fn wake_due(&self) {
        loop {
            let mut inner = lock(&self.inner);
            let Some(waker) = inner.due.pop() else {
                inner.waking = false;
                return;
            };
            drop(inner);
            catch_panic::wake(waker);
        }
    }
}

/// The position of a task in a queue. Its drop removes it.
pub(crate) struct InLine {
    queues: Arc<ForwardQueues>,
    parties: Parties,
    number: u64,
}

impl InLine {
    /// Ready when this is the first in its queue.
    pub(crate) fn poll(&self, cx: &Context<'_>) -> Poll<()> {
        let waker = cx.waker().clone();
        let mut inner = lock(&self.queues.inner);
        let queue = inner.queues.get_mut(&self.parties);
        let queue = queue.filter(|queue| queue.first_key() != Some(self.number));
        let Some(position) = queue.and_then(|queue| queue.get_mut(&self.number)) else {
            return Poll::Ready(());
        };
        let before = position.replace(waker);
        drop(inner);
        drop(before);
        Poll::Pending
    }
}

impl Drop for InLine {
    fn drop(&mut self) {
        let mut inner = lock(&self.queues.inner);
        let Some(queue) = inner.queues.get_mut(&self.parties) else {
            return;
        };
        let left = queue.remove(&self.number);
        let next = queue
            .first_key()
            .and_then(|key| queue.get_mut(&key)?.take());
        if queue.is_empty() {
            inner.queues.remove(&self.parties);
        }
        self.queues.waiting.fetch_sub(1, Release);
        inner.due.extend(next);
        let first = !replace(&mut inner.waking, true);
        drop(inner);
        drop(left);
        if first {
            self.queues.wake_due();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tasks_take_turns_in_order() {
        let queues = Arc::<ForwardQueues>::default();
        let parties = |from| Parties {
            from,
            to: ActorId::new(1),
            limited: None,
        };
        let cx = Context::from_waker(Waker::noop());
        assert!(queues.is_free(parties(1)));
        let [first, second, third] = [1, 1, 1].map(|from| queues.enter(parties(from)));
        assert!(!queues.is_free(parties(1)) && queues.is_free(parties(2)));
        let ready = |turn: &InLine| turn.poll(&cx).is_ready();
        assert!(ready(&first) && !ready(&second) && !ready(&third));
        assert!(ready(&queues.enter(parties(2))));
        drop(second);
        assert!(!ready(&third));
        drop(first);
        assert!(ready(&third));
        drop(third);
        assert!(queues.is_free(parties(1)));
        assert!(lock(&queues.inner).queues.is_empty());
    }
}
