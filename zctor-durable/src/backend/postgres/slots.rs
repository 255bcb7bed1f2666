//! [`PoolEntries`]: the state of each connection of a pool, and the rules for checks, logins and sharing.

use std::mem;
use std::time::Duration;

use tokio::time::Instant;

use super::connection::Connection;
use crate::base::backoff::Backoff;
use crate::base::error::StoreError;

/// The time for which a call waits for the login or the check of its own connection, before it takes
/// another. It is also the first pause between two logins.
pub(super) const PATIENCE: Duration = Duration::from_millis(300);

/// Each failed login is a line in the server's log, so the pause grows.
const BACKOFF: Backoff = Backoff::new(PATIENCE, Duration::from_secs(5));

pub(super) struct OpenConnection {
    pub(super) connection: Connection,
    /// The generation in which it was opened or last checked.
    pub(super) generation: u64,
    /// The generation in which it was opened.
    first_generation: u64,
}

#[derive(Default)]
enum PoolEntry {
    /// No call has needed it yet.
    #[default]
    Unused,
    Empty,
    Opening(Instant),
    Checking(Instant),
    Idle(OpenConnection),
    /// Has the generation of the connection that a call has taken.
    Busy(u64),
}

struct FailedLogin {
    error: StoreError,
    time: Instant,
    pause: Duration,
}

/// One slot for each purpose.
#[derive(Default)]
pub(super) struct PoolEntries {
    slots: [PoolEntry; 3],
    /// Rises when a connection fails. The connections of earlier generations then need a check.
    generation: u64,
    /// Connections that were opened before this generation are dropped.
    oldest: u64,
    /// The generation and the host of the last login that has succeeded.
    last_login: Option<(u64, usize)>,
    /// Set if the last login has failed.
    failed: Option<FailedLogin>,
    /// The log says that connections are missing.
    has_warned: bool,
    is_closed: bool,
}

impl PoolEntries {
    pub(super) fn generation(&self) -> u64 {
        self.generation
    }

    pub(super) fn is_closed(&self) -> bool {
        self.is_closed
    }

    /// Returns the number of open connections, some of which may be broken.
    pub(super) fn count(&self) -> usize {
        let is_open = |slot: &&PoolEntry| {
            matches!(
                slot,
                PoolEntry::Checking(_) | PoolEntry::Idle(_) | PoolEntry::Busy(_)
            )
        };
        self.slots.iter().filter(is_open).count()
    }

    /// Returns true if a call has ever needed this slot. Only then is its connection opened.
    pub(super) fn is_used(&self, at: usize) -> bool {
        !matches!(self.slots[at], PoolEntry::Unused)
    }

    pub(super) fn is_empty(&self, at: usize) -> bool {
        matches!(self.slots[at], PoolEntry::Empty)
    }

    pub(super) fn is_opening(&self, at: usize) -> bool {
        matches!(self.slots[at], PoolEntry::Opening(_))
    }

    pub(super) fn has_logged_in_since(&self, generation: u64) -> bool {
        self.last_login.is_some_and(|(last, _)| last >= generation)
    }

    /// Returns the error of the last login, if it has failed.
    pub(super) fn failure(&self) -> Option<&StoreError> {
        self.failed.as_ref().map(|failed| &failed.error)
    }

    /// Returns the time of the last login, if it has failed.
    pub(super) fn failed_at(&self) -> Option<Instant> {
        self.failed.as_ref().map(|failed| failed.time)
    }

    /// Like `failure`, but only once until all connections are back.
    pub(super) fn unreported_failure(&mut self) -> Option<&StoreError> {
        let error = &self.failed.as_ref()?.error;
        (!mem::replace(&mut self.has_warned, true)).then_some(error)
    }

    fn take_idle(
        &mut self,
        at: usize,
        is_wanted: impl Fn(&OpenConnection) -> bool,
    ) -> Option<OpenConnection> {
        match mem::replace(&mut self.slots[at], PoolEntry::Empty) {
            PoolEntry::Idle(open) if is_wanted(&open) => Some(open),
            other => {
                self.slots[at] = other;
                None
            }
        }
    }

    /// Counts a login as failed.
    pub(super) fn note_failure(&mut self, error: StoreError) {
        let last = self.failed.as_ref().map(|failed| failed.pause);
        self.failed = Some(FailedLogin {
            error,
            time: Instant::now(),
            pause: BACKOFF.after(last),
        });
    }

