//! The right of this process to handle the messages of a shard.
//!
//! A state in memory, a stored message that was read, and a forwarded call each belong to one
//! [`Tenure`]. If a shard leaves and comes back, it has a new tenure, so nothing from before is used.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering::{AcqRel, Acquire, Relaxed};
use std::sync::atomic::{AtomicI64, AtomicUsize};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Instant;

use zctor::extend::guard::lock;

use crate::backend::roster::Shards;
use crate::base::error::StoreError;
use crate::base::ids::{Claim, CommitNumber, Epoch, MessageId, NodeId};
use crate::base::time::{Uptime, WallTime};

/// The reason why a call waits while its shard changes hands.
pub(crate) const MOVING: &str = "its key is moving to another node";

/// The life of one fence row of this process.
pub(crate) struct Term {
    pub(crate) node: NodeId,
    /// The number in the row. Only the committer changes it.
    number: AtomicI64,
    /// The last heartbeat that was sent beside a long commit.
    pub(crate) beaten_at: Mutex<Option<Instant>>,
    /// Set when the fence is found revoked, or gone back.
    pub(crate) end: OnceLock<StoreError>,
}

impl Term {
    pub(crate) fn new(node: NodeId) -> Arc<Term> {
        Arc::new(Term {
            node,
            number: AtomicI64::new(0),
            beaten_at: Mutex::default(),
            end: OnceLock::new(),
        })
    }

    pub(crate) fn has_ended(&self) -> bool {
        self.end.get().is_some()
    }

    pub(crate) fn number(&self) -> CommitNumber {
        CommitNumber(self.number.load(Relaxed))
    }

    pub(super) fn set_number(&self, number: CommitNumber) {
        self.number.store(number.0, Relaxed);
    }
}

/// The bit of a tenure that admits no more handlers.
const CLOSED: usize = 1 << (usize::BITS - 1);

/// The messages that a node may have been handling at its unclean exit.
#[derive(Clone, Copy)]
pub(crate) struct Inheritance {
    /// No message with a higher ID was stored by then.
    pub(crate) last_id: MessageId,
    /// The time at which its shard was taken over.
    pub(crate) at: WallTime,
}

/// The ownership of one shard, from its claim until its release or the end of the term.
pub(crate) struct Tenure {
    pub(crate) term: Arc<Term>,
    pub(crate) epoch: Epoch,
    pub(crate) since: Uptime,
    /// None if the owner before has released the shard.
    pub(crate) inheritance: Option<Inheritance>,
    /// The highest ID of a message that may have had an attempt of which nothing is stored.
    last_doubtful: AtomicI64,
    /// The number of handlers that are running, and `CLOSED`.
    handlers: AtomicUsize,
}

impl Tenure {
    pub(crate) fn new(
        term: &Arc<Term>,
        epoch: Epoch,
        since: Uptime,
        inheritance: Option<Inheritance>,
    ) -> Arc<Tenure> {
        Arc::new(Tenure {
            term: Arc::clone(term),
            epoch,
            since,
            inheritance,
            last_doubtful: AtomicI64::new(MessageId::MIN.0),
            handlers: AtomicUsize::new(0),
        })
    }

    /// Notes that an attempt of any message up to this ID may have left no record. Even an orderly shutdown
    /// cancels slow handlers, so that holds for all messages that an earlier owner has had.
    pub(crate) fn doubt_up_to(&self, id: MessageId) {
        self.last_doubtful.fetch_max(id.0, AcqRel);
    }

    pub(crate) fn is_doubtful(&self, id: MessageId) -> bool {
        id.0 <= self.last_doubtful.load(Acquire)
    }

    pub(crate) fn claim(&self) -> Claim {
        (self.term.node, self.epoch)
    }

