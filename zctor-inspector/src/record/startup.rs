//! Decides whether a system is still starting, for the readiness probe.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use zctor::System;
use zctor::observe::Observe;
use zctor::observe::{ActorSnapshot, ActorState, Role, Snapshot};

/// The most actors for which a probe takes a snapshot of its own.
const FEW_ACTORS: usize = 1000;
/// The time after the first actors within which a program may start further trees.
const FURTHER_TREES: Duration = Duration::from_secs(60);

/// The start of a system, as seen in its snapshots. Clones share their state.
#[derive(Clone, Debug, Default)]
pub(crate) struct Startup(Arc<Mutex<Progress>>);

#[derive(Debug, Default)]
struct Progress {
    /// The protocols of which a root has finished its start.
    started: BTreeSet<&'static str>,
    /// The first time that the system had actors, and none of them delayed its start.
    ran_at: Option<Duration>,
    is_starting: bool,
}

impl Startup {
    /// Returns true while the system starts. The first frame is usually taken before the first actor
    /// is spawned, so until the system has run this looks at the present.
    pub(crate) fn is_starting(&self, system: &System) -> bool {
        let has_run = self.lock().ran_at.is_some();
        if !has_run && system.actor_count() <= FEW_ACTORS {
            self.observe(&system.snapshot());
        }
        self.lock().is_starting
    }

    /// Notes a snapshot, and returns true if the system is starting in it.
    ///
    /// Only the first root of a protocol counts: a plain actor before the system has run, and a
    /// supervisor until shortly after. Otherwise a new connection would take the pod out of service.
    pub(super) fn observe(&self, snapshot: &Snapshot) -> bool {
        let progress = &mut *self.lock();
        // A request starts a key, so the program is serving by then.
        let (starting, started): (Vec<&ActorSnapshot>, Vec<_>) = snapshot
            .roots()
            .partition(|root| root.state == ActorState::Starting && root.label.key().is_none());
        let protocols = started.iter().map(|root| root.label.protocol());
        progress.started.extend(protocols);
        progress.is_starting = starting.iter().any(|root| {
            // A reserved actor is starting too, but runs no hook.
            let delays = match (root.role, progress.ran_at) {
                (Role::Worker, ran_at) => root.hook.is_some() && ran_at.is_none(),
                (_, ran_at) => ran_at.is_none_or(|at| snapshot.uptime < at + FURTHER_TREES),
            };
            delays && !progress.started.contains(root.label.protocol())
        });
        if !progress.is_starting && !started.is_empty() {
            progress.ran_at.get_or_insert(snapshot.uptime);
        }
        progress.is_starting
    }

    fn lock(&self) -> MutexGuard<'_, Progress> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
