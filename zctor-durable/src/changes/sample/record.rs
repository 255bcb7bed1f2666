//! [`Checker`]: decides whether the stored data of one key fits this program. It only reads the database.

use std::sync::Arc;
use std::time::Duration;

use zctor::extend::guard::catch;

use super::digest;
use crate::backend::records::{Address, StateRow};
use crate::backend::roster::Shards;
use crate::backend::table::layout::{Cells, Table};
use crate::backend::table::selection::{Segment, Selection};
use crate::backend::table::writes;
use crate::backend::{Backend, Found, Read};
use crate::base::error::StoreError;
use crate::engine::queue::yield_now;
use crate::format::json::{Kept, shard_of};
use crate::rows::fill::Compute;
use crate::rows::progress::Progress;

/// How often a view must return the same rows before the stored rows are considered stale. A view that
/// depends on the order of a `HashMap` can repeat its rows by chance.
const REPEATS: usize = 12;

/// Precedes the second look at a mismatch. A view that reads the clock in seconds has other rows by then.
pub(crate) const PAUSE: Duration = Duration::from_millis(1_500);

/// A sample begins no further key after so many decoded bytes.
pub(super) const MAX_BYTES: u64 = 64 << 20;

pub(crate) type CheckKey = fn(&str) -> Result<(), String>;
/// In the check of a store, it returns the fields that the state would keep.
pub(crate) type CheckState = Box<dyn Fn(&StateRow) -> Result<Option<Kept>, String> + Send>;

/// A view is given as the name of its table.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cause {
    Key,
    State,
    FailingView(String),
    /// The view's column `key` cannot hold the key.
    NarrowView(String),
    StaleView(String),
}

pub(crate) struct Mismatch {
    pub(crate) cause: Cause,
    pub(crate) error: String,
    /// For a stale view, the hash of the state and of both sets of rows. They are read at different moments,
    /// so the caller must check again later, and rule out a write in between.
    evidence: u64,
}

impl Mismatch {
    fn new(cause: Cause, error: String) -> Mismatch {
        Mismatch {
            cause,
            error,
            evidence: 0,
        }
    }

    pub(super) fn is_same(&self, other: &Mismatch) -> bool {
        self.cause == other.cause && self.evidence == other.evidence
    }
}

/// A summary of the rows that a view has returned for one state.
#[derive(Clone, Copy)]
pub(crate) struct Computed {
    digest: u64,
    pub(crate) count: usize,
    pub(crate) bytes: usize,
}

impl Computed {
    pub(crate) fn compare(
        self,
        table: &Table,
        state: &StateRow,
        stored: &[Cells],
    ) -> Option<Mismatch> {
        let stored = digest::of_rows(table, stored);
        (stored != self.digest).then(|| Mismatch {
            cause: Cause::StaleView(table.name.clone()),
            error: "the view now returns other rows for the stored state".to_owned(),
            evidence: digest::hash((&state.json, self.digest, stored)),
        })
    }
}

pub(crate) struct Checker {
    key: CheckKey,
    state: CheckState,
    views: Vec<(Arc<Table>, Compute)>,
    /// The filled shards of each view, once they have been read.
    filled: Vec<Option<Shards>>,
    /// False if a filling reports the failures of its view.
    pub(super) runs_unfilled_views: bool,
    /// The size of all states that it has decoded, each as often as it was decoded.
    pub(super) bytes: u64,
}

impl Checker {
    pub(crate) fn new(
        key: CheckKey,
        state: CheckState,
        views: Vec<(Arc<Table>, Compute)>,
    ) -> Checker {
        Checker {
            key,
            state,
            filled: vec![None; views.len()],
            views,
            runs_unfilled_views: false,
            bytes: 0,
        }
    }

    pub(crate) fn check_key(&self, key: &str) -> Result<(), Mismatch> {
        catch(|| (self.key)(key))
            .flatten()
            .map_err(|error| Mismatch::new(Cause::Key, error))
    }

