//! The stored messages that are with their actors: tickets, and the courier's account of them.
//!
//! The first messages of a lane are delivered as one *run*, and the lane is left alone until each
//! ticket of the run is dropped. A handled message drops its ticket after the commit that deletes
//! its row. So no message is delivered while it may already be handled.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::{Acquire, Release};

use super::tenure::Tenure;
use crate::backend::rows::{Address, Lane, Message};

/// The most messages that are with all actors, and their bytes.
const MAX_ALL: Load = Load {
    messages: 16_384,
    bytes: 256 << 20,
};

/// The most that is with one actor. Its share shrinks to `MIN_EACH` messages while others hold many,
/// so that it takes about a thousand slow actors to delay the rest.
const MAX_EACH: Load = Load {
    messages: 512,
    bytes: 4 << 20,
};
const MIN_EACH: usize = 16;
const SHARED: usize = 4_096;

#[derive(Clone, Copy, Default)]
struct Load {
    messages: usize,
    bytes: usize,
}

/// The milliseconds for which an actor gets nothing after it has dropped a message unhandled. Its
/// mailbox was full, for example, or its state could not be loaded.
const REST: i64 = 250;

/// The end of a run.
pub(crate) struct Finished {
    lane: Lane,
    load: Load,
    is_unreadable: bool,
    /// The outcome of each message is stored: it is gone, or has a time for its next attempt.
    is_settled: bool,
}

struct Run {
    /// The tenure of the lane's shard from before the messages were read.
    tenure: Arc<Tenure>,
    lane: Lane,
    load: Load,
    /// The position of the message that may be handled next, or one of the constants below.
    next: AtomicUsize,
    at_end: Option<Box<dyn FnOnce(Finished) + Send + Sync>>,
}

/// The rest of the run waits behind a message that has failed.
const HELD: usize = usize::MAX;
/// A commit has failed, so a message that was handled is still stored.
const BROKEN: usize = usize::MAX - 1;
/// The first message cannot be read.
const UNREADABLE: usize = usize::MAX - 2;

impl Drop for Run {
    fn drop(&mut self) {
        let next = *self.next.get_mut();
        if let Some(at_end) = self.at_end.take() {
            at_end(Finished {
                lane: self.lane.clone(),
                load: self.load,
                is_unreadable: next == UNREADABLE,
                is_settled: [self.load.messages, HELD, UNREADABLE].contains(&next),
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
    pub(crate) fn tenure(&self) -> &Arc<Tenure> {
        &self.run.tenure
    }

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

    /// Ends a run whose first message cannot be read.
    pub(crate) fn set_aside(&self) {
        self.move_to(UNREADABLE);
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
    each: BTreeMap<Address, Load>,
    all: Load,
    /// The times until which actors get nothing.
    resting: BTreeMap<Address, i64>,
}

impl Lanes {
    pub(super) fn is_full(&self) -> bool {
        self.all.messages >= MAX_ALL.messages || self.all.bytes >= MAX_ALL.bytes
    }

    /// Returns how many more messages an actor may get.
    pub(super) fn room_of(&self, actor: &Address) -> usize {
        let each = self.each.get(actor).copied().unwrap_or_default();
        if self.resting.contains_key(actor) || each.bytes >= MAX_EACH.bytes {
            return 0;
        }
        let share = SHARED.saturating_sub(self.all.messages) / 8;
        share
            .clamp(MIN_EACH, MAX_EACH.messages)
            .saturating_sub(each.messages)
    }

    /// Returns the tickets of as many of `messages` as may be delivered now. They are the first
    /// messages of one lane.
    pub(super) fn begin(
        &mut self,
        messages: &[Message],
        tenure: &Arc<Tenure>,
        at_end: impl FnOnce(Finished) + Send + Sync + 'static,
    ) -> Vec<Ticket> {
        let Some(Message { lane, .. }) = messages.first() else {
            return Vec::new();
        };
        let len = messages.len().min(self.room_of(&lane.to));
        if len == 0 || !self.running.insert(lane.clone()) {
            return Vec::new();
        }
        // A page has few bytes, so the limits are not exceeded by much.
        let bytes = messages[..len]
            .iter()
            .map(|message| message.body.len())
            .sum();
        for load in [&mut self.all, self.each.entry(lane.to.clone()).or_default()] {
            load.messages += len;
            load.bytes += bytes;
        }
        let run = Arc::new(Run {
            tenure: Arc::clone(tenure),
            lane: lane.clone(),
            load: Load {
                messages: len,
                bytes,
            },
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

    /// Ends a run. Returns its lane, unless another look at the table would find nothing new.
    pub(super) fn finish(&mut self, finished: Finished, now: i64) -> Option<Lane> {
        let Finished { lane, load, .. } = finished;
        self.running.remove(&lane);
        let each = self.each.entry(lane.to.clone()).or_insert(load);
        for total in [&mut self.all, &mut *each] {
            total.messages -= load.messages;
            total.bytes -= load.bytes;
        }
        if each.messages == 0 {
            self.each.remove(&lane.to);
        }
        if !finished.is_settled {
            self.resting.insert(lane.to.clone(), now + REST);
        }
        (!finished.is_unreadable).then_some(lane)
    }

    /// Returns the time at which the first rest ends.
    pub(super) fn first_rest(&self) -> Option<i64> {
        self.resting.values().copied().min()
    }

    /// Ends the rests that have expired, also if the clock was set back. Returns true if there was one.
    pub(super) fn end_rests(&mut self, now: i64) -> bool {
        let before = self.resting.len();
        self.resting
            .retain(|_, until| (now + 1..=now + REST).contains(until));
        self.resting.len() < before
    }
}
