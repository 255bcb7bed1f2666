//! The event log of a system: all events in one order, with a queue for each set of kinds that is
//! read.
//!
//! One lock makes the order: an event gets its number and its positions in the queues in one step. An
//! event that no reader wants is not recorded, and to see that is one relaxed load.

use std::sync::atomic::AtomicU16;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::sync::{Arc, Mutex};
use std::task::{Poll, Waker};
use std::time::Duration;

use zctor_executor::Executor;

use crate::lifecycle::event::{Event, EventKind, Source};
use crate::lifecycle::event_kinds::EventKinds;
use crate::lifecycle::event_queue::{EventQueue, counted};
use crate::util::catch_panic::wake_all;
use crate::util::lock::lock;
use crate::util::platform::Instant;

#[allow(missing_debug_implementations)]
pub struct EventLog {
    /// The kinds that have a reader; none when the system has ended.
    wanted: AtomicU16,
    began: Instant,
    executor: Arc<dyn Executor>,
    log: Mutex<Log>,
}

#[derive(Default)]
struct Log {
    /// The number of the last event.
    last: u64,
    /// Each queue has a reader.
    queues: Vec<EventQueue>,
    readers_made: ReaderId,
    closed: bool,
}

pub type ReaderId = u64;

impl EventLog {
    pub(crate) fn new(executor: Arc<dyn Executor>) -> EventLog {
        EventLog {
            wanted: AtomicU16::new(0),
            began: executor.now(),
            executor,
            log: Mutex::default(),
        }
    }

    /// Returns the start of the system.
    pub(crate) fn began(&self) -> Instant {
        self.began
    }

    /// Returns the time since the start of the system.
    pub fn since_start(&self) -> Duration {
        self.executor.now().saturating_duration_since(self.began)
    }

    /// Returns true if an event that is in these sets has a reader.
    #[inline]
    pub fn wants(&self, sets: EventKinds) -> bool {
        EventKinds(self.wanted.load(Relaxed)).intersects(sets)
    }

    /// Adds an event for the readers of any of these sets.
    #[cold]
    pub fn record(&self, sets: EventKinds, source: Option<Source>, mut kind: EventKind) {
        let mut log = lock(&self.log);
        if !self.wants(sets) || log.merge(sets, source.as_ref(), &mut kind) {
            return;
        }
        let at = self.executor.now();
        log.last += 1;
        let event = Event {
            number: log.last,
            at,
            since: at.saturating_duration_since(self.began),
            source,
            kind,
        };
        let (mut forgotten, mut wakers) = (Vec::new(), Vec::new());
        for queue in log.queues_of(sets) {
            queue.push(event.clone());
            queue.forget(&mut forgotten);
            queue.take_wakers(&mut wakers);
        }
        drop(log);
        drop((event, forgotten));
        wake_all(wakers);
    }

    pub fn add_reader(&self, kinds: EventKinds, capacity: usize) -> ReaderId {
        let mut log = lock(&self.log);
        log.readers_made += 1;
        let id = log.readers_made;
        let position = log.queues.iter().position(|queue| queue.kinds == kinds);
        let position = position.unwrap_or_else(|| {
            log.queues.push(EventQueue::new(kinds));
            log.queues.len() - 1
        });
        log.queues[position].add_reader(id, capacity);
        self.publish_wanted(&log);
        id
    }

    pub(crate) fn set_capacity(&self, id: ReaderId, capacity: usize) {
        let mut forgotten = Vec::new();
        let mut log = lock(&self.log);
        if let Some(queue) = log.queue_of(id)
            && let Some(reader) = queue.readers.get_mut(&id)
        {
            reader.capacity = capacity;
            queue.forget(&mut forgotten);
        }
        drop(log);
    }

    pub(crate) fn remove_reader(&self, id: ReaderId) {
        let mut forgotten = Vec::new();
        let mut log = lock(&self.log);
        let Some(queue) = log.queue_of(id) else {
            return;
        };
        let reader = queue.readers.remove(&id);
        queue.forget(&mut forgotten);
        log.queues.retain(|queue| !queue.readers.is_empty());
        self.publish_wanted(&log);
        drop(log);
        drop((reader, forgotten));
    }

    /// Returns the next event for a reader; None when the system has ended and all are read. A
    /// waker is woken when there is another.
    pub fn read(&self, id: ReaderId, waker: Option<&Waker>) -> Poll<Option<Event>> {
        // Declared before the guard, and so dropped without the lock.
        let (mut waker, mut forgotten) = (waker.cloned(), Vec::new());
        let mut log = lock(&self.log);
        let closed = log.closed;
        let Some(queue) = log.queue_of(id) else {
            return Poll::Ready(None);
        };
        let event = queue.next_for(id);
        if event.is_some() || closed {
            queue.forget(&mut forgotten);
            return Poll::Ready(event);
        }
        if waker.is_some()
            && let Some(reader) = queue.readers.get_mut(&id)
        {
            std::mem::swap(&mut reader.waker, &mut waker);
        }
        Poll::Pending
    }

    /// Ends the log with the system: readers get the events that are left.
    pub(crate) fn close(&self) {
        let mut log = lock(&self.log);
        log.closed = true;
        self.publish_wanted(&log);
        let mut wakers = Vec::new();
        for queue in &mut log.queues {
            queue.take_wakers(&mut wakers);
        }
        drop(log);
        wake_all(wakers);
    }

    pub(crate) fn is_closed(&self) -> bool {
        lock(&self.log).closed
    }

    fn publish_wanted(&self, log: &Log) {
        let mut wanted = EventKinds::NONE;
        if !log.closed {
            for queue in &log.queues {
                wanted |= queue.kinds;
            }
        }
        self.wanted.store(wanted.0, SeqCst);
    }
}

impl Log {
    fn queue_of(&mut self, reader: ReaderId) -> Option<&mut EventQueue> {
        let mut queues = self.queues.iter_mut();
        queues.find(|queue| queue.readers.get(&reader).is_some())
    }

    fn queues_of(&mut self, sets: EventKinds) -> impl Iterator<Item = &mut EventQueue> {
        let queues = self.queues.iter_mut();
        queues.filter(move |queue| queue.kinds.intersects(sets))
    }

    /// Adds the count of a dropped or skipped message to one of the last events: in all queues or
    /// in none, so that an event is the same for all readers.
    fn merge(&mut self, sets: EventKinds, source: Option<&Source>, kind: &mut EventKind) -> bool {
        let Some((loss, &mut more)) = counted(kind) else {
            return false;
        };
        if self
            .queues_of(sets)
            .any(|queue| queue.open_count(source, loss).is_none())
        {
            return false;
        }
        for queue in self.queues_of(sets) {
            if let Some(count) = queue.open_count(source, loss) {
                *count += more;
            }
        }
        true
    }
}
