//! Joins a shared store, and starts the tasks of the node.

use std::sync::Arc;

use zctor::extend::spawn_service;
use zctor_cluster::Cluster;

use super::gateway::GatewayState;
use super::node::Node;
use super::router::Router;
use super::steward::{Steward, new_id};
use super::wire::{Gateway, gateway_name};
use super::{health, links, loopback};
use crate::backend::Backend;
use crate::backend::roster::{Contact, Registry};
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
    let (quit, must_quit) = oneshot::async_channel();
    engine.system.spawn(Arc::clone(&router).run());
    engine
        .system
        .spawn(links::wake_receivers(Arc::clone(&node)));
    engine.system.spawn(async move {
        let _health = health;
        steward.run(must_quit).await;
        gateway.stop();
    });

    // Nodes that start at the same moment see one another only if both commit meanwhile.
    let checked = match registered {
        Ok(()) => loopback::check(&engine.system, &*registry, &node.contact).await,
        Err(error) => Err(StoreError::caused(
            "the store cannot use this cluster",
            error,
        )),
    };
    if let Err(error) = checked {
        let _ = quit.send(());
        return Err(error);
    }
    Ok((engine, router))
}
