//! [`Replica`]: a member of a group, as its program sees it.

use std::fmt;
use std::path::PathBuf;
use std::pin::pin;
use std::sync::Arc;

use futures_util::future::{Either, select};
use openraft::rt::WatchReceiver;
use tokio::sync::oneshot;
use zctor_cluster::Cluster;

use super::member::Member;
use super::restarts::{Running, launch};
use super::{Config, Pending, ReplicaError, Status};
use crate::machine::{Changes, Machine};
use crate::network::Peers;
use crate::network::wire::Change;
use crate::typed::Replicated;

/// This node's replica of a replicated actor.
///
/// Cloning is cheap. The replica runs until you call [`stop`](Replica::stop), it fails permanently, or its node
/// leaves, even if you drop every `Replica`. A shutdown of the system stops the replica after the
/// actors, in the same way as `stop`. The [guide](crate::guide::replication_operations) explains
/// how to operate a group.
///
/// You can change the members and the leader from any member, and under load. A change needs a
/// majority, and is retried until [`Config::change_timeout`] expires. After
/// [`ReplicaError::Timeout`] the change may be partly done, so repeat the call to finish it.
///
/// # Examples
///
/// A group of one voter, with its log in memory. In production, list three voters and use
/// [`Storage::directory`](crate::Storage::directory). The examples of the methods continue from
/// this `replica`.
///
/// ```
/// use zctor::prelude::*;
/// use zctor_cluster::{Cluster, link::Direct};
/// use zctor_raft::{Config, Role, Storage};
///
/// #[actor(replicated)]
/// enum Counter {
///     Add(u64),
///     #[reply(u64)]
///     Get,
/// }
///
/// #[derive(serde::Serialize, serde::Deserialize)]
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
/// # fn main() -> zctor::Result<()> { tokio::runtime::Runtime::new()?.block_on(async {
/// let system = System::new()?;
/// let node = zctor_cluster::Config::new("a", Direct::new("127.0.0.1:0"));
/// let cluster = Cluster::join(&system, node).await?;
///
/// let config = Config::new(["a"], Storage::memory());
/// let replica = Counter::replicate(&cluster, "visits", config, CounterState(0)).await?;
///
/// // The handle calls the actor, and the replica operates the group.
/// let visits: CounterHandle = replica.handle();
/// visits.add(1)?;
/// assert_eq!(visits.get().await?, 1);
///
/// let status = replica.status();
/// assert_eq!(status.role, Role::Leader);
/// assert_eq!(status.voters, ["a"]);
///
/// replica.stop().await?;
/// assert_eq!(replica.status().role, Role::Stopped);
/// # system.shutdown().await }) }
/// ```
#[doc(alias = "RaftNode")]
pub struct Replica<P: Replicated> {
    handle: P::Handle,
    control: Control,
}

/// The part of a [`Replica`] that is not generic.
#[derive(Clone)]
struct Control {
    cluster: Cluster,
    running: Running,
    changes: Changes,
}

pub(crate) fn start<P: Replicated>(
    cluster: &Cluster,
    name: &str,
    config: Config,
    machine: Machine,
) -> Pending<Replica<P>> {
    let control = Control::start(cluster.clone(), name.to_owned(), P::NAME, config, machine);
    let name = name.to_owned();
    Pending::new(cluster.system(), async move {
        let control = control.await?;
        let peers = Peers::new(&control.cluster, &name);
        let handle = crate::client::handle::<P>(&control.cluster, &name, peers);
        Ok(Replica { handle, control })
    })
}

impl<P: Replicated> Replica<P> {
    /// Returns the handle of the actor. The handle follows the leader, and keeps working after this
    /// replica has stopped.
    ///
    /// Each call returns a clone of the same handle, so `stop` on any clone closes all of them.
    #[must_use]
    pub fn handle(&self) -> P::Handle {
        self.handle.clone()
    }

    /// Returns this replica's view of the group, without asking another node.
    #[must_use]
    pub fn status(&self) -> Status {
        self.control.status()
    }

