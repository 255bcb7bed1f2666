//! `store.job` and `store.tell`: stored messages from code that is no durable handler.

use std::fmt::{self, Display};
use std::marker::PhantomData;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use zctor::extend::guard::plain;
use zctor_codec::Remote;
use zctor_keyed::AsKey;

use super::ask::{DurableWorker, JobStore};
use crate::actor::traits::DurableActor;
use crate::backend::records::Address;
use crate::base::error::{Pending, StoreError};
use crate::base::time::{Millis, WallTime, millis_up};
use crate::engine::transaction::Lost;
use crate::format::entry::Entry;
use crate::format::{json, messages};
use crate::store::Store;

const TIMEOUT: Duration = Duration::from_secs(30);
const KEEP_RECEIPT: Millis = 24 * 60 * 60 * 1_000;

impl Store {
    /// Begins a job for a worker. Call the method of a message on the result, and await the [`Enqueue`] that it
    /// returns: `store.job::<Mail>().deliver(to).await?`.
    ///
    /// This node need not run the worker. The job is detached: its reply is discarded, and if it gives up or returns
    /// its declared error, it becomes a [dead letter](Store::dead_letters). In a durable handler use
    /// [`ctx.job`](crate::WorkflowContext::job), which is committed with the handler's changes.
    #[doc(alias = "enqueue")]
    #[doc(alias = "perform_later")]
    pub fn job<W: DurableWorker>(&self) -> W::ZctorEnqueues {
        W::zctor_enqueues(JobStore(self.clone()))
    }

    /// Begins a stored tell to the durable actor with this key. Await the result, or put it
    /// [into your own transaction](Enqueue::to_sql). The tell is handled exactly once. A reply is discarded, but a
    /// declared error makes the tell a [dead letter](Store::dead_letters).
    ///
    /// The tells that one process awaits one after another reach a key in order. So do the tells of one transaction,
    /// and of transactions that do not overlap, unless the server's clock is set back between them. Only an awaited
    /// tell obeys the receiver's [`max_backlog`](crate::DurableBuilder::max_backlog), because a committed transaction
    /// cannot be refused.
    #[doc(alias = "outbox")]
    pub fn tell<P: DurableActor>(&self, key: impl AsKey<P::Key>, message: P) -> Enqueue<P> {
        let key = json::encode_key(&key.into_key())
            .map(|key| Some(key.to_string()))
            .map_err(|error| format!("its key cannot be stored: {error}"));
        Enqueue::new(self.clone(), P::KIND, key, message)
    }
}

impl JobStore {
    /// Encodes the message of a job.
    pub fn job<W: DurableWorker>(self, message: W) -> Enqueue<W> {
        Enqueue::new(self.0, W::KIND, Ok(None), message)
    }
}

/// A job from [`Store::job`] or a tell from [`Store::tell`] that is not stored yet. Awaiting it returns when it is
/// stored, and does not wait for its handler.
///
/// ```
/// use std::time::Duration;
///
/// use zctor::prelude::*;
/// use zctor_durable::prelude::*;
///
/// #[actor(durable, worker)]
/// enum Mail { Remind { user: u64 } }
///
/// # #[tokio::main] async fn main() -> zctor::Result<()> {
/// # let system = System::on_tokio()?;
/// # let store = Store::memory(&system);
/// let day = Duration::from_secs(24 * 60 * 60);
/// store.job::<Mail>().remind(42).id("reminder-42").after(day).await?;
/// # system.shutdown().await }
/// ```
///
/// # Errors
///
/// | kind | cause |
/// |---|---|
/// | [`InvalidInput`](crate::ErrorKind::InvalidInput) | The ID, the key or the message cannot be stored. |
/// | [`ReusedId`](crate::ErrorKind::ReusedId) | The [`id`](Enqueue::id) was used for another message. This one is not stored. |
/// | [`Unavailable`](crate::ErrorKind::Unavailable) | The database is down, the store is closed, the [timeout](Enqueue::timeout) has expired, or the receiver of a tell has reached its `max_backlog`. The message may be stored all the same, so repeat the call with the same [`id`](Enqueue::id). |
/// | [`Configuration`](crate::ErrorKind::Configuration) | The store lacks a migration, or the role lacks a right. |
///
/// # Cancel safety
///
/// If the future is dropped after its first poll, the message may still be stored.
#[must_use = "nothing is stored unless it is awaited, or run in a transaction with `to_sql`"]
pub struct Enqueue<P>(Unsent, PhantomData<fn() -> P>);

