//! Messages whose handlers have failed too often, or have refused them.

use std::collections::HashSet;
use std::sync::{Arc, Mutex};
use std::time::{SystemTime, UNIX_EPOCH};

use zctor::extend::guard::lock;

use crate::backend::records::{Dead, Lane, Message, Write};
use crate::base::error::StoreError;
use crate::base::ids::MessageId;
use crate::base::time::WallTime;
use crate::engine::shared::Engine;
use crate::engine::transaction::{Lost, Transaction};
use crate::format::body::{Body, marker};
use crate::work::intake::rows::TABLE;

/// A tell, timer, outcome or detached job that is not tried any more, because its handler has failed
/// [`max_attempts`](crate::DurableBuilder::max_attempts) times, keeps ending the process, or has refused it with its
/// declared error. See [`Store::dead_letters`](crate::Store::dead_letters).
///
/// The changes of a handler that has refused are committed, and a retry runs that handler again. A message from
/// [`to_sql`](crate::Enqueue::to_sql) whose ID was used for another message is a dead letter too.
///
/// # Examples
///
/// ```
/// # use std::time::Duration;
/// # use zctor::prelude::*;
/// # use zctor_durable::prelude::*;
/// #[actor(durable, worker)]
/// enum Mail { Deliver { to: String } }
///
/// struct MailState;
///
/// #[handlers]
/// impl MailActor for MailState {
///     async fn deliver(&self, to: String) -> zctor::Result<()> {
///         Err(format!("{to} has no mailbox").into())
///     }
/// }
///
/// # #[tokio::main]
/// # async fn main() -> zctor::Result<()> {
/// # let system = System::on_tokio()?;
/// # let store = Store::memory(&system);
/// Mail::worker_builder().max_attempts(1).build(&store, MailState).await?;
/// store.job::<Mail>().deliver("ann".to_owned()).await?;
///
/// let letter = loop {
///     match store.dead_letters(None, 1).await?.pop() {
///         Some(letter) => break letter,
///         None => system.sleep(Duration::from_millis(10)).await, // the job has not failed yet
///     }
/// };
/// assert_eq!((&*letter.kind, &*letter.message, letter.attempts), ("Mail", "Deliver", 1));
/// assert!(letter.error.contains("ann has no mailbox"));
///
/// // Or fix the cause, and call `retry_dead_letter`.
/// store.discard_dead_letter(letter.id).await?;
/// assert!(store.dead_letters(None, 1).await?.is_empty());
/// # system.shutdown().await
/// # }
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DeadLetter {
    /// Identifies it in its store.
    pub id: u64,
    /// The stored name of the receiver's enum.
    pub kind: String,
    /// The receiver's key as it is stored: a string as it is, and any other key as JSON. A job has a
    /// made-up key.
    pub key: String,
    /// The name or tag of the message's variant.
    pub message: String,
    /// The sender of a tell as `kind/key`, or `None` for a timer. A message from outside of a handler has a name
    /// without a `/`, such as `store.job`.
    pub sender: Option<String>,
    /// The number of attempts that have failed or were refused.
    pub attempts: u32,
    /// The error of the last attempt.
    pub error: String,
    /// The time of the last attempt.
    pub failed_at: SystemTime,
}

impl From<Dead> for DeadLetter {
    fn from(Dead { message, error, at }: Dead) -> DeadLetter {
        let lane = &message.lane;
        DeadLetter {
            id: message.id.0.cast_unsigned(),
            kind: lane.to.kind.to_string(),
            key: lane.to.key.to_string(),
            message: Body::parse(&message.body).variant().to_owned(),
            sender: (!lane.is_timer).then(|| lane.name.to_string()),
            attempts: message.attempts,
            error,
            failed_at: at.to_system_time().unwrap_or(UNIX_EPOCH),
        }
    }
}

/// Returns the writes that store a dead letter as a tell again.
pub(crate) fn revive(message: Message) -> Result<Vec<Write>, StoreError> {
    if *message.lane.to.kind == *TABLE {
        return Err(StoreError::invalid_input(format_args!(
            "this dead letter is a damaged row of `{TABLE}`, so it has no receiver; discard it"
        )));
    }
    Ok(vec![Write::Revive(as_tell(message))])
}

/// Returns the tell that a retry makes of a dead letter.
pub(crate) fn as_tell(mut message: Message) -> Message {
    if std::mem::take(&mut message.lane.is_timer) {
        // The timer may have been set again. No sender has this lane, since none has no kind.
        message.lane.name = format!("/{}", message.lane.name).into();
    }
    message.due = WallTime::IMMEDIATELY;
    message.period = None;
    message.attempts = 0;
    message
}

/// Returns the name of the timer whose retried dead letters have this lane.
pub(crate) fn retried_timer(lane: &Lane) -> Option<&str> {
    lane.name.strip_prefix('/').filter(|_| !lane.is_timer)
}

pub(crate) fn delete(message: Message) -> Result<Vec<Write>, StoreError> {
    // The marker of an outcome has stayed, so that a retry could tell whether its key was deleted.
    let marker = Body::parse(&message.body).header.answers.map(|request| {
        let lane = Lane::of_timer(message.lane.to.clone(), marker(request));
        Write::Message((lane, MessageId::ANY_TIMER), None)
    });
    Ok(marker
        .into_iter()
        .chain([Write::Dead(message.id, None)])
        .collect())
}

/// The dead letters that are being retried or discarded.
#[derive(Clone, Default)]
pub(crate) struct Letters(Arc<Mutex<HashSet<MessageId>>>);

impl Letters {
    /// Finds a dead letter, commits the result of `take`, and returns the letter's message.
    pub(crate) async fn take(
        &self,
        engine: &Engine,
        id: MessageId,
        take: fn(Message) -> Result<Vec<Write>, StoreError>,
    ) -> Result<Option<Message>, StoreError> {
        // Two retries at once would else both find it, and both return true.
        let Some(claim) = LetterLock::new(Arc::clone(&self.0), id) else {
            return Ok(None);
        };
        let found = engine.backend.dead_letters(id, 1).await?.pop();
        let Some(dead) = found.filter(|dead| dead.message.id == id) else {
            return Ok(None);
        };
        let (done, outcome) = oneshot::async_channel();
        engine.submit(Transaction::new(
            None,
            take(dead.message.clone())?,
            move |stored| {
                drop(claim);
                let _ = done.send(stored);
            },
        ));
        match outcome.await {
            Ok(Ok(())) => Ok(Some(dead.message)),
            Ok(Err(Lost::Aborted(error) | Lost::Refused(error))) => Err(error),
            Ok(Err(Lost::Unknown(error))) => Err(error.context("the outcome is unknown")),
            Err(_) => Err(engine.end()),
        }
    }
}

struct LetterLock(Arc<Mutex<HashSet<MessageId>>>, MessageId);

impl LetterLock {
    fn new(claimed: Arc<Mutex<HashSet<MessageId>>>, id: MessageId) -> Option<LetterLock> {
        let is_free = lock(&claimed).insert(id);
        is_free.then(|| LetterLock(claimed, id))
    }
}

impl Drop for LetterLock {
    fn drop(&mut self) {
        lock(&self.0).remove(&self.1);
    }
}
