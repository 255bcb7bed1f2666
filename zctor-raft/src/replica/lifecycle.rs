//! Opens, runs and closes a replica once. `restarts.rs` has the task that does so.

use std::pin::pin;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, OnceLock};

use futures_util::future::{Either, select};
use openraft::rt::WatchReceiver;
use tokio::sync::{Mutex as AsyncMutex, Notify, OnceCell, Semaphore, mpsc};
use zctor::extend::spawn_service;
use zctor_cluster::ClusterError;

use super::endpoint::Endpoint;
use super::group;
use super::member::{Member, Raft, Topic};
use super::seed::{self, Backup};
use super::state::{State, Stopper};
use super::status::voters_warning;
use super::versions::Versions;
use super::{Config, ReplicaError};
use crate::machine::Machine;
use crate::network::wire::{RaftEndpoint, RaftEndpointHandle};
use crate::network::{Controls, Network, Peers};
use crate::runtime::{Scope, sleep};
use crate::storage::Store;

/// The size of the entries of one append, unless one alone is larger.
const APPEND_BYTES: usize = 256 << 10;
/// The size of the requests that may wait for openraft, which a vote on a stuck disk blocks.
const WAITING_BYTES: usize = 64 << 20;

/// The settings and the state with which a replica starts once.
pub(super) struct Launch {
    pub(super) name: String,
    pub(super) protocol: &'static str,
    pub(super) config: Config,
    pub(super) peers: Peers,
    pub(super) scope: Scope,
    /// The closed storage of the earlier start, if this is a restart. Only a snapshot can reset the state then.
    pub(super) earlier: Option<Store>,
}

/// A replica that runs.
pub(super) struct Started {
    pub(super) member: Arc<Member>,
    endpoint: RaftEndpointHandle,
    stop: mpsc::Receiver<Result<(), ReplicaError>>,
}

impl Started {
    /// Waits until the replica stops. It hands over and stops when `stop` is ready.
    pub(super) async fn stopped(
        &mut self,
        stop: impl Future<Output = ()>,
    ) -> Result<(), ReplicaError> {
        let mut stopped = pin!(self.stop.recv());
        let reason = match select(stopped.as_mut(), pin!(stop)).await {
            Either::Left((reason, _)) => reason,
            Either::Right(_) => {
                self.member.hand_over_and_stop();
                stopped.await
            }
        };
        reason.unwrap_or(Ok(()))
    }

    /// Frees the name, the tasks and the files, and returns the state unless it is unusable. To the group this is
    /// a crash.
    pub(super) async fn close(self) -> Option<Machine> {
        let Started {
            member, endpoint, ..
        } = self;
        endpoint.stop();
        let _ = endpoint.stopped().await;
        member.scope.close().await;
        member.incoming.lock().await.take();
        let machine = member.state.applied.lock().await.machine.take();
        member.store.close().await;
        machine
    }
}

impl Launch {
    /// Starts the replica with the state in `machine`. After an error the state is there again, if it is usable.
    pub(super) async fn start(
        self,
        machine: &mut Option<Machine>,
    ) -> Result<Started, ReplicaError> {
        let (stopper, stop) = mpsc::channel(1);
        let (member, backup) = self.open(machine, stopper).await?;
        let endpoint = spawn_service(member.system(), Endpoint(Arc::clone(&member))).into();
        let mut started = Started {
            member,
            endpoint,
            stop,
        };
        let Err(error) = started.member.start(&started.endpoint, backup).await else {
            return Ok(started);
        };
        let error = started
            .stop
            .try_recv()
            .ok()
            .and_then(Result::err)
            .unwrap_or(error);
        *machine = started.close().await;
        Err(error)
    }

    async fn open(
        self,
        machine: &mut Option<Machine>,
        stopper: Stopper,
    ) -> Result<(Arc<Member>, Option<Backup>), ReplicaError> {
        let Launch {
            name,
            protocol,
            config,
            peers,
            scope,
            earlier,
        } = self;
        let cluster = peers.cluster();
        let store = Store::open(&config.storage, scope.system(), &name, cluster.name()).await?;
        store.set_read_limit(APPEND_BYTES.min(cluster.message_limit() / 4));
        store.set_usual_bytes(config.snapshot_bytes);
        let group = group::stored(&store);
        // A backup that was restored is not read again, because its file may have been deleted or replaced since.
        let is_restored =
            matches!(&group, Ok(Some(it)) if it.backup.is_some()) && store.snapshot().is_some();
        let backup = match config.backup.clone().filter(|_| !is_restored) {
            Some(path) => store.read_backup(path).await.map(Some),
            None => Ok(None),
        };
        let lacks_snapshot =
            earlier.is_some() && store.snapshot().is_none() && store.last_log_id().is_some();
        let opened = group.and_then(|group| {
            earlier
                .iter()
                .try_for_each(|it| store.check_continues(it))?;
            let (backup, machine) = (backup?, machine.take().filter(|_| !lacks_snapshot));
            Ok((group, backup, machine.ok_or(ReplicaError::Stopped)?))
        });
        let (group, backup, machine) = match opened {
            Ok(all) => all,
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
            witnessed: OnceLock::new(),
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
            heartbeat_limit: self.config.election_timeout / 4,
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
        // The first metrics are out when the first request is answered.
        raft.is_initialized().await.map_err(|it| self.cause(it))?;
        self.raft.set(raft.clone()).ok();
        scope.spawn(member().keep_log_short(raft.clone()));
        scope.spawn(member().wait_for_seed(group.clone()));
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
    fn hand_over_and_stop(self: &Arc<Self>) {
        let member = Arc::clone(self);
        self.scope.spawn(async move {
            member.transfer_to_best().await;
            member.stop(Ok(()));
        });
    }
}
