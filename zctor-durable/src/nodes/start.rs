//! Joins a shared store, and starts the tasks of the node.

use std::collections::HashMap;
use std::pin::pin;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use futures_util::future::{self, select};
use zctor::extend::guard::{lock, plain};
use zctor::extend::spawn_service;
use zctor_cluster::Cluster;

use super::directory::Directory;
use super::gateway::GatewayState;
use super::jobs;
use super::links::Links;
use super::liveness::{SUSPECT, TICK};
use super::lookout::Lookout;
use super::network::Network;
use super::node::Node;
use super::pace::Pace;
use super::router::Router;
use super::shard_manager::{ShardManager, admitted, new_id};
use super::status::{Comparison, Status};
use super::wire::{Gateway, gateway_name};
use super::{health, keyless, loopback, notices, partitions, repairs, solitude};
use crate::backend::Backend;
use crate::backend::roster::{Applicant, Contact, Joined, Member, Registry, Roster};
use crate::base::error::StoreError;
use crate::base::ids::{CommitNumber, NodeId, ProcessId};
use crate::engine::call::route::CallRouter;
use crate::engine::clock::{Clock, wall_time};
use crate::engine::shared::Engine;
use crate::engine::tenure::{OwnedShards, Term};
use crate::ops::admin::repair::OnOwner;
use crate::ops::parts::Parts;
use crate::watch::owner::publisher::Publisher;
use crate::work::intake::drain;

/// A start waits so long for a sign that it has the same database as the other nodes.
const LONGEST_COMPARISON: Duration = Duration::from_secs(60);

/// A node's ways to the owners of keys: for watches, for calls and for repairs.
pub(crate) struct StartedNode {
    pub(crate) parts: Arc<Parts>,
    pub(crate) publisher: Arc<Publisher>,
    pub(crate) router: Arc<dyn CallRouter>,
    pub(crate) repairs: OnOwner,
}

pub(crate) async fn join(
    network: &Network,
    backend: Box<dyn Backend>,
    registry: Arc<dyn Registry>,
) -> Result<StartedNode, StoreError> {
    let (cluster, keys) = (&network.cluster, network.keys.clone());
    let system = cluster.system();
    let contact = Contact {
        process: ProcessId::obeying_claims(new_id(system)),
        name: cluster.name().to_owned(),
        address: cluster.address(),
        host: network.host.clone(),
    };
    let failure_timeout = cluster.failure_timeout();
    let Joined {
        session,
        place,
        now,
    } = enter(cluster, &*registry, &contact).await?;
    let (term, clock) = (Term::new(session.node), Clock::of_server(system, now));
    let engine = Engine::new(system, backend, &session, OwnedShards::default(), clock);
    let parts = Parts::new(engine);
    parts.start(system, &term, crate::ops::health::register(system, &parts));
    let engine = &parts.engine;
    let status = Status::new(term, session.clock, system.now());
    let trust = keys.as_ref().map(|(trust, _)| Arc::clone(trust));
    let node = Arc::new(Node::new(Arc::clone(&parts), contact, trust, place, status));

    let publisher = Publisher::new(&parts.changes, node.clone());
    let gateway = GatewayState(Arc::clone(&node), Arc::clone(&publisher));
    let gateway = spawn_service::<Gateway, _>(system, gateway);
    let name = gateway_name(node.contact.process);
    let registered = network
        .clusters()
        .try_for_each(|it| it.register(&name, &gateway));
    let router = Arc::new(Router::new(Arc::clone(&node)));
    let health = health::register(&node);
    let links = Arc::new(Mutex::new(Links::new(Arc::clone(&node), network.clone())));
    let manager = ShardManager::new(
        Arc::clone(&node),
        registry.clone(),
        Arc::clone(&links),
        failure_timeout,
    );
    let lookout = Lookout::new(Arc::clone(&node), registry.clone(), network.clone(), links);
    let watched = (Arc::clone(&node), Arc::clone(&registry));
    for cluster in network.clusters() {
        cluster.subscribe(gateway.recipient(Gateway::Noticed));
    }
    let (opened, is_opened) = oneshot::async_channel();
    let pace = Pace::new(Arc::clone(&node), is_opened);
    engine.system.spawn(async move {
        let _health = health;
        let partitions = partitions::watch(&watched.0, &*watched.1, failure_timeout);
        let keys = async {
            if let Some((trust, table)) = keys {
                trust
                    .run(&watched.0.engine.system, &*table, &watched.0.contact)
                    .await;
            }
        };
        let solitude = solitude::watch(
            &watched.0,
            2 * failure_timeout.max(partitions::MIN_PATIENCE),
        );
        let checks = future::join4(lookout.run(&gateway), partitions, solitude, keys);
        select(pin!(manager.run(pace)), pin!(checks)).await;
        if watched.0.engine.system.is_shutting_down() {
            // The other nodes tell the gateway until they have read the roster, and would log each refusal as
            // a lost tell. So it stays until the system ends.
            watched.0.has_left.store(true, Relaxed);
        } else {
            gateway.stop();
        }
    });

    registered.map_err(|error| {
        StoreError::configuration("the store cannot use this cluster").caused_by(error)
    })?;
    // Nodes that start at the same moment see one another only if both commit meanwhile.
    if !node.trust.as_ref().is_some_and(|it| it.is_on_network) {
        loopback::check(&engine.system, &*registry, &node.contact).await?;
    }
    if let Some((trust, table)) = &network.keys
        && !trust.own.is_bridge
    {
        keyless::check(&engine.system, &*registry, &**table, &node.contact).await?;
    }
    check_links(&node, &*registry, failure_timeout).await?;
    check_copy(&node, &*registry, failure_timeout).await?;
    lock(&node.status).has_opened = true;
    let _ = opened.send(());
    engine.system.spawn(Arc::clone(&router).run());
    engine.system.spawn(jobs::call_for_help(Arc::clone(&node)));
    drain::start(&parts.intake, Arc::<Router>::downgrade(&router));
    engine.system.spawn(notices::send(Arc::clone(&node)));
    Ok(StartedNode {
        parts,
        publisher,
        router,
        repairs: repairs::on_owner(node),
    })
}

