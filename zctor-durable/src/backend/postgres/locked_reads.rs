//! Repeats the read of a user's table that is locked, as when a starting node adds a column.
//!
//! Each attempt waits only briefly and then frees its connection, because the reads of all tables share two.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::errors::Fault;
use super::tables::statements;
use super::{Postgres, Via, erase};
use crate::backend::Answer;
use crate::backend::erased::Erased;
use crate::backend::table::layout::Cells;
use crate::backend::table::selection::Selection;
use crate::error::ErrorKind;

const PAUSES_MS: [u64; 3] = [250, 250, 500];

/// An older read is not repeated. This includes its wait for a connection, so repeats cannot feed a long queue.
const PATIENCE: Duration = Duration::from_secs(1);

impl Postgres {
    pub(super) fn select_patiently(&self, selection: Selection) -> Answer<Vec<Cells>> {
        let (postgres, selection, begun) = (self.clone(), Arc::new(selection), Instant::now());
        let first = self.select_once(Arc::clone(&selection));
        let attempts = async move {
            let mut result = first.await?;
            for pause in PAUSES_MS.map(Duration::from_millis) {
                let is_locked = matches!(result, Err(Fault::Table(.., ErrorKind::Unavailable)));
                if !is_locked || begun.elapsed() >= PATIENCE {
                    break;
                }
                // The caller may have no runtime of tokio.
                postgres
                    .thread
                    .run(async move { sleep(pause).await })
                    .await?;
                result = postgres.select_once(Arc::clone(&selection)).await?;
            }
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
