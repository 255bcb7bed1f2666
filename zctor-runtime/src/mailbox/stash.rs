//! The stash: messages that were not ready when the hook `ready` was asked for them.
//!
//! There is one queue for each kind of message, and each message has its position in the order of
//! arrival. So only the first message of each kind has to be examined, however many wait behind it.

use std::collections::VecDeque;

use crate::util::shrink;

/// A position in the order of arrival. It can be negative for a message that was put before all others.
pub(crate) type Position = i64;

#[derive(Debug)]
pub(crate) struct Stash<T> {
    next: Position,
    len: usize,
    /// The messages, by the index of their kind.
    kinds: Vec<VecDeque<(Position, T)>>,
    /// The position of the first message of each kind, and the kind. Sorted by position.
    fronts: Vec<(Position, usize)>,
}

impl<T> Stash<T> {
    pub(crate) const fn new() -> Stash<T> {
        Stash {
            next: 0,
            len: 0,
            kinds: Vec::new(),
            fronts: Vec::new(),
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.len
    }

    /// Adds a message at the end.
    pub(crate) fn put(&mut self, kind: usize, item: T) {
        while self.kinds.len() <= kind {
            self.kinds.push(VecDeque::new());
        }
        let position = self.next;
        self.next += 1;
        self.len += 1;
        if self.kinds[kind].is_empty() {
            self.fronts.push((position, kind));
        }
        self.kinds[kind].push_back((position, item));
    }

    /// Adds a message before all others.
    pub(crate) fn put_first(&mut self, kind: usize, item: T) {
        self.kinds
            .resize_with(self.kinds.len().max(kind + 1), VecDeque::new);
        let position = self.fronts.first().map_or(self.next, |(first, _)| *first) - 1;
        self.len += 1;
        self.fronts.retain(|(_, other)| *other != kind);
        self.fronts.insert(0, (position, kind));
        self.kinds[kind].push_front((position, item));
    }

    /// Returns the first message after `position` that is the first of its kind.
    pub(crate) fn front_after(&self, position: Option<Position>) -> Option<(Position, &T)> {
        let at = match position {
            Some(position) => self.fronts.partition_point(|(other, _)| *other <= position),
            None => 0,
        };
        let (position, kind) = self.fronts.get(at)?;
        let (_, item) = self.kinds[*kind].front()?;
        Some((*position, item))
    }

    /// Takes the first message of a kind.
    pub(crate) fn take(&mut self, kind: usize) -> Option<T> {
        let queue = self.kinds.get_mut(kind)?;
        let (position, item) = shrink::pop(queue)?;
        self.len -= 1;
        let at = self.fronts.partition_point(|(other, _)| *other < position);
        self.fronts.remove(at);
        if let Some((next, _)) = queue.front() {
            let next = (*next, kind);
            let at = self.fronts.partition_point(|other| *other < next);
            self.fronts.insert(at, next);
        }
        Some(item)
    }

    /// Returns true if `is` returns true for a message.
    pub(crate) fn any(&self, is: fn(&T) -> bool) -> bool {
        self.kinds.iter().flatten().any(|(_, item)| is(item))
    }

    /// Takes all messages for which `is` returns true.
    pub(crate) fn take_all(&mut self, is: fn(&T) -> bool) -> Vec<T> {
        let mut taken = Vec::new();
        self.fronts.clear();
        for (kind, queue) in self.kinds.iter_mut().enumerate() {
            for (position, item) in std::mem::take(queue) {
                match is(&item) {
                    true => taken.push(item),
                    false => queue.push_back((position, item)),
                }
            }
            if let Some((position, _)) = queue.front() {
                let at = self.fronts.partition_point(|(other, _)| other < position);
                self.fronts.insert(at, (*position, kind));
            }
        }
        self.len -= taken.len();
        taken
    }

    /// Takes the first message of all.
    pub(crate) fn take_oldest(&mut self) -> Option<T> {
        let (_, kind) = self.fronts.first()?;
        self.take(*kind)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Like [`Stash`], but in the simplest way: all messages in one list.
    #[derive(Default)]
    struct Row(Vec<(Position, usize)>);

    impl Row {
        fn is_front(&self, at: usize) -> bool {
            let kind = self.0[at].1;
            self.0[..at].iter().all(|(_, other)| *other != kind)
        }

        fn front_after(&self, position: Option<Position>) -> Option<Position> {
            (0..self.0.len())
                .filter(|at| self.is_front(*at))
                .map(|at| self.0[at].0)
                .find(|other| position.is_none_or(|position| *other > position))
        }

        fn take(&mut self, kind: usize) -> Option<Position> {
            let at = self.0.iter().position(|(_, other)| *other == kind)?;
            Some(self.0.remove(at).0)
        }

        fn take_oldest(&mut self) -> Option<Position> {
            (!self.0.is_empty()).then(|| self.0.remove(0).0)
        }
    }

    /// Numbers that look random, the same for each seed.
    struct Dice(u64);

    impl Dice {
        fn roll(&mut self, sides: u64) -> u64 {
            self.0 ^= self.0 << 13;
            self.0 ^= self.0 >> 7;
            self.0 ^= self.0 << 17;
            self.0 % sides
        }
    }

    #[test]
    fn stash_behaves_like_one_list() {
        for seed in 1..=300 {
            let mut dice = Dice(0x9E37_79B9_7F4A_7C15 ^ seed);
            let kinds = 1 + dice.roll(6);
            let (mut stash, mut row, mut next) = (Stash::new(), Row::default(), 0);
            for step in 0..400 {
                let kind = dice.roll(kinds) as usize;
                match dice.roll(8) {
                    0 if step % 3 == 0 => {
                        let position = row.0.first().map_or(next, |it| it.0) - 1;
                        stash.put_first(kind, position);
                        row.0.insert(0, (position, kind));
                    }
                    0..=3 => {
                        stash.put(kind, next);
                        row.0.push((next, kind));
                        next += 1;
                    }
                    4..=5 => assert_eq!(stash.take(kind), row.take(kind), "{seed}/{step}"),
                    6 => assert_eq!(stash.take_oldest(), row.take_oldest(), "{seed}/{step}"),
                    _ => {
                        let position = dice.roll(next as u64 + 2);
                        let position = position.checked_sub(1).map(|it| it as Position);
                        let seen = stash.front_after(position).map(|(at, item)| {
                            assert_eq!(at, *item);
                            at
                        });
                        assert_eq!(seen, row.front_after(position), "{seed}/{step}");
                    }
                }
                assert_eq!(stash.len(), row.0.len(), "{seed}/{step}");
            }
        }
    }

    #[test]
    fn emptied_stash_frees_its_memory() {
        let mut stash = Stash::new();
        for n in 0..1000 {
            stash.put(0, n);
        }
        while stash.take(0).is_some() {}
        assert!(stash.kinds[0].capacity() < 200);
        assert_eq!(stash.len(), 0);
    }
}
