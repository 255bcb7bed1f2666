//! [`Singleton`]: an actor that runs while its node holds a lease.

use std::fmt;
use std::marker::PhantomData;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{Either, select};
use tokio::sync::Semaphore;
use zctor::extend::guard::{catch, dispose};
use zctor::extend::{LogEntry, Services, ShutdownHook, ShutdownPhase, Spawner};
use zctor::{ExitReason, Handle, System};
use zctor_cluster::Remote;

use super::coordinator::check_name;
use super::lease::check_duration;
use super::names::alias;
use super::{Coordinator, Lease, LeaseError, Pending};

/// The pause of a node whose instance has ended. It lets the other candidates come first.
const RESTART_DELAY: Duration = Duration::from_secs(1);

/// This node's candidacy to run the one instance of an actor, from [`Coordinator::singleton`].
///
/// The candidacy lasts until you call [`stop`](Singleton::stop) or the node leaves, even if you
/// drop this value. A shutdown of the system stops the instance in its turn, as if the call of `singleton` had spawned
/// it, and then releases the lease.
pub struct Singleton<P> {
    candidate: Arc<Candidate>,
    protocol: PhantomData<fn() -> P>,
}

struct Candidate {
    coordinator: Coordinator,
    name: String,
    duration: Duration,
    /// These two have no permits: closing one wakes all present and later waiters.
    stopping: Semaphore,
    stopped: Semaphore,
}

/// Ends the waiting for a candidate, also if the system drops its task.
struct Running(Arc<Candidate>);

impl Drop for Running {
    fn drop(&mut self) {
        self.0.stopped.close();
    }
}

impl Coordinator {
    /// Makes this node a candidate to run the one instance of an actor.
    ///
    /// Each time the node gets the lease, `spawn` is called with the fencing token. `spawn` must
    /// not block, and must return a new local actor that no supervisor restarts. A panic in `spawn`
    /// is reported on stderr, and is treated like the exit of an instance.
    ///
    /// If renewals fail, the actor is stopped when a fifth of `duration` remains, and killed when a
    /// tenth remains. After the actor has exited for any reason, one of the candidates starts a new
    /// instance.
    ///
    /// # Errors
    ///
    /// Returns [`LeaseError::InvalidDuration`] unless `duration` is between a second and an hour.
    pub fn singleton<P: Remote>(
        &self,
        name: &str,
        duration: Duration,
        mut spawn: impl FnMut(&System, u64) -> P::Handle + Send + 'static,
    ) -> Result<Singleton<P>, LeaseError> {
        check_name(name)?;
        check_duration(duration)?;
        if self.is_closed() {
            return Err(LeaseError::Closed);
        }
        let candidate = Arc::new(Candidate {
            coordinator: self.clone(),
            name: name.to_owned(),
            duration,
            stopping: Semaphore::new(0),
            stopped: Semaphore::new(0),
        });
        let spawner = Spawner::new::<P>(self.cluster.system());
        let mut spawn =
            move |system: &System, token| spawner.spawn(system, || spawn(system, token));
        let running = Running(Arc::clone(&candidate));
        let work = format!("the singleton {name:?} to release its lease");
        let actors_stop = self
            .system()
            .shutdown_hook(ShutdownPhase::Actors, work.clone());
        let releasing = self.system().shutdown_hook(ShutdownPhase::Leases, work);
        self.system().spawn(async move {
            running.0.run::<P>(&mut spawn, actors_stop).await;
            dispose(spawn);
            drop((running, releasing));
        });
        Ok(Singleton {
            candidate,
            protocol: PhantomData,
        })
    }
}

impl<P: Remote> Singleton<P> {
    /// Waits for the current instance, on any node. The handle stops working when that instance
    /// exits, so call this method again to reach the next instance.
    ///
    /// # Errors
    ///
    /// Fails like [`Coordinator::wait_for`], which finds the instance from a node that is not a
    /// candidate.
    pub fn instance(&self) -> Pending<P::Handle> {
        self.candidate
            .coordinator
            .wait_for::<P>(&self.candidate.name)
    }

