//! The stored messages that are with their actors: tickets, and the courier's account of them.
//!
//! The first messages of a lane are delivered as one *run*, and the lane is left alone until each
//! ticket of the run is dropped. A handled message drops its ticket after the commit that deletes
//! its row. So no message is delivered while it may already be handled.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::{Acquire, Release};

use crate::backend::rows::{Address, Lane, Message};

/// The most messages that are with all actors, and with one.
const MAX_ALL: usize = 4_096;
const MAX_EACH: usize = 512;

/// The milliseconds for which an actor gets nothing after it has dropped a message unhandled. Its
/// mailbox was full, for example, or its state could not be loaded.
const REST: i64 = 250;

/// The actors of one kind, as the courier sees them.
pub(crate) trait Inbox: Send + Sync {
    /// Queues the messages of one run, as far as that is possible.
    ///
    /// # Errors
    /// The reason why the first message, or its key, cannot be read.
    fn deliver(&self, tickets: Vec<Ticket>) -> Result<(), String>;

    /// Returns how many timers may fire in a second.
    fn timer_rate(&self) -> u32;
}

/// The end of a run.
pub(crate) struct Finished {
    lane: Lane,
    len: usize,
    /// The outcome of each message is stored: it is gone, or has a time for its next attempt.
    is_settled: bool,
}

struct Run {
    lane: Lane,
    len: usize,
    /// The position of the message that may be handled next, or one of the constants below.
    next: AtomicUsize,
    at_end: Option<Box<dyn FnOnce(Finished) + Send + Sync>>,
}

/// The rest of the run waits behind a message that has failed, or cannot be read.
const HELD: usize = usize::MAX;
/// A commit has failed, so a message that was handled is still stored.
const BROKEN: usize = usize::MAX - 1;

impl Drop for Run {
    fn drop(&mut self) {
        let next = *self.next.get_mut();
        if let Some(at_end) = self.at_end.take() {
            at_end(Finished {
                lane: self.lane.clone(),
                len: self.len,
                is_settled: next == self.len || next == HELD,
            });
        }
    }
}

/// The permission to handle one stored message.
pub(crate) struct Ticket {
    pub(crate) message: Message,
    run: Arc<Run>,
    position: usize,
}

impl Ticket {
    /// Returns true if all earlier messages of its run were handled.
    pub(crate) fn is_next(&self) -> bool {
        self.run.next.load(Acquire) == self.position
    }

    /// Lets the next message of the run be handled.
    pub(crate) fn advance(&self) {
        self.move_to(self.position + 1);
    }

    /// Keeps the later messages of the run from being handled.
    pub(crate) fn hold(&self) {
        self.move_to(HELD);
    }

    /// The writer may have broken the run meanwhile, which must stay so.
    fn move_to(&self, next: usize) {
        let _ = self
            .run
            .next
            .compare_exchange(self.position, next, Release, Acquire);
    }

    /// Called when the outcome of this message was not stored.
    pub(crate) fn break_run(&self) {
        self.run.next.store(BROKEN, Release);
    }
}

#[derive(Default)]
pub(super) struct Lanes {
    running: BTreeSet<Lane>,
    each: BTreeMap<Address, usize>,
    all: usize,
    /// The times until which actors get nothing.
    resting: BTreeMap<Address, i64>,
}

impl Lanes {
    pub(super) fn room(&self) -> usize {
        MAX_ALL.saturating_sub(self.all)
    }

    pub(super) fn room_of(&self, actor: &Address) -> usize {
        if self.resting.contains_key(actor) {
            return 0;
        }
        MAX_EACH.saturating_sub(self.each.get(actor).copied().unwrap_or(0))
    }

    /// Returns the tickets of as many of `messages` as may be delivered now. They are the first
    /// messages of one lane.
    pub(super) fn begin(
        &mut self,
        messages: &[Message],
        at_end: impl FnOnce(Finished) + Send + Sync + 'static,
    ) -> Vec<Ticket> {
        let Some(Message { lane, .. }) = messages.first() else {
            return Vec::new();
        };
        let len = messages.len().min(self.room_of(&lane.to));
        if len == 0 || !self.running.insert(lane.clone()) {
            return Vec::new();
        }
        self.all += len;
        *self.each.entry(lane.to.clone()).or_default() += len;
        let run = Arc::new(Run {
            lane: lane.clone(),
            len,
            next: AtomicUsize::new(0),
            at_end: Some(Box::new(at_end)),
        });
        let ticket = |(position, message): (usize, &Message)| Ticket {
            message: message.clone(),
            run: Arc::clone(&run),
            position,
        };
        messages[..len].iter().enumerate().map(ticket).collect()
    }

    /// Ends a run, and returns its lane.
    pub(super) fn finish(&mut self, finished: Finished, now: i64) -> Lane {
        let Finished { lane, len, .. } = finished;
        self.running.remove(&lane);
        self.all -= len;
        if let Some(each) = self.each.get_mut(&lane.to) {
            *each -= len;
            if *each == 0 {
                self.each.remove(&lane.to);
            }
        }
        if !finished.is_settled {
            self.resting.insert(lane.to.clone(), now + REST);
        }
        lane
    }

    /// Returns the time at which the first rest ends.
    pub(super) fn first_rest(&self) -> Option<i64> {
        self.resting.values().copied().min()
    }

    /// Ends the rests that are over, also if the clock was set back. Returns true if there was one.
    pub(super) fn end_rests(&mut self, now: i64) -> bool {
        let before = self.resting.len();
        self.resting
            .retain(|_, until| (now + 1..=now + REST).contains(until));
        self.resting.len() < before
    }
}
