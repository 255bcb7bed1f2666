//! [`Transaction`]: the writes of one message, and what follows when they are stored.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::{AcqRel, Acquire};
use std::sync::{Arc, OnceLock};

use zctor::extend::guard::catch;

use super::tenure::Term;
use crate::backend::jobs::change::{Action, Verdict};
use crate::backend::records::Write;
use crate::backend::roster::Change;
use crate::backend::row_id::RowId;
use crate::base::error::StoreError;

/// The reason why a transaction is not known to be stored.
#[derive(Clone, Debug)]
pub(crate) enum Lost {
    /// It is not stored, and never will be.
    Aborted(StoreError),
    /// Like `Aborted`, but the database would refuse its rows again.
    Refused(StoreError),
    Unknown(StoreError),
}

impl From<Lost> for StoreError {
    fn from(lost: Lost) -> StoreError {
        let (Lost::Aborted(error) | Lost::Refused(error) | Lost::Unknown(error)) = lost;
        error
    }
}

/// The transactions of one state in memory. Each builds on those before it, so they stand or fall
/// together: after one has failed, all later ones fail, and the actor loads its state again.
#[derive(Default)]
pub(crate) struct Chain {
    /// The term in which the state was loaded. No transaction is stored in a later one.
    term: Option<Arc<Term>>,
    begun: AtomicU64,
    settled: AtomicU64,
    /// The error of the first transaction that has failed.
    broken_by: OnceLock<StoreError>,
}

impl Chain {
    pub(crate) fn of(term: &Arc<Term>) -> Arc<Chain> {
        Arc::new(Chain {
            term: Some(Arc::clone(term)),
            ..Chain::default()
        })
    }

    /// Returns true if a transaction has no outcome yet.
    pub(crate) fn has_open(&self) -> bool {
        self.settled() < self.begun()
    }

    /// Returns the number of its transactions, which is the number of the next one.
    pub(crate) fn begun(&self) -> u64 {
        self.begun.load(Acquire)
    }

    /// Returns the number of the first transaction without an outcome.
    pub(crate) fn settled(&self) -> u64 {
        self.settled.load(Acquire)
    }

    pub(crate) fn is_broken(&self) -> bool {
        self.broken_by.get().is_some()
    }
}

type Then = Box<dyn FnOnce(Result<(), Lost>) + Send>;

pub(crate) struct Transaction {
    pub(crate) writes: Vec<Write>,
    /// True if its outcome tells a caller something about a state. Then this process must still own
    /// the store, even if nothing is written.
    pub(crate) needs_fence: bool,
    chain: Option<Arc<Chain>>,
    /// True if it is doomed by one of its own writes.
    is_blocked: bool,
    /// Its chain was broken when its batch was gathered. If the chain breaks later, the batch may still land.
    is_doomed: bool,
    then: Option<Then>,
}

impl Transaction {
    /// `then` runs in the writer's task, in the order in which transactions were queued.
    pub(crate) fn new(
        chain: Option<&Arc<Chain>>,
        writes: Vec<Write>,
        then: impl FnOnce(Result<(), Lost>) + Send + 'static,
    ) -> Transaction {
        if let Some(chain) = chain {
            chain.begun.fetch_add(1, AcqRel);
        }
        Transaction {
            needs_fence: chain.is_some() || !writes.is_empty(),
            writes,
            chain: chain.cloned(),
            is_blocked: false,
            is_doomed: false,
            then: Some(Box::new(then)),
        }
    }

    pub(crate) fn bytes(&self) -> usize {
        256 + self.writes.iter().map(Write::bytes).sum::<usize>()
    }

    /// Returns true if no other batch may be in flight beside its own. The hooks complete a batch by the
    /// shards, marks and states that are stored.
    pub(crate) fn must_be_alone(&self) -> bool {
        self.writes.iter().any(|write| match write {
            Write::Change(change) => *change != Change::Beat,
            write => matches!(write, Write::Fill(..) | Write::Marks(..)),
        })
    }

    /// Dooms it if its term has ended, or an earlier transaction of its state has failed.
    pub(crate) fn check_chain(&mut self) {
        if let Some(chain) = &self.chain
            && let Some(error) = chain.term.as_ref().and_then(|term| term.end.get())
        {
            chain.broken_by.get_or_init(|| error.clone());
        }
        self.is_doomed = self.chain.as_ref().is_some_and(|chain| chain.is_broken());
    }

    /// Dooms it, with the rest of its chain, if it writes this table.
    pub(crate) fn block(&mut self, name: &str, error: &StoreError) {
        let writes_it = |write: &Write| matches!(write, Write::Table(table, _) | Write::Fill(_, table, _) if table.name == name);
        if self.writes.iter().any(writes_it) {
            self.break_chain(error);
        }
    }

    /// Dooms it, with the rest of its chain, if it changes one of these rows. Returns true if a batch would now
    /// have fewer writes.
    pub(crate) fn block_rows(&mut self, locked: &BTreeMap<RowId, StoreError>) -> bool {
        // One transaction has the claims of many jobs, which must not all fail for one locked row. So a change that
        // may be skipped is removed, with the verdict `Locked`.
        let count = self.writes.len();
        self.writes.retain(|write| match write {
            Write::Job(change)
                if !change.is_required()
                    && !matches!(change.action, Action::Withdraw { .. })
                    && RowId::of_write(write)
                        .iter()
                        .any(|row| locked.contains_key(row)) =>
            {
                change.verdict.get_or_init(|| Verdict::Locked);
                false
            }
            _ => true,
        });
        let error = self
            .writes
            .iter()
            .flat_map(RowId::of_write)
            .find_map(|row| locked.get(&row));
        if let Some(error) = error {
            self.break_chain(error);
        }
        error.is_some() || self.writes.len() < count
    }

    fn break_chain(&mut self, error: &StoreError) {
        self.is_blocked = true;
        let chain = self.chain.get_or_insert_default();
        chain.broken_by.get_or_init(|| error.clone());
    }

    pub(crate) fn is_doomed(&self) -> bool {
        self.is_doomed
    }

    /// Returns its outcome if it is doomed.
    pub(crate) fn doom(&self) -> Option<Lost> {
        let cause = self
            .chain
            .as_ref()
            .filter(|_| self.is_doomed)?
            .broken_by
            .get()?
            .clone();
        let earlier = "an earlier change of the same key was not stored";
        Some(Lost::Aborted(if self.is_blocked {
            cause
        } else {
            StoreError::unavailable(earlier).caused_by(cause)
        }))
    }

    pub(crate) fn settle(&mut self, outcome: Result<(), Lost>) {
        let Some(then) = self.then.take() else {
            return;
        };
        if let (Some(chain), Err(lost)) = (&self.chain, &outcome) {
            chain.broken_by.get_or_init(|| lost.clone().into());
        }
        // `then` drops the user's values, and a panic in their `Drop` must not end the writer's task.
        let _ = catch(|| then(outcome));
        // Last, so that an actor without open transactions has seen all of their consequences.
        if let Some(chain) = &self.chain {
            chain.settled.fetch_add(1, AcqRel);
        }
    }
}

impl Drop for Transaction {
    fn drop(&mut self) {
        if self.then.is_some() {
            let error =
                StoreError::unavailable("the system has shut down before the store answered");
            self.settle(Err(Lost::Unknown(error)));
        }
    }
}
