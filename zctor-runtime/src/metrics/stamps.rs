//! The times at which messages were queued, kept beside the mailbox so that envelopes stay small.
//!
//! Senders number the messages of each variant, and the actor numbers those that it takes. A *stamp*
//! says that message n was queued at time t. Priorities, the hook `ready` and batches all keep the
//! order within a variant, so the two numbers name the same message. (Two senders at the same moment
//! may swap theirs.)

use std::collections::VecDeque;
use std::sync::Mutex;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};

use crate::metrics::SAMPLE;
use crate::metrics::clock::MeterClock;
use crate::util::lock::lock;
use crate::util::shrink;

/// The number of unused counters that keep the senders' and the actor's in different cache lines.
const GAP: usize = 16;

#[derive(Clone, Copy)]
pub(super) struct Stamp {
    number: u32,
    /// The number of messages that it stands for: 0 if a reader has made it, and not a sender.
    pub(super) weight: u32,
    pub(super) time: u64,
}

pub(super) struct Stamps {
    /// For each variant the number of the next message to be sent, and then of the next to be
    /// taken, with gaps around both. The numbers wrap.
    numbers: Box<[AtomicU32]>,
    /// The place of the actor's first number.
    taken: usize,
    /// Senders take messages out as well, by the policy `drop_oldest`.
    evicts: bool,
    /// The number of stamps of weight 1, which may be on any message. Changed under the lock.
    single: AtomicU32,
    /// The stamps of each variant that has had one, by number. Boxed, as the fields above are read
    /// for each message and must not share a cache line with the lock.
    queues: Box<Mutex<Vec<Queue>>>,
}

struct Queue {
    variant: usize,
    stamps: VecDeque<Stamp>,
}

fn is_before(number: u32, other: u32) -> bool {
    number.wrapping_sub(other).cast_signed() < 0
}

fn stamps_of(queues: &mut Vec<Queue>, variant: usize) -> &mut VecDeque<Stamp> {
    let place = queues.iter().position(|queue| queue.variant == variant);
    let place = place.unwrap_or_else(|| {
        let stamps = VecDeque::new();
        queues.reserve_exact(1);
        queues.push(Queue { variant, stamps });
        queues.len() - 1
    });
    &mut queues[place].stamps
}

impl Stamps {
    /// Numbers begin at `first`, which differs between actors: else those with few messages would
    /// have a sample always, or never.
    pub(super) fn new(variants: usize, first: u32, evicts: bool) -> Stamps {
        let numbers = 0..3 * GAP + 2 * variants;
        Stamps {
            numbers: numbers.map(|_| AtomicU32::new(first)).collect(),
            taken: 2 * GAP + variants,
            evicts,
            single: AtomicU32::new(0),
            queues: Box::default(),
        }
    }

    #[inline]
    fn sent(&self, variant: usize) -> &AtomicU32 {
        &self.numbers[GAP + variant]
    }

    #[inline]
    fn taken(&self, variant: usize) -> &AtomicU32 {
        &self.numbers[self.taken + variant]
    }

    /// Numbers a message that is about to be pushed, and stamps one in 64.
    #[inline]
    pub(super) fn send_sampled(&self, variant: usize, clock: &MeterClock) {
        let number = self.sent(variant).fetch_add(1, Relaxed);
        if number.is_multiple_of(SAMPLE) {
            self.stamp_sample(variant, number, clock);
        }
    }

    #[cold]
    fn stamp_sample(&self, variant: usize, number: u32, clock: &MeterClock) {
        let stamp = Stamp {
            number,
            weight: SAMPLE,
            time: clock.now(),
        };
        let mut queues = lock(&self.queues);
        let stamps = stamps_of(&mut queues, variant);
        // Other senders may have come first to the lock.
        let before = stamps.iter().rposition(|it| is_before(it.number, number));
        stamps.insert(before.map_or(0, |place| place + 1), stamp);
    }

    /// Numbers and stamps a message that is about to be pushed.
    pub(super) fn send_timed(&self, variant: usize, time: u64) {
        let mut queues = lock(&self.queues);
        self.single.store(self.single.load(Relaxed) + 1, Relaxed);
        // Under the lock, so that the stamp is there when the actor comes to its number.
        let number = self.sent(variant).fetch_add(1, Relaxed);
        stamps_of(&mut queues, variant).push_back(Stamp {
            number,
            weight: 1,
            time,
        });
    }

    /// Numbers a message that leaves the mailbox. Returns the number if it may have a stamp.
    #[inline]
    pub(super) fn take(&self, variant: usize) -> Option<u32> {
        let taken = self.taken(variant);
        let number = if self.evicts {
            taken.fetch_add(1, Release)
        } else {
            let number = taken.load(Relaxed);
            taken.store(number.wrapping_add(1), Release);
            number
        };
        (number.is_multiple_of(SAMPLE) || self.single.load(Relaxed) > 0).then_some(number)
    }

    /// Removes the stamps up to a message, and returns the one that its sender has made.
    pub(super) fn remove(&self, variant: usize, number: u32) -> Option<Stamp> {
        let mut queues = lock(&self.queues);
        let stamps = stamps_of(&mut queues, variant);
        let mut found = None;
        while let Some(stamp) = stamps.pop_front_if(|it| !is_before(number, it.number)) {
            if stamp.weight == 1 {
                self.single.store(self.single.load(Relaxed) - 1, Relaxed);
            }
            if stamp.number == number && stamp.weight > 0 {
                found = Some(stamp);
            }
        }
        shrink::trim(stamps);
        found
    }

    /// Returns the number of waiting messages of a variant, if there are any, and a time at which
    /// the oldest was there already. Stamps the newest, so that the next reader knows more.
    pub(super) fn waiting(&self, variant: usize, clock: &MeterClock) -> Option<(u32, u64)> {
        let taken = self.taken(variant).load(Acquire);
        let sent = self.sent(variant).load(Relaxed);
        if !is_before(taken, sent) {
            return None;
        }
        let newest = Stamp {
            number: sent.wrapping_sub(1),
            weight: 0,
            time: clock.now(),
        };
        let mut queues = lock(&self.queues);
        let stamps = stamps_of(&mut queues, variant);
        let last = stamps.back();
        if last.is_none_or(|last| is_before(last.number, newest.number)) {
            stamps.push_back(newest);
        }
        let oldest = stamps.iter().find(|it| !is_before(it.number, taken))?;
        Some((sent.wrapping_sub(taken), oldest.time))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stamps_find_their_messages_while_numbers_wrap() {
        let stamps = Stamps::new(2, u32::MAX - 10, false);
        (0..100).for_each(|time| stamps.send_timed(time as usize % 2, time));
        for time in (1..100).step_by(2).chain((0..100).step_by(2)) {
            let variant = time as usize % 2;
            let number = stamps.take(variant).unwrap();
            assert_eq!(stamps.remove(variant, number).unwrap().time, time);
        }
        assert_eq!(stamps.single.load(Relaxed), 0);
    }
}
