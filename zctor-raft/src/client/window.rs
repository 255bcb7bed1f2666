//! The unanswered messages of a lane, and their numbers.
//!
//! A message has an *id* in its client, and gets a *number* in the session when it is first sent.
//! If it is given up after that, a placeholder is sent under its number. So an old copy of it is
//! applied before all later commands, or never.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::time::Instant;

use bytes::Bytes;
use zctor::extend::RouteError;

use crate::machine::format::{MAX_REPLY, Message, Outcome};

const BATCH_MESSAGES: usize = 1024;
const BATCH_BYTES: usize = 256 << 10;

/// The most numbers that are in use at a time.
const MAX_NUMBERED: usize = 4 * BATCH_MESSAGES;

/// The expected size of replies at which no further message is numbered. The replicas keep each
/// reply until the client confirms it, and have limited room.
const MAX_EXPECTED: usize = 16 << 20;

/// The id of a message, and its result.
pub(super) type Settled = (u64, Result<Outcome, RouteError>);

struct Item {
    /// The variant, if the replicas store a reply to it.
    ask: Option<&'static str>,
    message: Bytes,
    since: Instant,
    is_exempt: bool,
    /// The number of requests with it that may have reached the log.
    doubts: u32,
}

#[derive(Default)]
pub(super) struct Window {
    items: BTreeMap<u64, Item>,
    /// The ids of the numbers from `first` on, with the expected sizes of their replies.
    numbered: VecDeque<(u64, usize)>,
    /// The sum of those sizes.
    expected: usize,
    /// The largest recent reply of each variant.
    reply_sizes: BTreeMap<&'static str, usize>,
    first: u64,
    /// The number to send next.
    cursor: u64,
    /// The messages below this id have outlasted the lane's time limit, as they have their own.
    exempt_below: u64,
    pub(super) settled: Vec<Settled>,
}

impl Window {
    /// Adds a message. Ids must grow.
    pub(super) fn push(
        &mut self,
        id: u64,
        message: Bytes,
        ask: Option<&'static str>,
        since: Instant,
    ) {
        self.items.insert(
            id,
            Item {
                message,
                since,
                ask,
                is_exempt: false,
                doubts: 0,
            },
        );
    }

    /// Exempts a message with a deadline of its own from [`give_up_next`](Window::give_up_next).
    pub(super) fn exempt(&mut self, id: u64) {
        if let Some(item) = self.items.get_mut(&id) {
            item.is_exempt = true;
        }
    }

    pub(super) fn withdraw(&mut self, id: u64) {
        self.items.remove(&id);
    }

    /// Returns the id and the arrival of the oldest message.
    pub(super) fn oldest(&self) -> Option<(u64, Instant)> {
        self.items.first_key_value().map(|(id, it)| (*id, it.since))
    }

    /// Returns the lowest number in use.
    pub(super) fn first(&self) -> u64 {
        self.first
    }

    pub(super) fn rewind(&mut self) {
        self.cursor = self.first;
    }

    /// Goes on behind `numbers` if the next message to send is among them, and returns true.
    pub(super) fn skip(&mut self, numbers: &Range<u64>) -> bool {
        let is_next = numbers.contains(&self.cursor);
        if is_next {
            self.cursor = numbers.end;
        }
        is_next
    }

    fn id_of(&self, number: u64) -> Option<u64> {
        let place = usize::try_from(number.checked_sub(self.first)?).ok()?;
        self.numbered.get(place).map(|(id, _)| *id)
    }

    /// Gives the next number to the next message, if its id is below `before`.
    fn number_next(&mut self, before: u64) -> Option<u64> {
        let from = self.numbered.back().map_or(0, |(last, _)| last + 1);
        let (&id, item) = self.items.range(from..).next()?;
        let size_of = |ask| self.reply_sizes.get(ask).copied().unwrap_or(MAX_REPLY);
        let size = item.ask.map_or(0, size_of);
        (id < before && self.numbered.len() < MAX_NUMBERED && self.expected < MAX_EXPECTED).then(
            || {
                self.numbered.push_back((id, size));
                self.expected += size;
                id
            },
        )
    }

