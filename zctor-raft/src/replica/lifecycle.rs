//! The task that opens, runs and closes a replica.

use std::pin::pin;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, OnceLock, Weak};

use futures_util::future::{Either, select};
use openraft_rt::{WatchReceiver, WatchSender};
use tokio::sync::{Mutex as AsyncMutex, Notify, OnceCell, Semaphore, mpsc, oneshot};
use zctor::extend::{LogEntry, ShutdownHook, ShutdownPhase, spawn_service};
use zctor_cluster::{Cluster, ClusterError};

use super::endpoint::Endpoint;
use super::group;
use super::member::{Member, Raft, Topic};
use super::seed::{self, Backup};
use super::state::{State, Stopper};
use super::status::voters_warning;
use super::versions::Versions;
use super::{Config, ReplicaError, Role, Status};
use crate::machine::Machine;
use crate::network::wire::{RaftEndpoint, RaftEndpointHandle};
use crate::network::{Controls, Network, Peers};
use crate::runtime::{Scope, sleep, watch};
use crate::storage::Store;

/// The size of the entries of one append, unless one alone is larger.
const APPEND_BYTES: usize = 256 << 10;
/// The size of the requests that may wait for openraft, which a vote on a stuck disk blocks.
const WAITING_BYTES: usize = 64 << 20;

/// A replica that has started. It holds nothing that a stop has to free.
#[derive(Clone)]
pub(super) struct Running {
    pub(super) member: Weak<Member>,
    /// Closed when the replica has ended; without a value if its system has dropped it.
    pub(super) end: watch::Receiver<Option<End>>,
}

/// A replica on its way to the caller of [`launch`]. It stops if that has dropped the future.
struct Unclaimed(Option<Running>);

impl Drop for Unclaimed {
    fn drop(&mut self) {
        if let Some(member) = self.0.take().and_then(|it| it.member.upgrade()) {
            member.stop(Ok(()));
        }
    }
}

#[derive(Clone)]
pub(super) struct End {
    pub(super) status: Status,
    pub(super) reason: Result<(), ReplicaError>,
}

struct Launch {
    name: String,
    protocol: &'static str,
    config: Config,
    machine: Machine,
    peers: Peers,
    scope: Scope,
}

pub(super) async fn launch(
    cluster: &Cluster,
    name: &str,
    protocol: &'static str,
    config: Config,
    machine: Machine,
) -> Result<Running, ReplicaError> {
    config.check(cluster, name)?;
    let system = cluster.system().for_services();
    let hook = system.shutdown_hook(
        ShutdownPhase::Replicas,
        format!("the replica {name:?} to stop"),
    );
    let scope = Scope::new(&system, config.election_timeout / 2);
    let launch = Launch {
        name: name.to_owned(),
        protocol,
        config,
        machine,
        peers: Peers::new(cluster, name),
        scope: scope.clone(),
    };
    let (started, result) = oneshot::channel();
    system.spawn(scope.run(launch.run(started, hook)));
    let mut unclaimed = result.await.unwrap_or(Err(ReplicaError::Stopped))?;
    unclaimed.0.take().ok_or(ReplicaError::Stopped)
}

impl Launch {
    async fn run(
        self,
        started: oneshot::Sender<Result<Unclaimed, ReplicaError>>,
        mut hook: ShutdownHook,
    ) {
        let (stopper, mut stop) = mpsc::channel(1);
        let (member, backup) = match self.open(stopper).await {
            Ok(opened) => opened,
            Err(error) => return drop(started.send(Err(error))),
        };
        let endpoint = RaftEndpointHandle::from(spawn_service(
            member.system(),
            Endpoint(Arc::clone(&member)),
        ));
        if let Err(error) = member.start(&endpoint, backup).await {
            let error = stop.try_recv().ok().and_then(Result::err).unwrap_or(error);
            member.close(endpoint).await;
            return drop(started.send(Err(error)));
        }
        let registration = member.register_health();
        let (ended, end) = watch::channel(None);
        let running = Running {
            member: Arc::downgrade(&member),
            end,
        };
        drop(started.send(Ok(Unclaimed(Some(running)))));
        let reason = {
            let mut stopped = pin!(stop.recv());
            match select(stopped.as_mut(), pin!(hook.due())).await {
                Either::Left((reason, _)) => reason,
                Either::Right(_) => {
                    member.hand_over_and_stop();
                    stopped.await
                }
            }
        };
        let reason = reason.unwrap_or(Ok(()));
        drop(registration);
        if let Err(error) = &reason {
            member.register_failure(error);
            member.report(
                LogEntry::error("replica_stopped"),
                &format!("stopped: {error}"),
            );
        }
        let mut status = Status {
            role: Role::Stopped,
            leader: None,
            has_majority: false,
            ..member.status()
        };
        let failure = reason.as_ref().err();
        status
            .warnings
            .extend(failure.map(|it| format!("stopped: {it}")));
        ended.send(Some(End { status, reason })).ok();
        member.close(endpoint).await;
    }

