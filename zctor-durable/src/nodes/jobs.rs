//! Connects the queues of the workers with the other nodes.

use std::sync::Arc;

use super::directory::Directory;
use super::node::Node;
use crate::work::jobs::hosts::Hosts;

/// Tells each queue which other nodes run its worker.
pub(super) fn publish_hosts(node: &Node, directory: &Directory) {
    node.parts.queues.set_hosts(|kind| {
        let others = directory.hosts(kind).filter(|it| !node.is(it));
        Hosts(others.map(|it| it.node).collect())
    });
}

/// The task that makes other nodes look for jobs. They also do that every few seconds, so no call is repeated.
pub(super) async fn call_for_help(node: Arc<Node>) {
    loop {
        let kinds = node.parts.queues.calls_for_help.take_all().await;
        if kinds.is_empty() {
            return;
        }
        let directory = node.directory();
        for kind in kinds {
            let others = directory.hosts(&kind).filter(|it| !node.is(it));
            for gateway in others.filter_map(|member| node.gateway(member)) {
                let _ = gateway.look(kind.to_string(), None);
            }
        }
    }
}
