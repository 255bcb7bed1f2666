//! The keys that wait for a seat, and the rules that keep chains of asks from a gridlock.
//!
//! A key that awaits an ask keeps its seat. If all seats go to such keys, the keys that they ask
//! cannot start. A timeout frees the seats only for the next waiting keys, which do the same, so the
//! gridlock would outlast the burst that has caused it. Three rules prevent that. They use the
//! *level* of a key: 0 if no actor waits for it, and otherwise the length of the chain that does.
//!
//! 1. **Deeper levels start first**, because their replies free seats. Within a level, keys start in
//!    the order of arrival.
//! 2. **One seat is reserved for each deeper level** that was seen. So one chain can always finish,
//!    which frees the seats for more. This is the structured buffer pool of packet networks.
//! 3. **A gridlock sheds load.** The reserve does not exist before the first ask of its level, and
//!    keys that are active already can take it by becoming busy. If asks from actors keep failing for
//!    a `start_timeout`, further ones are refused after a short wait, until the line stays empty.
//!
//! If all keys have the same level, the first two rules have no effect.

use std::collections::BTreeMap;

/// Keys in longer chains share the last level.
pub(crate) const LEVELS: usize = 8;

/// A line that has not moved for so many nanoseconds stands still.
const STANDSTILL: u64 = 1_000_000_000;

/// The position of a waiting key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Ticket {
    level: u8,
    serial: u64,
}

impl Ticket {
    pub(crate) fn level(self) -> usize {
        self.level.into()
    }
}

pub(crate) struct Line<T> {
    seats: usize,
    /// In nanoseconds, like all times here.
    start_timeout: u64,
    /// For each level, its waiting keys in the order of arrival, with the times of arrival.
    waiting: [BTreeMap<u64, (T, u64)>; LEVELS],
    serial: u64,
    /// For each level, the keys with a seat that are known to be busy.
    busy: [usize; LEVELS],
    /// One bit for each level that was seen.
    seen: u32,
    /// The time at which the line has last moved, or has got its first key since then.
    moved_at: Option<u64>,
    /// How many more keys above level 0 have waited in vain than have started, and since when.
    losses: usize,
    losing_since: u64,
    /// The time of the last loss, and of the last one in a gridlock.
    lost_at: Option<u64>,
    shed_at: Option<u64>,
    is_gridlocked: bool,
}

