//! Filters out items with a unique key.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::hash::Hash;

/// Returns the items whose key occurs at least twice. The first item with a key is kept, and
/// returned together with the second one. Further ones are returned at once.
#[derive(Debug)]
pub(crate) struct Pairs<K, T> {
    /// The first item with this key, or `None` if it was returned.
    first: HashMap<K, Option<T>>,
}

impl<K: Hash + Eq, T> Pairs<K, T> {
    pub(crate) fn new() -> Pairs<K, T> {
        Pairs {
            first: HashMap::new(),
        }
    }

    pub(crate) fn admit(&mut self, key: K, item: T) -> impl Iterator<Item = T> + use<K, T> {
        let out = match self.first.entry(key) {
            Entry::Vacant(entry) => {
                entry.insert(Some(item));
                [None, None]
            }
            Entry::Occupied(mut entry) => [entry.get_mut().take(), Some(item)],
        };
        out.into_iter().flatten()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn items_with_a_unique_key_are_held_back() {
        let mut pairs = Pairs::new();
        let mut admit = |key, item| pairs.admit(key, item).collect::<Vec<_>>();
        assert!(admit(1, 'a').is_empty());
        assert!(admit(2, 'b').is_empty());
        assert_eq!(admit(1, 'c'), ['a', 'c']);
        assert_eq!(admit(1, 'd'), ['d']);
        assert_eq!(admit(2, 'e'), ['b', 'e']);
    }
}