    /// Subscribes to the changes of this replica's state from now on.
    #[must_use]
    pub fn changes(&self) -> Changes {
        self.control.changes.fresh()
    }

    /// Adds a learner, which is a member without a vote, and waits until it has caught up. Start a
    /// replica with [`Config::join`] on that node.
    ///
    /// # Errors
    ///
    /// Returns [`ReplicaError::Refused`] if the node has the data of another group, is already a
    /// member with different storage, or would be the 33rd member.
    ///
    /// # Examples
    ///
    /// Add the node `b`, and give it a vote:
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # use zctor_cluster::{Cluster, link::Direct};
    /// # use zctor_raft::{Config, Storage};
    /// # #[actor(replicated)] enum Counter { Add(u64), #[reply(u64)] Get }
    /// # #[derive(serde::Serialize, serde::Deserialize)] struct CounterState(u64);
    /// # #[handlers] impl CounterActor for CounterState {
    /// #     fn add(&mut self, amount: u64) { self.0 += amount }
    /// #     fn get(&self) -> u64 { self.0 }
    /// # }
    /// # fn main() -> zctor::Result<()> { tokio::runtime::Runtime::new()?.block_on(async {
    /// # let system = System::new()?;
    /// # let node = zctor_cluster::Config::new("a", Direct::new("127.0.0.1:0"));
    /// # let cluster = Cluster::join(&system, node).await?;
    /// # let config = Config::new(["a"], Storage::memory());
    /// # let replica = Counter::replicate(&cluster, "visits", config, CounterState(0)).await?;
    /// # let system_b = System::new()?;
    /// # let node = zctor_cluster::Config::new("b", Direct::new("127.0.0.1:0"));
    /// # let cluster_b = Cluster::join(&system_b, node.seed(cluster.address())).await?;
    /// // On node b. The group's state replaces the state that is passed here.
    /// let config = Config::join(Storage::memory());
    /// Counter::replicate(&cluster_b, "visits", config, CounterState(0)).await?;
    ///
    /// // On any member:
    /// replica.add_learner("b").await?;
    /// replica.promote("b").await?;
    /// assert_eq!(replica.status().voters, ["a", "b"]);
    /// # replica.remove("b").await?;
    /// # system_b.shutdown().await?;
    /// # system.shutdown().await }) }
    /// ```
    #[doc(alias = "add_member")]
    #[doc(alias = "add_node")]
    pub fn add_learner(&self, node: &str) -> Pending<()> {
        self.control.change(Change::AddLearner(node.to_owned()))
    }

    /// Makes a learner a voter, as soon as it has caught up.
    ///
    /// [`add_learner`](Replica::add_learner) has an example.
    ///
    /// # Errors
    ///
    /// Returns [`ReplicaError::NotMember`] if the node has not been added to the group.
    pub fn promote(&self, node: &str) -> Pending<()> {
        self.control.change(Change::Promote(node.to_owned()))
    }

    /// Removes a voter or a learner, even if it is dead or is the leader. The removed replica keeps
    /// running, so stop it yourself.
    ///
    /// # Errors
    ///
    /// Returns [`ReplicaError::NotMember`] if the node is not in the group, and
    /// [`ReplicaError::Refused`] if no majority of the remaining voters answers.
    pub fn remove(&self, node: &str) -> Pending<()> {
        self.control.change(Change::Remove(node.to_owned()))
    }

    /// Waits until `new` has caught up, and then replaces the member `old` with it. For a node that
    /// has lost its disk, pass the node's name twice.
    ///
    /// # Errors
    ///
    /// Fails like [`add_learner`](Replica::add_learner) and [`remove`](Replica::remove).
    pub fn replace(&self, old: &str, new: &str) -> Pending<()> {
        let (old, new) = (old.to_owned(), new.to_owned());
        self.control.change(Change::Replace { old, new })
    }

