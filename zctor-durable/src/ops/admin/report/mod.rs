//! The reports of a key and of the dead letters. The types are for admin pages, so they use serde.

mod fields;

use serde::{Deserialize, Serialize};

use crate::backend::lookup::{Listed, Lookup, WHOLE_BODY};
use crate::backend::records::{Address, Lane, Message, RunningOn};
use crate::base::error::StoreError;
use crate::base::ids::MessageId;
use crate::base::time::WallTime;
use crate::format::body::{Body, is_job_key};

/// The most messages of each list.
pub(crate) const LISTED: usize = 100;

/// All that is stored for one key, from [`Durable::inspect`](crate::Durable::inspect). It has customers' data.
///
/// The lists are read one after the other, so a message that is handled meanwhile may be missing. Times are
/// milliseconds since 1970.
///
/// # Examples
///
/// With the `Wallet` of the [crate's example](crate):
///
/// ```
#[doc = include_str!("../../../hidden_wallet.txt")]
/// # #[tokio::main]
/// # async fn main() -> zctor::Result<()> {
/// # let system = System::on_tokio()?;
/// # let store = Store::memory(&system);
/// let wallets = Wallet::durable(&store, |_| WalletState::default()).await?;
/// wallets.get("alice").deposit(100).await?;
///
/// let report = wallets.inspect("alice").await?;
/// assert!(report.tells.is_empty() && report.dead_letters.is_empty());
/// let json = report.state.and_then(|state| state.json).ok_or("no state")?;
/// assert_eq!(zctor_durable::serde_json::from_str::<WalletState>(&json)?.cents, 100);
///
/// assert_eq!(wallets.inspect("bob").await?.state, None); // no command has changed this key
/// # system.shutdown().await
/// # }
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct KeyReport {
    /// The stored name of the enum.
    pub kind: String,
    /// The key as it is stored: a string as it is, and any other key as JSON.
    pub key: String,
    /// The name of the node that has the key. None while the key moves, and in a store with one process.
    pub owner: Option<String>,
    /// The time of the report.
    pub now: i64,
    /// None if no command has changed the key, or if it was deleted.
    pub state: Option<StoredState>,
    /// The key's timers.
    pub timers: Vec<StoredMessage>,
    /// The tells, asks and outcomes that wait for the key.
    pub tells: Vec<StoredMessage>,
    /// The asks that the key has sent, and that wait for their receivers.
    pub asks: Vec<StoredMessage>,
    /// The jobs that the key has begun, and that are waiting or running.
    pub jobs: Vec<StoredMessage>,
    /// The dead letters to the key and from it.
    pub dead_letters: Vec<StoredMessage>,
    /// True if a list may be incomplete. Each has at most 100 messages, and only the store's first 100,000 dead
    /// letters are searched.
    pub is_truncated: bool,
}

/// The state in a [`KeyReport`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct StoredState {
    /// The [version](crate::DurableBuilder::version) of the program that has written it.
    pub version: i64,
    /// Its size.
    pub bytes: u64,
    /// Its JSON, or None if that exceeds 1 MiB. It is a string, so no parser rounds its numbers.
    pub json: Option<String>,
}

/// A waiting message or a dead letter. Times are milliseconds since 1970.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct StoredMessage {
    /// Identifies it for [`Store::retry`](crate::Store::retry) and [`Store::discard`](crate::Store::discard).
    /// It needs no escaping in a URL.
    pub id: String,
    /// The stored name of the receiver's enum.
    pub kind: String,
    /// The receiver's key. A job has a made-up key.
    pub key: String,
    /// The name or tag of its variant.
    pub variant: String,
    /// How it was sent.
    pub role: MessageRole,
    /// None for a timer.
    pub sender: Option<StoredKey>,
    /// The name of a timer. One without a name has `#` and a number.
    pub timer: Option<String>,
    /// Its stored size.
    pub bytes: u64,
    /// Its fields as a JSON object, or None if it exceeds 64 KiB or is damaged. Bytes, and types that are
    /// stored as bytes, such as `Uuid` and `u128`, are hexadecimal strings.
    pub json: Option<String>,
    /// True for a job whose attempt has begun on a node, and has no result yet.
    pub is_running: bool,
    /// The time of a timer, or of the next attempt after a failure.
    pub due: Option<i64>,
    /// The milliseconds between the ticks of a periodic timer.
    pub period: Option<i64>,
    /// The number of failed attempts.
    pub attempts: u32,
    /// The beginning of the last attempt's error.
    pub error: Option<String>,
    /// The time at which it became a dead letter.
    pub failed_at: Option<i64>,
}

/// The sender of a [`StoredMessage`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct StoredKey {
    /// The stored name of its enum.
    pub kind: String,
    /// Its key as it is stored.
    pub key: String,
}

/// The way in which a [`StoredMessage`] was sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum MessageRole {
    /// By `ctx.tell` or `ctx.send`.
    Tell,
    /// By a timer.
    Timer,
    /// By `ctx.ask`.
    Ask,
    /// By `ctx.job`.
    Job,
    /// As the [`Outcome`](crate::Outcome) of an ask or a job.
    Outcome,
}

/// The result of [`Store::dead_letter_causes`](crate::Store::dead_letter_causes) and of
/// [`Store::failing_jobs`](crate::Store::failing_jobs).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DeadLetterCauses {
    /// The 100 most frequent causes, in that order. The other failing jobs follow as one cause for each variant.
    pub causes: Vec<DeadLetterCause>,
    /// True if the list may be incomplete. It has at most 100 causes of dead letters, and counts 10,000 dead letters, or 10,000 failing
    /// jobs of each worker.
    pub is_truncated: bool,
}