    /// Removes the idle connections that the server or the network has ended.
    pub(super) fn remove_ended(&mut self) {
        for at in 0..self.slots.len() {
            if let Some(open) = self.take_idle(at, |open| open.connection.is_closed()) {
                self.put_back(at, open, false);
            }
        }
    }

    /// Returns the connections that need a check, each of which must be put back.
    pub(super) fn begin_checks(&mut self) -> Vec<(usize, OpenConnection)> {
        let (generation, mut suspects) = (self.generation, Vec::new());
        for at in 0..self.slots.len() {
            if let Some(open) = self.take_idle(at, |open| open.generation < generation) {
                self.slots[at] = PoolEntry::Checking(Instant::now());
                suspects.push((at, open));
            }
        }
        suspects
    }

    /// Returns the slots whose login is due, when a call needs the slot `own`.
    pub(super) fn begin_logins(&mut self, own: usize) -> Vec<usize> {
        if !self.is_used(own) {
            self.slots[own] = PoolEntry::Empty;
        }
        let has_working = self.slots.iter().any(|slot| match slot {
            PoolEntry::Idle(OpenConnection { generation, .. }) | PoolEntry::Busy(generation) => {
                *generation == self.generation
            }
            _ => false,
        });
        let has_paused = self.failed.as_ref().is_none_or(|failed| {
            failed.time.elapsed() >= if has_working { failed.pause } else { PATIENCE }
        });
        // Without any connection, each call logs in for itself, after the pool's short pause.
        let has_none = self.count() == 0;
        let mut due = Vec::new();
        for (at, slot) in self.slots.iter_mut().enumerate() {
            if matches!(slot, PoolEntry::Empty) && if has_none { at == own } else { has_paused } {
                *slot = PoolEntry::Opening(Instant::now());
                due.push(at);
            }
        }
        due
    }

    /// Returns true if this login has ended a shortage that is in the log.
    pub(super) fn end_login(
        &mut self,
        at: usize,
        generation: u64,
        opened: Result<Connection, StoreError>,
    ) -> bool {
        let connection = match opened {
            Ok(connection) => connection,
            Err(error) => {
                self.note_failure(error);
                self.slots[at] = PoolEntry::Empty;
                return false;
            }
        };
        self.failed = None;
        if generation >= self.oldest {
            self.last_login = Some((generation, connection.host()));
        }
        let open = OpenConnection {
            connection,
            generation,
            first_generation: generation,
        };
        self.put_back(at, open, true);
        let is_missing =
            |slot: &PoolEntry| matches!(slot, PoolEntry::Empty | PoolEntry::Opening(_));
        !self.slots.iter().any(is_missing) && mem::take(&mut self.has_warned)
    }

    /// Returns the connection of the slot `own`, or another if that one is not expected soon. The
    /// checks must have begun, and the connection must be put back into the returned slot.
    pub(super) fn take(&mut self, own: usize) -> Option<(OpenConnection, usize)> {
        if let PoolEntry::Opening(since) | PoolEntry::Checking(since) = self.slots[own]
            && self.failed.is_none()
            && since.elapsed() < PATIENCE
        {
            return None;
        }
        // The connection of commits is the last to be lent.
        let mut order = [own].into_iter().chain((0..self.slots.len()).rev());
        let (open, at) = order.find_map(|at| Some((self.take_idle(at, |_| true)?, at)))?;
        self.slots[at] = PoolEntry::Busy(open.generation);
        Some((open, at))
    }

    pub(super) fn put_back(&mut self, at: usize, open: OpenConnection, works: bool) {
        if !works {
            self.generation = self.generation.max(open.generation + 1);
        }
        self.slots[at] = if works && !self.is_closed && open.first_generation >= self.oldest {
            PoolEntry::Idle(open)
        } else {
            PoolEntry::Empty
        };
    }

    /// Drops each connection as soon as it is idle. Returns their host, unless an earlier call has.
    pub(super) fn drop_all(&mut self) -> Option<usize> {
        self.generation += 1;
        self.oldest = self.generation;
        for at in 0..self.slots.len() {
            self.take_idle(at, |_| true);
        }
        self.last_login.take().map(|(_, host)| host)
    }

    pub(super) fn close(&mut self) {
        self.is_closed = true;
        self.drop_all();
    }
}