/// Adds this process's first fence row.
async fn enter(
    cluster: &Cluster,
    registry: &dyn Registry,
    contact: &Contact,
) -> Result<Joined, StoreError> {
    let (system, patience) = (cluster.system(), cluster.failure_timeout());
    let applicant = || Applicant {
        node: NodeId(new_id(system)),
        contact: contact.clone(),
        store_id: None,
        timeline: None,
        patience,
        now: wall_time(system),
    };
    if let Some(joined) = registry.join(applicant()).await? {
        return Ok(joined);
    }
    // The rows may be those of processes that have exited. The first try has noted their numbers.
    system.sleep(patience + TICK).await;
    admitted(registry.join(applicant()).await?)
}

/// Fails if other nodes have the shards, and this node reaches none of them. It could serve no key,
/// so a rollout with a wrong certificate or address must stop at its first pod.
async fn check_links(
    node: &Node,
    registry: &dyn Registry,
    failure_timeout: Duration,
) -> Result<(), StoreError> {
    let system = &node.engine.system;
    // By then, the cluster has reported its problem.
    let limit = failure_timeout.max(Duration::from_secs(3));
    let since = |time| node.engine.since(time);
    let (begun, mut numbers, mut dialed) = (system.now(), HashMap::new(), HashMap::new());
    let mut refusals = HashMap::new();
    loop {
        let owners = owners(registry).await?;
        check_refusals(node, &owners, &mut refusals)?;
        // A slow database delays both the dial, which follows the roster, and the takeover of a dead
        // owner. So the verdict needs an owner that was dialed long ago, and has just committed.
        let (directory, mut is_certain) = (node.directory(), false);
        for owner in &owners {
            let before = numbers.insert(owner.node, owner.number);
            if directory.member(owner.node).is_some() {
                let dialed_at = *dialed.entry(owner.node).or_insert(system.now());
                is_certain |=
                    since(dialed_at) >= limit && before.is_some_and(|it| it < owner.number);
            }
        }
        let changed = node.changed.notified();
        let Some(cause) = node.reaches_none_of(&owners) else {
            return Ok(());
        };
        is_certain |= owners.iter().all(|it| node.refusal_of(it).is_some());
        if is_certain || since(begun) >= 6 * limit {
            return Err(StoreError::configuration(format_args!(
                "this node reaches none of the nodes that run the store's actors, {cause}"
            )));
        }
        let _ = system.timeout(TICK, changed).await;
    }
}