/// The dead letters or the failing jobs of one variant whose errors differ only in keys, quoted words, e-mail
/// addresses, IDs, and numbers of four digits or more.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DeadLetterCause {
    /// Identifies it for [`Store::retry_dead_letters`](crate::Store::retry_dead_letters) or
    /// [`Store::retry_failing_jobs`](crate::Store::retry_failing_jobs).
    pub id: String,
    /// The stored name of the receivers' enum.
    pub kind: String,
    /// The name or tag of the variant.
    pub variant: String,
    /// The error of the first example.
    pub error: String,
    /// The number of letters or jobs.
    pub count: u64,
    /// The time of the latest failure, in milliseconds since 1970. Of a failing job, only the first attempt counts.
    pub last_failed_at: i64,
    /// The first five. A letter has its JSON up to a size of 2 KiB, and a job up to 8 KiB.
    pub examples: Vec<StoredMessage>,
}

/// The result of [`Durable::purge`](crate::Durable::purge). If the key's owner is lost in the middle, it
/// lacks what that node has removed. That node's log has the variant and the sender of each such tell.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Purged {
    /// True if the key had a stored state.
    pub had_state: bool,
    /// The number of tells from other keys that were waiting for it, or were dead letters.
    pub discarded_tells: u64,
    /// The first 100 of those tells, so that you can refund a deposit, for example.
    pub first_tells: Vec<StoredMessage>,
}

impl Purged {
    pub(crate) fn add(&mut self, later: Purged) {
        self.had_state |= later.had_state;
        self.discarded_tells += later.discarded_tells;
        self.first_tells.extend(later.first_tells);
        self.first_tells.truncate(LISTED);
    }
}

impl MessageRole {
    pub(crate) fn of(Message { lane, id, body, .. }: &Message) -> MessageRole {
        let header = Body::parse(body).header;
        // The lane of a timer that was retried as a dead letter begins with a slash.
        if lane.is_timer || lane.name.starts_with('/') {
            MessageRole::Timer
        } else if is_job_key(&lane.to.key, *id) {
            MessageRole::Job
        } else if header.asker.is_some() {
            MessageRole::Ask
        } else if header.answers.is_some() {
            MessageRole::Outcome
        } else {
            MessageRole::Tell
        }
    }
}

impl StoredMessage {
    pub(crate) fn new(row: &Listed, with_data: bool) -> StoredMessage {
        let (message, lane) = (&row.message, &row.message.lane);
        let body = Body::parse(&message.body);
        let timer = if lane.is_timer {
            Some(&*lane.name)
        } else {
            lane.name.strip_prefix('/')
        };
        let sender = Address::of_sender(&lane.name).filter(|_| timer.is_none());
        let (failed_at, error) = row.death.clone().unzip();
        let error = error.or_else(|| Some(row.failure.as_ref()?.error.to_string()));
        let is_running = matches!(row.claim(), Some(RunningOn::Begun(_)));
        StoredMessage {
            id: hex::encode(
                serde_json::to_vec(&Locator::of(row)).expect("it has only strings and numbers"),
            ),
            kind: lane.to.kind.to_string(),
            key: lane.to.key.to_string(),
            variant: body.variant().to_owned(),
            role: MessageRole::of(message),
            sender: sender.map(|Address { kind, key }| StoredKey {
                kind: kind.to_string(),
                key: key.to_string(),
            }),
            timer: timer.map(str::to_owned),
            bytes: row.bytes,
            json: (with_data && row.is_whole())
                .then(|| fields::as_json(body.message))
                .flatten(),
            is_running,
            due: (message.due != WallTime::IMMEDIATELY && !is_running).then_some(message.due.0),
            period: message.period,
            attempts: message.attempts,
            error: error.filter(|error| !error.is_empty()),
            failed_at: failed_at.map(|time| time.0),
        }
    }
}

/// The ID of a message, and the kind, key, `timer` and name of its lane.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Locator(MessageId, String, String, bool, String);

impl Locator {
    pub(crate) fn of(row: &Listed) -> Locator {
        let Lane { to, is_timer, name } = &row.message.lane;
        Locator(
            row.message.id,
            to.kind.to_string(),
            to.key.to_string(),
            *is_timer,
            name.to_string(),
        )
    }

    /// Reads the `id` of a [`StoredMessage`].
    pub(crate) fn parse(id: &str) -> Result<Locator, StoreError> {
        let bytes = Some(id)
            .filter(|id| id.len() <= 32 << 10)
            .and_then(|id| hex::decode(id).ok());
        let locator = bytes.and_then(|bytes| serde_json::from_slice::<Locator>(&bytes).ok());
        let locator =
            locator.filter(|Locator(_, kind, key, ..)| !kind.contains('\0') && !key.contains('\0'));
        locator.ok_or_else(|| {
            StoreError::invalid_input("the ID is invalid; pass the `id` of a `StoredMessage`")
        })
    }

    /// Returns the message if it is waiting. A timer that was set again is another message.
    pub(crate) async fn find(&self, store: &dyn Lookup) -> Result<Option<Listed>, StoreError> {
        let Locator(id, kind, key, is_timer, name) = self.clone();
        let to = Address::new(kind, key);
        let name = name.into();
        let position = if is_timer { MessageId::ANY_TIMER } else { id };
        let slot = (Lane { to, is_timer, name }, position);
        Ok(store
            .at(vec![slot], WHOLE_BODY)
            .await?
            .pop()
            .filter(|row| row.message.id == id))
    }

    pub(crate) fn id(&self) -> MessageId {
        self.0
    }
}
