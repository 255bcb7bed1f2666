//! The sessions of clients, by which a repeated command is applied once.
//!
//! All replicas must agree on the sessions that exist, so `IDLE_NANOS` and `MAX_SESSIONS` are part
//! of the log's format. The size of an outcome may differ between versions of a program. So it
//! decides only which outcomes are kept, and never whether a command is applied.

use std::collections::{BTreeMap, VecDeque};

use serde::{Deserialize, Serialize};

use super::format::{Outcome, SessionId};

/// The time of the log after which an unused session expires: an hour.
const IDLE_NANOS: u64 = 3_600_000_000_000;

/// The number of sessions beyond which the least recently used one expires.
pub(super) const MAX_SESSIONS: usize = 1 << 16;

/// The memory for outcomes that clients have not confirmed.
const MAX_BYTES: usize = 64 << 20;

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Session {
    /// The number of the next command to apply.
    next: u64,
    /// The index and the time of the last entry that used it.
    index: u64,
    nanos: u64,
    /// The outcomes of the last commands before `next`.
    outcomes: VecDeque<Outcome>,
}

impl Session {
    fn first_kept(&self) -> u64 {
        self.next.saturating_sub(self.outcomes.len() as u64)
    }

    fn size(&self) -> usize {
        self.outcomes.iter().map(Outcome::size).sum()
    }
}

#[derive(Default)]
pub(super) struct Sessions {
    all: BTreeMap<SessionId, Session>,
    /// All sessions by the index of their last use.
    by_use: BTreeMap<u64, SessionId>,
    /// No session that was last used below this index has an outcome.
    emptied: u64,
    bytes: usize,
}

impl Sessions {
    pub(super) fn from_list(list: Vec<(SessionId, Session)>) -> Sessions {
        Sessions {
            by_use: list.iter().map(|(id, it)| (it.index, *id)).collect(),
            bytes: list.iter().map(|(_, it)| it.size()).sum(),
            emptied: 0,
            all: list.into_iter().collect(),
        }
    }

    pub(super) fn to_list(&self) -> Vec<(SessionId, Session)> {
        self.all.iter().map(|(id, it)| (*id, it.clone())).collect()
    }

    pub(super) fn open(&mut self, id: SessionId, index: u64, nanos: u64) {
        self.all.insert(
            id,
            Session {
                index,
                nanos,
                ..Session::default()
            },
        );
        self.by_use.insert(index, id);
    }

    pub(super) fn close(&mut self, id: SessionId) {
        if let Some(session) = self.all.remove(&id) {
            self.by_use.remove(&session.index);
            self.bytes -= session.size();
        }
    }

    /// Closes the sessions that are too old, or too many.
    pub(super) fn expire(&mut self, nanos: u64) {
        while let Some((_, &id)) = self.by_use.first_key_value()
            && let Some(oldest) = self.all.get(&id)
            && (self.all.len() > MAX_SESSIONS || nanos.saturating_sub(oldest.nanos) > IDLE_NANOS)
        {
            self.close(id);
        }
    }

    /// Marks a session as used, drops its outcomes below `received`, and returns its next number.
    /// None if it has expired, or is behind its client since a backup was restored.
    pub(super) fn resume(
        &mut self,
        id: SessionId,
        received: u64,
        index: u64,
        nanos: u64,
    ) -> Option<u64> {
        let session = self.all.get_mut(&id).filter(|it| received <= it.next)?;
        self.by_use.remove(&session.index);
        self.by_use.insert(index, id);
        (session.index, session.nanos) = (index, nanos);
        while session.first_kept() < received
            && let Some(outcome) = session.outcomes.pop_front()
        {
            self.bytes -= outcome.size();
        }
        session.outcomes.shrink_to(4 * session.outcomes.len() + 16);
        Some(session.next)
    }

    /// Stores the outcome of the next command of the session that was resumed last.
    pub(super) fn record(&mut self, id: SessionId, outcome: Outcome) {
        if let Some(session) = self.all.get_mut(&id) {
            self.bytes += outcome.size();
            session.outcomes.push_back(outcome);
            session.next += 1;
        }
        while self.bytes > MAX_BYTES
            && let Some((index, id)) = self.by_use.range(self.emptied..).next()
            && let Some(oldest) = self.all.get_mut(id)
        {
            if let Some(outcome) = oldest.outcomes.pop_front() {
                self.bytes -= outcome.size();
            } else {
                oldest.outcomes.shrink_to_fit();
                self.emptied = index + 1;
            }
        }
    }

    /// Returns the outcome of an applied command, if it is still kept.
    pub(super) fn outcome(&self, id: SessionId, number: u64) -> Option<&Outcome> {
        let session = self.all.get(&id)?;
        let place = number.checked_sub(session.first_kept())?;
        session.outcomes.get(usize::try_from(place).ok()?)
    }
}