/// The part of an [`Enqueue`] that is not generic, so that it is compiled once.
struct Unsent {
    store: Store,
    entry: Entry,
    /// The reason why the key or the message could not be encoded.
    flaw: Option<String>,
    timeout: Duration,
}

impl<P> Enqueue<P> {
    fn new(store: Store, kind: &str, key: Result<Option<String>, String>, message: P) -> Self
    where
        P: Remote,
    {
        let message = messages::encode_stored(message);
        Enqueue(Unsent::new(store, kind, key, message), PhantomData)
    }

    /// Gives the message an ID, so that it is stored only once, from whichever node or transaction it comes.
    ///
    /// A repetition succeeds and stores nothing, even if its start time differs, or the first message has become a dead
    /// letter. Another variant, or other fields, fail with [`ReusedId`](crate::ErrorKind::ReusedId). From
    /// [`to_sql`](Enqueue::to_sql), such a message becomes a [dead letter](Store::dead_letters) instead. A message from
    /// a transaction uses its ID only when a node takes it, so an awaited one can overtake it.
    /// The order of a set's elements is compared too, so give such a message a `BTreeSet`.
    ///
    /// The ID is remembered for [24 hours](Enqueue::keep_receipt). It is a string of 1 to 255 bytes without a
    /// NUL. All variants of a worker share their IDs, as do all tells to one key. They are separate from
    /// [the IDs of calls](crate::DurableAsk::id), and from [`ctx.message_id()`](crate::DurableContext::message_id).
    #[doc(alias = "idempotency_key")]
    #[doc(alias = "unique")]
    pub fn id(mut self, id: impl Display) -> Self {
        self.0.entry.id = Some(id.to_string());
        self
    }

    /// Sets for how long the [`id`](Enqueue::id) is remembered, 24 hours by default. The time counts from the job's
    /// start time if it has one, and otherwise from when the message is stored.
    ///
    /// An enum's [`keep_receipts`](crate::DurableBuilder::keep_receipts) does not apply, because the node that stores
    /// the message may not run that enum.
    pub fn keep_receipt(mut self, time: Duration) -> Self {
        self.0.entry.keep = millis_up(time);
        self
    }

    /// Starts the job no earlier than `time`. A time in the past starts it immediately.
    ///
    /// The job cannot be cancelled, so let its handler check whether it is still wanted.
    #[doc(alias = "schedule")]
    pub fn at(mut self, time: SystemTime) -> Self
    where
        P: DurableWorker,
    {
        let since = time.duration_since(UNIX_EPOCH).unwrap_or_default();
        self.0.entry.at = Some(WallTime(millis_up(since)));
        self
    }

    /// Like [`at`](Enqueue::at), with a delay that counts from this call.
    #[doc(alias = "delay")]
    pub fn after(mut self, delay: Duration) -> Self
    where
        P: DurableWorker,
    {
        self.0.entry.at = Some(self.0.store.engine.due_after(delay));
        self
    }

    /// Sets for how long the caller waits for the database, 30 s by default. It does not limit the handler.
    pub fn timeout(mut self, limit: Duration) -> Self {
        self.0.timeout = limit;
        self
    }

    /// Stores the message, and blocks this thread meanwhile. In async code, use `.await` instead.
    ///
    /// # Errors
    ///
    /// Fails [like the future](Enqueue#errors), and in a handler on a shared worker thread.
    pub fn wait(self) -> Result<(), StoreError> {
        self.into_future().wait()
    }

