//! The task that lets a node step out when it is cut off from a majority of the nodes.
//!
//! A node cannot tell by itself whether it is alone or all links are down. So each node stores the
//! processes that it cannot reach, and reads the others' lists.
//! While all links work, this sends no statement.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use zctor::extend::guard::lock;

use super::directory::Directory;
use super::majority::{self, Peer};
use super::node::Node;
use crate::backend::roster::{Member, Registry, Unreached};
use crate::base::ids::ProcessId;

const PAUSE: Duration = Duration::from_secs(1);

/// The shortest time for which a majority must exclude this node. The other nodes notice their broken
/// links a little later, and look connected until then.
pub(super) const MIN_PATIENCE: Duration = Duration::from_secs(5);

pub(super) async fn watch(node: &Node, registry: &dyn Registry, failure_timeout: Duration) {
    let system = &node.engine.system;
    let (mut last, mut stored) = (Vec::new(), Some(Vec::new()));
    let mut excluded_since = None::<Instant>;
    loop {
        system.sleep(PAUSE).await;
        let (directory, me) = (node.directory(), node.term().node);
        let others = directory
            .members
            .iter()
            .filter(|member| !node.reaches(member));
        let unreached = Vec::from_iter(others.map(|member| member.contact.process));
        // Nodes that only call need not reach one another.
        let misses_host = |member: &Member| is_host(&directory, member) && !node.reaches(member);
        let is_unaffected = unreached.is_empty()
            || lock(&node.hosted).is_empty() && !directory.members.iter().any(misses_host);
        if is_unaffected {
            excluded_since = None;
            step(node, None);
        }
        // The link to a node that has just started or died is missing only for a moment.
        let is_steady = std::mem::replace(&mut last, unreached.clone()) == unreached;
        if !is_steady || (unreached.is_empty() && stored.as_ref() == Some(&unreached)) {
            continue;
        }
        let lists = registry.exchange_links(me, unreached.clone()).await;
        stored = lists.is_ok().then_some(unreached);
        // The shard manager reports a database that fails.
        let Ok(lists) = lists else {
            continue;
        };
        match majority_of(&directory, &lists) {
            Some(group) if !is_unaffected && !group.contains(&node.contact.process) => {
                let since = *excluded_since.get_or_insert(system.now());
                let waited = node.engine.since(since);
                if waited >= failure_timeout.max(MIN_PATIENCE) {
                    step(node, Some(group));
                }
            }
            Some(_) => {
                excluded_since = None;
                step(node, None);
            }
            None => excluded_since = None,
        }
    }
}

fn is_host(directory: &Directory, member: &Member) -> bool {
    !member.kinds.is_empty() || directory.has_shards(member.node)
}

fn majority_of(directory: &Directory, lists: &Unreached) -> Option<BTreeSet<ProcessId>> {
    // A member without a list was revoked after the directory was read.
    let peers = directory.members.iter().filter_map(|member| {
        Some(Peer {
            process: member.contact.process,
            is_host: is_host(directory, member),
            unreached: lists.get(&member.node)?,
        })
    });
    majority::connected(&Vec::from_iter(peers))
}

/// Leaves the shards to `group`, the majority from which this node is cut off. With None, the node takes shards
/// again.
fn step(node: &Node, group: Option<BTreeSet<ProcessId>>) {
    let is_out = group.is_some();
    let was_out = std::mem::replace(&mut lock(&node.status).excluded_by, group).is_some();
    match (was_out, is_out) {
        (false, true) => node.engine.warn(format_args!(
            "this node is cut off from a majority of the store's nodes, so it leaves the shards \
             to them, and is not ready until it reaches them again; check the firewall and the nodes' addresses"
        )),
        (true, false) => node.engine.warn(format_args!(
            "this node is no longer cut off from the store's other nodes, and is ready again"
        )),
        _ => {}
    }
}