    async fn open(self, stopper: Stopper) -> Result<(Arc<Member>, Option<Backup>), ReplicaError> {
        let Launch {
            name,
            protocol,
            config,
            machine,
            peers,
            scope,
        } = self;
        let cluster = peers.cluster();
        let store = Store::open(&config.storage, scope.system(), &name, cluster.name()).await?;
        store.set_read_limit(APPEND_BYTES.min(cluster.message_limit() / 4));
        store.set_usual_bytes(config.snapshot_bytes);
        let group = group::stored(&store);
        // By now the file may be gone, or a later backup.
        let is_restored =
            matches!(&group, Ok(Some(it)) if it.backup.is_some()) && store.snapshot().is_some();
        let backup = match config.backup.clone().filter(|_| !is_restored) {
            Some(path) => store.read_backup(path).await.map(Some),
            None => Ok(None),
        };
        let (group, backup) = match group.and_then(|group| Ok((group, backup?))) {
            Ok(both) => both,
            Err(error) => {
                store.close().await;
                return Err(error);
            }
        };
        let vocabulary = machine.gate().vocabulary();
        let versions = Versions::new(vocabulary, store.announcements().await);
        let member = Member {
            name,
            protocol,
            config,
            scope,
            peers,
            gate: machine.gate(),
            state: State::new(machine, store.clone(), stopper.clone()),
            store,
            stopper,
            backup: backup.as_ref().map(seed::checksum),
            initial: OnceLock::new(),
            is_checked: AtomicBool::new(false),
            client_budget: Semaphore::new(WAITING_BYTES),
            member_budget: Semaphore::new(WAITING_BYTES),
            heartbeats: Mutex::default(),
            controls: Arc::new(Controls::new()),
            versions: Mutex::new(versions),
            group: OnceCell::new_with(group),
            adopted: Notify::new(),
            raft: OnceLock::new(),
            heard_at: Mutex::default(),
            progress: Mutex::default(),
            has_no_heir: AtomicBool::new(false),
            is_unrepaired: AtomicBool::new(false),
            is_removed: AtomicBool::new(false),
            changing: AsyncMutex::default(),
            snapshotting: AsyncMutex::default(),
            incoming: AsyncMutex::default(),
            warnings: Mutex::default(),
        };
        Ok((Arc::new(member), backup))
    }
}

impl Member {
    /// Takes all steps of the start that need no other node.
    async fn start(
        self: &Arc<Self>,
        endpoint: &RaftEndpointHandle,
        backup: Option<Backup>,
    ) -> Result<(), ReplicaError> {
        self.warn(Topic::Recovery, self.store.recovery());
        if let Some((_, data)) = &backup {
            self.verify(data.clone()).await?;
        } else if self.config.backup.is_some() {
            let text = "`restore` is ignored, as this storage was restored before";
            self.warn(Topic::Restore, Some(format!("{text}: remove the setting")));
        } else if !self.group.initialized() && !self.config.first_voters().is_empty() {
            self.initial.set(self.digest().await?).ok();
        }
        match self
            .peers
            .cluster()
            .register(&self.peers.endpoint_name(self.node()), endpoint)
        {
            Ok(()) => {}
            Err(ClusterError::NameTaken { .. }) => {
                return Err(ReplicaError::AlreadyRunning(self.name.clone()));
            }
            Err(ClusterError::Closed { .. }) => return Err(ReplicaError::Stopped),
            Err(other) => return Err(ReplicaError::Config(other.to_string())),
        }
        if self.group.initialized() {
            self.start_raft(backup).await?;
            self.check_group().await?;
        } else {
            self.warn(
                Topic::Voters,
                voters_warning(self.config.first_voters().len()),
            );
            let member = Arc::clone(self);
            self.scope.spawn(async move {
                if let Err(error) = member.start_raft(backup).await {
                    member.stop(Err(error));
                }
            });
        }
        self.is_checked.store(true, Relaxed);
        let member = Arc::clone(self);
        self.scope
            .spawn(async move { member.stop(member.maintain().await) });
        Ok(())
    }

