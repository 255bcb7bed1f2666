//! The times at which messages were queued, kept beside the mailbox so that envelopes stay small.
//!
//! Senders number the messages of each variant, and the actor numbers those that it takes. A *stamp*
//! says that message n was queued at time t. Priorities, the hook `ready` and batches all keep the
//! order within a variant, so the two numbers name the same message. (Two senders at the same moment
//! may swap theirs.)

use std::collections::VecDeque;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};

use zctor_executor::util::lock::{SpinMutex, spin_lock};
use zctor_runtime::internals::shrink;

use crate::meters::clock::MeterClock;
use crate::meters::sent::SentCounts;

/// The number of unused counters that keep the actor's in a cache line of their own.
const GAP: usize = 8;
/// The distance by which `stamped` is set ahead while no message has a stamp. The numbers wrap, so no fixed value
/// can mean "none".
const FAR: u32 = 1 << 30;

/// The least and the greatest number of stamps that the actor reads ahead.
const READ_AHEAD: (usize, usize) = (8, 256);

/// The actor's copies of the next stamps of each variant. In a backlog of timed messages it thus seldom takes
/// the senders' lock, whose cache line would move between their cores for each message.
#[derive(Default)]
pub(super) struct ReadAhead(SpinMutex<Vec<(usize, std::vec::IntoIter<Stamp>)>>);

impl ReadAhead {
    fn take(&self, variant: usize, number: u32) -> Option<Stamp> {
        let mut all = spin_lock(&self.0);
        let position = all.iter().position(|it| it.0 == variant)?;
        let next = all[position].1.next().filter(|it| it.number == number);
        if next.is_none() {
            all.swap_remove(position);
        }
        next
    }

    /// Copies the stamps of the messages right after `number`. It leaves out the last one, whose message then
    /// removes them all from the queue.
    fn fill(&self, variant: usize, number: u32, stamps: &VecDeque<Stamp>) {
        let follows = |(stamp, step): &(&Stamp, u32)| {
            stamp.weight > 0 && stamp.number == number.wrapping_add(*step)
        };
        let count = stamps
            .iter()
            .zip(1..)
            .take(READ_AHEAD.1)
            .take_while(follows)
            .count();
        if count > READ_AHEAD.0 {
            let copies = Vec::from_iter(stamps.range(..count - 1).copied());
            spin_lock(&self.0).push((variant, copies.into_iter()));
        }
    }
}

#[derive(Clone, Copy)]
pub(super) struct Stamp {
    number: u32,
    /// The number of messages that it stands for: 0 if a reader has made it, and not a sender.
    pub(super) weight: u32,
    pub(super) time: u64,
}

/// The actor's numbers of one variant. They wrap.
struct Numbers {
    next: AtomicU32,
    /// No earlier message has a stamp. Changed under the lock.
    stamped: AtomicU32,
}

pub(super) struct Stamps {
    pub(super) sent: SentCounts,
    /// The numbers of each variant, between two gaps.
    taken: Box<[Numbers]>,
    /// The number of the first message of each variant.
    first: u32,
    /// Senders take messages out as well, by the policy `drop_oldest`.
    evicts: bool,
    /// The stamps of each variant that has had one, by number. Boxed, as the fields above are read
    /// for each message and must not share a cache line with the lock.
    queues: Box<SpinMutex<Vec<Queue>>>,
}

#[derive(Default)]
struct Queue {
    variant: usize,
    stamps: VecDeque<Stamp>,
    last_sample: u64,
}

#[inline]
fn is_before(number: u32, other: u32) -> bool {
    number.wrapping_sub(other).cast_signed() < 0
}

fn queue_of(queues: &mut Vec<Queue>, variant: usize) -> &mut Queue {
    let position = queues.iter().position(|queue| queue.variant == variant);
    let position = position.unwrap_or_else(|| {
        queues.reserve_exact(1);
        queues.push(Queue {
            variant,
            ..Queue::default()
        });
        queues.len() - 1
    });
    &mut queues[position]
}

impl Stamps {
    /// Numbers begin at `first`, which differs between actors: else those with few messages would
    /// have a sample always, or never.
    pub(super) fn new(variants: usize, first: u32, evicts: bool) -> Stamps {
        let numbers = (0..GAP + variants + GAP).map(|_| Numbers {
            next: AtomicU32::new(first),
            stamped: AtomicU32::new(first.wrapping_add(FAR)),
        });
        Stamps {
            sent: SentCounts::new(variants, first),
            taken: numbers.collect(),
            first,
            evicts,
            queues: Box::default(),
        }
    }

    #[inline]
    fn taken(&self, variant: usize) -> &Numbers {
        &self.taken[GAP + variant]
    }

    /// Returns the count of a variant's messages that have left the mailbox. It wraps.
    pub(super) fn dequeued(&self, variant: usize) -> u32 {
        self.taken(variant)
            .next
            .load(Relaxed)
            .wrapping_sub(self.first)
    }

    /// Numbers a message that is about to be pushed, and stamps it if it is a sample.
    #[inline]
    pub(super) fn send_sampled(&self, variant: usize, clock: &MeterClock) {
        if let Some(weight) = self.sent.add_sampled(variant) {
            self.stamp_sample(variant, weight, clock);
        }
    }

    #[cold]
    #[inline(never)]
    fn stamp_sample(&self, variant: usize, weight: u32, clock: &MeterClock) {
        // The time is read last, so that it is not before that of the message with this number.
        let mut stamp = self.newest(variant, weight, 0);
        stamp.time = clock.now();
        let mut queues = spin_lock(&self.queues);
        let queue = queue_of(&mut queues, variant);
        self.insert(&mut queue.stamps, variant, stamp);
        let last = std::mem::replace(&mut queue.last_sample, stamp.time);
        let interval = stamp.time.saturating_sub(last) / u64::from(weight);
        self.sent.set_interval(variant, interval);
    }