/// Fails if an owner is running, does not find this node in its database, and commits nothing to this one.
/// It allows no link, so the lookout cannot ask it. `refusals` has the time at which each number was first read.
fn check_refusals(
    node: &Node,
    owners: &[Member],
    refusals: &mut HashMap<(NodeId, CommitNumber), Instant>,
) -> Result<(), StoreError> {
    let Some(trust) = &node.trust else {
        return Ok(());
    };
    let refuses = |owner: &&Member| !node.reaches(owner) && trust.is_refused_by(&owner.contact);
    for owner in owners.iter().filter(refuses) {
        let since = refusals
            .entry((owner.node, owner.number))
            .or_insert(node.engine.system.now());
        if node.engine.since(*since) >= SUSPECT {
            return Err(StoreError::unavailable(format_args!(
                "this node's database is another copy of the store than the one to which the node `{}` \
                 commits; after a fail-over, find out which server is the former primary, and stop it; for \
                 a copy for staging, run `UPDATE zctor_nodes SET revoked = true, revoked_at = now()` in \
                 the store's schema on the copy",
                plain(&owner.contact.name)
            )));
        }
    }
    Ok(())
}

/// Fails if the nodes that this one reaches commit to another copy of the store. Until that is ruled
/// out it forwards no call, or a copy for staging would send its calls to production.
async fn check_copy(
    node: &Node,
    registry: &dyn Registry,
    failure_timeout: Duration,
) -> Result<(), StoreError> {
    let system = &node.engine.system;
    node.begin_comparison();
    let (mut numbers, mut worked_at) = (HashMap::new(), system.now());
    let (limit, mut waited) = (LONGEST_COMPARISON.max(2 * failure_timeout), Duration::ZERO);
    loop {
        // A node that finds another copy leaves its server, which can fail this read.
        let refusal = || lock(&node.status).refusal().map(StoreError::unavailable);
        let mut owners = owners(registry)
            .await
            .map_err(|error| refusal().unwrap_or(error))?;
        owners.retain(|owner| node.reaches(owner));
        // An owner may not answer, but its fence moves, or else it is revoked.
        let has_committed =
            |owner: &Member| *numbers.entry(owner.node).or_insert(owner.number) < owner.number;
        let is_shared = owners.is_empty() || owners.iter().any(has_committed);
        let changed = node.changed.notified();
        {
            let status = lock(&node.status);
            if let Some(refusal) = status.refusal() {
                return Err(StoreError::unavailable(refusal));
            }
            if matches!(status.comparison, Comparison::Passed { is_confirmed } if is_confirmed || is_shared)
            {
                return Ok(());
            }
        }
        // The comparison waits for as long as this node cannot commit. A single failure must not fail the
        // start, nor a takeover after a slow commit: the node joins again, or reports why it cannot.
        worked_at = worked_at.max(lock(&node.status).worked_at);
        match node.engine.meters.error().filter(|it| !it.is_lost_fence()) {
            None => worked_at = system.now(),
            Some(error) if node.engine.since(worked_at) >= failure_timeout => {
                let text = format!(
                    "this node gives up its start after {failure_timeout:?} without a commit"
                );
                return Err(error.context(text));
            }
            Some(_) => {}
        }
        if waited >= limit {
            let cause = node.engine.meters.error().unwrap_or_else(|| {
                StoreError::unavailable(
                    "the nodes that run the store's actors neither commit to its database, nor can be taken \
                     over; read their logs, and look for a lock on `zctor_nodes`",
                )
            });
            return Err(cause.context(format!("this node gives up its start after {limit:?}")));
        }
        // This leaves out the time for which the process was frozen.
        if system.timeout(TICK, changed).await.is_err() {
            waited += TICK;
        }
    }
}

/// Reads the members that have shards.
async fn owners(registry: &dyn Registry) -> Result<Vec<Member>, StoreError> {
    let Roster {
        members, shards, ..
    } = registry.roster(true).await?;
    let directory = Directory::new(members, Arc::new(shards));
    let owners = directory
        .members
        .iter()
        .filter(|member| directory.has_shards(member.node));
    Ok(owners.cloned().collect())
}
