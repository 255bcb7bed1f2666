//! [`Cluster`]: a node, as its program sees it.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use zctor::extend::guard::plain;
use zctor::extend::remote::{self, Actor, Predecessors};
use zctor::{ActorPool, ActorPoolBuilder, Child, Failure, Handle, Recipient, Spawn, System};
use zctor_codec::Remote;

use crate::actors::route::RemoteActor;
use crate::actors::tables::Limits;
use crate::children::rebalance::Placements;
use crate::driver::Driver;
use crate::error::ClusterError;
use crate::events::ClusterEvent;
use crate::health::Reports;
use crate::keeper;
use crate::names::directory::{Directory, Title, check_name};
use crate::names::kinds::factory;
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

    /// Publishes an actor under a name, so that all nodes can look it up. The name keeps the actor
    /// alive, and becomes free when the actor has exited permanently.
    ///
    /// [`lookup`](Cluster::lookup) has an example.
    ///
    /// A name is not a lock. If two nodes register a name at the same time, or during a network
    /// partition, both keep the name and get [`ClusterEvent::NameConflict`].
    ///
    /// So names do not give an actor for each key: two nodes that both look a name up, and register
    /// it if it is missing, can get two actors. [zctor-keyed](https://docs.rs/zctor-keyed) gives
    /// an actor for each key in one process, and [zctor-durable](https://docs.rs/zctor-durable) across
    /// nodes.
    ///
    /// # Errors
    ///
    /// Returns [`ClusterError::NameTaken`] if another actor is known to have the name, and
    /// [`ClusterError::NotLocal`] if the actor belongs to another node or system.
    pub fn register<P: Remote>(&self, name: &str, actor: &Handle<P>) -> Result<(), ClusterError> {
        self.list(&Title::name(name), actor)
    }

    /// Frees a name that this node has registered. Handles that were looked up earlier stay valid.
    /// Returns false if this node does not have the name.
    pub fn unregister(&self, name: &str) -> bool {
        self.directory.remove(&Title::name(name), None)
    }

    /// Finds the actor that is registered under `name` on any node. If several nodes have
    /// registered the name, returns the actor on the node whose own name sorts first.
    ///
    /// This starts no actor, and does not give an actor for each key. If two nodes both get
    /// `NotFound` and then [`register`](Cluster::register) an actor, the name can have two actors.
    /// [zctor-keyed](https://docs.rs/zctor-keyed) gives an actor for each key in one process, and
    /// [zctor-durable](https://docs.rs/zctor-durable) across nodes.
    ///
    /// An unresponsive node delays the lookup until that node is declared dead, so consider adding
    /// a `timeout`.
    ///
    /// # Errors
    ///
    /// Returns [`ClusterError::NotFound`] if no node has the name, [`ClusterError::WrongProtocol`]
    /// if the actor has another enum than `P`, and [`ClusterError::Mismatch`] if it has an
    /// incompatible version of `P`.
    ///
    /// # Examples
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # use zctor_cluster::link::Direct;
    /// # use zctor_cluster::{Cluster, Config};
    /// use std::time::Duration;
    /// use zctor_cluster::ClusterError;
    ///
    /// # #[actor(remote)] enum Counter { Add(u64), #[reply(u64)] Get }
    /// # struct CounterState(u64);
    /// # #[handlers] impl CounterActor for CounterState {
    /// #     fn add(&mut self, amount: u64) { self.0 += amount }
    /// #     fn get(&self) -> u64 { self.0 }
    /// # }
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> zctor::Result<()> {
    /// # let (system_a, system_b) = (System::new()?, System::new()?);
    /// # let config = |name| Config::new(name, Direct::new("127.0.0.1:0"));
    /// # let a = Cluster::join(&system_a, config("a")).await?;
    /// # let b = Cluster::join(&system_b, config("b").seed(a.address())).await?;
    /// a.register("visits", &Counter::spawn(&system_a, CounterState(7)))?;
    ///
    /// let visits = b.lookup::<Counter>("visits").timeout(Duration::from_secs(30)).await?;
    /// assert_eq!(visits.get().await?, 7);
    /// assert_eq!(b.node_of(&visits).name(), "a");
    ///
    /// // To wait until a node registers the name, use `wait_for`.
    /// let missing = b.lookup::<Counter>("orders").await;
    /// assert!(matches!(missing, Err(ClusterError::NotFound { .. })));
    /// # system_b.shutdown().await?;
    /// # system_a.shutdown().await }
    /// ```
    #[doc(alias = "whereis")]
    #[doc(alias = "discover")]
    pub fn lookup<P: Remote>(&self, name: &str) -> Pending<P::Handle> {
        let name = name.to_owned();
        self.call(format!("the lookup of {name:?}"), |cluster| async move {
            Ok(cluster.directory.lookup::<P>(name).await?.into())
        })
    }

    /// Like [`lookup`](Cluster::lookup), but asks one node.
    ///
    /// # Errors
    ///
    /// Fails like `lookup`. Also returns [`ClusterError::Unreachable`] if the node is not in the
    /// cluster, and [`ClusterError::NodeLeft`] if the node leaves before it answers.
    pub fn lookup_on<P: Remote>(&self, node: &str, name: &str) -> Pending<P::Handle> {
        let (node, name) = (node.to_owned(), name.to_owned());
        self.call(
            format!("the lookup of {name:?} on {node:?}"),
            |cluster| async move { Ok(cluster.directory.lookup_on::<P>(node, name).await?.into()) },
        )
    }

    /// Like [`lookup`](Cluster::lookup), but waits until a node has the name.
    pub fn wait_for<P: Remote>(&self, name: &str) -> Pending<P::Handle> {
        let name = name.to_owned();
        self.call(
            format!("waiting for the actor {name:?}"),
            |cluster| async move { Ok(cluster.directory.wait_for::<P>(&name).await?.into()) },
        )
    }

    /// Adds a local actor to a group. The group keeps the actor alive until the actor leaves the
    /// group or exits.
    ///
    /// [`members`](Cluster::members) has an example.
    ///
    /// # Errors
    ///
    /// Returns [`ClusterError::NotLocal`] if the actor belongs to another node or system, and
    /// [`ClusterError::TooMany`] if this node has too many names, or too many members of the group.
    pub fn join_group<P: Remote>(
        &self,
        group: &str,
        actor: &Handle<P>,
    ) -> Result<(), ClusterError> {
        self.list(&Title::group(group), actor)
    }

    /// Removes a local actor from a group. Returns false if the actor was not a member.
    pub fn leave_group<P: Remote>(&self, group: &str, actor: &Handle<P>) -> bool {
        Actor::of(actor).is_of(self.system())
            && self
                .directory
                .remove(&Title::group(group), Some(actor.id().get()))
    }

    /// Returns the members of a group on all nodes. If a node leaves before it answers, its members
    /// are missing from the result.
    ///
    /// # Errors
    ///
    /// Returns [`ClusterError::WrongProtocol`] if a member has another enum than `P`, and
    /// [`ClusterError::Mismatch`] if a member has an incompatible version of `P`.
    ///
    /// # Examples
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # use zctor_cluster::link::Direct;
    /// # use zctor_cluster::{Cluster, Config};
    /// # #[actor(remote)] enum Counter { Add(u64), #[reply(u64)] Get }
    /// # struct CounterState(u64);
    /// # #[handlers] impl CounterActor for CounterState {
    /// #     fn add(&mut self, amount: u64) { self.0 += amount }
    /// #     fn get(&self) -> u64 { self.0 }
    /// # }
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> zctor::Result<()> {
    /// # let (system_a, system_b) = (System::new()?, System::new()?);
    /// # let config = |name| Config::new(name, Direct::new("127.0.0.1:0"));
    /// # let a = Cluster::join(&system_a, config("a")).await?;
    /// # let b = Cluster::join(&system_b, config("b").seed(a.address())).await?;
    /// a.join_group("counters", &Counter::spawn(&system_a, CounterState(1)))?;
    /// b.join_group("counters", &Counter::spawn(&system_b, CounterState(2)))?;
    ///
    /// let mut total = 0;
    /// for counter in b.members::<Counter>("counters").await? {
    ///     total += counter.get().await?;
    /// }
    /// assert_eq!(total, 3);
    /// # system_b.shutdown().await?;
    /// # system_a.shutdown().await }
    /// ```
    pub fn members<P: Remote>(&self, group: &str) -> Pending<Vec<P::Handle>> {
        let group = group.to_owned();
        self.call(
            format!("the lookup of the group {group:?}"),
            |cluster| async move {
                let members = cluster.directory.members::<P>(&group).await?;
                Ok(members.into_iter().map(Into::into).collect())
            },
        )
    }

    /// Registers a function by which any node can start actors on this node, under the name `kind`.
    ///
    /// [`spawn_on`](Cluster::spawn_on) has an example.
    ///
    /// `spawn` must not block, because it runs on a worker thread. If it panics, the node that
    /// asked for the actor gets an error.
    ///
    /// # Errors
    ///
    /// Returns [`ClusterError::NameTaken`] if this node has already registered the kind.
    pub fn register_kind<P: Remote, A: DeserializeOwned + Send + 'static>(
        &self,
        kind: &str,
        spawn: impl Fn(&System, A) -> P::Handle + Send + Sync + 'static,
    ) -> Result<(), ClusterError> {
        self.register_fallible_kind::<P, A>(kind, move |system, argument| {
            Ok(spawn(system, argument))
        })
    }

    /// Like [`register_kind`](Cluster::register_kind), for a function that can fail, such as one that uses an
    /// actor's builder. The node that has asked gets [`ClusterError::SpawnFailed`] with the error's message, and a
    /// pool tries its next node.
    ///
    /// # Errors
    /// Returns [`ClusterError::NameTaken`] if this node has already registered the kind.
    pub fn register_fallible_kind<P: Remote, A: DeserializeOwned + Send + 'static>(
        &self,
        kind: &str,
        spawn: impl Fn(&System, A) -> Result<P::Handle, Failure> + Send + Sync + 'static,
    ) -> Result<(), ClusterError> {
        self.directory.add_kind(kind, &factory::<P, A>(spawn))
    }

    /// Starts an actor of a [kind](Cluster::register_kind) on `node`, which may be this node, and
    /// waits until the actor's `on_start` has returned.
    ///
    /// `argument` must have the type that the kind's function takes. Like any actor, the new actor
    /// stops when its last handle is dropped.
    ///
    /// # Errors
    ///
    /// Returns [`ClusterError::UnknownKind`] if the node has not registered the kind, and
    /// [`ClusterError::SpawnFailed`] if the actor does not start. Also fails like
    /// [`lookup_on`](Cluster::lookup_on).
    ///
    /// # Examples
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # use zctor_cluster::link::Direct;
    /// # use zctor_cluster::{Cluster, Config};
    /// # #[actor(remote)] enum Counter { Add(u64), #[reply(u64)] Get }
    /// # struct CounterState(u64);
    /// # #[handlers] impl CounterActor for CounterState {
    /// #     fn add(&mut self, amount: u64) { self.0 += amount }
    /// #     fn get(&self) -> u64 { self.0 }
    /// # }
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> zctor::Result<()> {
    /// # let (system_a, system_b) = (System::new()?, System::new()?);
    /// # let config = |name| Config::new(name, Direct::new("127.0.0.1:0"));
    /// # let a = Cluster::join(&system_a, config("a")).await?;
    /// # let b = Cluster::join(&system_b, config("b").seed(a.address())).await?;
    /// a.register_kind::<Counter, u64>("counter", |system, start| {
    ///     Counter::spawn(system, CounterState(start))
    /// })?;
    ///
    /// let counter = b.spawn_on::<Counter>("a", "counter", 10_u64).await?;
    /// assert_eq!(counter.get().await?, 10);
    /// assert_eq!(b.node_of(&counter).name(), "a");
    /// # system_b.shutdown().await?;
    /// # system_a.shutdown().await }
    /// ```
    #[doc(alias = "remote_spawn")]
    pub fn spawn_on<P: Remote>(
        &self,
        node: &str,
        kind: &str,
        argument: impl Serialize + Send + Sync + 'static,
    ) -> Pending<P::Handle> {
        let (node, kind) = (node.to_owned(), kind.to_owned());
        self.call(
            format!("the start of {kind:?} on {node:?}"),
            |cluster| async move {
                let spawned = cluster
                    .directory
                    .spawn_on::<P>(&node, &kind, &argument, false);
                Ok(spawned.await?.into())
            },
        )
    }

    /// Returns a child that runs on `node`, for a supervisor on this node.
    ///
    /// Each start of the child works like [`spawn_on`](Cluster::spawn_on), but waits up to 15 seconds for the node
    /// to be there and to have the kind. The child's handle stays valid across restarts, even if the supervisor's factory
    /// chooses another node.
    pub fn child_on<P: Remote>(
        &self,
        node: &str,
        kind: &str,
        argument: impl Serialize + Send + Sync + 'static,
    ) -> Child<P> {
        let plan = Arc::new((self.clone(), node.to_owned(), kind.to_owned(), argument));
        remote::placed_child(self.killed.clone(), move |relay| async move {
            let (Cluster { directory, .. }, node, kind, argument) = &*plan;
            directory.start_child(&relay, (node, kind), argument).await
        })
    }

    /// Returns the builder of a pool whose workers are spread over the nodes that have registered
    /// the kind, including this node.
    ///
    /// Each worker starts on the node with the fewest workers of this pool, or on the next if it fails or hangs there. If no
    /// node can start it, it waits 15 seconds for one. The workers of a node that leaves in order move to
    /// the others and cost no restart of the budget. The workers of a lost node together cost one.
    ///
    /// The pool's `by_key` does not give an actor for each key. Many keys share a worker, and a
    /// pool that another node builds has other workers.
    /// [zctor-keyed](https://docs.rs/zctor-keyed) gives an actor for each key in one process, and
    /// [zctor-durable](https://docs.rs/zctor-durable) across nodes.
    pub fn pool<P: Remote>(
        &self,
        kind: &str,
        argument: impl Serialize + Send + Sync + 'static,
    ) -> ActorPoolBuilder<P, (), Workers<P>> {
        let plan = Arc::new((self.clone(), self.placements.add(kind), argument));
        remote::pool::<P, Workers<P>>(Box::new(move |index| {
            let plan = Arc::clone(&plan);
            remote::placed_child(plan.0.killed.clone(), move |relay| async move {
                let (Cluster { directory, .. }, placement, argument) = &*plan;
                directory
                    .start_worker(&relay, (placement, index), argument)
                    .await
            })
        }))
    }

    /// Spreads the workers of a [`pool`](Cluster::pool) evenly over the nodes that have its kind, and returns the
    /// number of workers that have moved. Call it after a rolling update, or when a node has joined.
    ///
    /// The workers move one at a time. Each finishes its current message, within the pool's `shutdown`
    /// timeout, and starts with a new state on another node. It keeps its index, its handle and its
    /// queue, and costs no restart of the budget. Any other pool is left as it is.
    ///
    /// No worker moves to a node on which one has crashed or was lost within the pool's `within`. The call returns
    /// early if the pool stops or restarts, or if a move takes longer than a minute.
    ///
    /// # Errors
    /// Returns [`ClusterError::SpawnFailed`] if a node cannot start a worker. That worker runs elsewhere, and the
    /// workers are spread over the other nodes. Later calls skip the node and return the same error, for ten minutes
    /// or until the node restarts. Returns [`ClusterError::UnknownKind`] if no node has the kind.
    pub fn rebalance<P: Remote + Spawn>(&self, pool: &ActorPool<P>) -> Pending<usize> {
        let pool = pool.clone();
        self.call(
            "the rebalancing of a pool".to_owned(),
            |cluster| async move {
                let workers = Vec::from_iter(pool.workers().map(|it| Actor::of::<P>(&it)));
                let is_own = Actor::of(pool.actor()).is_of(cluster.system());
                match cluster.placements.of(&workers).filter(|_| is_own) {
                    Some(placement) => cluster.directory.rebalance(&placement, &workers).await,
                    None => Ok(0),
                }
            },
        )
    }

    /// Lets traces continue in the actors of other nodes. Call it on each node, before you send messages. Only the
    /// first call has an effect. It needs the feature `tracing`, and the manual's page on tracing has a `propagator`
    /// to copy.
    #[cfg(feature = "tracing")]
    pub fn propagate_traces(&self, propagator: impl zctor_codec::TracePropagator) {
        let _ = self.directory.host.traces.0.set(Box::new(propagator));
    }

    fn list<P: Remote>(&self, title: &Title, actor: &Handle<P>) -> Result<(), ClusterError> {
        check_name(&title.name)?;
        let shown = (!title.is_group).then_some(title.name.as_str());
        let local = Some(actor).filter(|actor| !Actor::of(actor).is_proxy());
        let lent = local.and_then(|actor| self.directory.host.export(actor, shown));
        let lent = lent.ok_or_else(|| ClusterError::NotLocal {
            actor: actor.label(),
            node: self.name().to_owned(),
        })?;
        self.directory.add(title, &lent)
    }

    fn call<T: 'static, F>(&self, call: String, future: impl FnOnce(Cluster) -> F) -> Pending<T>
    where
        F: Future<Output = Result<T, ClusterError>> + Send + 'static,
    {
        Pending::named(self.system(), call, future(self.clone()))
    }
}

type Workers<P> = Box<dyn FnMut(usize) -> Child<P> + Send>;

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
}

impl fmt::Debug for Cluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Cluster({})", self.node())
    }
}
