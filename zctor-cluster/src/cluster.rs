//! [`Cluster`]: a node, as its program sees it.

use std::fmt;
use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;
use zctor::__private::remote::{self, Actor, Predecessors};
use zctor::{ActorPoolBuilder, Child, Handle, Recipient, System};

use crate::actors::route::RemoteActor;
use crate::actors::tables::Limits;
use crate::codec::Remote;
use crate::driver::Driver;
use crate::error::ClusterError;
use crate::events::ClusterEvent;
use crate::guard::plain;
use crate::keeper;
use crate::names::directory::{Directory, Title, check_name};
use crate::names::kinds::factory;
use crate::names::sessions::Sessions;
use crate::pending::Pending;
use crate::{Config, Node};

/// This node of a cluster: it finds actors on other nodes, and lets them find its own.
///
/// A clone is cheap. The node stays until [`leave`](Cluster::leave) or the end of its system, also
/// without a `Cluster`. The guarantees are in zctor's `docs/cluster.md`.
///
/// Names of actors, groups and kinds have 1 to 255 bytes. Each call fails with
/// [`ClusterError::InvalidName`] for others, and with [`ClusterError::Closed`] when this node has
/// left.
///
/// ```
/// use zctor::prelude::*;
/// use zctor_cluster::link::Direct;
/// use zctor_cluster::{Cluster, Config};
///
/// #[actor(remote)]
/// enum Oracle { #[reply(u32)] Answer }
/// struct Deep;
/// #[handlers]
/// impl OracleActor for Deep { fn answer(&self) -> u32 { 42 } }
///
/// # fn main() -> zctor::Result<()> {
/// let (first, second) = (System::new()?, System::new()?);
/// let config = |name| Config::new(name, Direct::new("127.0.0.1:0"));
/// let a = Cluster::join(&first, config("a")).wait()?;
/// let b = Cluster::join(&second, config("b").seed(a.address())).wait()?;
///
/// a.register("oracle", &Oracle::spawn(&first, Deep))?;
/// let oracle: OracleHandle = b.lookup::<Oracle>("oracle").wait()?;
/// assert_eq!(oracle.answer().wait()?, 42);
/// # Ok(()) }
/// ```
#[derive(Clone)]
pub struct Cluster {
    directory: Arc<Directory>,
    driver: Arc<Driver>,
    killed: Predecessors,
}

impl Cluster {
    /// Makes `system` a node. It is ready when the node listens and, if it has seeds, one of them
    /// has answered. Other nodes may follow a moment later.
    ///
    /// # Errors
    /// [`ClusterError::Join`] with the reason.
    pub fn join(system: &System, config: Config) -> Pending<Cluster> {
        let call = format!("joining as the node `{}`", plain(&config.name));
        let limits = Limits {
            message: config.message_limit,
            queue: config.queue_limit,
        };
        let directory = Directory::new(system, &config.name, limits);
        let says_goodbye = config.leaves_at_shutdown;
        Pending::named(system, call, async move {
            let system = directory.host.system.clone();
            let sessions = Arc::new(Sessions(Arc::clone(&directory)));
            let driver = Driver::start(&system, config, sessions).await;
            let driver = Arc::new(driver.map_err(ClusterError::Join)?);
            keeper::start(&directory, &driver, says_goodbye);
            Ok(Cluster {
                directory,
                driver,
                killed: Predecessors::default(),
            })
        })
    }

    /// Sends what is queued, and leaves the cluster. Remote handles end, and names and groups no
    /// longer keep their actors alive. [`Config::leave_at_shutdown`] has the shutdown call this when
    /// the actors need the cluster no more.
    pub fn leave(&self) -> Pending<()> {
        self.call("leaving".to_owned(), |cluster| async move {
            cluster.driver.leave().await;
            cluster.directory.close();
            Ok(())
        })
    }

    /// Waits until this node has left, or its system has ended. zctor-raft ends its clients then.
    #[doc(hidden)]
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

    /// Returns the [size](Config::message_limit) of the largest message of this node.
    #[must_use]
    pub fn message_limit(&self) -> usize {
        self.directory.host.limits.message
    }

    /// Returns the system of this node. It does not keep the system running.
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

    /// Returns the node that the messages of a handle are sent to: this one for a local actor.
    #[must_use]
    pub fn node_of<P: Remote>(&self, actor: &Handle<P>) -> Node {
        RemoteActor::of(&Actor::of(actor)).map_or_else(|| self.node(), |it| it.peer.node.clone())
    }

    /// Sends all events to an actor until that ends for good, beginning with
    /// [`Joined`](ClusterEvent::Joined) for each present node. It does not keep the actor alive.
    /// An event that a full mailbox refuses is dropped, and counted by the actor.
    pub fn subscribe(&self, to: Recipient<ClusterEvent>) {
        self.directory.host.events.subscribe(&to);
    }

    /// Lets all nodes find an actor under a name. The name keeps the actor alive, and is free again
    /// when the actor has ended for good.
    ///
    /// A name is no lock: two nodes that take it at the same time, or while they are cut off, both
    /// keep it and get [`ClusterEvent::NameConflict`].
    ///
    /// # Errors
    /// [`ClusterError::NameTaken`] if another actor is known to have the name, and
    /// [`ClusterError::NotLocal`].
    pub fn register<P: Remote>(&self, name: &str, actor: &Handle<P>) -> Result<(), ClusterError> {
        self.list(&Title::name(name), actor)
    }

