//! [`SignalQueue`]: the signals that an actor has not handled yet, in their order.
//!
//! An actor passes over some signals, because `ready` refuses their messages or because it stops. Those are sorted
//! into *lanes*, and a lane is passed over as a whole. So finding the next signal takes no longer behind many others.

use std::collections::VecDeque;

use crate::util::shrink;

/// The least number of sorted signals at which the stale ones are removed.
const FEW: usize = 64;

/// `L` names a lane.
pub(super) struct SignalQueue<L, T> {
    /// The signals that have not been passed over. They are younger than all in the lanes.
    fresh: VecDeque<T>,
    /// Each signal has its number in the order of all. No lane is empty.
    lanes: Vec<(L, VecDeque<(u64, T)>)>,
    numbered: u64,
    /// The value of `numbered` at which the stale signals are next removed.
    sweep_at: u64,
}

impl<L: Copy + PartialEq, T> SignalQueue<L, T> {
    pub(super) fn new() -> SignalQueue<L, T> {
        SignalQueue {
            fresh: VecDeque::new(),
            lanes: Vec::new(),
            numbered: 0,
            sweep_at: FEW as u64,
        }
    }

    pub(super) fn push(&mut self, signal: T) {
        self.fresh.push_back(signal);
    }

    /// Adds a signal before the last ones that it `overtakes`. One of those stays ahead of it, so they are not starved.
    pub(super) fn push_ahead(&mut self, signal: T, overtakes: fn(&T) -> bool) {
        let last_ones = self.fresh.iter().rev().take_while(|it| overtakes(it));
        let position = self.fresh.len() - last_ones.count().saturating_sub(1);
        self.fresh.insert(position, signal);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.fresh.is_empty() && self.lanes.is_empty()
    }

    #[inline]
    pub(super) fn take_oldest(&mut self) -> Option<T> {
        if !self.lanes.is_empty() {
            self.unsort();
        }
        shrink::pop(&mut self.fresh)
    }

    /// Takes the oldest signal whose lane `is_due`. `lane_of` returns None for a stale signal, which is dropped.
    pub(super) fn take(
        &mut self,
        lane_of: &mut dyn FnMut(&T) -> Option<L>,
        is_due: &mut dyn FnMut(L) -> bool,
    ) -> Option<T> {
        if self.numbered >= self.sweep_at {
            self.sweep(lane_of);
        }
        if let Some(signal) = self.take_sorted(is_due) {
            return Some(signal);
        }
        while let Some(signal) = shrink::pop(&mut self.fresh) {
            match lane_of(&signal) {
                Some(lane) if is_due(lane) => return Some(signal),
                Some(lane) => self.sort(lane, signal),
                None => {}
            }
        }
        None
    }

    fn take_sorted(&mut self, is_due: &mut dyn FnMut(L) -> bool) -> Option<T> {
        self.lanes.sort_by_key(|(_, signals)| signals[0].0);
        let at = self.lanes.iter().position(|(lane, _)| is_due(*lane))?;
        let (_, signal) = shrink::pop(&mut self.lanes[at].1)?;
        if self.lanes[at].1.is_empty() {
            self.lanes.remove(at);
        }
        Some(signal)
    }

    fn sort(&mut self, lane: L, signal: T) {
        self.numbered += 1;
        let numbered = (self.numbered, signal);
        match self.lanes.iter_mut().find(|(other, _)| *other == lane) {
            Some((_, signals)) => signals.push_back(numbered),
            None => self.lanes.push((lane, VecDeque::from([numbered]))),
        }
    }

    /// Removes the signals of cancelled timers and pipes, which would pile up in a lane that is never due.
    fn sweep(&mut self, lane_of: &mut dyn FnMut(&T) -> Option<L>) {
        let mut left = 0;
        self.lanes.retain_mut(|(_, signals)| {
            signals.retain(|(_, signal)| lane_of(signal).is_some());
            left += signals.len();
            !signals.is_empty()
        });
        self.sweep_at = self.numbered + FEW.max(left) as u64;
    }

    /// Forgets the lanes, because a signal now belongs to another one.
    #[cold]
    pub(super) fn unsort(&mut self) {
        let mut sorted = Vec::from_iter(self.lanes.drain(..).flat_map(|(_, signals)| signals));
        sorted.sort_by_key(|(number, _)| *number);
        for (_, signal) in sorted.into_iter().rev() {
            self.fresh.push_front(signal);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Signals are numbers, and their last digit is their lane.
    fn queue(signals: impl IntoIterator<Item = u32>) -> SignalQueue<u32, u32> {
        let mut queue = SignalQueue::new();
        signals.into_iter().for_each(|it| queue.push(it));
        queue
    }

    fn take(queue: &mut SignalQueue<u32, u32>, due: &[u32]) -> Option<u32> {
        queue.take(&mut |it| Some(it % 10), &mut |lane| due.contains(&lane))
    }

    #[test]
    fn signals_that_were_passed_over_keep_their_order() {
        let mut queue = queue([11, 12, 21, 13, 22, 31]);
        assert_eq!(take(&mut queue, &[3]), Some(13));
        assert_eq!(take(&mut queue, &[2]), Some(12));
        assert_eq!(take(&mut queue, &[1, 2]), Some(11));
        let rest = Vec::from_iter(std::iter::from_fn(|| queue.take_oldest()));
        assert_eq!(rest, [21, 22, 31]);
        assert!(queue.is_empty());
    }

    #[test]
    fn backlog_of_another_lane_is_not_searched_for_each_signal() {
        let mut queue = queue([1; 10_000]);
        let mut looks = 0;
        for _ in 0..1_000 {
            queue.push(2);
            let mut lane_of = |it: &u32| {
                looks += 1;
                Some(*it)
            };
            assert_eq!(queue.take(&mut lane_of, &mut |lane| lane == 2), Some(2));
        }
        assert!(looks <= 21_000, "{looks}");
    }

    #[test]
    fn stale_signals_do_not_pile_up_in_a_lane_that_is_never_due() {
        let mut queue = queue([]);
        for newest in 1..10_000 {
            queue.push(newest);
            let is_live = &mut |it: &u32| (*it == 1 || *it == newest).then_some(0);
            assert_eq!(queue.take(is_live, &mut |_| false), None);
        }
        assert!(queue.lanes[0].1.len() <= FEW + 2);
    }
}