    /// Runs the user's decoders and upgrade. Returns the row and its kept fields, if it fits them.
    pub(crate) fn decode(
        &mut self,
        key: &str,
        state: Result<StateRow, String>,
    ) -> Result<(StateRow, Option<Kept>), Mismatch> {
        let unreadable = |error| Mismatch::new(Cause::State, error);
        let state = state.map_err(unreadable)?;
        self.bytes += state.json.len() as u64;
        self.check_key(key)?;
        let kept = (self.state)(&state).map_err(unreadable)?;
        Ok((state, kept))
    }

    /// Runs the view with the index `at`.
    pub(crate) fn compute(
        &mut self,
        at: usize,
        key: &str,
        state: &StateRow,
    ) -> Result<Computed, Mismatch> {
        let (table, compute) = &mut self.views[at];
        self.bytes += state.json.len() as u64;
        let rows = compute(state, &table.key_value(key));
        let rows = rows.map_err(|error| {
            if table.is_too_narrow_for(key) {
                Mismatch::new(Cause::NarrowView(table.name.clone()), table.too_large())
            } else {
                Mismatch::new(Cause::FailingView(table.name.clone()), error)
            }
        })?;
        Ok(Computed {
            digest: digest::of_rows(table, &rows),
            count: rows.len(),
            bytes: rows.iter().map(writes::bytes).sum(),
        })
    }

    /// Returns true if a view keeps returning the same rows.
    pub(crate) async fn repeats(
        &mut self,
        at: usize,
        key: &str,
        state: &StateRow,
        first: Computed,
    ) -> bool {
        for _ in 0..REPEATS {
            yield_now().await;
            if !self
                .compute(at, key, state)
                .is_ok_and(|again| again.digest == first.digest)
            {
                return false;
            }
        }
        true
    }

    /// Makes the next `check` read again which shards are filled.
    pub(super) fn forget_marks(&mut self) {
        self.filled.fill(None);
    }

    /// Reads one key, and takes all steps for it. A key without a state has no mismatch.
    pub(super) async fn check(
        &mut self,
        backend: &dyn Backend,
        of: &Address,
    ) -> Result<Vec<Mismatch>, StoreError> {
        let mut found = backend.read(vec![Read::Actor(of.clone())]).await?;
        let state = match found.pop().transpose()? {
            Some(Found::Actor(Some(state), _)) => Ok(state),
            Some(Found::Unreadable(error)) => Err(error),
            _ => return Ok(Vec::new()),
        };
        let state = match self.decode(&of.key, state) {
            Ok((state, _)) => state,
            Err(mismatch) => return Ok(vec![mismatch]),
        };
        let mut mismatches = Vec::new();
        for at in 0..self.views.len() {
            mismatches.extend(self.check_view(backend, at, &of.key, &state).await?);
        }
        Ok(mismatches)
    }

    async fn check_view(
        &mut self,
        backend: &dyn Backend,
        at: usize,
        key: &str,
        state: &StateRow,
    ) -> Result<Option<Mismatch>, StoreError> {
        let table = Arc::clone(&self.views[at].0);
        let filled = match self.filled[at] {
            Some(filled) => filled,
            None => Progress::read(backend, &table).await?.filled,
        };
        self.filled[at] = Some(filled);
        // Any other shard is still filling, or has the rows of another version of the view.
        let value = match table.key_value(key) {
            Ok(value) if filled.contains(shard_of(key)) => value,
            _ if self.runs_unfilled_views => return Ok(self.compute(at, key, state).err()),
            _ => return Ok(None),
        };
        let computed = match self.compute(at, key, state) {
            Ok(computed) => computed,
            Err(mismatch) => return Ok(Some(mismatch)),
        };
        let segment = Segment {
            equal: vec![value],
            range: None,
        };
        let selection =
            Selection::new(Arc::clone(&table), None, segment, false, computed.count + 1);
        let stored = backend.select(selection).await?;
        let Some(mismatch) = computed.compare(&table, state, &stored) else {
            return Ok(None);
        };
        Ok(self
            .repeats(at, key, state, computed)
            .await
            .then_some(mismatch))
    }
}
