//! [`Recent`]: a map that keeps only its latest entries.

use std::collections::HashMap;
use std::hash::Hash;

/// Has two generations of at most `CAPACITY` entries each.
pub(crate) struct Recent<K, V, const CAPACITY: usize> {
    recent: HashMap<K, V>,
    older: HashMap<K, V>,
}

impl<K, V, const CAPACITY: usize> Default for Recent<K, V, CAPACITY> {
    fn default() -> Self {
        let (recent, older) = Default::default();
        Recent { recent, older }
    }
}

impl<K: Hash + Eq, V, const CAPACITY: usize> Recent<K, V, CAPACITY> {
    pub(crate) fn get(&self, key: &K) -> Option<&V> {
        self.recent.get(key).or_else(|| self.older.get(key))
    }

    pub(crate) fn insert(&mut self, key: K, value: V) {
        if self.recent.len() >= CAPACITY {
            self.older = std::mem::take(&mut self.recent);
        }
        self.recent.insert(key, value);
    }
}
