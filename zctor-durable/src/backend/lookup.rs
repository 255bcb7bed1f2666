//! [`Lookup`]: the reads behind the report of one key, its repairs and its purge.
//!
//! No index leads from a sender to its jobs, or from a key to its dead letters, because each commit would pay
//! for it. So these two searches pass over a limited number of rows, and return where to continue.

use std::sync::Arc;

use super::Answer;
use super::delivery::Waiting;
use super::records::{Address, Dead, Failure, Lane, Message, Slot};
use crate::ids::MessageId;
use crate::time::WallTime;

/// The bytes of each body that a list has.
pub(crate) const SHOWN_BODY: usize = 64 << 10;

/// More bytes than any body has.
pub(crate) const WHOLE_BODY: usize = 1 << 30;

/// The bytes of the largest state that a report has.
pub(crate) const SHOWN_STATE: usize = 1 << 20;

/// The characters of a dead letter's error that a list has.
pub(super) const SHOWN_ERROR: usize = 2_000;

/// The rows that one search passes over. The unit tests have few, so that they cross the limit.
pub(crate) const SEARCHED: usize = if cfg!(test) { 4 } else { 100_000 };

/// Each read sees all commits that any node has had answered.
pub(crate) trait Lookup: Send + Sync + 'static {
    fn summary(&self, of: Address) -> Answer<Summary>;
    /// Returns up to `limit` messages from each slot on. They have the slot's receiver, and are timers if its
    /// lane is one.
    fn messages(&self, from: Vec<Slot>, limit: usize, max_body: usize) -> Answer<Vec<Listed>>;
    /// Searches the tells to the kind of `from` for those in the lane `sender`.
    fn sent(&self, sender: Arc<str>, from: Slot, limit: usize) -> Answer<Matches<Slot, Slot>>;
    fn letters(&self, search: LetterSearch) -> Answer<Matches<Listed, MessageId>>;
}

#[derive(Debug, Default)]
pub(crate) struct Summary {
    /// The version and the size of the state, and its JSON unless that exceeds `SHOWN_STATE`.
    pub(crate) state: Option<(i64, u64, Option<String>)>,
    /// The name of the live node that has the key's shard.
    pub(crate) owner: Option<String>,
    /// Each kind that has a state or a message.
    pub(crate) kinds: Vec<Arc<str>>,
}

/// A waiting message or a dead letter, whose body may be cut.
#[derive(Clone, Debug)]
pub(crate) struct Listed {
    pub(crate) message: Message,
    /// The size of the whole body.
    pub(crate) bytes: u64,
    pub(crate) failure: Option<Failure>,
    /// The time and the error of a dead letter.
    pub(crate) death: Option<(WallTime, String)>,
}

impl Listed {
    /// A whole message that has had no attempt.
    pub(crate) fn new(message: Message) -> Listed {
        let (bytes, failure) = (message.body.len() as u64, None);
        Listed::waiting(Waiting { message, failure }, bytes)
    }

    pub(super) fn waiting(Waiting { message, failure }: Waiting, bytes: u64) -> Listed {
        Listed {
            message,
            bytes,
            failure,
            death: None,
        }
    }

    pub(super) fn dead(Dead { message, error, at }: Dead, bytes: u64) -> Listed {
        Listed {
            message,
            bytes,
            failure: None,
            death: Some((at, error)),
        }
    }

    pub(crate) fn is_whole(&self) -> bool {
        self.bytes <= self.message.body.len() as u64
    }
}

#[derive(Clone, Debug)]
pub(crate) struct LetterSearch {
    /// Keeps only the letters to this key and from it.
    pub(crate) of: Option<Address>,
    pub(crate) from: MessageId,
    pub(crate) limit: usize,
    pub(crate) max_body: usize,
}

#[derive(Debug)]
pub(crate) struct Matches<T, P> {
    pub(crate) found: Vec<T>,
    /// The first row that was not searched.
    pub(crate) next: Option<P>,
}

impl<T, P> Matches<T, P> {
    /// Collects up to `limit` matches. Each row has its position, and its value if it matches.
    pub(super) fn of<E>(
        rows: impl Iterator<Item = Result<(P, Option<T>), E>>,
        limit: usize,
    ) -> Result<Self, E> {
        let mut found = Vec::new();
        for (count, row) in rows.enumerate() {
            let (position, value) = row?;
            if count >= SEARCHED || found.len() >= limit {
                return Ok(Matches {
                    found,
                    next: Some(position),
                });
            }
            found.extend(value);
        }
        Ok(Matches { found, next: None })
    }
}

/// Returns the slot before all messages of a lane.
pub(crate) fn start_of(to: &Address, is_timer: bool, name: &str) -> Slot {
    let (to, name) = (to.clone(), name.into());
    (Lane { to, is_timer, name }, MessageId::MIN)
}

/// Returns the slot before all tells to a kind.
pub(crate) fn start_of_kind(kind: Arc<str>) -> Slot {
    start_of(&Address::new(kind, ""), false, "")
}

impl dyn Lookup {
    /// Returns the messages in these slots that are still stored.
    pub(crate) fn at(&self, mut slots: Vec<Slot>, max_body: usize) -> Answer<Vec<Listed>> {
        slots.sort();
        slots.dedup();
        let found = self.messages(slots.clone(), 1, max_body);
        Box::pin(async move {
            let mut found = found.await?;
            found.retain(|row| slots.binary_search(&row.message.slot()).is_ok());
            found.dedup_by_key(|row| row.message.id);
            Ok(found)
        })
    }
}
