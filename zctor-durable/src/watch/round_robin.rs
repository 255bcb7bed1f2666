//! [`RoundRobin`]: the unsent messages of a session.

use std::collections::BTreeMap;

/// Has the latest item of each ID. The IDs take turns, so busy ones cannot starve the others.
pub(super) struct RoundRobin<T> {
    items: BTreeMap<u64, T>,
    /// The IDs that are left in this round. New IDs are higher, so a round without an end could go on forever.
    round: std::ops::Range<u64>,
}

impl<T> Default for RoundRobin<T> {
    fn default() -> Self {
        let (items, round) = (BTreeMap::new(), 0..0);
        RoundRobin { items, round }
    }
}

impl<T> RoundRobin<T> {
    pub(super) fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    pub(super) fn insert(&mut self, id: u64, item: T) {
        self.items.insert(id, item);
    }

    pub(super) fn remove(&mut self, id: u64) -> Option<T> {
        self.items.remove(&id)
    }

    pub(super) fn pop(&mut self) -> Option<(u64, T)> {
        let id = match self.items.range(self.round.clone()).next() {
            Some((&id, _)) => id,
            None => {
                self.round.end = self.items.last_key_value()?.0.saturating_add(1);
                *self.items.first_key_value()?.0
            }
        };
        self.round.start = id.saturating_add(1);
        self.items.remove_entry(&id)
    }
}
