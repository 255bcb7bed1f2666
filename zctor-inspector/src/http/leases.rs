//! Measurements that last only while clients ask for them.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// Up to `N` values by id, each with the time of its last use.
pub(super) struct Leases<T, const N: usize>(BTreeMap<u64, (Instant, T)>);

impl<T, const N: usize> Leases<T, N> {
    pub(super) fn new() -> Self {
        Leases(BTreeMap::new())
    }

    /// Adds a value. If there are `N`, the least recently used one ends.
    pub(super) fn insert(&mut self, id: u64, value: T) {
        if self.0.len() == N
            && let Some((&oldest, _)) = self.0.iter().min_by_key(|(_, (used, _))| *used)
        {
            self.0.remove(&oldest);
        }
        self.0.insert(id, (Instant::now(), value));
    }

    pub(super) fn renew(&mut self, id: u64) -> Option<&T> {
        let (used, value) = self.0.get_mut(&id)?;
        *used = Instant::now();
        Some(value)
    }

    pub(super) fn expire(&mut self, unused_for: Duration) {
        self.0.retain(|_, (used, _)| used.elapsed() < unused_for);
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (u64, &T)> {
        self.0.iter().map(|(id, (_, value))| (*id, value))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leases_end_by_number_and_by_time() {
        let mut leases = Leases::<(), 2>::new();
        (1..=3).for_each(|id| leases.insert(id, ()));
        leases.expire(Duration::MAX);
        assert!(leases.iter().map(|(id, ())| id).eq([2, 3]));
        leases.expire(Duration::ZERO);
        assert!(leases.renew(3).is_none());
    }
}
