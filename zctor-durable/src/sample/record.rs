//! [`Checker`]: decides whether the stored data of one key fits this program. It only reads the database.

use std::sync::Arc;

use zctor::extend::guard::catch;

use super::digest;
use crate::backend::records::{Address, StateRow};
use crate::backend::table::layout::Table;
use crate::backend::table::selection::{Segment, Selection};
use crate::backend::{Backend, Found, Read};
use crate::engine::queue::yield_now;
use crate::error::StoreError;
use crate::format::json::shard_of;
use crate::rows::fill::Compute;

/// How often a view must return the same rows before the stored rows are considered stale. A view that
/// depends on the order of a `HashMap` can repeat its rows by chance.
const REPEATS: usize = 12;

pub(crate) type CheckKey = fn(&str) -> Result<(), String>;
pub(crate) type CheckState = Box<dyn Fn(&StateRow) -> Result<(), String> + Send>;

/// A view is given as the name of its table.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cause {
    Key,
    State,
    FailingView(String),
    StaleView(String),
}

pub(crate) struct Mismatch {
    pub(crate) cause: Cause,
    pub(crate) error: String,
    /// For a stale view, the hash of the state and of both sets of rows. They are read at different moments,
    /// so the caller must check again later, and rule out a write in between.
    pub(crate) evidence: u64,
}

impl Mismatch {
    fn new(cause: Cause, error: String) -> Mismatch {
        Mismatch {
            cause,
            error,
            evidence: 0,
        }
    }
}

pub(crate) struct Checker {
    key: CheckKey,
    state: CheckState,
    views: Vec<(Arc<Table>, Compute)>,
    /// The size of all states that it has decoded, each as often as it was decoded.
    pub(super) bytes: usize,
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
            views,
            bytes: 0,
        }
    }

    /// Runs the user's decoders, upgrade and views. A key without a state has no mismatch.
    pub(crate) async fn check(
        &mut self,
        backend: &dyn Backend,
        of: &Address,
    ) -> Result<Vec<Mismatch>, StoreError> {
        let mut found = backend.read(vec![Read::Actor(of.clone())]).await?;
        let state = match found.pop().transpose()? {
            Some(Found::Actor(Some(state), _)) => state,
            Some(Found::Unreadable(error)) => return Ok(vec![Mismatch::new(Cause::State, error)]),
            _ => return Ok(Vec::new()),
        };
        self.bytes += state.json.len();
        if let Err(error) = catch(|| (self.key)(&of.key)).flatten() {
            return Ok(vec![Mismatch::new(Cause::Key, error)]);
        }
        if let Err(error) = (self.state)(&state) {
            return Ok(vec![Mismatch::new(Cause::State, error)]);
        }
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
        let (table, compute) = &mut self.views[at];
        let Ok(value) = table.key_value(key) else {
            return Ok(None);
        };
        // The shard is still filling, or has the rows of another version of the view.
        let filled = backend.filled_shards(Arc::clone(table)).await?;
        if !filled.contains(shard_of(key)) {
            return Ok(None);
        }
        let segment = Segment {
            equal: vec![value.clone()],
            range: None,
        };
        let value = Ok(value);
        let mut summarize = || {
            self.bytes += state.json.len();
            compute(state, &value).map(|rows| (digest::of_rows(table, &rows), rows.len()))
        };
        let (computed, count) = match summarize() {
            Ok(summary) => summary,
            Err(error) => {
                return Ok(Some(Mismatch::new(
                    Cause::FailingView(table.name.clone()),
                    error,
                )));
            }
        };
        let selection = Selection::new(Arc::clone(table), None, segment, false, count + 1);
        let stored = digest::of_rows(table, &backend.select(selection).await?);
        if stored == computed {
            return Ok(None);
        }
        for _ in 0..REPEATS {
            yield_now().await;
            if summarize() != Ok((computed, count)) {
                return Ok(None);
            }
        }
        Ok(Some(Mismatch {
            cause: Cause::StaleView(table.name.clone()),
            error: "the view now returns other rows for the stored state".to_owned(),
            evidence: digest::hash((&state.json, computed, stored)),
        }))
    }
}
