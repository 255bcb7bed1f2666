//! The task of a replica: starts it, and starts it again after a failure that may pass.
//!
//! A restart does what a restart of the process would do: it reopens the files, loads the snapshot, and applies
//! the log. That is useless after damaged data or a command that halts, so those failures end the replica.

use std::pin::pin;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future::{Either, select};
use openraft::rt::WatchSender;
use tokio::sync::{Notify, oneshot};
use zctor::System;
use zctor::extend::{LogEntry, Services, ShutdownHook, ShutdownPhase};
use zctor_cluster::Cluster;

use super::lifecycle::{Launch, Started};
use super::member::Member;
use super::{Config, ReplicaError, Role, Status};
use crate::StorageError;
use crate::machine::Machine;
use crate::network::Peers;
use crate::network::wire::RaftEndpoint;
use crate::runtime::{Scope, watch};
use crate::storage::{Store, renew};

const FIRST_BACKOFF: Duration = Duration::from_secs(1);
/// The longest backoff. A replica that has run for this long gets the first one again.
const MAX_BACKOFF: Duration = Duration::from_secs(30);

/// A replica that has started. It holds nothing that a stop has to free.
#[derive(Clone)]
pub(super) struct Running {
    /// Closed when the replica has ended permanently.
    pub(super) life: watch::Receiver<Life>,
    pub(super) stop: Arc<Notify>,
}

#[derive(Clone, Default)]
pub(super) struct Life {
    pub(super) member: Weak<Member>,
    /// Set while the replica does not run, unless its system has dropped it.
    pub(super) end: Option<End>,
}

#[derive(Clone)]
pub(super) struct End {
    pub(super) status: Status,
    pub(super) reason: Result<(), ReplicaError>,
}

/// A started replica that the caller of [`launch`] has not received yet. If the caller has dropped its future, the
/// drop of this value stops the replica, which would otherwise run without a handle.
struct Unclaimed(Option<Running>);

impl Drop for Unclaimed {
    fn drop(&mut self) {
        if let Some(running) = self.0.take() {
            running.stop.notify_one();
        }
    }
}

struct Task {
    cluster: Cluster,
    system: System,
    name: String,
    protocol: &'static str,
    config: Config,
    machine: Option<Machine>,
    hook: ShutdownHook,
    stop: Arc<Notify>,
    is_stopping: bool,
    life: watch::Sender<Life>,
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
    let ((life, watched), stop) = (watch::channel(Life::default()), Arc::new(Notify::new()));
    let running = Running {
        life: watched,
        stop: Arc::clone(&stop),
    };
    let mut task = Task {
        cluster: cluster.clone(),
        system: system.unowned(),
        name: name.to_owned(),
        protocol,
        config,
        machine: Some(machine),
        hook: system.shutdown_hook(
            ShutdownPhase::Replicas,
            format!("the replica {name:?} to stop"),
        ),
        stop,
        is_stopping: false,
        life,
    };
    let (answer, result) = oneshot::channel();
    system.spawn(async move {
        match task.start(None).await {
            Ok(started) => {
                task.run(started, || drop(answer.send(Ok(Unclaimed(Some(running))))))
                    .await
            }
            Err(error) => {
                drop(task);
                drop(answer.send(Err(error)));
            }
        }
    });
    let mut unclaimed = result.await.unwrap_or(Err(ReplicaError::Stopped))?;
    unclaimed.0.take().ok_or(ReplicaError::Stopped)
}

/// Returns true if a replica that has failed with `error` may work after a restart.
fn may_pass(error: &ReplicaError) -> bool {
    use StorageError::{Full, Io};
    matches!(
        error,
        ReplicaError::Storage(Io { .. } | Full { .. }) | ReplicaError::Internal(_)
    )
}

/// Ready when the program or the shutdown of its system stops the replica.
async fn is_stopped(stop: &Notify, hook: &mut ShutdownHook, is_stopping: &mut bool) {
    select(pin!(stop.notified()), pin!(hook.due())).await;
    *is_stopping = true;
}

impl Task {
    async fn start(&mut self, earlier: Option<Store>) -> Result<Started, ReplicaError> {
        let scope = Scope::new(&self.system, self.config.election_timeout / 2);
        let launch = Launch {
            name: self.name.clone(),
            protocol: self.protocol,
            config: self.config.clone(),
            peers: Peers::new(&self.cluster, &self.name),
            scope: scope.clone(),
            earlier,
        };
        let started = scope.run(launch.start(&mut self.machine)).await?;
        let member = Arc::downgrade(&started.member);
        self.life.send(Life { member, end: None }).ok();
        Ok(started)
    }

