//! Connects a node to the other members of the roster.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::{Either, select};
use zctor::extend::guard::{lock, plain};
use zctor_cluster::Cluster;

use super::network::Network;
use super::node::{Node, until};
use super::wire::{Gateway, gateway_name};
use crate::backend::roster::{Contact, Member};
use crate::base::ids::ProcessId;

/// The time after which the cluster is asked again to connect.
const PATIENCE: Duration = Duration::from_secs(1);
/// The pause after a lookup that has failed.
const PAUSE: Duration = Duration::from_millis(200);

pub(super) struct Links {
    node: Arc<Node>,
    network: Network,
    /// By process. Dropping a sender ends the task of its link.
    tasks: BTreeMap<ProcessId, oneshot::Sender<()>>,
}

impl Links {
    pub(super) fn new(node: Arc<Node>, network: Network) -> Links {
        let tasks = BTreeMap::new();
        Links {
            node,
            network,
            tasks,
        }
    }

    pub(super) fn follow(&mut self, members: &[Member]) {
        if let Some(trust) = &self.node.trust {
            trust.follow(
                members,
                self.node.contact.process,
                self.node.engine.system.now(),
            );
        }
        let is_member =
            |process: &ProcessId| members.iter().any(|it| it.contact.process == *process);
        self.tasks.retain(|process, _| is_member(process));
        lock(&self.node.refusals).retain(|process, _| is_member(process));
        let mut gateways = lock(&self.node.gateways);
        let all = std::mem::take(&mut *gateways).into_iter();
        let (kept, gone) = all.partition(|(process, _)| is_member(process));
        *gateways = kept;
        drop(gateways);
        drop(gone);
        for Member { contact, .. } in members.iter().filter(|it| !self.node.is(it)) {
            if self.tasks.contains_key(&contact.process) {
                continue;
            }
            let (sender, ended) = oneshot::async_channel();
            self.tasks.insert(contact.process, sender);
            let link = keep(
                Arc::clone(&self.node),
                self.network.clone(),
                contact.clone(),
            );
            let task = async move { drop(select(ended, pin!(link)).await) };
            self.node.engine.system.spawn(task);
        }
    }

    /// Asks the other nodes to read the roster now. If that is lost, they do so at their next tick.
    pub(super) fn announce(&self) {
        let gateways = Vec::from_iter(lock(&self.node.gateways).values().cloned());
        for gateway in gateways {
            let _ = gateway.review();
        }
    }
}

/// Keeps the gateway of a process in the node's table for as long as it can be reached.
async fn keep(node: Arc<Node>, network: Network, peer: Contact) {
    let (system, name) = (&node.engine.system, gateway_name(peer.process));
    let began = system.now();
    let cluster = || network.cluster_of(&peer, &node.contact);
    loop {
        let Some(cluster) = cluster() else {
            let Some(trust) = &node.trust else { return };
            until(&trust.was_read, || cluster().is_some()).await;
            continue;
        };
        cluster.connect(&peer.name, &peer.address);
        let linked = cluster
            .wait_for_node(&peer.name)
            .timeout(PATIENCE)
            .into_future();
        let refusal = note_refusal(&node, cluster, &peer, began);
        let linked = match select(pin!(linked), pin!(refusal)).await {
            Either::Left((linked, _)) => linked,
            Either::Right((never, _)) => match never {},
        };
        let found = match linked {
            Ok(_) => cluster.lookup_on::<Gateway>(&peer.name, &name).await,
            Err(error) => Err(error),
        };
        if let Ok(gateway) = found {
            lock(&node.refusals).remove(&peer.process);
            // A sweep or the next read of the roster makes up for each tell to a gateway.
            zctor_cluster::ignore_lost_tells(&gateway);
            let replaced = lock(&node.gateways).insert(peer.process, gateway.clone());
            drop(replaced);
            node.changed.notify_waiters();
            node.review.notify_one();
            gateway.stopped().await;
            let removed = lock(&node.gateways).remove(&peer.process);
            drop(removed);
            node.review.notify_one();
        }
        system.sleep(PAUSE).await;
    }
}

/// Notes and reports that the cluster refuses `peer` for its release. It runs while the link is awaited.
async fn note_refusal(
    node: &Node,
    cluster: &Cluster,
    peer: &Contact,
    began: Instant,
) -> Infallible {
    loop {
        node.engine.system.sleep(PAUSE).await;
        // An earlier refusal may be of a former process with this name, which has been upgraded since.
        if let Some(reason) = cluster.refusal_of(&peer.name, node.engine.since(began))
            && lock(&node.refusals)
                .insert(peer.process, reason.clone())
                .is_none()
        {
            node.engine.warn(format_args!(
                "this node has no link with the node `{}`, so neither can call the other's keys: {reason}",
                plain(&peer.name)
            ));
            node.changed.notify_waiters();
        }
    }
}
