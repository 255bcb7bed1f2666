//! The changes that an operator makes to one key. They run on the key's owner, under a hold (`engine/holds.rs`).
//!
//! Each can be repeated, so its caller simply tries again after any failure.

mod edit;
pub(super) mod job;
pub(crate) mod order;
mod purge;

use std::sync::Arc;

use self::edit::Edit;
use self::order::{Repair, Repaired};
use super::report::{MessageRole, Purged};
use crate::backend::Answer;
use crate::backend::lookup::Listed;
use crate::backend::records::{Address, Failure, Write};
use crate::base::error::StoreError;
use crate::base::time::WallTime;
use crate::engine::tenure::Tenure;
use crate::ops::parts::Parts;

const DISCARDED: &str = "an operator has discarded it";

/// Makes one attempt of a repair on the owner of its key.
pub(crate) type OnOwner = Arc<dyn Fn(Address, Repair) -> Answer<Repaired> + Send + Sync>;

/// The one process of a store owns all keys.
pub(crate) fn on_this_node(parts: Arc<Parts>, tenure: Arc<Tenure>) -> OnOwner {
    Arc::new(move |key, repair| start(&parts, Arc::clone(&tenure), key, repair))
}

/// Runs a repair in its own task, because a hold must outlast its commit even if the caller goes away.
pub(crate) fn start(
    parts: &Arc<Parts>,
    tenure: Arc<Tenure>,
    key: Address,
    repair: Repair,
) -> Answer<Repaired> {
    let engine = Arc::clone(&parts.engine);
    let parts = Arc::clone(parts);
    engine.detach(async move { run(&parts, &tenure, &key, repair).await })
}

async fn run(
    parts: &Parts,
    tenure: &Tenure,
    key: &Address,
    repair: Repair,
) -> Result<Repaired, StoreError> {
    let engine = &parts.engine;
    tenure.enter().map_err(StoreError::unavailable)?;
    let hold = engine.holds.hold(key, &engine.system).await;
    let mut edit = Edit::begin(parts, tenure, key, hold).await;
    let (Repair::Retry(locator)
    | Repair::Discard(locator)
    | Repair::Withdraw(locator)
    | Repair::Abandon(locator)) = &repair
    else {
        let (mut purged, last_id) = (Purged::default(), engine.ids.next());
        let keeps_state = matches!(repair, Repair::Purge { keeps_state: true });
        let interruption = purge::purge(edit, keeps_state, last_id, &mut purged)
            .await
            .err()
            .map(|error| error.to_string());
        return Ok(Repaired {
            last_id,
            purged,
            interruption,
            ..Repaired::default()
        });
    };
    let found = locator.find(&*engine.backend).await?;
    let Some(row) = found.filter(|row| row.message.lane.to == *key) else {
        return Ok(Repaired::default());
    };
    // A worker also claims the tells from a time when its enum had keys.
    let is_job = MessageRole::of(&row.message) == MessageRole::Job || row.claim().is_some();
    if is_job {
        return job::repair(edit, &row, &repair).await;
    }
    match repair {
        Repair::Retry(_) => edit.writes.extend(due_now(&row, engine.now())),
        Repair::Discard(_) => {
            edit.give_up(&row, DISCARDED).await?;
            edit.remove(&row);
        }
        Repair::Withdraw(_) | Repair::Abandon(_) | Repair::Purge { .. } => edit.remove(&row),
    }
    edit.commit().await?;
    edit.wake(&row.message);
    Ok(Repaired {
        is_done: true,
        ..Repaired::default()
    })
}

fn due_now(row: &Listed, now: WallTime) -> Vec<Write> {
    let mut message = row.message.clone();
    let due = message.due.min(now);
    message.due = due;
    let failure = row.failure.clone().map(|old| Failure { due, ..old });
    let mut writes = vec![
        Write::Message(message.message_key(), Some(message)),
        Write::Failure(row.message.id, failure),
    ];
    if !row.message.lane.is_timer {
        // If its enum has become a worker, another node may have finished it.
        writes.push(Write::Handled(row.message.message_key()));
    }
    writes
}
