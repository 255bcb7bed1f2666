//! The methods of [`Cluster`] that start actors on other nodes.

use super::Cluster;
use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;
use zctor::extend::remote::{self, Actor};
use zctor::pools_and_topics::ActorPoolBuilder;
use zctor::{ActorPool, Child, Failure, Spawn, System};
use zctor_codec::Remote;

use crate::error::ClusterError;
use crate::names::kinds::factory;
use crate::pending::Pending;

type Workers<P> = Box<dyn FnMut(usize) -> Child<P> + Send>;

/// Actors on other nodes.
impl Cluster {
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
    /// actor's builder. The node that has asked gets [`ClusterError::SpawnFailed`] with the error's message as its `source()`, and a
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
}
