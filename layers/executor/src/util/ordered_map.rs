//! A map in the order of its keys that compiles quickly.
//!
//! The code of a `BTreeMap` is long, and compiled anew for each type of keys and values. So each
//! [`OrderedMap`] uses one of two types of `BTreeMap`, from ranks to positions in a list of values.

use std::collections::{BTreeMap, btree_map};
use std::fmt;
use std::mem::ManuallyDrop;
use std::ops::Bound::{self, Excluded, Included, Unbounded};
use std::ops::Range;

/// A key of the map.
pub trait Key: Copy {
    /// The order of a key. Each type costs a program the code of a tree, so use `u128` if that fits.
    type Rank: Copy + Ord;

    fn rank(self) -> Self::Rank;
}

impl Key for u64 {
    type Rank = u128;

    #[inline]
    fn rank(self) -> u128 {
        self.into()
    }
}

/// Returns the rank of two numbers.
#[inline]
pub fn pair(first: u64, second: u64) -> u128 {
    u128::from(first) << 64 | u128::from(second)
}

/// The positions of the values. No method is inlined, so that a program has the tree's code once.
#[derive(Clone)]
struct Positions<Rank>(ManuallyDrop<BTreeMap<Rank, usize>>);

struct Between<'a, Rank>(btree_map::Range<'a, Rank, usize>);

impl<Rank: Copy + Ord> Positions<Rank> {
    #[inline(never)]
    fn get(&self, rank: Rank) -> Option<usize> {
        self.0.get(&rank).copied()
    }

    #[inline(never)]
    fn insert(&mut self, rank: Rank, position: usize) -> Option<usize> {
        self.0.insert(rank, position)
    }

    #[inline(never)]
    fn remove(&mut self, rank: Rank) -> Option<usize> {
        self.0.remove(&rank)
    }

    #[inline(never)]
    fn between(&self, from: Bound<Rank>, to: Bound<Rank>) -> Between<'_, Rank> {
        Between(self.0.range((from, to)))
    }

    fn all(&self) -> Between<'_, Rank> {
        self.between(Unbounded, Unbounded)
    }
}

impl<Rank> Drop for Positions<Rank> {
    #[inline(never)]
    fn drop(&mut self) {
        self.0.clear();
    }
}

impl<Rank> Iterator for Between<'_, Rank> {
    type Item = usize;

    #[inline(never)]
    fn next(&mut self) -> Option<usize> {
        Some(*self.0.next()?.1)
    }
}

impl<Rank> DoubleEndedIterator for Between<'_, Rank> {
    #[inline(never)]
    fn next_back(&mut self) -> Option<usize> {
        Some(*self.0.next_back()?.1)
    }
}

/// A list of values in any order, with a map of their positions.
#[derive(Clone)]
pub struct OrderedMap<K: Key, V> {
    positions: Positions<K::Rank>,
    values: Vec<(K, V)>,
}

impl<K: Key, V> OrderedMap<K, V> {
    pub fn new() -> OrderedMap<K, V> {
        OrderedMap {
            positions: Positions(ManuallyDrop::default()),
            values: Vec::new(),
        }
    }

    pub fn len(&self) -> usize {
        self.values.len()
    }