    /// Makes a voter the leader, without waiting for an election timeout.
    ///
    /// # Errors
    ///
    /// Returns [`ReplicaError::NotMember`] if the node is not in the group, and
    /// [`ReplicaError::Refused`] if the node is a learner.
    pub fn transfer_leadership(&self, node: &str) -> Pending<()> {
        self.control
            .change(Change::TransferLeadership(node.to_owned()))
    }

    /// Takes a snapshot of this replica, so that its log can be truncated. Returns the index of the
    /// last entry that the snapshot includes.
    ///
    /// # Errors
    ///
    /// Returns [`ReplicaError::Snapshot`] if the state cannot be saved or loaded again, and
    /// [`ReplicaError::Storage`] if the storage fails. The log is then kept.
    pub fn snapshot(&self) -> Pending<u64> {
        self.control.snapshot()
    }

    /// Takes a snapshot and writes it to a file, for [`Config::restore`]. Returns the index of the
    /// last entry in the backup.
    ///
    /// The backup contains every command that was acknowledged before the call.
    ///
    /// # Errors
    ///
    /// Returns [`ReplicaError::Timeout`] if no leader confirms within [`Config::change_timeout`]
    /// that this replica is up to date. Also fails like [`snapshot`](Replica::snapshot). After an
    /// error, an earlier file at `path` is kept.
    ///
    /// # Examples
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # use zctor_cluster::{Cluster, link::Direct};
    /// # use zctor_raft::{Config, Storage};
    /// # #[actor(replicated)] enum Counter { Add(u64), #[reply(u64)] Get }
    /// # #[derive(serde::Serialize, serde::Deserialize)] struct CounterState(u64);
    /// # #[handlers] impl CounterActor for CounterState {
    /// #     fn add(&mut self, amount: u64) { self.0 += amount }
    /// #     fn get(&self) -> u64 { self.0 }
    /// # }
    /// # fn main() -> zctor::Result<()> { tokio::runtime::Runtime::new()?.block_on(async {
    /// # let system = System::new()?;
    /// # let node = zctor_cluster::Config::new("a", Direct::new("127.0.0.1:0"));
    /// # let cluster = Cluster::join(&system, node).await?;
    /// # let config = Config::new(["a"], Storage::memory());
    /// # let replica = Counter::replicate(&cluster, "visits", config, CounterState(0)).await?;
    /// # let path = std::env::temp_dir().join(format!("visits-{}.backup", std::process::id()));
    /// let visits = replica.handle();
    /// visits.add(5)?;
    /// assert_eq!(visits.get().await?, 5);
    /// replica.backup(&path).await?;
    /// replica.stop().await?;
    ///
    /// // A new group, with empty storage, starts from the backup.
    /// let config = Config::new(["a"], Storage::memory()).restore(&path);
    /// let restored = Counter::replicate(&cluster, "visits", config, CounterState(0)).await?;
    /// assert_eq!(restored.handle().get().await?, 5);
    /// # std::fs::remove_file(&path)?;
    /// # system.shutdown().await }) }
    /// ```
    pub fn backup(&self, path: impl Into<PathBuf>) -> Pending<u64> {
        self.control.backup(path.into())
    }

    /// Writes a backup without asking a leader, for a group that has lost its majority. Returns the
    /// index of the last entry in the backup.
    ///
    /// The backup contains every command in this replica's log, committed or not. So it **can lack
    /// acknowledged commands** that had not reached this replica, and **can contain commands whose
    /// callers got a timeout**. Of several survivors, use the one with the highest
    /// [`Status::last_term`], and among equals the highest [`Status::last_index`].
    ///
    /// The commands are applied to a copy of the state, so the replica itself does not change. The
    /// call needs space for a snapshot in the replica's directory, and memory for one more state.
    /// If an entry cannot be read or applied, the backup ends before that entry, and a warning goes
    /// to stderr.
    ///
    /// # Errors
    ///
    /// Fails like [`snapshot`](Replica::snapshot). An earlier file at `path` is then kept.
    pub fn backup_unconfirmed(&self, path: impl Into<PathBuf>) -> Pending<u64> {
        self.control.rescue(path.into())
    }