    /// Frees a name of this node. Handles that were looked up stay valid. Returns false if this
    /// node does not have the name.
    pub fn unregister(&self, name: &str) -> bool {
        self.directory.remove(&Title::name(name), None)
    }

    /// Finds the actor of a name on any node. Of several nodes with the name, the one whose own
    /// name sorts first is chosen.
    ///
    /// # Errors
    /// [`ClusterError::NotFound`] when all nodes have been asked, [`ClusterError::WrongProtocol`]
    /// and [`ClusterError::Mismatch`].
    pub fn lookup<P: Remote>(&self, name: &str) -> Pending<P::Handle> {
        let name = name.to_owned();
        self.call(format!("the lookup of {name:?}"), |cluster| async move {
            Ok(cluster.directory.lookup::<P>(name).await?.into())
        })
    }

    /// Like [`lookup`](Cluster::lookup), but asks one node.
    ///
    /// # Errors
    /// Also [`ClusterError::Unreachable`] and [`ClusterError::NodeLeft`].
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

    /// Adds an actor to a group, which keeps it alive until it leaves the group or ends.
    ///
    /// # Errors
    /// [`ClusterError::NotLocal`] and [`ClusterError::TooMany`].
    pub fn join_group<P: Remote>(
        &self,
        group: &str,
        actor: &Handle<P>,
    ) -> Result<(), ClusterError> {
        self.list(&Title::group(group), actor)
    }

    /// Removes an actor of this node from a group. Returns false if it was no member.
    pub fn leave_group<P: Remote>(&self, group: &str, actor: &Handle<P>) -> bool {
        Actor::of(actor).is_of(self.system())
            && self
                .directory
                .remove(&Title::group(group), Some(actor.id().get()))
    }

    /// Asks all nodes for the members of a group. A node that leaves meanwhile has none.
    ///
    /// # Errors
    /// [`ClusterError::WrongProtocol`] or [`ClusterError::Mismatch`] if a member is no `P`.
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

    /// Lets all nodes start actors here. `spawn` runs on a worker thread, so it must not block. Its
    /// panic is an error for the node that has asked.
    ///
    /// # Errors
    /// [`ClusterError::NameTaken`] if this node has the kind already.
    pub fn register_kind<P: Remote, A: DeserializeOwned + Send + 'static>(
        &self,
        kind: &str,
        spawn: impl Fn(&System, A) -> P::Handle + Send + Sync + 'static,
    ) -> Result<(), ClusterError> {
        self.directory.add_kind(kind, &factory::<P, A>(spawn))
    }

    /// Starts an actor of a [kind](Cluster::register_kind) on a node, which may be this one, and
    /// waits for its `on_start`. `argument` must have the type that the kind takes. Like any actor,
    /// it stops when its last handle is dropped.
    ///
    /// # Errors
    /// [`ClusterError::UnknownKind`], [`ClusterError::SpawnFailed`], and those of
    /// [`lookup_on`](Cluster::lookup_on).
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

    /// Returns a child for a supervisor of this node, whose state is on `node`. Each start is like
    /// [`spawn_on`](Cluster::spawn_on), and fails if that does. The child's handle outlives
    /// restarts, also if the supervisor's factory chooses another node.
    pub fn child_on<P: Remote>(
        &self,
        node: &str,
        kind: &str,
        argument: impl Serialize + Send + Sync + 'static,
    ) -> Child<P> {
        let plan = Arc::new((self.clone(), node.to_owned(), kind.to_owned(), argument));
        remote::child(plan.0.killed.clone(), move || {
            let plan = Arc::clone(&plan);
            async move {
                let (cluster, node, kind, argument) = &*plan;
                Ok(cluster
                    .directory
                    .spawn_on(node, kind, argument, true)
                    .await?)
            }
        })
    }

    /// Makes a pool whose workers are spread over the nodes that have the kind, this one included.
    /// A worker whose node leaves is restarted on another, which counts as a restart of the pool.
    pub fn pool<P: Remote>(
        &self,
        kind: &str,
        argument: impl Serialize + Send + Sync + 'static,
    ) -> ActorPoolBuilder<P, (), Workers<P>> {
        let plan = Arc::new((self.clone(), kind.to_owned(), argument));
        remote::pool::<P, Workers<P>>(Box::new(move |index| {
            let plan = Arc::clone(&plan);
            remote::child(plan.0.killed.clone(), move || {
                let plan = Arc::clone(&plan);
                async move {
                    let (cluster, kind, argument) = &*plan;
                    Ok(cluster
                        .directory
                        .spawn_worker(index, kind, argument)
                        .await?)
                }
            })
        }))
    }

    fn list<P: Remote>(&self, title: &Title, actor: &Handle<P>) -> Result<(), ClusterError> {
        check_name(&title.name)?;
        let shown = (!title.is_group).then_some(title.name.as_str());
        let local = Some(actor).filter(|actor| Actor::of(actor).route().is_none());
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

impl fmt::Debug for Cluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Cluster({})", self.node())
    }
}