    pub fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    /// Inserts a value, and returns the one before.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        if let Some(position) = self.positions.insert(key.rank(), self.values.len()) {
            self.positions.insert(key.rank(), position);
            return Some(std::mem::replace(&mut self.values[position].1, value));
        }
        self.values.push((key, value));
        None
    }

    pub fn get_or_insert_with(&mut self, key: K, make: impl FnOnce() -> V) -> &mut V {
        let position = match self.positions.get(key.rank()) {
            Some(position) => position,
            None => {
                self.insert(key, make());
                self.values.len() - 1
            }
        };
        &mut self.values[position].1
    }

    pub fn remove(&mut self, key: &K) -> Option<V> {
        let position = self.positions.remove(key.rank())?;
        let (_, value) = self.values.swap_remove(position);
        // The last value has moved to the free position.
        if let Some((moved, _)) = self.values.get(position) {
            self.positions.insert(moved.rank(), position);
        }
        // A map that was large gives its memory back.
        if self.len() < self.values.capacity() / 8 {
            self.values.shrink_to(2 * self.len());
        }
        Some(value)
    }

    pub fn get(&self, key: &K) -> Option<&V> {
        let position = self.positions.get(key.rank())?;
        Some(&self.values[position].1)
    }

    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        let position = self.positions.get(key.rank())?;
        Some(&mut self.values[position].1)
    }

    pub fn first_key(&self) -> Option<K> {
        Some(self.iter().next()?.0)
    }

    /// Returns the next key.
    pub fn key_after(&self, key: K) -> Option<K> {
        Some(self.between(Excluded(key.rank()), Unbounded).next()?.0)
    }

    /// Returns all keys in order.
    pub fn keys(&self) -> Vec<K> {
        let mut keys = Vec::new();
        for position in self.positions.all() {
            keys.push(self.values[position].0);
        }
        keys
    }

    /// Iterates in the order of the keys.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (K, &V)> {
        self.between(Unbounded, Unbounded)
    }

    fn between(
        &self,
        from: Bound<K::Rank>,
        to: Bound<K::Rank>,
    ) -> impl DoubleEndedIterator<Item = (K, &V)> {
        self.positions.between(from, to).map(|position| {
            let (key, value) = &self.values[position];
            (*key, value)
        })
    }

    /// Returns the results of `look` that are not None, in the order of the keys.
    pub fn pick<T>(&self, mut look: impl FnMut(&V) -> Option<T>) -> Vec<T> {
        let mut picked = Vec::new();
        for (_, value) in self.iter() {
            if let Some(one) = look(value) {
                picked.push(one);
            }
        }
        picked
    }

    /// Calls `look` for each value in the order of the keys.
    pub fn for_each_mut(&mut self, mut look: impl FnMut(K, &mut V)) {
        for position in self.positions.all() {
            let (key, value) = &mut self.values[position];
            look(*key, value);
        }
    }

    /// Removes the `wanted` values, and returns them in the order of the keys.
    pub fn take_if(&mut self, mut wanted: impl FnMut(K, &V) -> bool) -> Vec<V> {
        let mut taken = Vec::new();
        for key in self.keys() {
            if self.get(&key).is_some_and(|value| wanted(key, value))
                && let Some(value) = self.remove(&key)
            {
                taken.push(value);
            }
        }
        taken
    }

    /// Removes all values, and returns them in the order of the keys.
    pub fn take_all(&mut self) -> Vec<(K, V)> {
        let mut all = Vec::with_capacity(self.len());
        for key in self.keys() {
            if let Some(value) = self.remove(&key) {
                all.push((key, value));
            }
        }
        *self = OrderedMap::new();
        all
    }
}

impl<V> OrderedMap<u64, V> {
    /// Iterates over a range of keys, whose start is not above its end.
    pub fn range(
        &self,
        keys: &Range<u64>,
    ) -> impl DoubleEndedIterator<Item = (u64, &V)> + use<'_, V> {
        self.between(Included(keys.start.rank()), Excluded(keys.end.rank()))
    }

    /// Returns the first entry in a range, and narrows the range to the keys after it.
    pub fn next_in(&mut self, keys: &mut Range<u64>) -> Option<(u64, &mut V)> {
        let mut from = self
            .positions
            .between(Included(keys.start.rank()), Unbounded);
        let (key, value) = &mut self.values[from.next()?];
        keys.start = keys.contains(key).then(|| *key + 1)?;
        Some((*key, value))
    }

    /// Returns the last entry in a range, and narrows the range to the keys before it.
    pub fn next_back_in(&mut self, keys: &mut Range<u64>) -> Option<(u64, &mut V)> {
        let mut to = self.positions.between(Unbounded, Excluded(keys.end.rank()));
        let (key, value) = &mut self.values[to.next_back()?];
        keys.end = keys.contains(key).then_some(*key)?;
        Some((*key, value))
    }
}

impl<K: Key + Eq, V: PartialEq> PartialEq for OrderedMap<K, V> {
    fn eq(&self, other: &OrderedMap<K, V>) -> bool {
        self.iter().eq(other.iter())
    }
}

impl<K: Key + Eq, V: Eq> Eq for OrderedMap<K, V> {}

