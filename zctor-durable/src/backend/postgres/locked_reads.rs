//! Repeats the read of a user's table that is locked, as when a starting node adds a column.
//!
//! Each attempt waits only briefly and then frees its connection, because the reads of all tables share two.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{Instant, sleep};
use zctor::extend::guard::lock;

use super::Postgres;
use super::calls::{Via, erase};
use super::errors::Fault;
use super::tables::statements;
use crate::backend::Answer;
use crate::backend::erased::Erased;
use crate::backend::table::layout::Cells;
use crate::backend::table::selection::Selection;
use crate::base::error::ErrorKind;

const PAUSES_MS: [u64; 3] = [250, 250, 500];

/// An older read is not repeated. This includes its wait for a connection, so repeats cannot feed a long queue.
const PATIENCE: Duration = Duration::from_secs(1);

/// The tables whose last read has given up. Their reads are not repeated, so that a long lock does not keep
/// the connections from other tables.
#[derive(Default)]
pub(super) struct LongLocks(Mutex<BTreeSet<String>>);

impl LongLocks {
    fn has(&self, table: &str) -> bool {
        lock(&self.0).contains(table)
    }

    fn note(&self, table: &str, is_locked: bool) {
        if is_locked {
            lock(&self.0).insert(table.to_owned());
        } else {
            lock(&self.0).remove(table);
        }
    }
}

fn is_locked(result: &Result<Erased, Fault>) -> bool {
    matches!(result, Err(Fault::Table(.., ErrorKind::Unavailable)))
}

impl Postgres {
    pub(super) fn select_patiently(&self, selection: Selection) -> Answer<Vec<Cells>> {
        let (postgres, selection, begun) = (self.clone(), Arc::new(selection), Instant::now());
        let first = self.select_once(Arc::clone(&selection));
        let attempts = async move {
            let (long_locks, table) = (&postgres.shared.long_locks, &selection.table.name);
            let mut result = first.await?;
            for pause in PAUSES_MS.map(Duration::from_millis) {
                if !is_locked(&result) || long_locks.has(table) || begun.elapsed() >= PATIENCE {
                    break;
                }
                // The caller may have no runtime of tokio.
                postgres
                    .thread
                    .run(async move { sleep(pause).await })
                    .await?;
                result = postgres.select_once(Arc::clone(&selection)).await?;
            }
            long_locks.note(table, is_locked(&result));
            Ok(result)
        };
        let done = self.explained("read", Box::pin(attempts));
        Box::pin(async { done.await.map(Erased::restore) })
    }

    fn select_once(&self, selection: Arc<Selection>) -> Answer<Result<Erased, Fault>> {
        let work = erase::<Vec<Cells>>(move |connection, shared| {
            Box::pin(
                async move { statements::select(connection, shared.scope(), &selection).await },
            )
        });
        self.run(Via::Tables, true, work)
    }
}