    /// Runs the replica until it ends permanently. `announce` is called when it reports its health.
    async fn run(mut self, mut started: Started, announce: impl FnOnce()) {
        let (mut announce, mut backoff) = (Some(announce), FIRST_BACKOFF);
        loop {
            let (member, since) = (Arc::clone(&started.member), self.system.now());
            let registration = member.register_health();
            announce.take().into_iter().for_each(|announce| announce());
            let stop = is_stopped(&self.stop, &mut self.hook, &mut self.is_stopping);
            let reason = member.scope.run(started.stopped(stop)).await;
            drop(registration);
            let restarts = !self.is_stopping && reason.as_ref().is_err_and(may_pass);
            member
                .scope
                .run(async { self.note_end(&member, reason.clone(), restarts) })
                .await;
            self.machine = member.scope.run(started.close()).await;
            let (Err(error), true) = (reason, restarts) else {
                break;
            };
            if self.system.now() - since >= MAX_BACKOFF {
                backoff = FIRST_BACKOFF;
            }
            match self.restart(&member, error, &mut backoff).await {
                Some(next) => started = next,
                None => break,
            }
        }
        // The state is freed before the program learns of the end.
        drop(self.machine.take());
    }

    /// Starts the replica again in place of `failed`. Returns None if it ends permanently.
    async fn restart(
        &mut self,
        failed: &Member,
        mut error: ReplicaError,
        backoff: &mut Duration,
    ) -> Option<Started> {
        let mut had_io_error = false;
        while self.machine.is_some() && may_pass(&error) {
            // A sync can also fail while a replica closes. A copy would not fit on a full disk.
            had_io_error |= !matches!(error, ReplicaError::Storage(StorageError::Full { .. }));
            let pause = self.system.sleep(*backoff);
            *backoff = MAX_BACKOFF.min(2 * *backoff);
            let stop = is_stopped(&self.stop, &mut self.hook, &mut self.is_stopping);
            let interrupted = async {
                select(pin!(stop), pin!(self.cluster.left())).await;
            };
            let is_interrupted = matches!(
                select(pin!(pause), pin!(interrupted)).await,
                Either::Right(_)
            );
            let endpoint = failed.peers.endpoint_name(failed.node());
            if self
                .cluster
                .lookup_on::<RaftEndpoint>(failed.node(), &endpoint)
                .await
                .is_ok()
            {
                // The program has started another replica in its place, which reports its own health.
                return None;
            }
            if is_interrupted {
                break;
            }
            let owner = (&*self.name, self.cluster.name(), failed.store.id());
            let restarted =
                match renew(&self.config.storage, &self.system, owner, had_io_error).await {
                    Ok(()) => self.start(Some(failed.store.clone())).await,
                    Err(StorageError::Closed) => break,
                    Err(error) => Err(error.into()),
                };
            match restarted {
                Ok(started) => {
                    started
                        .member
                        .report(LogEntry::warn("replica"), "has started again");
                    return Some(started);
                }
                Err(ReplicaError::AlreadyRunning(_)) => return None,
                // The files may be open in a replica that the program has started in place of this one, and that
                // has not registered its name yet. So this error is not reported.
                Err(ReplicaError::Storage(StorageError::InUse { .. })) => {}
                Err(ReplicaError::Stopped) => break,
                Err(next) if next.to_string() == error.to_string() => {}
                Err(next) => {
                    self.note_end(failed, Err(next.clone()), may_pass(&next));
                    error = next;
                }
            }
        }
        if may_pass(&error) {
            self.note_end(failed, Err(error), false);
        }
        None
    }

    /// Shows in the status, the health and the log that the replica does not run.
    fn note_end(&mut self, member: &Member, reason: Result<(), ReplicaError>, restarts: bool) {
        let mut status = Status {
            role: Role::Stopped,
            leader: None,
            has_majority: false,
            ..member.status()
        };
        if let Err(error) = &reason {
            member.register_failure(error, restarts);
            let sequel = if restarts { "; it is restarted" } else { "" };
            member.report(
                LogEntry::error("replica_stopped"),
                &format!("stopped: {error}{sequel}"),
            );
            status.warnings.push(format!("stopped: {error}"));
        }
        let end = Some(End { status, reason });
        self.life
            .send(Life {
                member: Weak::new(),
                end,
            })
            .ok();
    }
}
