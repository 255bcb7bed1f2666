//! The database behind a store: [`Backend`], in memory, on SQLite and on PostgreSQL.
//!
//! Each start of a process *joins*, and gets a fence row with a commit number. A batch raises that
//! number in its own transaction, on the condition that the row still has the old number and is not
//! revoked. So a batch can be sent again when its outcome is unknown, and a process that was
//! replaced can write nothing more.

pub(crate) mod batch;
pub(crate) mod chores;
mod debris;
pub(crate) mod delivery;
pub(crate) mod diagnosis;
mod erased;
pub(crate) mod intake;
pub(crate) mod jobs;
pub(crate) mod location;
pub(crate) mod lookup;
pub(crate) mod memory;
mod migration;
#[cfg(feature = "postgres")]
pub(crate) mod node_keys;
pub(crate) mod page;
pub(crate) mod pages;
#[cfg(feature = "postgres")]
pub(crate) mod postgres;
pub(crate) mod recent;
pub(crate) mod records;
pub(crate) mod roster;
pub(crate) mod row_id;
pub(crate) mod seen;
pub(crate) mod sqlite;
pub(crate) mod table;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use self::batch::Batch;
use self::chores::Chores;
use self::delivery::{LanePage, LaneRead, Scan, ScanPage};
use self::diagnosis::Diagnosis;
use self::intake::IntakeTable;
use self::jobs::Jobs;
use self::lookup::Lookup;
use self::records::{Address, Dead, Receipt, StateRow};
use self::roster::Shards;
use self::row_id::RowId;
use self::table::layout::{Cells, KeyColumn, Table};
use self::table::rename::Rename;
use self::table::selection::Selection;
use self::table::stamp::Stamp;
use crate::base::error::StoreError;
use crate::base::ids::{CommitNumber, IdClock, MessageId, NodeId};
use crate::base::time::{Millis, WallTime};

/// The survey counts timers as late after this many milliseconds, and counts at most so many.
pub(crate) const LATE: Millis = 5_000;
pub(crate) const MAX_LATE: usize = 100_000;

pub(crate) type Answer<T, E = StoreError> = Pin<Box<dyn Future<Output = Result<T, E>> + Send>>;

