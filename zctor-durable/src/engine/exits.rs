//! Tells a background task whether the user's code may have ended an earlier process.

use std::sync::Arc;

use super::shared::Engine;
use crate::error::StoreError;
use crate::ids::IdClock;
use crate::time::Millis;

/// Exceeds the duration of a sample plus the longest delay of a restart, which is 5 minutes in Kubernetes.
const RECENT: Millis = 30 * 60 * 1_000;

/// On a shared store, a loss is dated by the last clock that the node has stored.
pub(crate) async fn follows_unclean_exit(
    engine: &Engine,
    kind: &Arc<str>,
) -> Result<bool, StoreError> {
    if let Some(tenure) = &engine.owned.sole {
        return Ok(tenure.inheritance.is_some());
    }
    let lost = engine.backend.last_lost_host(Arc::clone(kind)).await?;
    Ok(lost.is_some_and(|clock| clock >= IdClock::at(engine.now() - RECENT)))
}
