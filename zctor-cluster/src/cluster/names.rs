//! The methods of [`Cluster`] for names and groups of actors.

use super::Cluster;

use zctor::Handle;
use zctor::extend::remote::Actor;
use zctor_codec::Remote;

use crate::error::ClusterError;
use crate::names::directory::{Title, check_name};
use crate::pending::Pending;

/// Names and groups.
impl Cluster {
    /// Publishes an actor under a name, so that all nodes can look it up. The name keeps the actor
    /// alive, and becomes free when the actor has exited permanently.
    ///
    /// [`lookup`](Cluster::lookup) has an example.
    ///
    /// A name is not a lock. If two nodes register a name at the same time, or during a network
    /// partition, both keep the name and get [`ClusterEvent::NameConflict`](crate::ClusterEvent::NameConflict).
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
    /// registered the name, returns the actor on the node whose own name sorts first. An actor
    /// that has had its turn in a shutdown is not found.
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
}