    /// Returns the next messages to send with their numbers. Only ids below `before` are sent.
    pub(super) fn batch(&mut self, before: u64, max_bytes: usize) -> (Range<u64>, Vec<Message>) {
        let (start, mut messages, mut bytes) = (self.cursor, Vec::new(), 0);
        while messages.len() < BATCH_MESSAGES
            && let Some(id) = self.id_of(self.cursor).or_else(|| self.number_next(before))
        {
            let message = self.items.get(&id).map(|it| it.message.clone());
            // The variant and the length take four bytes at most.
            bytes += 4 + message.as_ref().map_or(0, Bytes::len);
            if bytes > max_bytes.min(BATCH_BYTES) && !messages.is_empty() {
                break;
            }
            messages.push(message.map_or(Message::Withdrawn, Message::Encoded));
            self.cursor += 1;
        }
        (start..self.cursor, messages)
    }

    /// Counts a request that may apply these commands, or with -1 one that turned out not to.
    pub(super) fn doubt(&mut self, numbers: Range<u64>, change: i32) {
        for number in numbers {
            if let Some(item) = self.id_of(number).and_then(|id| self.items.get_mut(&id)) {
                item.doubts = item.doubts.saturating_add_signed(change);
            }
        }
    }

    /// Settles the messages from the number `start` on, and returns the number after them.
    pub(super) fn answer(&mut self, start: u64, outcomes: Vec<Outcome>) -> u64 {
        let end = start + outcomes.len() as u64;
        for (number, outcome) in (start..end).zip(outcomes) {
            if let Some(id) = self.id_of(number)
                && let Some(item) = self.items.remove(&id)
            {
                if let Some(ask) = item.ask {
                    let size = self.reply_sizes.entry(ask).or_default();
                    *size = outcome.size().max(*size - *size / 64);
                }
                self.settled.push((id, Ok(outcome)));
            }
        }
        end
    }

    /// Frees the numbers of settled messages, as far as they are below `applied`.
    pub(super) fn advance(&mut self, applied: u64) {
        while self.first < applied
            && self
                .numbered
                .front()
                .is_some_and(|(id, _)| !self.items.contains_key(id))
            && let Some((_, size)) = self.numbered.pop_front()
        {
            self.expected -= size;
            self.first += 1;
        }
        self.cursor = self.cursor.max(self.first);
    }

    /// Returns the id and the arrival of the next message to reach the lane's time limit.
    pub(super) fn next_due(&self) -> Option<(u64, Instant)> {
        let (id, item) = self.items.range(self.exempt_below..).next()?;
        Some((*id, item.since))
    }

    /// Gives the message of [`next_due`](Window::next_due) up, or passes over an exempt one.
    pub(super) fn give_up_next(&mut self, reason: &str) {
        match self.items.range(self.exempt_below..).next() {
            Some((id, item)) if item.is_exempt => self.exempt_below = id + 1,
            Some((&id, _)) => self.fail(id, RouteError::Unavailable, reason),
            None => {}
        }
    }

    /// Gives a message up. Its error is `certain`, unless it may have been applied.
    fn fail(&mut self, id: u64, certain: fn(String) -> RouteError, reason: &str) {
        if let Some(item) = self.items.remove(&id) {
            let problem = if item.doubts == 0 {
                certain
            } else {
                RouteError::OutcomeUnknown
            };
            self.settled.push((id, Err(problem(reason.to_owned()))));
        }
    }

    pub(super) fn fail_all(&mut self, certain: fn(String) -> RouteError, reason: &str) {
        while let Some((id, _)) = self.oldest() {
            self.fail(id, certain, reason);
        }
    }

    /// Starts the numbers of a new session. Commands that the old one may have applied are given up.
    pub(super) fn renumber(&mut self) {
        self.items.retain(|&id, item| {
            if item.doubts > 0 {
                let reason = "its session expired before the reply arrived".to_owned();
                self.settled
                    .push((id, Err(RouteError::OutcomeUnknown(reason))));
            }
            item.doubts == 0
        });
        self.numbered.clear();
        (self.first, self.cursor, self.expected) = (0, 0, 0);
    }
}
