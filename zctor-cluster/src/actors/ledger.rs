//! The tells of a session that the other node has not confirmed, in their order.

use std::collections::VecDeque;

/// `T` is the address of a tell. Tells in a row with one address are one run.
pub(crate) struct Ledger<T> {
    runs: VecDeque<(T, u64)>,
    added: u64,
    settled: u64,
    /// The number of all tells, less the revoked ones.
    revocable: u64,
}

impl<T> Default for Ledger<T> {
    fn default() -> Self {
        Ledger {
            runs: VecDeque::new(),
            added: 0,
            settled: 0,
            revocable: 0,
        }
    }
}

impl<T: Clone> Ledger<T> {
    /// Returns the number of earlier tells.
    pub(crate) fn add(
        &mut self,
        is_same: impl FnOnce(&T) -> bool,
        make: impl FnOnce() -> T,
    ) -> u64 {
        self.added += 1;
        self.revocable += 1;
        match self.runs.back_mut().filter(|(last, _)| is_same(last)) {
            Some((_, count)) => *count += 1,
            None => self.runs.push_back((make(), 1)),
        }
        self.added - 1
    }

    /// Takes the runs that remain of the first `tells` of the session.
    pub(crate) fn settle(&mut self, tells: u64) -> Vec<(T, u64)> {
        let mut runs = Vec::new();
        while self.settled < tells
            && let Some((address, count)) = self.runs.pop_front()
        {
            let part = count.min(tells - self.settled);
            if part < count {
                self.runs.push_front((address.clone(), count - part));
            }
            self.settled += part;
            runs.push((address, part));
        }
        runs
    }

    /// Limits a `count` of tells that were lost after their confirmation to the number sent.
    pub(crate) fn revoke(&mut self, count: u64) -> u64 {
        let count = count.min(self.revocable);
        self.revocable -= count;
        count
    }

    pub(crate) fn runs(&self) -> usize {
        self.runs.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_tell_is_settled_once_whatever_the_numbers() {
        let mut ledger = Ledger::default();
        for to in "aaabba".chars() {
            ledger.add(|last| *last == to, || to);
        }
        assert_eq!(ledger.settle(2), [('a', 2)]);
        assert_eq!(ledger.settle(1), []);
        assert_eq!(ledger.settle(4), [('a', 1), ('b', 1)]);
        assert_eq!(ledger.settle(u64::MAX), [('b', 1), ('a', 1)]);
        assert_eq!([4, u64::MAX, 1].map(|it| ledger.revoke(it)), [4, 2, 0]);
    }
}
