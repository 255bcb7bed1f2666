//! Unique names. The table leads from a name to a lease, and the holder's node from there to an actor.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{Either, select};
use zctor::Handle;
use zctor::extend::{Services, ShutdownPhase};
use zctor_cluster::{ClusterError, Remote};

use super::{Coordinator, Lease, LeaseError, Pending};

/// The name of a lease's actor in the cluster's own directory. All versions must agree on it.
pub(super) fn alias(token: u64, claim: u64) -> String {
    format!("zctor-lease/{token}/{claim:x}")
}

impl Coordinator {
    /// Gives a local actor a name that no other actor has, even during a network partition.
    ///
    /// The name keeps the actor alive, and becomes free when the lease ends or the actor exits. An
    /// actor that has lost its name keeps running, and handles that were looked up earlier stay
    /// valid.
    ///
    /// # Errors
    ///
    /// Fails like [`try_acquire`](Coordinator::try_acquire). Returns [`LeaseError::Cluster`] if the
    /// actor is not on this node.
    pub fn register<P: Remote>(
        &self,
        name: &str,
        duration: Duration,
        actor: &Handle<P>,
    ) -> Pending<Lease> {
        let actor = actor.clone();
        self.call(name, |this, name| async move {
            let lease = this.try_acquire(&name, duration).await?;
            let alias = alias(lease.token(), lease.claim.id);
            this.cluster
                .register(&alias, &actor)
                .map_err(LeaseError::from_cluster)?;
            let (claim, lost, stopped) = (Arc::clone(&lease.claim), lease.lost(), actor.stopped());
            let work = format!("the name {name:?} to be released");
            let releasing = this.system().shutdown_hook(ShutdownPhase::Leases, work);
            this.system().spawn(async move {
                let has_stopped = matches!(select(lost, pin!(stopped)).await, Either::Right(_));
                claim.coordinator.cluster.unregister(&alias);
                if has_stopped {
                    claim.release_in_background();
                }
                drop(releasing);
            });
            Ok(lease)
        })
    }

    /// Finds the actor that has a unique name, or the current instance of a singleton.
    ///
    /// # Errors
    ///
    /// Returns [`LeaseError::NotFound`] if no actor has the name, [`LeaseError::Unavailable`] if
    /// the group does not answer, and [`LeaseError::Cluster`] if the holder cannot be reached or
    /// its enum is not `P`.
    pub fn lookup<P: Remote>(&self, name: &str) -> Pending<P::Handle> {
        self.call(name, |this, name| async move {
            let Some(it) = this.find(&name).await? else {
                return Err(LeaseError::NotFound(name));
            };
            let lookup = this
                .cluster
                .lookup_on::<P>(&it.node, &alias(it.token, it.claim));
            // A silent holder may soon have a successor.
            match lookup.timeout(Duration::from_millis(it.millis) / 3).await {
                Err(ClusterError::NotFound { .. }) => Err(LeaseError::NotFound(name)),
                result => result.map_err(LeaseError::from_cluster),
            }
        })
    }

    /// Like [`lookup`](Coordinator::lookup), but waits until an actor has the name and can be
    /// reached.
    ///
    /// # Errors
    ///
    /// Returns [`LeaseError::Cluster`] if the actor's enum is not `P`.
    pub fn wait_for<P: Remote>(&self, name: &str) -> Pending<P::Handle> {
        self.call(name, |this, name| async move {
            loop {
                match this.lookup::<P>(&name).await {
                    Err(LeaseError::NotFound(_) | LeaseError::Unavailable(_)) => {}
                    Err(LeaseError::Cluster(
                        ClusterError::Unreachable { .. }
                        | ClusterError::NodeLeft { .. }
                        | ClusterError::Timeout { .. },
                    )) => {}
                    result => return result,
                }
                this.pause().await;
            }
        })
    }
}