/// A database. A read sees every commit of this node that was answered before the read is called, or
/// else fails: see `seen.rs`.
pub(crate) trait Backend: Lookup + Chores + Jobs {
    /// Applies the batch and moves the fence in one transaction, if the fence is where `step` begins.
    /// Refuses the batch if one of its `handled` tells has no row.
    /// The answer `Fenced` is as durable as a commit, so a fail-over cannot take back what it shows.
    fn commit(&self, step: FenceMove, batch: Arc<Batch>) -> Answer<(Commit, Heads), Failed>;
    /// Returns how many commits and reads of the fence should be in flight together. They may arrive in any order.
    fn window(&self) -> usize {
        1
    }
    /// Raises a fence by one within the slack of a commit that is under way, without waiting for that
    /// commit. Returns false if the fence has not moved. Only a shared store needs this.
    fn beat(&self, _: FenceMove) -> Answer<bool> {
        Box::pin(std::future::ready(Ok(false)))
    }
    /// Reads a fence row, which shows whether the states in memory are still current.
    fn fence(&self, node: NodeId) -> Answer<Fence>;
    /// Returns the highest clock of the nodes that were revoked while they ran this kind, and have not
    /// returned. A node's clock is at least the time of its start. Only a shared store needs this.
    fn last_lost_host(&self, _: Arc<str>) -> Answer<Option<IdClock>> {
        Box::pin(std::future::ready(Ok(None)))
    }
    /// Returns one result for each read.
    fn read(&self, reads: Vec<Read>) -> Answer<Vec<Result<Found, StoreError>>>;
    /// Returns one page for each lane. Unlike other reads, this and `scan` also see the commits of
    /// other nodes that were answered before, because no later read would look for their tells.
    fn lanes(&self, read: LaneRead) -> Answer<Vec<LanePage>>;
    fn scan(&self, scan: Scan) -> Answer<ScanPage>;
    /// Counts the tells that wait for one actor.
    fn backlog(&self, to: Address) -> Answer<u64>;
    /// Counts the waiting work. An actor with `crowded` tells or more is listed.
    fn survey(&self, now: WallTime, crowded: u64) -> Answer<Survey>;
    /// Returns keys that have a state, in the order of their bytes.
    fn keys(&self, kind: Arc<str>, after: Option<Arc<str>>, limit: usize) -> Answer<Vec<Arc<str>>>;
    /// Returns dead letters in the order of their IDs.
    fn dead_letters(&self, from: MessageId, limit: usize) -> Answer<Vec<Dead>>;
    /// Creates a user's table, or adds what `difference::plan` finds missing. Deletes the marks of a view if
    /// it creates its table or adds a column. A store with one process then carries the marks over to
    /// the fence `node`, which a shared store does with each claim. Returns the columns that seem renamed.
    fn prepare_table(&self, table: Arc<Table>, node: NodeId) -> Answer<Vec<Rename>>;
    /// Finds out whether a table's `bigint` key was widened. The table may be missing.
    fn key_column(&self, table: String) -> Answer<KeyColumn>;
    /// Returns rows of a user's table from one moment, which has all commits that any node has had answered.
    fn select(&self, selection: Selection) -> Answer<Vec<Cells>>;
    /// Returns the shards whose marks are filled, and have their present epochs and this view's signature.
    fn filled_shards(&self, view: Arc<Table>) -> Answer<Shards>;
    fn stamps(&self, view: Arc<Table>) -> Answer<Vec<Stamp>>;
    fn backup(&self, path: PathBuf) -> Answer<()>;
    fn close(&self) -> Answer<()>;
    /// Names the file or the server, without a password.
    fn name(&self) -> String;

    fn diagnosis(&self) -> Option<&dyn Diagnosis> {
        None
    }

    fn intake(&self) -> Option<&dyn IntakeTable> {
        None
    }

    /// Returns the most [`bytes`](Batch::bytes) of one transaction.
    fn max_transaction(&self) -> usize {
        1 << 30
    }

    /// Returns the longest sleep until a timer is due. The wall clock may jump meanwhile.
    fn longest_sleep(&self) -> Duration {
        Duration::from_secs(1)
    }
}

/// The result of joining.
#[derive(Clone, Debug)]
pub(crate) struct Session {
    /// The fence row, whose commit number begins at 0.
    pub(crate) node: NodeId,
    /// The lowest bits of its IDs, which no other live node has.
    pub(crate) slot: u16,
    /// Higher than the clock of each earlier node: see `engine/ids.rs`.
    pub(crate) clock: IdClock,
    /// Tells this database from all others.
    pub(crate) store_id: String,
    /// True if the store has one process, and the one before has ended without closing it.
    pub(crate) follows_crash: bool,
}

/// The move of a fence by one commit.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FenceMove {
    pub(crate) node: NodeId,
    pub(crate) from: CommitNumber,
    /// Heartbeats may have raised the fence by up to so much above `from`.
    pub(crate) slack: i64,
    pub(crate) to: CommitNumber,
    /// Stored in the fence row, for the node that takes over.
    pub(crate) clock: IdClock,
    /// True if earlier commits are in flight, so that the fence may not have reached `from` yet. The answer
    /// `Fenced` then says only that this attempt was not applied.
    pub(crate) follows: bool,
}

impl FenceMove {
    /// Returns true if the commit may pass this fence.
    pub(crate) fn begins_at(self, fence: Fence) -> bool {
        !fence.is_revoked && (self.from..=self.from.raised_by(self.slack)).contains(&fence.number)
    }
}