impl<T> Line<T> {
    pub(crate) fn new(seats: usize, start_timeout: u64) -> Line<T> {
        Line {
            seats,
            start_timeout,
            waiting: Default::default(),
            serial: 0,
            busy: [0; LEVELS],
            seen: 0,
            moved_at: None,
            losses: 0,
            losing_since: 0,
            lost_at: None,
            shed_at: None,
            is_gridlocked: false,
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.waiting.iter().map(BTreeMap::len).sum()
    }

    /// Returns the earliest time of arrival.
    pub(crate) fn oldest(&self) -> Option<u64> {
        let firsts = self.waiting.iter().filter_map(BTreeMap::first_key_value);
        firsts.map(|(_, (_, since))| *since).min()
    }

    pub(crate) fn is_gridlocked(&self) -> bool {
        self.is_gridlocked
    }

    /// Returns true, and counts the key as busy, if it may take a free seat without waiting.
    pub(crate) fn pass(&mut self, level: usize, now: u64) -> bool {
        self.seen |= 1 << level;
        let passes = self.len() == 0 && self.allowance(&self.busy, level) > 0;
        if passes {
            self.count_start(level, now);
        }
        passes
    }

    pub(crate) fn push(&mut self, level: usize, key: T, now: u64) -> Ticket {
        self.end_gridlock_if_calm(now);
        self.serial += 1;
        self.moved_at.get_or_insert(now);
        self.insert(level, self.serial, (key, now))
    }

    /// Moves a waiting key to a deeper level, because an actor has asked it.
    pub(crate) fn promote(&mut self, ticket: Ticket, level: usize) -> Ticket {
        match self.waiting[ticket.level()].remove(&ticket.serial) {
            Some(entry) => self.insert(level, ticket.serial, entry),
            None => ticket,
        }
    }

    fn insert(&mut self, level: usize, serial: u64, entry: (T, u64)) -> Ticket {
        self.seen |= 1 << level;
        self.waiting[level].insert(serial, entry);
        let level = level as u8;
        Ticket { level, serial }
    }

    pub(crate) fn remove(&mut self, ticket: Ticket) -> Option<T> {
        let (key, _) = self.waiting[ticket.level()].remove(&ticket.serial)?;
        Some(key)
    }

    /// Returns the key that gets a free seat, with its level, and counts it as busy.
    pub(crate) fn pop(&mut self, now: u64) -> Option<(usize, T)> {
        // What holds a level back holds the shallower ones back too.
        let level = self.waiting.iter().rposition(|keys| !keys.is_empty())?;
        if self.allowance(&self.busy, level) == 0 {
            return None;
        }
        let (_, (key, _)) = self.waiting[level].pop_first()?;
        self.count_start(level, now);
        Some((level, key))
    }

    /// Returns how many of the waiting keys [`pop`](Line::pop) would return.
    pub(crate) fn startable(&self) -> usize {
        let (mut busy, mut total) = (self.busy, 0);
        for (level, keys) in self.waiting.iter().enumerate().rev() {
            if !keys.is_empty() {
                let count = keys.len().min(self.allowance(&busy, level));
                busy[level] += count;
                total += count;
            }
        }
        total
    }

    /// Returns how many more keys of a level may be busy, so that each deeper level keeps a seat.
    fn allowance(&self, busy: &[usize; LEVELS], level: usize) -> usize {
        let (mut held, mut allowance) = (0, usize::MAX);
        for (upto, count) in busy.iter().enumerate() {
            held += count;
            let deeper = (self.seen >> (upto + 1)).count_ones() as usize;
            let reserve = deeper.min(self.seats - 1);
            if upto >= level && reserve > 0 {
                allowance = allowance.min((self.seats - reserve).saturating_sub(held));
            }
        }
        allowance
    }

    fn count_start(&mut self, level: usize, now: u64) {
        self.add_busy(level);
        self.losses = self.losses.saturating_sub(usize::from(level > 0));
        let is_empty = self.len() == 0;
        self.moved_at = (!is_empty).then_some(now);
        if is_empty {
            self.losses = 0;
        }
        self.end_gridlock_if_calm(now);
    }

    /// An empty line is not enough, because the last keys of a backlog can form the next gridlock.
    fn end_gridlock_if_calm(&mut self, now: u64) {
        if self.is_gridlocked && self.len() == 0 && !is_within(self.shed_at, STANDSTILL, now) {
            self.is_gridlocked = false;
        }
    }

    pub(crate) fn add_busy(&mut self, level: usize) {
        self.busy[level] += 1;
    }

    pub(crate) fn remove_busy(&mut self, level: usize) {
        self.busy[level] -= 1;
    }

    /// Counts a key above level 0 that has waited in vain from `since` until `now`.
    pub(crate) fn count_loss(&mut self, since: u64, now: u64, had_seat: bool) {
        if self.losses == 0 || !is_within(self.lost_at, self.start_timeout, since) {
            (self.losses, self.losing_since) = (0, since);
        }
        // A key with a seat was counted as a start.
        self.losses += 1 + usize::from(had_seat);
        self.lost_at = Some(now);
        self.is_gridlocked |= now.saturating_sub(self.losing_since) >= self.start_timeout;
        if self.is_gridlocked {
            self.shed_at = Some(now);
        }
    }

    /// Acts on a line that stands still. `has_spare` tells whether a seat is free or idle.
    pub(crate) fn check(&mut self, now: u64, has_spare: bool) {
        let age = |at: u64| now.saturating_sub(at);
        let (stood_for, timeout) = (self.moved_at.map_or(0, age), self.start_timeout);
        // A relapse is recognized sooner.
        if stood_for >= STANDSTILL && is_within(self.shed_at, timeout, now) {
            self.is_gridlocked = true;
        }
        // The busy keys may never use the reserve, for example because they serve streams. But once
        // a chain has failed, they are more likely to be slow handlers that have yet to ask.
        let patience = match self.lost_at.is_some() {
            true => timeout / 2,
            false => STANDSTILL.min(timeout / 2),
        };
        if has_spare && stood_for >= patience && self.startable() == 0 {
            self.seen = 0;
        }
    }
}

/// Returns true if less than `span` has passed between `event` and `now`.
fn is_within(event: Option<u64>, span: u64, now: u64) -> bool {
    event.is_some_and(|at| now.saturating_sub(at) < span)
}
