//! Stored messages whose handlers have failed too often.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use zctor::extend::guard::lock;

use crate::backend::rows::{Dead, Lane, Message, Write};
use crate::body::{Body, marker};
use crate::engine::transaction::{Lost, Transaction};
use crate::error::{Pending, StoreError};
use crate::store::Store;

/// A stored tell, timer, outcome or detached job that is not tried any more, because its handler has failed
/// [`max_attempts`](crate::DurableBuilder::max_attempts) times, or keeps ending the process. See
/// [`Store::dead_letters`].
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
    /// The sender of a tell as `kind/key`, or `None` for a timer.
    pub sender: Option<String>,
    /// The number of failed attempts.
    pub attempts: u32,
    /// The error of the last attempt.
    pub error: String,
    /// The time of the last attempt.
    pub failed_at: SystemTime,
}

impl From<Dead> for DeadLetter {
    fn from(Dead { message, error, at }: Dead) -> DeadLetter {
        let lane = &message.lane;
        let since = Duration::from_millis(at.max(0).unsigned_abs());
        DeadLetter {
            id: message.id.cast_unsigned(),
            kind: lane.to.kind.to_string(),
            key: lane.to.key.to_string(),
            message: Body::parse(&message.body).variant().to_owned(),
            sender: (!lane.is_timer).then(|| lane.name.to_string()),
            attempts: message.attempts,
            error,
            failed_at: UNIX_EPOCH.checked_add(since).unwrap_or(UNIX_EPOCH),
        }
    }
}

impl Store {
    /// Returns a page of dead letters: at most `limit`, in the order of their IDs, beginning after
    /// the ID `after`. They stay until you retry or discard them.
    pub fn dead_letters(&self, after: Option<u64>, limit: usize) -> Pending<Vec<DeadLetter>> {
        let engine = Arc::clone(&self.engine);
        let from = after.map_or(0, |id| {
            i64::try_from(id).unwrap_or(i64::MAX).saturating_add(1)
        });
        Pending::named(
            &self.system,
            "listing dead letters".to_owned(),
            async move {
                let dead = engine.backend.dead_letters(from, limit).await?;
                Ok(dead.into_iter().map(DeadLetter::from).collect())
            },
        )
    }

    /// Stores a dead letter as a tell again, with a new set of attempts and the same
    /// `ctx.message_id()`. Later tells of its sender may have been handled already. Returns false if
    /// there is no such dead letter. If two nodes retry it together, both may get true, but the message
    /// is handled once.
    pub fn retry_dead_letter(&self, id: u64) -> Pending<bool> {
        self.take_dead_letter(id, |mut message| {
            if std::mem::take(&mut message.lane.is_timer) {
                // The timer may have been set again. No sender has this lane, since none has no kind.
                message.lane.name = format!("/{}", message.lane.name).into();
            }
            (message.due, message.period, message.attempts) = (0, None, 0);
            vec![Write::Revive(message)]
        })
    }

    /// Deletes a dead letter. Returns false if there is no such dead letter.
    pub fn discard_dead_letter(&self, id: u64) -> Pending<bool> {
        self.take_dead_letter(id, |message| {
            // The marker of an outcome has stayed, so that a retry could tell whether its key was deleted.
            let marker = Body::parse(&message.body).header.answers.map(|request| {
                let (to, is_timer, name) = (message.lane.to.clone(), true, marker(request));
                Write::Message((Lane { to, is_timer, name }, 0), None)
            });
            marker
                .into_iter()
                .chain([Write::Dead(message.id, None)])
                .collect()
        })
    }

    /// Finds a dead letter, and commits the result of `take`.
    fn take_dead_letter(&self, id: u64, take: fn(Message) -> Vec<Write>) -> Pending<bool> {
        let (store, id) = (self.clone(), id.cast_signed());
        Pending::named(
            &self.system,
            format!("the change of dead letter {id}"),
            async move {
                // Two retries at once would else both find it, and both return true.
                let Some(claim) = Claim::new(store.claimed_letters, id) else {
                    return Ok(false);
                };
                let engine = store.engine;
                let found = engine.backend.dead_letters(id, 1).await?.pop();
                let Some(dead) = found.filter(|dead| dead.message.id == id) else {
                    return Ok(false);
                };
                let writes = take(dead.message);
                let (done, outcome) = oneshot::async_channel();
                engine.submit(Transaction::new(None, writes, move |stored| {
                    drop(claim);
                    let _ = done.send(stored);
                }));
                match outcome.await {
                    Ok(Ok(())) => Ok(true),
                    Ok(Err(Lost::Aborted(error) | Lost::Refused(error))) => Err(error),
                    Ok(Err(Lost::Unknown(error))) => {
                        Err(StoreError::caused("the outcome is unknown", error))
                    }
                    Err(_) => Err(engine.end()),
                }
            },
        )
    }
}

struct Claim(Arc<Mutex<BTreeSet<i64>>>, i64);

impl Claim {
    fn new(claimed: Arc<Mutex<BTreeSet<i64>>>, id: i64) -> Option<Claim> {
        let is_free = lock(&claimed).insert(id);
        is_free.then(|| Claim(claimed, id))
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        lock(&self.0).remove(&self.1);
    }
}
