//! [`Lookup`]: the reads behind the report of one key, its repairs and its purge.
//!
//! The index of senders leads from a key to its jobs. None leads to its asks or its dead letters, because each
//! commit would pay for it. So these two searches pass over a limited number of rows, and return where to continue.

use std::sync::Arc;

use super::Answer;
use super::delivery::Waiting;
use super::jobs::CLAIMED;
use super::records::{Address, Dead, Failure, Lane, Message, MessageKey, RunningOn};
use crate::base::ids::MessageId;
use crate::base::time::WallTime;
use crate::format::body::{is_job_key, job_key};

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

/// The `due` and the ID of a record of attempts.
pub(crate) type RetryPosition = (WallTime, MessageId);

/// Each read sees all commits that any node has had answered.
pub(crate) trait Lookup: Send + Sync + 'static {
    fn summary(&self, of: Address) -> Answer<Summary>;
    /// Returns up to `limit` messages from each slot on. They have the slot's receiver, and are timers if its
    /// lane is one.
    fn messages(&self, from: Vec<MessageKey>, limit: usize, max_body: usize)
    -> Answer<Vec<Listed>>;
    /// Searches the tells to the kind of `from` for those in the lane `sender`.
    fn sent(
        &self,
        sender: Arc<str>,
        from: MessageKey,
        limit: usize,
    ) -> Answer<Matches<MessageKey, MessageKey>>;
    /// Returns jobs in the order of their keys, and other tells whose keys have that form. `next` is the `after` of
    /// the next page. A page is read at one moment, and has no attempts, times or errors.
    fn jobs(&self, search: SentJobs) -> Answer<Matches<Listed, Arc<str>>>;
    /// Searches a kind's records of attempts for jobs that have an error, in the order of their next attempts.
    fn failing_jobs(
        &self,
        kind: Arc<str>,
        from: RetryPosition,
        limit: usize,
    ) -> Answer<Matches<MessageKey, RetryPosition>>;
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

    /// Returns the claim on a job, which may be abandoned.
    pub(crate) fn claim(&self) -> Option<RunningOn> {
        let record = self.failure.as_ref()?;
        (record.due == CLAIMED && !record.lane.is_timer).then_some(record.running_on)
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

/// A search for the jobs that one key has sent to one worker.
#[derive(Clone, Debug)]
pub(crate) struct SentJobs {
    pub(crate) kind: Arc<str>,
    pub(crate) sender: Arc<str>,
    /// All results have higher keys.
    pub(crate) after: Arc<str>,
    pub(crate) limit: usize,
    pub(crate) max_body: usize,
    /// The database may leave out the jobs that lack this text in their first `max_body` bytes.
    pub(crate) containing: Arc<str>,
    /// True if a handler waits for it, so it must not queue behind a survey.
    pub(crate) is_urgent: bool,
    /// Includes the jobs that are dead letters. A separate search could miss a
    /// job, because a failure or a retry moves it between the two tables.
    pub(crate) with_letters: bool,
}

impl SentJobs {
    pub(crate) fn new(sender: &Address, kind: Arc<str>, limit: usize, max_body: usize) -> SentJobs {
        SentJobs {
            kind,
            sender: sender.as_sender(),
            after: Arc::default(),
            limit,
            max_body,
            containing: Arc::default(),
            is_urgent: false,
            with_letters: false,
        }
    }

    pub(super) fn slot(&self, key: impl Into<Arc<str>>, id: MessageId) -> MessageKey {
        let to = Address::new(Arc::clone(&self.kind), key);
        (Lane::of_tells(to, Arc::clone(&self.sender)), id)
    }

    /// Returns one job that the search has found. `body` may be cut, and `bytes` is the size of the whole body.
    pub(super) fn row(
        &self,
        key: Arc<str>,
        id: MessageId,
        body: Arc<[u8]>,
        bytes: u64,
        is_dead: bool,
    ) -> Listed {
        Listed {
            message: Message::new(self.slot(key, id).0, id, body),
            bytes,
            failure: None,
            death: is_dead.then(Default::default),
        }
    }

    /// Returns the page with the first of these jobs and letters.
    pub(super) fn page(&self, mut found: Vec<Listed>) -> Matches<Listed, Arc<str>> {
        found.sort_by_key(|row| row.message.message_key());
        found.truncate(self.limit);
        let last = found.last().filter(|_| found.len() == self.limit);
        let next = last.map(|row| Arc::clone(&row.message.lane.to.key));
        Matches { found, next }
    }
}

#[derive(Debug)]
pub(crate) struct Matches<T, P> {
    pub(crate) found: Vec<T>,
    /// The position at which the search continues.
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
pub(crate) fn start_of(to: &Address, is_timer: bool, name: &str) -> MessageKey {
    let (to, name) = (to.clone(), name.into());
    (Lane { to, is_timer, name }, MessageId::MIN)
}

/// Returns the slot before all tells to a kind.
pub(crate) fn start_of_kind(kind: Arc<str>) -> MessageKey {
    start_of(&Address::new(kind, ""), false, "")
}

impl dyn Lookup {
    /// Returns the slot at which a search for asks to a kind begins, or None if no tell waits. For a worker, the
    /// search skips the jobs. Asks can follow them only if the enum had keys before it became a worker.
    pub(crate) fn start_of_asks(
        &self,
        kind: Arc<str>,
        now: WallTime,
    ) -> Answer<Option<MessageKey>> {
        let first = self.sent(Arc::default(), start_of_kind(kind), 0);
        Box::pin(async move {
            Ok(first.await?.next.map(|(mut lane, id)| {
                if is_job_key(&lane.to.key, id) {
                    lane.to.key = job_key(now + 1, MessageId(0));
                }
                (lane, id)
            }))
        })
    }

    /// Returns the messages in these slots that are still stored.
    pub(crate) fn at(&self, mut slots: Vec<MessageKey>, max_body: usize) -> Answer<Vec<Listed>> {
        slots.sort();
        slots.dedup();
        let found = self.messages(slots.clone(), 1, max_body);
        Box::pin(async move {
            let mut found = found.await?;
            found.retain(|row| slots.binary_search(&row.message.message_key()).is_ok());
            found.dedup_by_key(|row| row.message.id);
            Ok(found)
        })
    }
}