    /// Stops this replica, and waits until its tasks, state and files are freed. A leader first
    /// tries to hand over to another voter. The node stays a member of the group.
    ///
    /// # Errors
    ///
    /// If the replica had already failed, returns the reason.
    pub fn stop(&self) -> Pending<()> {
        self.control.stop()
    }

    /// Waits until this replica has stopped permanently. After an I/O error it is instead restarted with
    /// a backoff of 1 to 30 seconds, and has the role [`Stopped`](crate::Role::Stopped) meanwhile.
    ///
    /// # Errors
    ///
    /// If the replica has failed, returns the reason, which is usually [`ReplicaError::Halted`] or
    /// [`ReplicaError::Storage`].
    pub fn stopped(&self) -> Pending<()> {
        self.control.stopped()
    }
}

impl Control {
    fn start(
        cluster: Cluster,
        name: String,
        protocol: &'static str,
        config: Config,
        machine: Machine,
    ) -> Pending<Control> {
        Pending::new(&cluster.system().clone(), async move {
            let changes = machine.changes();
            let running = launch(&cluster, &name, protocol, config, machine).await?;
            Ok(Control {
                cluster,
                running,
                changes,
            })
        })
    }

    fn status(&self) -> Status {
        let life = self.running.life.borrow_watched().clone();
        match (life.end, life.member.upgrade()) {
            (Some(end), _) => end.status,
            (None, Some(member)) => member.status(),
            (None, None) => Status {
                node: self.cluster.name().to_owned(),
                ..Status::default()
            },
        }
    }

    fn change(&self, change: Change) -> Pending<()> {
        self.call(|member| async move { member.change(change).await })
    }

    fn snapshot(&self) -> Pending<u64> {
        self.call(|member| async move { member.take_snapshot().await })
    }

    fn backup(&self, path: PathBuf) -> Pending<u64> {
        self.call(move |member| async move {
            member.confirm().await?;
            member.back_up(path).await
        })
    }

    fn rescue(&self, path: PathBuf) -> Pending<u64> {
        self.call(move |member| async move { member.rescue(path).await })
    }

    fn stop(&self) -> Pending<()> {
        let (stop, stopped) = (Arc::clone(&self.running.stop), self.stopped());
        Pending::new(self.cluster.system(), async move {
            stop.notify_one();
            stopped.await
        })
    }

    fn stopped(&self) -> Pending<()> {
        let mut life = self.running.life.clone();
        Pending::new(self.cluster.system(), async move {
            // Waits for the sender to be dropped, not for its value: the caller may reopen the
            // storage as soon as this returns.
            while life.changed().await.is_ok() {}
            let end = life.borrow_watched().end.clone();
            end.map_or(Ok(()), |end| end.reason)
        })
    }

    /// Runs `work` as a task of the replica, until the caller or the replica is gone.
    fn call<T, F>(&self, work: impl FnOnce(Arc<Member>) -> F + Send + 'static) -> Pending<T>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, ReplicaError>> + Send,
    {
        let life = self.running.life.clone();
        Pending::new(self.cluster.system(), async move {
            let member = life.borrow_watched().member.upgrade();
            let member = member.ok_or(ReplicaError::Stopped)?;
            let (mut sender, result) = oneshot::channel();
            member.scope.clone().spawn(async move {
                let result = match select(pin!(work(member)), pin!(sender.closed())).await {
                    Either::Left((result, _)) => result,
                    Either::Right(_) => return,
                };
                sender.send(result).ok();
            });
            result.await.unwrap_or(Err(ReplicaError::Stopped))
        })
    }
}

impl<P: Replicated> Clone for Replica<P> {
    fn clone(&self) -> Self {
        Replica {
            handle: self.handle(),
            control: self.control.clone(),
        }
    }
}

impl<P: Replicated> fmt::Debug for Replica<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Replica").field(&self.status()).finish()
    }
}