    /// Returns a statement for PostgreSQL, and its one parameter, a `bytea`. Run it in your own transaction on the
    /// store's database, with any driver. The message is handled only if that transaction commits.
    ///
    /// The statement inserts one row into `zctor_intake`, and reads nothing, so it conflicts with no other
    /// transaction. The [guide](crate::guide::jobs) has an example, and the grant that another role needs.
    ///
    /// # Errors
    ///
    /// Fails with [`InvalidInput`](crate::ErrorKind::InvalidInput) if the ID, the key or the message cannot be stored,
    /// and with [`Configuration`](crate::ErrorKind::Configuration) if the store is not in PostgreSQL.
    #[doc(alias = "transaction")]
    #[doc(alias = "insert_tx")]
    pub fn to_sql(&self) -> Result<(&'static str, Vec<u8>), StoreError> {
        self.0.to_sql()
    }
}

impl<P> IntoFuture for Enqueue<P> {
    type Output = Result<(), StoreError>;
    type IntoFuture = Pending<()>;

    fn into_future(self) -> Pending<()> {
        self.0.into_pending()
    }
}

impl<P> fmt::Debug for Enqueue<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Enqueue({})", self.0)
    }
}

impl Unsent {
    fn new(
        store: Store,
        kind: &str,
        key: Result<Option<String>, String>,
        message: Result<Vec<u8>, String>,
    ) -> Unsent {
        let flaw = key.as_ref().err().or(message.as_ref().err()).cloned();
        let message = message.map(|mut message| {
            store.engine.traces.stamp(&mut message, 0);
            message.into()
        });
        let entry = Entry {
            kind: kind.to_owned(),
            key: key.unwrap_or_else(|_| Some("?".to_owned())),
            id: None,
            keep: KEEP_RECEIPT,
            at: None,
            message: message.unwrap_or_default(),
        };
        Unsent {
            store,
            entry,
            flaw,
            timeout: TIMEOUT,
        }
    }

    fn receiver(&self) -> Option<Address> {
        Some(Address::new(&*self.entry.kind, self.entry.key.as_deref()?))
    }

    fn check(&self) -> Result<(), StoreError> {
        let checked = self.flaw.clone().map_or_else(|| self.entry.check(), Err);
        checked.map_err(|flaw| {
            StoreError::invalid_input(format_args!("{self} was not stored: {flaw}"))
        })
    }

    fn to_sql(&self) -> Result<(&'static str, Vec<u8>), StoreError> {
        self.check()?;
        let table = self.store.engine.backend.intake().ok_or_else(|| {
            StoreError::configuration(format_args!(
                "{self} cannot join a transaction, because the store is not in PostgreSQL; await it instead"
            ))
        })?;
        Ok((table.insert_sql(), self.entry.encode()))
    }

    fn into_pending(self) -> Pending<()> {
        let (system, timeout) = (self.store.engine.system.clone(), self.timeout);
        Pending::named(&system, format!("storing {self}"), self.send()).timeout(timeout)
    }

    async fn send(self) -> Result<(), StoreError> {
        self.check()?;
        let Store { parts, access, .. } = &self.store;
        if let Some(to) = self.receiver().filter(|to| parts.backlogs.had_excess(to))
            && let Some(tells) = parts.backlogs.excess(&to).await
        {
            return Err(StoreError::unavailable(format_args!(
                "{self} was not stored: {tells} tells wait for that key, which has reached its `max_backlog`"
            )));
        }
        let stored = parts.intake.store(access, &self.entry, self.timeout).await;
        stored.map_err(|lost| match lost {
            Lost::Unknown(error) => error.context(format_args!("{self} may have been stored")),
            Lost::Aborted(error) | Lost::Refused(error) => {
                error.context(format_args!("{self} was not stored"))
            }
        })
    }
}

impl Display for Unsent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let variant = zctor_codec::tag_of(&self.entry.message);
        let variant = variant
            .map(|name| format!(" `{}`", plain(name)))
            .unwrap_or_default();
        match self.receiver() {
            Some(to) => write!(f, "the tell{variant} to {to}"),
            None => write!(f, "the job{variant} for {}", plain(&self.entry.kind)),
        }
    }
}