    /// Admits one handler. Keep the result until the handler's transaction is queued, so that the
    /// release of the shard is committed after it.
    ///
    /// # Errors
    /// The reason why this process may not handle the message.
    pub(crate) fn enter(&self) -> Result<Permit<'_>, String> {
        if let Some(error) = self.term.end.get() {
            return Err(error.to_string());
        }
        let admit = |handlers| (handlers & CLOSED == 0).then_some(handlers + 1);
        match self.handlers.try_update(AcqRel, Acquire, admit) {
            Ok(_) => Ok(Permit(self)),
            Err(_) => Err(MOVING.to_owned()),
        }
    }

    /// Like [`enter`](Tenure::enter), but it also admits to a closed shard that others still keep.
    pub(crate) fn pin(self: &Arc<Self>) -> Option<Pin> {
        let admit = |handlers| (handlers != CLOSED).then_some(handlers + 1);
        self.handlers.try_update(AcqRel, Acquire, admit).ok()?;
        Some(Pin(Arc::clone(self)))
    }

    pub(crate) fn close(&self) {
        self.handlers.fetch_or(CLOSED, AcqRel);
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.handlers.load(Acquire) & CLOSED != 0
    }

    /// Returns true if the shard is being handed over, or was lost with the term.
    pub(crate) fn is_over(&self) -> bool {
        self.is_closed() || self.term.has_ended()
    }

    pub(crate) fn is_busy(&self) -> bool {
        self.handlers.load(Acquire) & !CLOSED != 0
    }
}

/// A handler that is running under a tenure.
pub(crate) struct Permit<'a>(&'a Tenure);

impl Drop for Permit<'_> {
    fn drop(&mut self) {
        self.0.handlers.fetch_sub(1, AcqRel);
    }
}

/// Keeps a shard from being released.
pub(crate) struct Pin(Arc<Tenure>);

impl Drop for Pin {
    fn drop(&mut self) {
        drop(Permit(&self.0));
    }
}

pub(crate) type TenureByShard = BTreeMap<u8, Arc<Tenure>>;

/// The shards of one kind that this process has.
#[derive(Clone)]
pub(crate) enum KindShards {
    /// The one process of a store has all shards, for as long as its term lasts.
    All(Arc<Tenure>),
    Some(Arc<TenureByShard>),
}

impl KindShards {
    pub(crate) fn tenure(&self, shard: u8) -> Option<&Arc<Tenure>> {
        match self {
            KindShards::All(tenure) => Some(tenure),
            KindShards::Some(tenures) => tenures.get(&shard),
        }
    }

    pub(crate) fn any_open(&self) -> Option<&Arc<Tenure>> {
        match self {
            KindShards::All(tenure) => Some(tenure).filter(|it| !it.is_over()),
            KindShards::Some(tenures) => tenures.values().find(|it| !it.is_over()),
        }
    }

    /// Leaves out the shards that are about to be released.
    pub(crate) fn usable_shards(&self) -> Shards {
        let is_usable = |shard: &u8| {
            self.tenure(*shard)
                .is_some_and(|it| !it.is_closed() || it.is_busy())
        };
        (0..=u8::MAX).filter(is_usable).collect()
    }

    pub(crate) fn shards(&self) -> Shards {
        match self {
            KindShards::All(_) => Shards::ALL,
            KindShards::Some(tenures) => tenures.keys().copied().collect(),
        }
    }
}

/// The shards of all kinds that this process has.
#[derive(Default)]
pub(crate) struct OwnedShards {
    /// Set if the store has one process.
    pub(crate) sole: Option<Arc<Tenure>>,
    kinds: Mutex<BTreeMap<Arc<str>, Arc<TenureByShard>>>,
}

impl OwnedShards {
    pub(crate) fn all(tenure: &Arc<Tenure>) -> OwnedShards {
        OwnedShards {
            sole: Some(Arc::clone(tenure)),
            ..OwnedShards::default()
        }
    }

    pub(crate) fn of(&self, kind: &str) -> KindShards {
        match &self.sole {
            Some(tenure) => KindShards::All(Arc::clone(tenure)),
            None => KindShards::Some(lock(&self.kinds).get(kind).cloned().unwrap_or_default()),
        }
    }

    pub(crate) fn set(&self, kind: &Arc<str>, tenures: TenureByShard) {
        lock(&self.kinds).insert(Arc::clone(kind), Arc::new(tenures));
    }
}
