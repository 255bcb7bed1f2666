//! [`Cluster`]: a node, as its program sees it.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use zctor::extend::guard::plain;
use zctor::extend::remote::{Actor, Predecessors};
use zctor::{Handle, Recipient, System};
use zctor_codec::Remote;

use crate::actors::route::RemoteActor;
use crate::actors::tables::Limits;
use crate::children::rebalance::Placements;
use crate::driver::Driver;
use crate::error::ClusterError;
use crate::events::ClusterEvent;
use crate::health::Reports;
use crate::keeper;
use crate::names::directory::Directory;
use crate::names::sessions::Sessions;
use crate::pending::Pending;
use crate::{Config, Node};

/// This process's node in a cluster. It finds actors on other nodes, and publishes local actors to
/// those nodes.
///
/// Cloning is cheap. The node stays in the cluster until you call [`leave`](Cluster::leave) or its
/// system shuts down, even if you drop every `Cluster`. The delivery guarantees are in the
/// [guide](crate::guide::cluster#guarantees).
///
/// The name of an actor, group or kind must have 1 to 255 bytes, or the call fails with
/// [`ClusterError::InvalidName`]. After this node has left, calls fail with
/// [`ClusterError::Closed`].
///
/// # Examples
///
/// Two nodes, which would normally be two processes. The examples of the methods use the same
/// `Counter`, and the same nodes `a` and `b`.
///
/// ```
/// use zctor::prelude::*;
/// use zctor_cluster::link::Direct;
/// use zctor_cluster::{Cluster, Config};
///
/// #[actor(remote)]
/// enum Counter {
///     Add(u64),
///     #[reply(u64)]
///     Get,
/// }
///
/// struct CounterState(u64);
///
/// #[handlers]
/// impl CounterActor for CounterState {
///     fn add(&mut self, amount: u64) {
///         self.0 += amount;
///     }
///
///     fn get(&self) -> u64 {
///         self.0
///     }
/// }
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> zctor::Result<()> {
/// let (system_a, system_b) = (System::new()?, System::new()?);
/// let config = |name| Config::new(name, Direct::new("127.0.0.1:0"));
/// let a = Cluster::join(&system_a, config("a")).await?;
/// let b = Cluster::join(&system_b, config("b").seed(a.address())).await?;
///
/// // On node a:
/// a.register("visits", &Counter::spawn(&system_a, CounterState(0)))?;
///
/// // On node b, the handle has the same type as a local handle:
/// let visits: CounterHandle = b.lookup::<Counter>("visits").await?;
/// visits.add(1)?;
/// assert_eq!(visits.get().await?, 1);
/// # system_b.shutdown().await?;
/// # system_a.shutdown().await }
/// ```
#[derive(Clone)]
pub struct Cluster {
    directory: Arc<Directory>,
    pub(crate) driver: Arc<Driver>,
    pub(crate) reports: Arc<Reports>,
    killed: Predecessors,
    placements: Arc<Placements>,
}

impl Cluster {
    /// Makes `system` a node of a cluster. The future completes when the node listens and, if it
    /// has seeds, one seed has answered. The other nodes may connect a moment later, so call
    /// `wait_for_node` if you need a particular node.
    ///
    /// # Errors
    ///
    /// Returns [`ClusterError::Join`], which holds the reason.
    ///
    /// # Examples
    ///
    /// Port 0 selects a free port. In production, give each node a known port, and
    /// [`tls`](crate::link::Direct::tls).
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor_cluster::link::Direct;
    /// use zctor_cluster::{Cluster, Config};
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> zctor::Result<()> {
    /// // The first node has no seed, so it starts a new cluster.
    /// let system_a = System::new()?;
    /// let a = Cluster::join(&system_a, Config::new("a", Direct::new("127.0.0.1:0"))).await?;
    ///
    /// let system_b = System::new()?;
    /// let config = Config::new("b", Direct::new("127.0.0.1:0"))
    ///     .seed(a.address())
    ///     .leave_at_shutdown();
    /// let b = Cluster::join(&system_b, config).await?;
    ///
    /// let node = b.wait_for_node("a").await?;
    /// assert_eq!(b.nodes(), [node]);
    /// # system_b.shutdown().await?;
    /// # system_a.shutdown().await }
    /// ```
    #[doc(alias = "connect")]
    pub fn join(system: &System, config: Config) -> Pending<Cluster> {
        let call = format!("joining as the node `{}`", plain(&config.name));
        let limits = Limits {
            message: config.message_limit,
            queue: config.queue_limit,
        };
        let directory = Directory::new(system, &config.name, limits);
        let (says_goodbye, is_secondary) = (config.leaves_at_shutdown, config.is_secondary);
        Pending::named(system, call, async move {
            let system = directory.host.system.clone();
            let sessions = Arc::new(Sessions(Arc::clone(&directory)));
            let driver = Driver::start(&system, config, sessions).await;
            let driver = Arc::new(driver.map_err(ClusterError::Join)?);
            let reports = Reports::new(&system, &driver, is_secondary);
            keeper::start(&directory, &driver, &reports, says_goodbye);
            Ok(Cluster {
                directory,
                driver,
                reports,
                killed: Predecessors::default(),
                placements: Arc::default(),
            })
        })
    }

    /// Sends the queued messages, and leaves the cluster. All remote handles on this node then stop
    /// working, and names and groups no longer keep their actors alive.
    ///
    /// With [`Config::leave_at_shutdown`], the system's shutdown calls this method for you, after
    /// the actors have stopped.
    ///
    /// # Examples
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # use zctor_cluster::link::Direct;
    /// # use zctor_cluster::{Cluster, Config};
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> zctor::Result<()> {
    /// # let (system_a, system_b) = (System::new()?, System::new()?);
    /// # let config = |name| Config::new(name, Direct::new("127.0.0.1:0"));
    /// # let a = Cluster::join(&system_a, config("a")).await?;
    /// # let b = Cluster::join(&system_b, config("b").seed(a.address())).await?;
    /// b.leave().await?;
    /// let result = b.wait_for_node("a").await;
    /// assert!(matches!(result, Err(zctor_cluster::ClusterError::Closed { .. })));
    /// # system_b.shutdown().await?;
    /// # system_a.shutdown().await }
    /// ```
    pub fn leave(&self) -> Pending<()> {
        self.call("leaving".to_owned(), |cluster| async move {
            cluster.directory.host.is_leaving.store(true, SeqCst);
            cluster.driver.leave().await;
            cluster.directory.close();
            Ok(())
        })
    }

    /// Waits until this node has left the cluster, or its system has shut down. A service that uses
    /// the cluster can stop then. Unlike [`leave`](Cluster::leave), this only waits.
    pub fn left(&self) -> impl Future<Output = ()> + Send + use<> {
        self.driver.left()
    }

    /// Returns the name of this node.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.directory.host.name
    }

    /// Returns this node.
    #[must_use]
    pub fn node(&self) -> Node {
        self.driver.node()
    }

    /// Returns the address of this node, which others can use as a seed.
    #[must_use]
    pub fn address(&self) -> String {
        self.driver.address()
    }

    /// Returns the [size limit](Config::message_limit) of this node for an encoded message, in
    /// bytes.
    #[must_use]
    pub fn message_limit(&self) -> usize {
        self.directory.host.limits.message
    }

    /// Returns the system of this node. The returned value does not keep the system running.
    #[must_use]
    pub fn system(&self) -> &System {
        &self.directory.host.system
    }

    /// Returns the other nodes that can be reached now, ordered by name.
    #[must_use]
    pub fn nodes(&self) -> Vec<Node> {
        let peers = self.directory.host.peers();
        peers.iter().map(|peer| peer.node.clone()).collect()
    }

    /// Waits until a node of this name can be reached.
    ///
    /// [`join`](Cluster::join) has an example.
    pub fn wait_for_node(&self, name: &str) -> Pending<Node> {
        let name = name.to_owned();
        self.call(
            format!("waiting for the node {name:?}"),
            |cluster| async move {
                if name == cluster.name() {
                    return Ok(cluster.node());
                }
                Ok(cluster.directory.wait_for_node(&name).await?.node.clone())
            },
        )
    }

    /// Returns the node to which a handle sends its messages. For a local actor, that is this node.
    #[must_use]
    pub fn node_of<P: Remote>(&self, actor: &Handle<P>) -> Node {
        RemoteActor::of(&Actor::of(actor))
            .map_or_else(|| self.node(), |remote| remote.peer.node.clone())
    }

    /// Sends all cluster events to an actor until the actor exits permanently, beginning with
    /// [`Joined`](ClusterEvent::Joined) for each node that is already connected.
    ///
    /// The subscription does not keep the actor alive. If a full mailbox refuses an event, the
    /// event is dropped and counted in the actor's `dropped()`.
    ///
    /// # Examples
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # use zctor_cluster::link::Direct;
    /// # use zctor_cluster::{Cluster, Config};
    /// use tokio::sync::mpsc;
    /// use zctor_cluster::ClusterEvent;
    ///
    /// #[actor]
    /// enum Watcher {
    ///     Changed(ClusterEvent),
    /// }
    ///
    /// struct WatcherState(mpsc::UnboundedSender<String>);
    ///
    /// #[handlers]
    /// impl WatcherActor for WatcherState {
    ///     fn changed(&mut self, event: ClusterEvent) {
    ///         if let ClusterEvent::Joined { node, .. } = event {
    ///             self.0.send(node.name().to_owned()).ok();
    ///         }
    ///     }
    /// }
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> zctor::Result<()> {
    /// # let (system_a, system_b) = (System::new()?, System::new()?);
    /// # let config = |name| Config::new(name, Direct::new("127.0.0.1:0"));
    /// # let a = Cluster::join(&system_a, config("a")).await?;
    /// # let _b = Cluster::join(&system_b, config("b").seed(a.address())).await?;
    /// let (sender, mut joined) = mpsc::unbounded_channel();
    /// let watcher = Watcher::spawn(&system_a, WatcherState(sender));
    /// a.subscribe(watcher.recipient(Watcher::Changed));
    /// assert_eq!(joined.recv().await.as_deref(), Some("b"));
    /// # system_b.shutdown().await?;
    /// # system_a.shutdown().await }
    /// ```
    #[doc(alias = "membership")]
    pub fn subscribe(&self, to: Recipient<ClusterEvent>) {
        self.directory.host.events.subscribe(&to);
    }

    /// Lets traces continue in the actors of other nodes. Call it on each node, before you send messages. Only the
    /// first call has an effect. It needs the feature `tracing`, and the manual's page on tracing has a `propagator`
    /// to copy.
    #[cfg(feature = "tracing")]
    pub fn propagate_traces(&self, propagator: impl zctor_codec::TracePropagator) {
        let _ = self.directory.host.traces.0.set(Box::new(propagator));
    }

    fn call<T: 'static, F>(&self, call: String, future: impl FnOnce(Cluster) -> F) -> Pending<T>
    where
        F: Future<Output = Result<T, ClusterError>> + Send + 'static,
    {
        Pending::named(self.system(), call, future(self.clone()))
    }
}

// Declared here, so that the reference lists the constructor first.
mod names;
mod spawning;

/// Methods for crates that build on a cluster, such as `zctor-raft`.
impl Cluster {
    /// Dials the node `name` at `address`, unless it is connected. Use this for a node that you have
    /// found in another way than by a seed, such as in a database.
    ///
    /// The call returns immediately, and the node is dialed for about two failure timeouts, so repeat
    /// the call until [`wait_for_node`](Cluster::wait_for_node) succeeds. The link's rules for addresses
    /// and TLS apply, a node with another name is refused, and an invalid name or address is ignored.
    pub fn connect(&self, name: &str, address: &str) {
        self.driver.connect(name, address);
    }

    /// Returns the [failure timeout](Config::failure_timeout) of this node.
    #[must_use]
    pub fn failure_timeout(&self) -> Duration {
        self.driver.failure_timeout()
    }

    /// Keeps a health report registered until this node leaves, or until the next call with the
    /// same `name`. `None` removes the report.
    ///
    /// Use this for a problem that must stay visible after its service has stopped, such as a
    /// halted replica. The function of the report must not own a `Cluster`, because neither would
    /// then be dropped.
    pub fn keep_report(&self, name: &str, report: Option<zctor_health::Registration>) {
        self.reports.keep(name, report);
    }

    /// Returns true if `node` was stopped on purpose within the last two minutes, and is not back
    /// yet. A health check can then ignore the node's silence, so that a rolling restart raises no
    /// alarm.
    #[must_use]
    pub fn may_be_restarting(&self, node: &str) -> bool {
        self.driver.may_be_restarting(node)
    }

    /// Returns the reason with the remedy, if this node has refused `node` for its old zctor, at most `within`
    /// ago.
    #[doc(hidden)]
    #[must_use]
    pub fn refusal_of(&self, node: &str, within: Duration) -> Option<String> {
        self.driver.refusal_of(node, within)
    }
}

impl fmt::Debug for Cluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Cluster({})", self.node())
    }
}
