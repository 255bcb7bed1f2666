//! Moves the workers of a pool, one at a time, until each node has as many as the others.

use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use zctor::extend::guard::lock;
use zctor::extend::remote::Actor;
use zctor::observe::Observe;
use zctor::observe::RestartError;

use crate::children::placement::{Location, Placement, Refusal};
use crate::error::ClusterError;
use crate::names::directory::Directory;

/// The time between two looks at a worker that is moving.
const INTERVAL: Duration = Duration::from_millis(10);

/// The time after which `rebalance` returns although a worker is still moving.
const PATIENCE: Duration = Duration::from_secs(60);

/// The time for which a node is skipped after a failed move, unless it restarts. Each attempt costs a worker its state.
const AFTER_FAILURE: Duration = Duration::from_secs(600);

/// The placements of the pools that a node has built.
#[derive(Default)]
pub(crate) struct Placements(Mutex<Vec<Weak<Placement>>>);

impl Placements {
    pub(crate) fn add(&self, kind: &str) -> Arc<Placement> {
        let (placement, mut all) = (Placement::new(kind), lock(&self.0));
        all.retain(|it| it.strong_count() > 0);
        all.push(Arc::downgrade(&placement));
        placement
    }

    /// Returns the placement of these workers, if one of them has a node.
    pub(crate) fn of(&self, workers: &[Actor]) -> Option<Arc<Placement>> {
        let all = Vec::from_iter(lock(&self.0).iter().filter_map(Weak::upgrade));
        all.into_iter().find(|it| {
            workers
                .iter()
                .any(|worker| it.location(worker.id().get()).is_some())
        })
    }
}

impl Directory {
    /// Returns the number of workers that have moved.
    pub(crate) async fn rebalance(
        &self,
        placement: &Placement,
        workers: &[Actor],
    ) -> Result<usize, ClusterError> {
        let (host, kind, mut moved) = (&self.host, &placement.kind, 0);
        let instance = |node: &str| Some(host.peer(node)?.node.instance());
        let refusals = || {
            let now = host.system.now();
            placement.refusals(|node, it| now < it.until && it.instance == instance(node))
        };
        let mut nodes = self.nodes_with(kind).await?;
        // Each round moves a worker or rules a node out. Without a bound, a flapping node would never let it end.
        for _ in 0..workers.len() + nodes.len() {
            let refusing = refusals();
            nodes.retain(|node| !refusing.contains_key(node));
            let Some((id, before)) = placement.surplus(&nodes, host.system.now()) else {
                break;
            };
            let Some(worker) = workers.iter().find(|it| it.id().get() == id) else {
                // A resize has added it meanwhile.
                break;
            };
            placement.take_failure();
            let Some(after) = self.restart(placement, worker, &before).await else {
                break;
            };
            moved += usize::from(after.node != before.node);
            if let Some((node, reason)) = placement.take_failure() {
                let (instance, until) = (instance(&node), host.system.now() + AFTER_FAILURE);
                placement.add_refusal(
                    &node,
                    Refusal {
                        instance,
                        until,
                        reason,
                    },
                );
            } else if after.node == before.node {
                // The nodes have changed.
                nodes = self.nodes_with(kind).await?;
            }
        }
        match refusals().pop_first() {
            Some((node, Refusal { reason, .. })) => {
                Err(ClusterError::spawn_failed(kind.clone(), node, reason))
            }
            None => Ok(moved),
        }
    }

    /// Lets a worker finish its current message, and start again. Returns None if it has not started in time, or if its
    /// pool has been stopped or restarted.
    async fn restart(
        &self,
        placement: &Placement,
        worker: &Actor,
        before: &Location,
    ) -> Option<Location> {
        let system = &self.host.system;
        let (incarnation, end) = (worker.incarnation(), system.now() + PATIENCE);
        if let Err(error) = system.restart_actor(worker.id())
            && error != RestartError::Restarting
        {
            return None;
        }
        loop {
            // Read first, because the location is set before the move ends.
            let is_moving = worker.is_moving_since(incarnation);
            let location = placement.location(worker.id().get());
            let after = location.filter(|it| it.has_started && it.start != before.start);
            if after.is_some() || !is_moving || system.has_ended() || system.now() >= end {
                return after;
            }
            system.sleep(INTERVAL).await;
        }
    }
}
