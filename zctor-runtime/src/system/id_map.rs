//! A map by the numbers of actors that can be read in bounded pieces while it changes.
//!
//! One hash table cannot: its order changes when it grows. So this is a sorted list of small hash
//! tables, the *segments*, each for a range of numbers. Numbers mostly come in rising order, and
//! fill one segment after the other.

use std::collections::HashMap;
use std::hash::{BuildHasherDefault, Hasher};
use std::ops::RangeInclusive;

use crate::id::ActorId;
use crate::util::sort::sort_by_rank;

/// The most values in a segment: as many as fit into a table with 1024 buckets.
const SEGMENT: usize = 896;

type Table<V> = HashMap<u64, V, BuildHasherDefault<IdHasher>>;

pub(crate) struct IdMap<V> {
    /// Each segment has the numbers above the `highest` of the one before. None is empty.
    older: Vec<Segment<V>>,
    /// The segment for all numbers above these. It keeps its memory.
    newest: Segment<V>,
    len: usize,
}

struct Segment<V> {
    /// No number in the table is higher.
    highest: u64,
    table: Table<V>,
}

impl<V> Default for IdMap<V> {
    fn default() -> IdMap<V> {
        IdMap {
            older: Vec::new(),
            newest: Segment {
                highest: 0,
                table: Table::default(),
            },
            len: 0,
        }
    }
}

impl<V: Clone> IdMap<V> {
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    /// Returns the highest number that was ever inserted.
    pub(crate) fn highest(&self) -> u64 {
        self.newest.highest
    }

    /// Returns the position of the segment for a number; that of the newest is behind the others.
    #[inline]
    fn position(&self, number: u64) -> usize {
        match self.older.last() {
            Some(last) if number <= last.highest => self
                .older
                .partition_point(|segment| segment.highest < number),
            _ => self.older.len(),
        }
    }

    pub(crate) fn get(&self, id: ActorId) -> Option<&V> {
        let segment = self
            .older
            .get(self.position(id.get()))
            .unwrap_or(&self.newest);
        segment.table.get(&id.get())
    }

    #[inline]
    pub(crate) fn insert(&mut self, id: ActorId, value: V) {
        let (number, newest) = (id.get(), &mut self.newest);
        if number <= newest.highest || newest.table.len() >= SEGMENT {
            return self.insert_anywhere(number, value);
        }
        newest.highest = number;
        newest.table.insert(number, value);
        self.len += 1;
    }

    #[cold]
    fn insert_anywhere(&mut self, number: u64, value: V) {
        loop {
            let position = self.position(number);
            let segment = self.older.get_mut(position).unwrap_or(&mut self.newest);
            if segment.table.len() < SEGMENT {
                segment.highest = segment.highest.max(number);
                self.len += usize::from(segment.table.insert(number, value).is_none());
                return;
            }
            let lower = segment.split_for(number);
            self.older.insert(position, lower);
        }
    }

    pub(crate) fn remove(&mut self, id: ActorId) -> Option<V> {
        let position = self.position(id.get());
        let is_older = position < self.older.len();
        let table = &mut self
            .older
            .get_mut(position)
            .unwrap_or(&mut self.newest)
            .table;
        let value = table.remove(&id.get())?;
        self.len -= 1;
        if is_older && table.len() <= table.capacity() / 16 {
            self.shrink(position);
        }
        Some(value)
    }

    #[cold]
    fn shrink(&mut self, position: usize) {
        let table = &mut self.older[position].table;
        table.shrink_to_fit();
        if table.is_empty() {
            self.older.remove(position);
            self.older.shrink_to(4 * self.older.len());
        }
    }

    /// Returns all values, in no order.
    pub(crate) fn values(&self) -> impl Iterator<Item = &V> {
        let segments = self.older.iter().chain([&self.newest]);
        segments.flat_map(|segment| segment.table.values())
    }

    /// Appends the first entries of a range to `piece`, in no order: those of one segment. Returns
    /// the number that the next piece begins with.
    pub(crate) fn copy_piece(
        &self,
        range: RangeInclusive<u64>,
        piece: &mut Vec<(u64, V)>,
    ) -> Option<u64> {
        let older = self.older.get(self.position(*range.start()));
        for (number, value) in &older.unwrap_or(&self.newest).table {
            if range.contains(number) {
                piece.push((*number, value.clone()));
            }
        }
        older.map(|segment| segment.highest + 1)
    }
}

