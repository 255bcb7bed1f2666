//! [`Gate`]: keeps typed reads from a view with a gap, whose pages would look whole.

use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};

use zctor::extend::guard::lock;

use super::progress::{Gaps, Progress};
use crate::backend::Backend;
use crate::backend::roster::Shards;
use crate::backend::table::layout::{KeyColumn, Table};
use crate::backend::table::selection::{Segment, Selection};
use crate::base::error::StoreError;
use crate::engine::shared::Engine;

/// How long a read waits for a filling.
const PATIENCE: Duration = Duration::from_secs(10);
const INTERVAL: Duration = Duration::from_millis(50);

#[derive(Default)]
pub(super) struct Gate {
    /// Set when a read has found no gap. True if the key's column is too narrow, so that a gap can still open.
    may_close: OnceLock<bool>,
    /// Set while reads wait. They take turns at the database, because the filling needs the same connections.
    next_look: Mutex<Option<Instant>>,
}

impl Gate {
    /// Waits until the view has no gap.
    pub(super) async fn pass(&self, engine: &Engine, view: &Arc<Table>) -> Result<(), StoreError> {
        let system = &engine.system;
        let begun = system.now();
        while self.may_close.get() != Some(&false) {
            if self.takes_turn(system.now()) {
                let is_open = self.look(&*engine.backend, view).await;
                *lock(&self.next_look) =
                    matches!(is_open, Ok(false)).then(|| system.now() + INTERVAL);
                if is_open? {
                    break;
                }
            }
            if engine.since(begun) >= PATIENCE || engine.is_stopping() {
                let Table { name, kind, .. } = &**view;
                return Err(StoreError::unavailable(format_args!(
                    "the view `{name}` is still being filled, so a page would lack rows; try again later. The \
                     filling ends only when each node of `{kind}` has this view, and has started since any \
                     widening of its key"
                )));
            }
            system.sleep(INTERVAL).await;
        }
        Ok(())
    }

    fn takes_turn(&self, now: Instant) -> bool {
        match &mut *lock(&self.next_look) {
            Some(next) if now < *next => return false,
            Some(next) => *next = now + INTERVAL,
            None => {}
        }
        true
    }

    /// Returns false if a filling has yet to close a gap, and fails if none can.
    async fn look(&self, backend: &dyn Backend, view: &Arc<Table>) -> Result<bool, StoreError> {
        let key_column = || backend.key_column(view.name.clone());
        let may_close = match self.may_close.get() {
            Some(known) => *known,
            None => match key_column().await? {
                KeyColumn::Narrow(_) => view.has_u64_key,
                KeyColumn::Wide => false,
                // The gaps are created with the table. Until then, a read has the error that names the remedy.
                KeyColumn::Missing => {
                    let any = Selection::new(Arc::clone(view), None, Segment::default(), false, 1);
                    return backend.select(any).await.map(|_| false);
                }
            },
        };
        let gaps = Gaps::read(backend, view).await?;
        if !gaps.all.is_empty() {
            let filled = Progress::read(backend, view).await?.filled;
            let has_unfilled = |shards: Shards| shards.iter().any(|shard| !filled.contains(shard));
            if has_unfilled(gaps.large_keys)
                && let KeyColumn::Narrow(widening) = key_column().await?
            {
                let Table { name, kind, .. } = &**view;
                return Err(StoreError::configuration(format_args!(
                    "the view `{name}` of `{kind}` lacks the keys above `i64::MAX`, because its column `key` is \
                     `bigint`; {widening}. If these keys are mistakes, purge them and restart instead"
                )));
            } else if has_unfilled(gaps.all) {
                return Ok(false);
            }
        }
        self.may_close.get_or_init(|| may_close);
        Ok(true)
    }
}
