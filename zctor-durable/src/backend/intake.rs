//! [`Admission`]: the conditional write of jobs and tells from outside of handlers, and the table that feeds it.
//!
//! No key owns such a message, so any node may write it. The database skips a repetition without failing the batch.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;

use super::Answer;
use super::records::{Address, Dead, KEYS_OF_A_ROW, Message, Receipt};
use crate::base::ids::IdClock;
use crate::base::time::WallTime;

/// The most rows of a page.
pub(crate) const PAGE: usize = 512;

/// The table into which callers insert jobs and tells in their own transactions. Only PostgreSQL has it.
pub(crate) trait IntakeTable: Sync {
    /// Returns the caller's statement, whose one parameter is an encoded entry.
    fn insert_sql(&self) -> &'static str;
    /// Returns the first committed rows of a choice. If it `skips_locked`, it passes over the rows that another
    /// program has locked, which costs a lock on each row.
    fn page(&self, choice: Choice, skips_locked: bool) -> Answer<IntakePage>;
    /// Lists the first rows of many receivers at one moment, about `max_rows` of each kind. The receivers of a kind
    /// begin behind the one in `served`, and wrap around. None if the store lacks the index of receivers.
    fn heads(&self, served: Served, max_rows: usize) -> Answer<Option<Vec<Head>>>;
}

/// The rows that a page may have.
#[derive(Clone)]
pub(crate) enum Choice {
    Oldest,
    /// The rows with these IDs from [`heads`](IntakeTable::heads), in this order.
    Among(Vec<Vec<u8>>),
    /// The oldest rows for the receiver of this encoded entry, and perhaps for others.
    Like(Vec<u8>),
}

/// The last receiver of each kind that has had a turn. Both are bytes that only the table understands.
pub(crate) type Served = BTreeMap<Vec<u8>, Vec<u8>>;

/// One of the first rows of a receiver, which is a worker or a key.
pub(crate) struct Head {
    pub(crate) kind: Vec<u8>,
    pub(crate) receiver: Vec<u8>,
    pub(crate) id: Vec<u8>,
}

#[derive(Default)]
pub(crate) struct IntakePage {
    /// The ID and the bytes of each row.
    pub(crate) rows: Vec<(Vec<u8>, Vec<u8>)>,
    /// True if more rows may follow.
    pub(crate) is_full: bool,
    /// At least the clock of each commit that has taken earlier rows.
    pub(crate) clock: IdClock,
}

#[derive(Debug, Default)]
pub(crate) struct Admission {
    /// The rows of the [`IntakeTable`] that this deletes. If one is gone or locked, or if the receipt of one of the
    /// `messages` exists, the batch skips all of its admissions that have rows.
    pub(crate) rows: Vec<Vec<u8>>,
    pub(crate) messages: Vec<Admitted>,
    /// The letters of rows that are no entries, or whose IDs were used for other messages.
    pub(crate) dead: Vec<Dead>,
}

#[derive(Debug)]
pub(crate) struct Admitted {
    pub(crate) message: Message,
    pub(crate) once: Option<Once>,
}

/// A receipt that is stored with its message. Both are skipped if the receipt exists, and has not expired.
#[derive(Debug)]
pub(crate) struct Once {
    /// It has the kind of the message.
    pub(crate) of: Address,
    pub(crate) id: Arc<str>,
    pub(crate) expires: WallTime,
    /// Identifies the message: see `work/intake/ids.rs`.
    pub(crate) fingerprint: Arc<[u8]>,
    pub(crate) is_new: AtomicBool,
}

impl Once {
    pub(crate) fn receipt(&self, message: &Message) -> Receipt {
        Receipt {
            digest: message.id.0,
            reply: Arc::clone(&self.fingerprint),
            expires: self.expires,
        }
    }

    /// Notes whether an attempt of the commit has stored this receipt.
    pub(super) fn set_verdict(&self, is_new: bool) {
        self.is_new.store(is_new, SeqCst);
    }

    /// Returns true if the commit of an awaited message, which has landed, is known to have stored this receipt. That
    /// is not known if its answer was lost.
    pub(crate) fn is_known_new(&self) -> bool {
        self.is_new.load(SeqCst)
    }
}

impl Admission {
    pub(super) fn bytes(&self) -> usize {
        let messages = self.messages.iter().map(|it| &it.message);
        let all = messages.chain(self.dead.iter().map(|it| &it.message));
        all.map(|message| KEYS_OF_A_ROW + message.body.len()).sum()
    }
}
