//! Takes a repair to the owner of its key.

use std::pin::pin;
use std::sync::Arc;

use futures_util::future::{Either, select};
use zctor::extend::guard::plain;

use super::node::Node;
use crate::backend::records::Address;
use crate::base::error::StoreError;
use crate::base::ids::Epoch;
use crate::base::time::Uptime;
use crate::engine::tenure::Tenure;
use crate::format::body::is_job_key;
use crate::format::json::shard_of;
use crate::ops::admin::repair::order::{Repair, Repaired};
use crate::ops::admin::repair::{OnOwner, start};

pub(super) fn on_owner(node: Arc<Node>) -> OnOwner {
    Arc::new(move |key, repair| {
        let node = Arc::clone(&node);
        Box::pin(async move { attempt(&node, key, repair).await })
    })
}

async fn attempt(node: &Node, key: Address, repair: Repair) -> Result<Repaired, StoreError> {
    let (engine, shard, directory) = (&node.engine, shard_of(&key.key), node.directory());
    if let Some(tenure) = engine.owned.of(&key.kind).tenure(shard) {
        return start(&node.parts, Arc::clone(tenure), key, repair).await;
    }
    // A worker that was retired must not keep a customer from being erased. If a node starts it at this moment,
    // the job runs as if it had begun just before.
    let needs_no_owner = match &repair {
        Repair::Withdraw(_) | Repair::Abandon(_) => true,
        Repair::Discard(locator) => is_job_key(&key.key, locator.id()),
        Repair::Retry(_) | Repair::Purge { .. } => false,
    };
    if needs_no_owner
        && directory.hosts(&key.kind).next().is_none()
        && directory.owner(&key.kind, shard).is_none()
    {
        return start(
            &node.parts,
            Tenure::new(&node.term(), Epoch::default(), Uptime::START, None),
            key,
            repair,
        )
        .await;
    }
    let (owner, epoch, gateway) = node
        .route(&directory, &key.kind, shard)
        .map_err(StoreError::unavailable)?;
    let ask = gateway.repair(
        key.kind.to_string(),
        key.key.to_string(),
        (owner.node, epoch),
        repair,
    );
    let trouble = match select(pin!(ask), pin!(node.replaced(owner.node))).await {
        Either::Left((Ok(result), _)) => return result.map_err(StoreError::unavailable),
        Either::Left(_) => "has not answered",
        Either::Right(_) => "was taken over",
    };
    Err(StoreError::unavailable(format_args!(
        "{key} is on the node `{}`, which {trouble}",
        plain(&owner.contact.name)
    )))
}