    /// Numbers and stamps a message that is about to be pushed.
    pub(super) fn send_timed(&self, variant: usize, time: u64) {
        let mut queues = spin_lock(&self.queues);
        // Under the lock, so that the stamp is there when the actor comes to its number.
        self.sent.add(variant);
        let stamp = self.newest(variant, 1, time);
        self.insert(&mut queue_of(&mut queues, variant).stamps, variant, stamp);
    }

    /// Returns a stamp for the message that was numbered last.
    fn newest(&self, variant: usize, weight: u32, time: u64) -> Stamp {
        let number = self.sent.total(variant).wrapping_sub(1);
        Stamp {
            number,
            weight,
            time,
        }
    }

    fn insert(&self, stamps: &mut VecDeque<Stamp>, variant: usize, stamp: Stamp) {
        // Later senders may have come first to the lock.
        let earlier = |other: &Stamp| is_before(other.number, stamp.number);
        let position = stamps.iter().rposition(earlier).map_or(0, |it| it + 1);
        match position == stamps.len() {
            true => stamps.push_back(stamp),
            false => stamps.insert(position, stamp),
        }
        if position == 0 {
            self.taken(variant).stamped.store(stamp.number, Relaxed);
        }
    }

    /// Numbers a message that leaves the mailbox. Returns the number if it may have a stamp.
    #[inline]
    pub(super) fn take(&self, variant: usize) -> Option<u32> {
        let Numbers { next, stamped } = self.taken(variant);
        let number = if self.evicts {
            next.fetch_add(1, Release)
        } else {
            let number = next.load(Relaxed);
            next.store(number.wrapping_add(1), Release);
            number
        };
        (!is_before(number, stamped.load(Relaxed))).then_some(number)
    }

    /// Numbers a message that leaves the mailbox if it has no stamp, and else returns false.
    #[inline]
    pub(super) fn take_unstamped(&self, variant: usize) -> bool {
        let Some(Numbers { next, stamped }) = self.taken.get(GAP + variant) else {
            return false;
        };
        let number = next.load(Relaxed);
        let takes = !self.evicts && is_before(number, stamped.load(Relaxed));
        if takes {
            next.store(number.wrapping_add(1), Release);
        }
        takes
    }

    /// Removes the stamps up to a message, and returns the one that its sender has made.
    pub(super) fn remove(&self, variant: usize, number: u32, ahead: &ReadAhead) -> Option<Stamp> {
        if let Some(stamp) = ahead.take(variant, number) {
            return Some(stamp);
        }
        let mut queues = spin_lock(&self.queues);
        let stamps = &mut queue_of(&mut queues, variant).stamps;
        let mut found = None;
        while stamps
            .front()
            .is_some_and(|it| !is_before(number, it.number))
            && let Some(stamp) = stamps.pop_front()
        {
            if stamp.number == number && stamp.weight > 0 {
                // Two senders at the same moment may have stamped one message.
                let weight = stamp.weight + found.map_or(0, |other: Stamp| other.weight);
                found = Some(Stamp { weight, ..stamp });
            }
        }
        let next = stamps
            .front()
            .map_or(number.wrapping_add(FAR), |it| it.number);
        self.taken(variant).stamped.store(next, Relaxed);
        // Senders that evict take their numbers in any order.
        if !self.evicts && stamps.len() > READ_AHEAD.0 {
            ahead.fill(variant, number, stamps);
        }
        shrink::trim(stamps);
        found
    }

    /// Returns the count of waiting messages of a variant, if there are any, the number of the
    /// oldest, and a time at which it was there already. Stamps the newest, so that the next reader
    /// knows more.
    pub(super) fn waiting(&self, variant: usize, clock: &MeterClock) -> Option<(u32, u32, u64)> {
        let taken = self.taken(variant).next.load(Acquire);
        let sent = self.sent.total(variant);
        if !is_before(taken, sent) {
            return None;
        }
        let newest = Stamp {
            number: sent.wrapping_sub(1),
            weight: 0,
            time: clock.now(),
        };
        let mut queues = spin_lock(&self.queues);
        let stamps = &mut queue_of(&mut queues, variant).stamps;
        let last = stamps.back();
        if last.is_none_or(|last| is_before(last.number, newest.number)) {
            self.insert(stamps, variant, newest);
        }
        let oldest = stamps.iter().find(|it| !is_before(it.number, taken))?;
        Some((sent.wrapping_sub(taken), taken, oldest.time))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stamps_find_their_messages_while_numbers_wrap() {
        let (stamps, ahead) = (Stamps::new(2, u32::MAX - 10, false), ReadAhead::default());
        (0..100).for_each(|time| stamps.send_timed(time as usize % 2, time));
        for time in (1..100).step_by(2).chain((0..100).step_by(2)) {
            let variant = time as usize % 2;
            let number = stamps.take(variant).unwrap();
            assert_eq!(stamps.remove(variant, number, &ahead).unwrap().time, time);
        }
        assert!(spin_lock(&ahead.0).is_empty());
        assert!(
            spin_lock(&stamps.queues)
                .iter()
                .all(|it| it.stamps.is_empty())
        );
    }

    #[test]
    fn stamp_behind_a_long_queue_costs_the_messages_before_it_no_lock() {
        let stamps = Stamps::new(1, 0, false);
        for _ in 0..1_000 {
            stamps.sent.add(0);
        }
        stamps.send_timed(0, 7);
        assert!((0..1_000).all(|_| stamps.take(0).is_none()));
        assert_eq!(stamps.take(0), Some(1_000));
    }
}
