//! The queue that the readers of the same kinds of events share.
//!
//! It keeps the events that the slowest reader has not read, up to the capacity of the largest, so
//! recording never waits. A *position* counts the events of this queue alone, from 1.

use std::collections::VecDeque;
use std::task::Waker;

use crate::lifecycle::event::{DropReason, Event, EventKind, Source};
use crate::lifecycle::event_kinds::EventKinds;
use crate::util::ordered_map::OrderedMap;
use crate::util::shrink;

/// A dropped or skipped message is added to one of this number of last events, if it can be.
const MERGE_BACK: usize = 16;

pub(crate) struct EventQueue {
    pub(crate) kinds: EventKinds,
    /// The position of the last event.
    last: u64,
    /// The last events, up to that one.
    kept: VecDeque<Event>,
    /// The number of the event before these.
    number_before: u64,
    pub(crate) readers: OrderedMap<u64, Reader>,
}

pub(crate) struct Reader {
    /// The position of the last event that was read, or missed.
    read: u64,
    pub(crate) capacity: usize,
    pub(crate) waker: Option<Waker>,
}

impl EventQueue {
    pub(crate) fn new(kinds: EventKinds) -> EventQueue {
        EventQueue {
            kinds,
            last: 0,
            kept: VecDeque::new(),
            number_before: 0,
            readers: OrderedMap::new(),
        }
    }

    pub(crate) fn add_reader(&mut self, id: u64, capacity: usize) {
        let reader = Reader {
            read: self.last,
            capacity,
            waker: None,
        };
        self.readers.insert(id, reader);
    }

    pub(crate) fn push(&mut self, event: Event) {
        self.last += 1;
        self.kept.push_back(event);
    }

    pub(crate) fn next_for(&mut self, id: u64) -> Option<Event> {
        let forgotten = self.last - self.kept.len() as u64;
        let reader = self.readers.get_mut(&id)?;
        let missed = forgotten.max(self.last.saturating_sub(reader.capacity as u64));
        if let Some(count) = missed.checked_sub(reader.read).filter(|&count| count > 0) {
            reader.read = missed;
            let position = usize::try_from(missed - forgotten).ok()?;
            let before = position
                .checked_sub(1)
                .and_then(|position| self.kept.get(position));
            return Some(Event {
                number: before.map_or(self.number_before, Event::number),
                source: None,
                kind: EventKind::Missed(count),
                ..*self.kept.get(position)?
            });
        }
        let position = usize::try_from(reader.read - forgotten).ok()?;
        let event = self.kept.get(position)?.clone();
        reader.read += 1;
        Some(event)
    }

    pub(crate) fn take_wakers(&mut self, wakers: &mut Vec<Waker>) {
        let readers = &mut self.readers;
        readers.for_each_mut(|_, reader| wakers.extend(reader.waker.take()));
    }

    /// Moves the events that all readers have read or missed to `forgotten`. The caller drops them
    /// without the lock, as they contain errors of users.
    pub(crate) fn forget(&mut self, forgotten: &mut Vec<Event>) {
        let mut needed = 0;
        for (_, reader) in self.readers.iter() {
            needed = needed.max((self.last - reader.read).min(reader.capacity as u64));
        }
        while self.kept.len() as u64 > needed
            && let Some(event) = self.kept.pop_front()
        {
            self.number_before = event.number;
            forgotten.push(event);
        }
        shrink::trim(&mut self.kept);
    }

    /// Returns the count of one of the last events that a loss can be added to: no reader has read
    /// that event, it is of the same actor and loss, and the actor has had only losses since.
    pub(crate) fn open_count(&mut self, source: Option<&Source>, loss: Loss) -> Option<&mut u64> {
        let mut read = 0;
        for (_, reader) in self.readers.iter() {
            read = read.max(reader.read);
        }
        let unread = usize::try_from(self.last - read).unwrap_or(usize::MAX);
        let last = self.kept.iter_mut().rev().take(unread.min(MERGE_BACK));
        for event in last.filter(|event| event.source.as_ref() == source) {
            let (other, count) = counted(&mut event.kind)?;
            if other == loss {
                return Some(count);
            }
        }
        None
    }
}

/// The variant of a lost message, and the reason for its drop: none if it was skipped.
pub(crate) type Loss = (&'static str, Option<DropReason>);

/// Returns the loss and the count of an event that counts messages.
pub(crate) fn counted(kind: &mut EventKind) -> Option<(Loss, &mut u64)> {
    match kind {
        EventKind::Dropped {
            message,
            reason,
            count,
        } => Some(((*message, Some(*reason)), count)),
        EventKind::Skipped { message, count } => Some(((*message, None), count)),
        _ => None,
    }
}
