//! Reports a node that reaches none of the other nodes that have shards.
//!
//! A start checks the links only to the nodes that have shards by then, so it passes for all nodes that start
//! together. Without any link there is no majority either, and `partitions.rs` lets no node step out.

use std::time::{Duration, Instant};

use zctor::extend::guard::lock;

use super::node::Node;

const PAUSE: Duration = Duration::from_secs(1);

/// `patience` must outlast the takeover of a dead node, and the search for a majority.
pub(super) async fn watch(node: &Node, patience: Duration) {
    let system = &node.engine.system;
    let (mut since, mut has_warned) = (None::<Instant>, false);
    loop {
        system.sleep(PAUSE).await;
        let directory = node.directory();
        let members = directory.members.iter();
        let owners = members.filter(|it| !node.is(it) && directory.has_shards(it.node));
        let missed = node.reaches_none_of(owners);
        since = missed.as_ref().map(|_| since.unwrap_or(system.now()));
        let cause =
            missed.filter(|_| since.is_some_and(|since| node.engine.since(since) >= patience));
        let serves_nothing = !directory.has_shards(node.term().node);
        if let Some(cause) = cause
            .as_ref()
            .filter(|_| !has_warned && lock(&node.status).excluded_by.is_none())
        {
            let served = match serves_nothing {
                true => "no key, and is not ready",
                false => "only its own keys",
            };
            node.engine.warn(format_args!(
                "this node serves {served}, because it reaches none of the other nodes that run the store's \
                 actors, {cause}"
            ));
        }
        has_warned = cause.is_some();
        lock(&node.status).stranded_by = cause.filter(|_| serves_nothing);
    }
}