impl<K: Key + fmt::Debug, V: fmt::Debug> fmt::Debug for OrderedMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

impl<K: Key, V> Default for OrderedMap<K, V> {
    fn default() -> OrderedMap<K, V> {
        OrderedMap::new()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A map of both kinds, after the same random calls.
    fn both(random: &mut fastrand::Rng) -> (OrderedMap<u64, u32>, BTreeMap<u64, u32>) {
        let (mut ordered, mut map) = (OrderedMap::new(), BTreeMap::new());
        for value in 0..random.u32(..100) {
            let key = random.u64(..20);
            match random.u8(..6) {
                0 | 1 => assert_eq!(ordered.remove(&key), map.remove(&key)),
                2 => assert_eq!(ordered.get(&key), map.get(&key)),
                3 => assert_eq!(
                    ordered.get_or_insert_with(key, || value),
                    map.entry(key).or_insert(value),
                ),
                _ => assert_eq!(ordered.insert(key, value), map.insert(key, value)),
            }
            if let (Some(one), Some(other)) = (ordered.get_mut(&key), map.get_mut(&key)) {
                (*one, *other) = (*one + 1, *other + 1);
            }
            agree(&ordered, &map);
        }
        (ordered, map)
    }

    fn agree(ordered: &OrderedMap<u64, u32>, map: &BTreeMap<u64, u32>) {
        let key = 10;
        assert_eq!(ordered.len(), map.len());
        assert_eq!(ordered.is_empty(), map.is_empty());
        assert!(
            ordered
                .iter()
                .eq(map.iter().map(|(key, value)| (*key, value)))
        );
        let backwards = map.iter().rev().map(|(key, value)| (*key, value));
        assert!(ordered.iter().rev().eq(backwards));
        assert_eq!(ordered.keys(), Vec::from_iter(map.keys().copied()));
        let inside = || map.range(5..15).map(|(key, _)| *key);
        assert!(ordered.range(&(5..15)).map(|(key, _)| key).eq(inside()));
        let (mut copy, mut up, mut down) = (ordered.clone(), 5..15, 5..15);
        assert!(std::iter::from_fn(|| Some(copy.next_in(&mut up)?.0)).eq(inside()));
        assert!(std::iter::from_fn(|| Some(copy.next_back_in(&mut down)?.0)).eq(inside().rev()));
        assert_eq!(ordered.first_key(), map.keys().next().copied());
        let even = |value: &u32| value.is_multiple_of(2).then_some(*value);
        assert_eq!(
            ordered.pick(even),
            Vec::from_iter(map.values().filter_map(even))
        );
        let after = map.range(key + 1..).next();
        assert_eq!(ordered.key_after(key), after.map(|(key, _)| *key));
    }

    #[test]
    fn random_calls_agree_with_a_btree_map() {
        let mut random = fastrand::Rng::with_seed(1);
        for _ in 0..200 {
            let (mut ordered, mut map) = both(&mut random);
            assert!(ordered.clone() == ordered);
            assert_eq!(format!("{ordered:?}"), format!("{map:?}"));
            let mut seen = Vec::new();
            ordered.for_each_mut(|key, value| seen.push((key, *value)));
            assert_eq!(seen, Vec::from_iter(map.clone()));
            let wanted = |key: u64, value: u32| key > 3 && value.is_multiple_of(3);
            let taken = ordered.take_if(|key, value| wanted(key, *value));
            let expected;
            (expected, map) = map
                .into_iter()
                .partition(|(key, value)| wanted(*key, *value));
            assert_eq!(taken, Vec::from_iter(expected.into_values()));
            agree(&ordered, &map);
            assert_eq!(ordered.take_all(), Vec::from_iter(map));
            assert_eq!(ordered.take_all(), []);
            agree(&ordered, &BTreeMap::new());
        }
    }

    #[test]
    fn map_that_was_large_frees_its_memory() {
        let mut ordered = OrderedMap::new();
        for key in 0..1_000 {
            ordered.insert(key, key);
        }
        for key in 10..1_000 {
            ordered.remove(&key);
        }
        assert!(ordered.values.capacity() < 100);
        assert_eq!(
            ordered.take_all(),
            Vec::from_iter((0..10).map(|key| (key, key)))
        );
    }
}
