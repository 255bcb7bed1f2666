//! [`Turns`]: decides when watched queries enter the mailboxes, so that commands keep most of the time.
//!
//! In its *turn*, a key gets one query, or several cheap ones, and then pauses in proportion to their cost. A key
//! whose query is new is *cold*, because its state may have to be loaded. After a takeover all watches arrive
//! together, so only a few cold keys have their turns at a time.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::{Duration, Instant};

use crate::backend::records::Address;

/// A key pauses for so many times the duration of a query, so its watches get a fifth of its time.
const PAUSE_FACTOR: u32 = 4;

/// A shorter pause is not worth a timer. It is added to the next one, if the key has further queries.
const MIN_PAUSE: Duration = Duration::from_millis(1);

/// A run also seems long if its process was frozen, which must not leave the values stale for minutes.
const MAX_PAUSE: Duration = Duration::from_secs(4);

/// Each turn waits behind all queued commands, so it has as many queries as are expected to fit into this time.
const TURN: Duration = Duration::from_millis(2);
const MAX_PER_TURN: usize = 64;

const MAX_LOADING: usize = 512;

/// After this time a cold key is considered busy with a handler, and makes way for another.
const SLOW_LOAD: Duration = Duration::from_secs(1);

/// A key that is in line, has a query in its mailbox, or pauses.
struct Key<Q> {
    /// By their tickets, with the cost of their last runs.
    due: BTreeMap<u64, (Q, Option<Duration>)>,
    running: usize,
    /// The cost of its last run, which is the estimate for a new query.
    cost: Duration,
    /// Its entry in `cold`, and later in `loading`.
    ticket: u64,
    pause: Duration,
}

pub(super) struct Turns<Q> {
    keys: BTreeMap<Address, Key<Q>>,
    tickets: u64,
    ready: VecDeque<Address>,
    cold: BTreeMap<u64, Address>,
    /// The times at which these turns are considered slow.
    loading: BTreeMap<u64, Instant>,
    paused: BTreeSet<(Instant, Address)>,
}

impl<Q> Default for Turns<Q> {
    fn default() -> Self {
        Turns {
            keys: BTreeMap::new(),
            tickets: 0,
            ready: VecDeque::new(),
            cold: BTreeMap::new(),
            loading: BTreeMap::new(),
            paused: BTreeSet::new(),
        }
    }
}

impl<Q> Turns<Q> {
    /// Puts a query in line, and returns its ticket. A new query has no `cost` yet.
    pub(super) fn add(&mut self, to: &Address, query: Q, cost: Option<Duration>) -> u64 {
        self.tickets += 1;
        let ticket = self.tickets;
        let key = self.keys.entry(to.clone()).or_insert_with(|| {
            self.cold.insert(ticket, to.clone());
            let (due, pause) = (BTreeMap::new(), Duration::ZERO);
            Key {
                due,
                running: 0,
                cost: TURN,
                ticket,
                pause,
            }
        });
        key.due.insert(ticket, (query, cost));
        if cost.is_some() {
            self.warm(to);
        }
        ticket
    }

    /// Lets a key skip the line of cold keys.
    pub(super) fn warm(&mut self, to: &Address) {
        if let Some(key) = self.keys.get(to) {
            self.ready.extend(self.cold.remove(&key.ticket));
        }
    }

    pub(super) fn remove(&mut self, to: &Address, ticket: u64) {
        if let Some(key) = self.keys.get_mut(to) {
            key.due.remove(&ticket);
            if key.due.is_empty() && self.cold.remove(&key.ticket).is_some() {
                self.keys.remove(to);
            }
        }
    }

    /// Returns the queries of a turn that may begin now, and true if their key has no others. Call
    /// [`ran`](Turns::ran) for each.
    pub(super) fn next(&mut self, now: Instant) -> Option<(Vec<Q>, bool)> {
        loop {
            let to = self.next_key(now)?;
            let (key, mut turn, mut expected) =
                (self.keys.get_mut(&to)?, Vec::new(), Duration::ZERO);
            while expected < TURN
                && turn.len() < MAX_PER_TURN
                && let Some((_, (query, cost))) = key.due.pop_first()
            {
                expected += cost.unwrap_or(key.cost);
                turn.push(query);
            }
            key.running = turn.len();
            if !turn.is_empty() {
                return Some((turn, key.due.is_empty()));
            }
            self.keys.remove(&to);
        }
    }

    fn next_key(&mut self, now: Instant) -> Option<Address> {
        while self.paused.first().is_some_and(|(end, _)| *end <= now) {
            self.ready.extend(self.paused.pop_first().map(|(_, to)| to));
        }
        if let Some(to) = self.ready.pop_front() {
            return Some(to);
        }
        if self.loading.len() >= MAX_LOADING {
            self.loading
                .first_entry()
                .filter(|slow| *slow.get() <= now)?
                .remove();
        }
        let (ticket, to) = self.cold.pop_first()?;
        self.loading.insert(ticket, now + SLOW_LOAD);
        Some(to)
    }

    pub(super) fn ran(&mut self, to: Address, took: Duration, now: Instant) {
        let Some(key) = self.keys.get_mut(&to) else {
            return;
        };
        self.loading.remove(&key.ticket);
        key.pause = MAX_PAUSE.min(key.pause + took * PAUSE_FACTOR);
        (key.running, key.cost) = (key.running - 1, took);
        if key.running > 0 {
            return;
        }
        if key.pause < MIN_PAUSE {
            self.ready.push_back(to);
        } else {
            self.paused
                .insert((now + std::mem::take(&mut key.pause), to));
        }
    }

    /// Returns the time at which [`next`](Turns::next) may have another query.
    pub(super) fn wake_at(&self) -> Option<Instant> {
        let slow = self
            .loading
            .values()
            .next()
            .filter(|_| !self.cold.is_empty());
        let paused = self.paused.first().map(|(end, _)| end);
        slow.into_iter().chain(paused).min().copied()
    }
}