impl<V> Segment<V> {
    /// Takes the lower numbers out of a full segment: all if `number` is above them, else a half.
    #[cold]
    fn split_for(&mut self, number: u64) -> Segment<V> {
        if number > self.highest {
            let table = std::mem::take(&mut self.table);
            self.table.reserve(SEGMENT);
            return Segment {
                highest: self.highest,
                table,
            };
        }
        let mut numbers: Vec<u64> = self.table.keys().copied().collect();
        sort_by_rank(&mut numbers, |number| (*number).into());
        let highest = numbers[SEGMENT / 2 - 1];
        let table = self
            .table
            .extract_if(|number, _| *number <= highest)
            .collect();
        self.table.shrink_to_fit();
        Segment { highest, table }
    }
}

/// The hash of a unique number: only its bits are spread.
#[derive(Default)]
struct IdHasher(u64);

impl Hasher for IdHasher {
    fn write(&mut self, bytes: &[u8]) {
        bytes.iter().for_each(|&byte| self.write_u64(byte.into()));
    }

    fn write_u64(&mut self, number: u64) {
        const GOLDEN: u64 = 0x9e37_79b9_7f4a_7c15;
        self.0 = (self.0 ^ number).wrapping_mul(GOLDEN);
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn map_of(numbers: &[u64]) -> IdMap<u64> {
        let mut map = IdMap::default();
        for number in numbers {
            map.insert(ActorId::new(*number), *number);
        }
        map
    }

    /// Returns the numbers of all pieces, and calls `between` after each piece.
    fn read(map: &mut IdMap<u64>, mut between: impl FnMut(&mut IdMap<u64>)) -> Vec<u64> {
        let (mut next, mut all) = (Some(0), Vec::new());
        while let Some(first) = next {
            let mut piece = Vec::new();
            next = map.copy_piece(first..=u64::MAX, &mut piece);
            assert!(piece.len() <= SEGMENT);
            piece.sort_unstable();
            all.extend(piece.iter().map(|(_, value)| value));
            between(map);
        }
        all
    }

    #[test]
    fn million_values_are_read_in_bounded_pieces() {
        let numbers = Vec::from_iter(1..=1_000_000);
        let mut map = map_of(&numbers);
        assert_eq!(map.older.len(), numbers.len() / SEGMENT);
        assert!(read(&mut map, |_| ()) == numbers);
    }

    #[test]
    fn numbers_in_any_order_are_found_and_leave_no_segments() {
        let rising = Vec::from_iter(1..10_000);
        let mut shuffled = rising.clone();
        fastrand::Rng::with_seed(1).shuffle(&mut shuffled);
        for order in [&rising, &shuffled, &Vec::from_iter((1..10_000).rev())] {
            let mut map = map_of(order);
            assert_eq!((map.len(), map.values().count()), (9_999, 9_999));
            assert!(read(&mut map, |_| ()) == rising);
            for number in &shuffled {
                let id = ActorId::new(*number);
                assert_eq!(map.get(id), Some(number));
                assert_eq!((map.remove(id), map.remove(id)), (Some(*number), None));
            }
            assert!(map.len() == 0 && map.older.capacity() == 0);
        }
    }

    #[test]
    fn values_that_stay_are_read_once_while_segments_split_and_vanish() {
        for seed in 0..10 {
            let mut random = fastrand::Rng::with_seed(seed);
            let numbers = Vec::from_iter((1..30_000).step_by(2));
            let mut stay = BTreeSet::from_iter(numbers.clone());
            let seen = read(&mut map_of(&numbers), |map| {
                let (from, add) = (random.u64(..27_000), random.u8(..4) > 0);
                for number in from..from + 3_000 {
                    if add {
                        map.insert(ActorId::new(number), number);
                    } else {
                        map.remove(ActorId::new(number));
                        stay.remove(&number);
                    }
                }
            });
            assert!(seen.is_sorted_by(|one, next| one < next));
            assert!(!stay.is_empty() && stay.is_subset(&BTreeSet::from_iter(seen)));
        }
    }
}
