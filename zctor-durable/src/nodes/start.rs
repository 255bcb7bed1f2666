//! Joins a shared store, and starts the tasks of the node.

use std::sync::Arc;
use std::time::Duration;

use zctor::extend::spawn_service;
use zctor_cluster::Cluster;

use super::directory::Directory;
use super::gateway::GatewayState;
use super::node::Node;
use super::pace::Pace;
use super::router::Router;
use super::steward::{Steward, new_id};
use super::watch::TICK;
use super::wire::{Gateway, gateway_name};
use super::{health, links, loopback};
use crate::backend::Backend;
use crate::backend::roster::{Contact, Registry, Roster};
use crate::engine::call::Relay;
use crate::engine::shared::{Engine, now};
use crate::engine::start::start;
use crate::engine::tenure::{Holdings, Term};
use crate::error::StoreError;

pub(crate) async fn join(
    cluster: &Cluster,
    host: String,
    backend: impl Backend + Registry + Clone,
) -> Result<(Arc<Engine>, Arc<dyn Relay>), StoreError> {
    let (system, registry) = (cluster.system(), Arc::new(backend.clone()));
    let contact = Contact {
        process: new_id(system),
        name: cluster.name().to_owned(),
        address: cluster.address(),
        host,
    };
    let session = registry.join(new_id(system), contact.clone(), now(system));
    let session = session.await?;
    let term = Term::new(session.node);
    let engine = start(system, backend, &session, &term, Holdings::default());
    let node = Arc::new(Node::new(Arc::clone(&engine), contact));

    let gateway = spawn_service::<Gateway, _>(system, GatewayState(Arc::clone(&node)));
    let registered = cluster.register(&gateway_name(node.contact.process), &gateway);
    let (router, health) = (
        Arc::new(Router::new(Arc::clone(&node))),
        health::register(&node),
    );
    let steward = Steward::new(Arc::clone(&node), registry.clone(), cluster, term);
    cluster.subscribe(gateway.recipient(Gateway::Noticed));
    let (opened, is_opened) = oneshot::async_channel();
    let pace = Pace::new(Arc::clone(&node), is_opened);
    engine.system.spawn(async move {
        let _health = health;
        steward.run(pace).await;
        gateway.stop();
    });

    registered.map_err(|error| StoreError::caused("the store cannot use this cluster", error))?;
    // Nodes that start at the same moment see one another only if both commit meanwhile.
    loopback::check(&engine.system, &*registry, &node.contact).await?;
    check_links(&node, &*registry, cluster.failure_timeout()).await?;
    let _ = opened.send(());
    engine.system.spawn(Arc::clone(&router).run());
    engine.system.spawn(links::wake_receivers(node));
    Ok((engine, router))
}

/// Fails if other nodes have the shards, and this node reaches none of them. It could serve no key,
/// so a rollout with a wrong certificate or address must stop at its first pod.
async fn check_links(
    node: &Node,
    registry: &dyn Registry,
    failure_timeout: Duration,
) -> Result<(), StoreError> {
    // By then, an owner that has died is taken over, and the cluster has reported its problem.
    let (system, limit) = (
        &node.engine.system,
        failure_timeout.max(Duration::from_secs(3)),
    );
    let begun = system.now();
    loop {
        let Roster {
            members, shards, ..
        } = registry.roster(true).await?;
        let shards = Arc::new(shards);
        let directory = Directory { members, shards };
        let changed = node.changed.notified();
        let owners = directory
            .members
            .iter()
            .filter(|it| directory.has_shards(it.node));
        let owners = Vec::from_iter(owners);
        let Some(first) = owners
            .first()
            .filter(|_| !owners.iter().any(|it| node.reaches(it)))
        else {
            return Ok(());
        };
        if system.now().saturating_duration_since(begun) >= limit {
            return Err(StoreError::new(format_args!(
                "this node reaches none of the nodes that run the store's actors, such as {}; check \
                 its certificate and its cluster name, that its own name is unique, and that the \
                 network lets nodes connect",
                node.unreached(first)
            )));
        }
        let _ = system.timeout(TICK, changed).await;
    }
}
