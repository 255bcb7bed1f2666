//! The error of a spawn.

use std::fmt;
use std::io;
use std::sync::{Arc, Mutex, PoisonError};

use crate::failure::RefusedByStop;
use crate::id::ActorId;
use crate::protocol::Protocol;
use crate::system::registry::NotRegistered;

/// The reason why [`is_pool_size`] has returned false.
pub const POOL_SIZES: &str = "a pool has at least one worker, and at most 100,000";

/// The error of a failed spawn. It contains the actor's state.
///
/// It implements `Error` for every state, even one that is neither `Debug` nor `Sync`.
///
/// The example of [`ActorBuilder::spawn`](crate::ActorBuilder::spawn) recovers the state from this error.
pub struct SpawnError<S>(Box<RefusedSpawn<S>>);

struct RefusedSpawn<S> {
    protocol: &'static str,
    name: Option<Arc<str>>,
    refusal: NotRegistered,
    /// Never locked: a mutex makes the error `Sync` for every state.
    state: Mutex<S>,
}

/// The kind of a [`SpawnError`]: the reason why an actor was not spawned.
#[doc(alias = "SpawnErrorKind")]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum NotSpawned {
    /// The name belongs to the live actor with this ID.
    NameTaken(ActorId),
    /// A shutdown has told all actors to stop.
    ShuttingDown,
    /// The operating system could not start the actor's dedicated thread.
    NoThread(io::ErrorKind),
    /// The actor had exited in its [`Seat`](crate::Seat) before it was spawned.
    Ended,
    /// The size of the pool is zero or above 100,000.
    NoWorkers,
    /// A setting of the [`Child`](crate::Child) would have no effect. The error says where the setting belongs.
    Setting,
}

impl<S> SpawnError<S> {
    #[doc(hidden)]
    pub fn new<P: Protocol>(
        name: Option<Arc<str>>,
        refusal: NotRegistered,
        state: S,
    ) -> SpawnError<S> {
        SpawnError(Box::new(RefusedSpawn {
            protocol: P::NAME,
            name,
            refusal,
            state: Mutex::new(state),
        }))
    }

    /// Returns the state.
    #[must_use]
    pub fn into_state(self) -> S {
        self.0
            .state
            .into_inner()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the reason why the actor was not spawned.
    #[must_use]
    pub fn reason(&self) -> NotSpawned {
        match &self.0.refusal {
            NotRegistered::Closed => NotSpawned::ShuttingDown,
            NotRegistered::NameTaken(holder) => NotSpawned::NameTaken(*holder),
            NotRegistered::Ended => NotSpawned::Ended,
            NotRegistered::NoWorkers => NotSpawned::NoWorkers,
            NotRegistered::Setting(_) => NotSpawned::Setting,
            NotRegistered::NoThread(error) => NotSpawned::NoThread(error.kind()),
        }
    }
}

impl<S> fmt::Display for SpawnError<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "cannot spawn the `{}`", self.0.protocol)?;
        if let Some(name) = &self.0.name {
            write!(f, " {name:?}")?;
        }
        match &self.0.refusal {
            NotRegistered::NameTaken(holder) => write!(f, ": the name is taken by actor {holder}"),
            NotRegistered::Closed => write!(f, ": the system is shutting down"),
            NotRegistered::NoThread(error) => {
                write!(f, ": it cannot have a thread of its own: {error}")
            }
            NotRegistered::Ended => write!(f, ": it has ended already"),
            NotRegistered::NoWorkers => write!(f, ": {POOL_SIZES}"),
            NotRegistered::Setting(text) => write!(f, ": {text}"),
        }
    }
}

impl<S> fmt::Debug for SpawnError<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SpawnError")
            .field("protocol", &self.0.protocol)
            .field("name", &self.0.name)
            .field("reason", &self.reason())
            .finish()
    }
}

impl<S> std::error::Error for SpawnError<S> {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match &self.0.refusal {
            NotRegistered::NoThread(error) => Some(error),
            NotRegistered::Closed | NotRegistered::Ended => Some(&RefusedByStop),
            _ => None,
        }
    }
}