    async fn start_raft(self: &Arc<Self>, backup: Option<Backup>) -> Result<(), ReplicaError> {
        let group = self.find_group().await?;
        self.seed(group, backup).await?;
        let applied = self.state.applied.lock().await.meta.last_log_id;
        if let Some((meta, data)) = self.store.snapshot()
            && applied < meta.last_log_id
        {
            self.state.load(meta, &data).await?;
        }
        let member = Arc::downgrade(self);
        let on_loss = move |node: &str| {
            let text = format!("{node:?} had lost acknowledged entries: check its disk");
            if let Some(member) = member.upgrade() {
                member.warn(Topic::Loss, Some(text));
            }
        };
        let network = Network {
            controls: Arc::clone(&self.controls),
            on_loss: Arc::new(on_loss),
            peers: self.peers.clone(),
            group: group.id,
            snapshot_part: self.config.snapshot_part.min(self.peers.max_bytes()),
            backoff: self.config.heartbeat,
            stall_limit: self.config.election_timeout * 5,
        };
        let config = self.config.for_openraft(&self.name).validate();
        let config = Arc::new(config.map_err(|it| ReplicaError::Config(it.to_string()))?);
        let raft = Raft::new(
            self.store.id(),
            config,
            network,
            self.store.clone(),
            self.state.clone(),
        );
        let raft = raft.await.map_err(|it| self.cause(it))?;
        let (scope, member) = (&self.scope, || Arc::clone(self));
        scope.spawn(member().pause_ticks_while_blocked(raft.clone()));
        // The first metrics are out when the first request is answered.
        raft.is_initialized().await.map_err(|it| self.cause(it))?;
        self.raft.set(raft.clone()).ok();
        scope.spawn(member().keep_log_short(raft.clone()));
        scope.spawn(member().watch_contact());
        scope.spawn(member().hand_over_when_unfit(raft.clone()));
        scope.spawn(member().exchange_versions(group.id));
        scope.spawn(member().watch_raft(raft));
        Ok(())
    }

    /// Warns about the number of voters, and stops the replica when openraft has ended.
    async fn watch_raft(self: Arc<Self>, raft: Raft) {
        let mut metrics = raft.server_metrics();
        loop {
            let members = Arc::clone(&metrics.borrow_and_update().membership_config);
            if let Some(voters) = members.membership().get_joint_config().last() {
                self.warn(Topic::Voters, voters_warning(voters.len()));
            }
            if metrics.changed().await.is_err() {
                break;
            }
        }
        let fatal = raft.is_initialized().await;
        self.stop(fatal.map(drop).map_err(|it| self.cause(it)));
    }

    /// Makes the periodic checks, until the node leaves its cluster.
    async fn maintain(&self) -> Result<(), ReplicaError> {
        let name = self.peers.endpoint_name(self.node());
        let cluster = self.peers.cluster();
        while cluster
            .lookup_on::<RaftEndpoint>(self.node(), &name)
            .await
            .is_ok()
        {
            sleep(self.config.election_timeout).await;
            if let Some(failure) = self.store.write_failure() {
                return Err(failure.into());
            }
            let full = || "the disk is full: writes wait until there is space".to_owned();
            self.warn(Topic::Disk, self.store.is_full().then(full));
            let Some(raft) = self.raft.get() else {
                continue;
            };
            let metrics = self.metrics();
            self.drop_old_parts(metrics.current_term);
            self.complete_change(raft).await;
            if !self.has_majority(&metrics) || raft.is_leader() && self.may_lead_foreign_group() {
                self.check_group().await?;
            }
        }
        Ok(())
    }

    /// Stops the replica. A leader first tries to hand over.
    pub(super) fn hand_over_and_stop(self: &Arc<Self>) {
        let member = Arc::clone(self);
        self.scope.spawn(async move {
            member.transfer_to_best().await;
            member.stop(Ok(()));
        });
    }

    /// Frees the name, the tasks, the state and the files. To the group this is a crash.
    async fn close(self: Arc<Self>, endpoint: RaftEndpointHandle) {
        endpoint.stop();
        let _ = endpoint.stopped().await;
        self.scope.close().await;
        self.incoming.lock().await.take();
        let machine = self.state.applied.lock().await.machine.take();
        self.store.close().await;
        drop(machine);
    }
}