/// A revoked row keeps its number. A row that is missing reads as revoked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Fence {
    pub(crate) number: CommitNumber,
    pub(crate) is_revoked: bool,
}

impl Fence {
    pub(crate) const MISSING: Fence = Fence {
        number: CommitNumber::MISSING,
        is_revoked: true,
    };
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Commit {
    Applied,
    /// Nothing was applied, because this is the fence.
    Fenced(Fence),
}

/// A new tell that is the first of its lane behind the ID `after`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Head {
    pub(crate) id: MessageId,
    /// A dead letter that was retried may wait at or before this ID, where the commit has not looked.
    pub(crate) after: MessageId,
}

impl Head {
    /// Returns the head of a lane that was searched from its start.
    pub(crate) fn of_whole_lane(id: MessageId) -> Head {
        let after = MessageId::MIN;
        Head { id, after }
    }
}

/// In the order of the batch's [`first_tells`](Batch::first_tells). A database may leave any out.
pub(crate) type Heads = Vec<Head>;

#[derive(Clone, Debug)]
pub(crate) enum Failed {
    /// This attempt was not applied, and no batch would be now. The disk is full, for example.
    Unavailable(StoreError),
    /// This attempt was not applied because of one of its rows.
    Refused(StoreError),
    /// This attempt was not applied, because it needed too much time or memory. A smaller one may pass.
    Exhausted(StoreError),
    /// This attempt was not applied, because the user's table with this name is locked, missing or changed.
    Table(String, StoreError),
    /// This attempt was not applied, because other sessions have locked these rows. Each has the error for its writers.
    Locked(BTreeMap<RowId, StoreError>, StoreError),
    /// This attempt may have been applied, or may still be.
    Unknown(StoreError),
}

impl Failed {
    pub(crate) fn into_error(self) -> StoreError {
        let (Failed::Unavailable(error)
        | Failed::Refused(error)
        | Failed::Exhausted(error)
        | Failed::Table(_, error)
        | Failed::Locked(_, error)
        | Failed::Unknown(error)) = self;
        error
    }
}

#[derive(Clone, Debug)]
pub(crate) enum Read {
    Actor(Address),
    Receipt(Address, Arc<str>),
    /// The IDs of an actor's receipts in the order of their bytes, including those that have expired.
    ReceiptIds {
        of: Address,
        from: Arc<str>,
        limit: usize,
    },
}

#[derive(Debug)]
pub(crate) enum Found {
    /// The state, and the name and ID of each timer.
    Actor(Option<StateRow>, Vec<(Arc<str>, MessageId)>),
    /// The actor's row has a version or a text that no commit writes.
    Unreadable(String),
    Receipt(Option<Receipt>),
    ReceiptIds(Vec<Arc<str>>),
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Survey {
    /// Each kind that has a state or a message.
    pub(crate) kinds: Vec<KindSurvey>,
    /// The actors with many tells, in order, and their numbers.
    pub(crate) crowded: Vec<(Address, u64)>,
    /// By the kinds of their receivers.
    pub(crate) dead_letters: BTreeMap<Arc<str>, u64>,
    /// The last time at which a node has found commits missing, until someone acknowledges that.
    pub(crate) loss: Option<WallTime>,
    /// The size of the write-ahead log, if the database has one that can grow.
    pub(crate) log_bytes: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct KindSurvey {
    pub(crate) kind: Arc<str>,
    pub(crate) tells: u64,
    pub(crate) late_timers: u64,
    /// The lowest ID of a waiting tell, and its last error, unless its next attempt has long begun.
    pub(crate) oldest: Option<MessageId>,
    pub(crate) oldest_error: Option<Arc<str>>,
}

/// Returns the clock of a node that joins. It is at least the present time in microseconds since
/// 2000, so that IDs are not used again after an older backup was restored.
pub(crate) fn first_clock(highest: IdClock, now: WallTime) -> IdClock {
    highest.next().max(IdClock::at(now))
}