    /// Ends the candidacy. An instance on this node handles its queued messages and stops, and its
    /// lease is released, so that another node need not wait for it to expire.
    ///
    /// The lease is renewed until the instance has exited, however long its handlers take.
    pub fn stop(&self) -> Pending<()> {
        let candidate = Arc::clone(&self.candidate);
        Pending::new(self.candidate.coordinator.system(), async move {
            candidate.stopping.close();
            let _ = candidate.stopped.acquire().await;
            Ok(())
        })
    }
}

impl Candidate {
    /// A shutdown ends the candidacy, but leaves the instance to its turn, because younger actors may still need it.
    async fn run<P: Remote>(
        &self,
        spawn: &mut (impl FnMut(&System, u64) -> P::Handle + Send),
        mut shutdown: ShutdownHook,
    ) {
        let system = self.coordinator.system();
        let is_shutting_down = || self.coordinator.cluster.system().is_shutting_down();
        while !is_shutting_down() {
            let acquire = self.coordinator.acquire(&self.name, self.duration);
            match self.unless_ended(&mut shutdown, acquire).await {
                Some(Ok(lease)) if is_shutting_down() => {
                    return drop(lease.release().timeout(self.duration).await);
                }
                None | Some(Err(LeaseError::Closed)) => return,
                Some(Err(error @ LeaseError::WrongGroup(_))) => return self.report(&error),
                Some(Err(error)) => self.report(&error),
                Some(Ok(lease)) => {
                    match catch(|| {
                        Handle::<P>::clone(&spawn(self.coordinator.cluster.system(), lease.token()))
                    }) {
                        Ok(actor) => self.host(lease, actor).await,
                        Err(panic) => {
                            self.report(&panic);
                            // It may have spawned an actor before its panic.
                            lease.abandon();
                        }
                    }
                }
            }
            let pause = system.sleep(RESTART_DELAY);
            self.unless_ended(&mut shutdown, pause).await;
        }
    }

    /// Returns None if the candidacy is stopped or the system shuts down first.
    async fn unless_ended<F: Future>(
        &self,
        shutdown: &mut ShutdownHook,
        work: F,
    ) -> Option<F::Output> {
        unless(shutdown.due(), unless(self.stopping.acquire(), work)).await?
    }

    /// Publishes an instance, and ends it before its lease.
    async fn host<P: Remote>(&self, lease: Lease, actor: Handle<P>) {
        let (cluster, claim) = (&self.coordinator.cluster, &lease.claim);
        let alias = alias(lease.token(), claim.id);
        match cluster.register(&alias, &actor) {
            Ok(()) => {
                let life = unless(claim.ends_within(self.duration / 5), actor.stopped());
                unless(self.stopping.acquire(), life).await;
                cluster.unregister(&alias);
            }
            Err(error) => self.report(&error),
        }
        // After a freeze, another thread could begin `on_stop` between the stop and the kill.
        if lease.is_held() {
            actor.stop();
        }
        match unless(claim.ends_within(self.duration / 10), actor.stopped()).await {
            // A killed actor may still be in a handler that blocks, so it keeps the rest of its time.
            // A link ends an actor by a kill too.
            None | Some(ExitReason::Killed | ExitReason::Linked(_)) => {
                actor.kill();
                lease.abandon();
                actor.stopped().await;
            }
            Some(_) => drop(lease.release().timeout(self.duration).await),
        }
    }

    fn report(&self, problem: &dyn fmt::Display) {
        let (name, system) = (&self.name, self.coordinator.system());
        system.report(
            LogEntry::warn("singleton").name(name),
            format_args!("the singleton {name:?} has not started: {problem}"),
        );
    }
}

/// Returns the output of `work`, or None if `event` is ready first.
async fn unless<T>(event: impl Future, work: impl Future<Output = T>) -> Option<T> {
    match select(pin!(event), pin!(work)).await {
        Either::Left(_) => None,
        Either::Right((output, _)) => Some(output),
    }
}

impl<P> fmt::Debug for Singleton<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Singleton")
            .field(&self.candidate.name)
            .finish()
    }
}
