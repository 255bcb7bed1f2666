//! The methods of a [`Store`] for those who look after it.

use super::Store;
use crate::backend::records::{Message, Write};
use crate::base::error::{Pending, StoreError};
use crate::base::ids::MessageId;
use crate::ops::admin::actions::Admin;
use crate::ops::admin::letters::{self, DeadLetter};
use crate::ops::admin::report::{DeadLetterCauses, KeyReport};
use crate::ops::admin::{causes, failing, key};

impl Store {
    /// Returns a page of dead letters: at most `limit`, in the order of their IDs, beginning after
    /// the ID `after`. They stay until you retry or discard them.
    pub fn dead_letters(&self, after: Option<u64>, limit: usize) -> Pending<Vec<DeadLetter>> {
        let from = after.map_or(MessageId(0), |id| {
            i64::try_from(id).map_or(MessageId::MAX, MessageId).next()
        });
        self.administer("listing dead letters", async move |admin| {
            let dead = admin.engine.backend.dead_letters(from, limit).await?;
            Ok(dead.into_iter().map(DeadLetter::from).collect())
        })
    }

    /// Stores a dead letter as a tell again, with a new set of attempts and the same
    /// `ctx.message_id()`. Later tells of its sender may have been handled already. Returns false if
    /// there is no such dead letter. If two nodes retry it together, both may get true, but the message
    /// is handled once.
    pub fn retry_dead_letter(&self, id: u64) -> Pending<bool> {
        self.take_dead_letter(id, letters::revive, "retried")
    }

    /// Deletes a dead letter. Returns false if there is no such dead letter. Unlike [`discard`](Self::discard), this
    /// never removes a message that someone has retried meanwhile and that is still waiting.
    pub fn discard_dead_letter(&self, id: u64) -> Pending<bool> {
        self.take_dead_letter(id, letters::delete, "discarded")
    }

    /// Groups the dead letters by enum, variant and error.
    pub fn dead_letter_causes(&self) -> Pending<DeadLetterCauses> {
        self.administer("listing dead letters", async |admin| {
            causes::read(admin.lookup(), true).await
        })
    }

    /// Retries all dead letters of the cause with this [`id`](crate::DeadLetterCause::id), in the order in which they
    /// were sent, and returns their number. This is logged. If two callers retry a letter together, both may count
    /// it, but it is handled once.
    ///
    /// # Errors
    ///
    /// Fails if the ID [is invalid](crate::ErrorKind::InvalidInput), or the store cannot be written. Some letters may
    /// have been retried by then, so call it again for the others.
    pub fn retry_dead_letters(&self, cause: &str) -> Pending<u64> {
        let cause = cause.to_owned();
        self.administer("retrying dead letters", async move |admin| {
            admin.retry_cause(&cause).await
        })
    }

    /// Groups the jobs that have failed, and have not given up, by worker, variant and last error. That includes
    /// a job whose next attempt is running, and one that waits after `ctx.retry_after`.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be read.
    pub fn failing_jobs(&self) -> Pending<DeadLetterCauses> {
        self.administer("listing failing jobs", async |admin| {
            failing::read(admin.lookup(), true).await
        })
    }

    /// Like [`retry`](Self::retry), for all [failing jobs](Self::failing_jobs) of the cause with this
    /// [`id`](crate::DeadLetterCause::id). Returns their number. Each uses its next attempt, within the limits of its
    /// worker, so mend the cause first.
    ///
    /// # Errors
    ///
    /// Fails if the ID [is invalid](crate::ErrorKind::InvalidInput), the store cannot be written, or no node runs the
    /// worker. Some jobs may have been retried by then.
    pub fn retry_failing_jobs(&self, cause: &str) -> Pending<u64> {
        let cause = cause.to_owned();
        self.administer("retrying failing jobs", async move |admin| {
            admin.retry_failing_jobs(&cause).await
        })
    }

    /// Like [`Durable::inspect`](crate::Durable::inspect), for the stored name of an enum and the text of a key, as a
    /// person types them: `store.inspect("Order", "7")`.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be read, and [as invalid input](crate::ErrorKind::InvalidInput) if it has no such enum, or
    /// the text is not of that enum's key type.
    pub fn inspect(&self, kind: &str, key: &str) -> Pending<KeyReport> {
        let key = key::typed(kind, key);
        self.administer("reading a key", async |admin| {
            admin.inspect(&key?, true).await
        })
    }

    /// Tries the message with this [`id`](crate::StoredMessage::id) again now, and logs that. A waiting message uses
    /// its next attempt, and a dead letter gets a new set. One that is due or running stays as it is. Returns
    /// false if the message is gone.
    ///
    /// # Errors
    ///
    /// Fails if the store or the key's node stays unavailable, and [as invalid input](crate::ErrorKind::InvalidInput)
    /// for a timer that has not failed, or for a waiting message of the key whose handler calls this.
    pub fn retry(&self, message: &str) -> Pending<bool> {
        let message = message.to_owned();
        self.administer("retrying a message", async move |admin| {
            admin.retry(&message).await
        })
    }

    /// Removes the message with this [`id`](crate::StoredMessage::id), and logs that. Returns false if it is gone.
    ///
    /// An ask or a job gets the outcome [`GaveUp`](crate::OutcomeError::GaveUp), and a job that is running is
    /// cancelled. A periodic timer ends. If a handler of the key is running, this waits for it.
    ///
    /// # Errors
    ///
    /// Fails if the store or the key's node stays unavailable, and [as invalid input](crate::ErrorKind::InvalidInput)
    /// for a waiting outcome, which its key must get, or for a waiting message of the key whose handler calls this.
    pub fn discard(&self, message: &str) -> Pending<bool> {
        let message = message.to_owned();
        self.administer("discarding a message", async move |admin| {
            admin.discard(&message).await
        })
    }

    fn take_dead_letter(
        &self,
        id: u64,
        take: fn(Message) -> Result<Vec<Write>, StoreError>,
        verb: &'static str,
    ) -> Pending<bool> {
        let name = format!("the change of dead letter {id}");
        self.administer(&name, async move |admin| {
            admin
                .change_letter(MessageId(id.cast_signed()), take, verb)
                .await
        })
    }

    pub(crate) fn administer<T: 'static, F>(
        &self,
        name: &str,
        call: impl FnOnce(Admin) -> F,
    ) -> Pending<T>
    where
        F: Future<Output = Result<T, StoreError>> + Send + 'static,
    {
        Pending::named(&self.system, name.to_owned(), call(self.admin.clone()))
    }
}
