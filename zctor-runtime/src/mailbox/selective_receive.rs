//! Selective receive: the hook `ready` decides which message is handled next.
//!
//! A message is moved from the queue to the stash before the hook is asked for it. So other threads
//! find it in one of the two, also while the user's hook runs or panics.

use crate::mailbox::receiver::Next;
use crate::mailbox::stash::Position;

/// A queue and a stash of messages. `K` is the kind of a message, which `ready` is asked for.
pub(crate) trait Source<K, T> {
    /// Returns the first stashed message after `position` that is the first of its kind.
    fn held_after(&self, position: Option<Position>) -> Option<(Position, K)>;

    /// Takes the first stashed message of a kind, for its handler. It `was_postponed` unless it has just been fetched.
    fn release(&mut self, kind: K, was_postponed: bool) -> Option<T>;

    /// Moves the next message from the queue to the stash, and returns its kind.
    fn fetch(&mut self) -> Next<K>;
}

/// Takes the first message that is ready, in the order of arrival.
pub(crate) fn offer<K: Copy, T>(
    source: &mut impl Source<K, T>,
    mut ready: impl FnMut(K) -> bool,
) -> Next<T> {
    let mut position = None;
    while let Some((at, kind)) = source.held_after(position) {
        if ready(kind)
            && let Some(item) = source.release(kind, true)
        {
            return Next::Item(item);
        }
        position = Some(at);
    }
    loop {
        match source.fetch() {
            Next::Item(kind) => {
                // Another thread may have taken it meanwhile, to make room.
                if ready(kind)
                    && let Some(item) = source.release(kind, false)
                {
                    return Next::Item(item);
                }
            }
            Next::Nothing => return Next::Nothing,
            Next::Behind => return Next::Behind,
            Next::Closed => return Next::Closed,
        }
    }
}

/// The kinds that were not ready since the last message was handled. They need not be asked for
/// again, as only a handler changes the state that decides.
#[derive(Debug)]
#[expect(clippy::box_collection, reason = "most actors have none")]
pub(crate) struct NotReady<K>(Option<Box<Vec<K>>>);

impl<K: Copy + Eq> NotReady<K> {
    pub(crate) const fn new() -> NotReady<K> {
        NotReady(None)
    }

    /// Returns whether messages of this kind are ready. Calls `ready` once for each kind.
    pub(crate) fn ask(&mut self, kind: K, ready: impl FnOnce() -> bool) -> bool {
        let refused = self.0.as_ref();
        if refused.is_some_and(|refused| refused.contains(&kind)) {
            return false;
        }
        let ready = ready();
        if !ready {
            self.0.get_or_insert_default().push(kind);
        }
        ready
    }

    /// Forgets the kinds after a message was handled.
    pub(crate) fn forget(&mut self) {
        if let Some(refused) = &mut self.0 {
            refused.clear();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

    use super::*;
    use crate::mailbox::stash::Stash;

    /// Numbers, whose kind is their last digit.
    struct Numbers {
        new: VecDeque<u32>,
        held: Stash<u32>,
    }

    impl Source<u32, u32> for Numbers {
        fn held_after(&self, position: Option<Position>) -> Option<(Position, u32)> {
            let (position, number) = self.held.front_after(position)?;
            Some((position, number % 10))
        }

        fn release(&mut self, kind: u32, _: bool) -> Option<u32> {
            self.held.take(kind as usize)
        }

        fn fetch(&mut self) -> Next<u32> {
            match self.new.pop_front() {
                Some(number) => {
                    self.held.put((number % 10) as usize, number);
                    Next::Item(number % 10)
                }
                None => Next::Nothing,
            }
        }
    }

    /// Takes messages until none is ready. Returns them, and the number of calls of `ready`.
    fn take_all(numbers: &mut Numbers, ready: impl Fn(u32, &[u32]) -> bool) -> (Vec<u32>, u32) {
        let (mut taken, mut asked) = (Vec::new(), 0);
        let mut refusals = NotReady::new();
        loop {
            let next = offer(numbers, |kind| {
                refusals.ask(kind, || {
                    asked += 1;
                    ready(kind, &taken)
                })
            });
            match next {
                Next::Item(number) => taken.push(number),
                _ => return (taken, asked),
            }
            refusals.forget();
        }
    }

    fn numbers(new: impl IntoIterator<Item = u32>) -> Numbers {
        Numbers {
            new: new.into_iter().collect(),
            held: Stash::new(),
        }
    }

    #[test]
    fn ready_messages_are_taken_in_order_of_arrival() {
        let mut numbers = numbers([1, 2, 11, 3, 12, 21]);
        let only = |kinds: &'static [u32]| move |kind, _: &[u32]| kinds.contains(&kind);
        assert_eq!(take_all(&mut numbers, only(&[3])).0, [3]);
        numbers.new.extend([22, 13, 31]);
        assert_eq!(
            take_all(&mut numbers, only(&[1, 2])).0,
            [1, 2, 11, 12, 21, 22, 31]
        );
        assert_eq!(take_all(&mut numbers, only(&[1, 2, 3])).0, [13]);
    }

    #[test]
    fn stashed_messages_are_taken_before_new_ones() {
        let mut numbers = numbers([1, 11, 2, 21, 12]);
        let after_two = |kind, taken: &[u32]| kind == 2 || taken.contains(&2);
        assert_eq!(take_all(&mut numbers, after_two).0, [2, 1, 11, 21, 12]);
    }

    #[test]
    fn ready_is_called_once_for_each_kind() {
        let ones = (0..25_000).map(|n| n * 10 + 1);
        let mut numbers = numbers(ones.chain([2]));
        let (taken, asked) = take_all(&mut numbers, |kind, _| kind == 2);
        assert_eq!(taken, [2]);
        assert_eq!(asked, 3, "1, then 2, and 1 again when 2 was handled");
        assert_eq!(numbers.held.len(), 25_000);
    }
}
