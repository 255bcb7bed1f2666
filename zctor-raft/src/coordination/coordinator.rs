//! [`Coordinator`]: a node's access to a table of leases.

use std::fmt;
use std::time::Duration;

use futures_util::FutureExt;
use tokio::task::coop::unconstrained;
use zctor::extend::Services;
use zctor::{AskError, System};
use zctor_cluster::Cluster;

use super::table::{Leases, LeasesHandle, Record, Table};
use super::{LeaseError, Pending, expiry};
use crate::{Config, Replica};

/// A node's access to the leases, unique names and singletons of a group. Cloning is cheap.
///
/// Leases, unique names and singletons share one namespace, and a name has 1 to 255 bytes. Any call
/// can fail with [`LeaseError::InvalidName`], [`LeaseError::WrongGroup`] or [`LeaseError::Closed`].
///
/// ```
/// use std::time::Duration;
/// use zctor_raft::coordination::Coordinator;
/// use zctor_raft::{Config, Storage};
///
/// # fn main() -> zctor::Result<()> {
/// # let system = zctor::System::new()?;
/// # let node = zctor_cluster::Config::new("a", zctor_cluster::link::Direct::new("127.0.0.1:0"));
/// # let cluster = zctor_cluster::Cluster::join(&system, node).wait()?;
/// Coordinator::replicate(&cluster, "locks", Config::new(["a"], Storage::memory())).wait()?;
/// let locks = Coordinator::connect(&cluster, "locks");
///
/// let minute = Duration::from_secs(60);
/// let lease = locks.acquire("backup", minute).wait()?;
/// assert!(locks.try_acquire("backup", minute).wait().is_err());
/// lease.release().wait()?;
/// # Ok(()) }
/// ```
#[derive(Clone)]
pub struct Coordinator {
    pub(super) cluster: Cluster,
    pub(super) table: LeasesHandle,
    /// The system for services: a lease is renewed in real time, and ahead of all actors.
    system: System,
}

/// The holder of a lease, as the group knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Holder {
    /// The name of the holder's node.
    pub node: String,
    /// The [fencing token](super::Lease::token) of the lease.
    pub token: u64,
}

impl Coordinator {
    /// Starts this node's replica of `group`. Operate it like any other replica.
    ///
    /// # Errors
    ///
    /// Fails like [`replicate`](crate::replicate).
    pub fn replicate(
        cluster: &Cluster,
        group: &str,
        config: Config,
    ) -> crate::Pending<Replica<Leases>> {
        let start = Leases::replicate(cluster, group, config, Table::default());
        let system = cluster.system().for_services();
        let (node, group) = (cluster.clone(), group.to_owned());
        crate::Pending::new(cluster.system(), async move {
            let replica = start.await?;
            // Not `replica.handle()`, which the caller can stop.
            let table = Leases::connect(&node, &group);
            system.spawn(expiry::run(system.unowned(), replica.clone(), table));
            Ok(replica)
        })
    }

    /// Returns the coordinator of `group`, on a node with or without a replica.
    #[must_use]
    pub fn connect(cluster: &Cluster, group: &str) -> Coordinator {
        Coordinator {
            cluster: cluster.clone(),
            table: Leases::connect(cluster, group),
            system: cluster.system().for_services(),
        }
    }

    /// Returns the holder of a name. The holder may be dead, because it keeps the name until its
    /// lease expires.
    ///
    /// # Errors
    ///
    /// Returns [`LeaseError::Unavailable`] if the group does not answer.
    pub fn holder(&self, name: &str) -> Pending<Option<Holder>> {
        self.call(name, |this, name| async move {
            let record = this.find(&name).await?;
            Ok(record.map(|Record { node, token, .. }| Holder { node, token }))
        })
    }

    pub(super) fn system(&self) -> &System {
        &self.system
    }

    pub(super) fn call<T: 'static, F>(
        &self,
        name: &str,
        call: impl FnOnce(Coordinator, String) -> F,
    ) -> Pending<T>
    where
        F: Future<Output = Result<T, LeaseError>> + Send + 'static,
    {
        match check_name(name) {
            Ok(()) => Pending::new(self.system(), call(self.clone(), name.to_owned())),
            Err(error) => Pending::new(self.system(), async { Err(error) }),
        }
    }

    pub(super) async fn find(&self, name: &str) -> Result<Option<Record>, LeaseError> {
        self.reply(self.table.find(name.to_owned()).await)
    }

    pub(super) fn reply<T>(&self, result: Result<T, AskError>) -> Result<T, LeaseError> {
        result.map_err(|error| match error {
            _ if self.is_closed() => LeaseError::Closed,
            AskError::Encoding { .. } => LeaseError::WrongGroup(error.to_string()),
            _ => LeaseError::Unavailable(error.to_string()),
        })
    }

    pub(super) fn is_closed(&self) -> bool {
        // The client fails its open asks before its handle ends.
        let has_left = unconstrained(self.cluster.left()).now_or_never().is_some();
        has_left || !self.table.is_alive() || self.system().has_ended()
    }

    /// Waits between two attempts. The time is random, so that no node always comes first.
    pub(super) async fn pause(&self) {
        let millis = 150 + self.system().random() % 200;
        self.system().sleep(Duration::from_millis(millis)).await;
    }
}

pub(super) fn check_name(name: &str) -> Result<(), LeaseError> {
    match name.len() {
        1..=255 => Ok(()),
        bytes => Err(LeaseError::InvalidName(bytes)),
    }
}

impl fmt::Debug for Coordinator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Coordinator").field(&self.table).finish()
    }
}
