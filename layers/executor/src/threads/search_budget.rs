//! The time for which a worker without a task spins before it sleeps.
//!
//! A long search saves a wake-up if the next task comes within some microseconds. In a program that
//! waits for disks or the network tasks come later, and the search only uses processor time.

/// The rounds of a long and of a short search. Round n ends with n spins.
const LONG: u32 = 40;
const SHORT: u32 = 4;
/// Searches are short once so many more of them have failed than succeeded.
const MISSES: u32 = 4;
/// One search in so many is long in any case, to notice a change.
const PROBE: u32 = 16;

#[derive(Default)]
pub(super) struct SearchBudget {
    misses: u32,
}

impl SearchBudget {
    /// Calls `look` until it finds something, as often as the budget allows.
    #[inline]
    pub(super) fn search<T>(&mut self, mut look: impl FnMut() -> Option<T>) -> Option<T> {
        for round in 0..self.rounds() {
            if let Some(found) = look() {
                self.found(round);
                return Some(found);
            }
            (0..round).for_each(|_| std::hint::spin_loop());
        }
        self.missed();
        None
    }

    /// Returns how often the next search looks at all queues.
    fn rounds(&self) -> u32 {
        match self.misses < MISSES || self.misses.is_multiple_of(PROBE) {
            true => LONG,
            false => SHORT,
        }
    }

    /// Counts a success, unless a short search would have had it too.
    fn found(&mut self, round: u32) {
        if round >= SHORT {
            self.misses = self.misses.min(MISSES).saturating_sub(1);
        }
    }

    fn missed(&mut self) {
        self.misses = self.misses.wrapping_add(1);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the number of long searches, if a task always comes in this round.
    fn long_searches(budget: &mut SearchBudget, round: u32) -> usize {
        let search = |_: &u32| {
            let rounds = budget.rounds();
            match round < rounds {
                true => budget.found(round),
                false => budget.missed(),
            }
            rounds == LONG
        };
        (0..100).filter(search).count()
    }

    #[test]
    fn searches_are_long_while_they_find_tasks() {
        let mut budget = SearchBudget::default();
        assert_eq!(long_searches(&mut budget, 20), 100);
        assert_eq!(long_searches(&mut budget, 1000), 10);
        assert_eq!(long_searches(&mut budget, 20), 88);
    }
}
