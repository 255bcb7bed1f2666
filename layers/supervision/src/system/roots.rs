//! Remembers the supervisors and pools without a parent that have failed permanently.
//!
//! A liveness probe restarts the process for such a failure, so a supervisor that is one of many, for
//! example one for each connection, must not be listed. The program does not say which is which.
//! A protocol is considered to have many once [`ORDERLY_EXITS`] of its roots have exited in an
//! orderly way, or two unnamed roots or more than [`FEW`] roots were alive together.

use std::any::TypeId;
use std::sync::Mutex;
use std::time::Duration;

use zctor_executor::util::lock::lock;
use zctor_runtime::{ActorId, ActorLabel};

/// The most roots of one protocol that each matter to the whole program. No more failures are kept,
/// since a program can make up any number of names.
const FEW: usize = 16;
/// Fewer orderly exits may be a temporary pool, or a tree that was restarted with new settings.
const ORDERLY_EXITS: u32 = 3;

/// A supervisor or pool without a parent that has failed permanently: see
/// `Snapshot::failed_roots`.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct FailedRoot {
    /// The supervisor or pool.
    pub label: ActorLabel,
    /// The time of its exit, since the start of the system.
    pub at: Duration,
    /// True if it gave up, because its children had to be restarted too often.
    pub gave_up: bool,
    /// The actor whose crash began the failure, however deep in the tree. It can be the root itself,
    /// or a linked actor. None if the failure began with something else, such as a kill.
    pub crashed: Option<ActorLabel>,
    /// True if that crash was a panic.
    pub is_panic: bool,
    /// The message of the panic or error, as [`Crash::cause`](zctor_runtime::Crash::cause) returns it, or a
    /// short text if there was no crash. It has at most 500 bytes.
    pub cause: String,
}

/// The way in which a root has exited.
pub(crate) enum RootExit {
    Orderly,
    Failed(FailedRoot),
    /// By a kill or in a shutdown, which says nothing about the root or its protocol.
    Other,
}

#[derive(Default)]
#[allow(missing_debug_implementations)]
pub struct Roots(Mutex<Vec<OfProtocol>>);

struct OfProtocol {
    protocol: TypeId,
    has_many: bool,
    alive: usize,
    orderly_exits: u32,
    /// The live root without a name. The registry knows those with a name.
    unnamed: Option<ActorId>,
    /// At most one for each name, the oldest first.
    failures: Vec<FailedRoot>,
}

impl OfProtocol {
    fn set_many(&mut self) {
        self.has_many = true;
        self.failures = Vec::new();
    }

    fn forget(&mut self, name: Option<&str>) {
        self.failures.retain(|failed| failed.label.name() != name);
    }
}

impl zctor_runtime::internals::Extension for Roots {}

impl Roots {
    fn update(&self, protocol: TypeId, change: impl FnOnce(&mut OfProtocol)) {
        let mut all = lock(&self.0);
        let known = all.iter().position(|roots| roots.protocol == protocol);
        let index = known.unwrap_or_else(|| {
            all.push(OfProtocol {
                protocol,
                has_many: false,
                alive: 0,
                orderly_exits: 0,
                unnamed: None,
                failures: Vec::new(),
            });
            all.len() - 1
        });
        if !all[index].has_many {
            change(&mut all[index]);
        }
    }

    pub(crate) fn add(&self, protocol: TypeId, unnamed: Option<ActorId>) {
        self.update(protocol, |roots| {
            roots.alive += 1;
            let is_second_unnamed = unnamed.is_some_and(|id| roots.unnamed.replace(id).is_some());
            if is_second_unnamed || roots.alive > FEW {
                roots.set_many();
            }
        });
    }

    pub(crate) fn started(&self, protocol: TypeId, name: Option<&str>) {
        self.update(protocol, |roots| roots.forget(name));
    }

    pub(crate) fn exited(&self, protocol: TypeId, id: ActorId, exit: RootExit) {
        self.update(protocol, |roots| {
            roots.alive = roots.alive.saturating_sub(1);
            roots.unnamed.take_if(|unnamed| *unnamed == id);
            match exit {
                RootExit::Orderly => {
                    roots.orderly_exits += 1;
                    if roots.orderly_exits == ORDERLY_EXITS {
                        roots.set_many();
                    }
                }
                RootExit::Failed(failed) => {
                    roots.forget(failed.label.name());
                    if roots.failures.len() == FEW {
                        roots.failures.remove(0);
                    }
                    roots.failures.push(failed);
                }
                RootExit::Other => {}
            }
        });
    }

    /// Returns the failures of roots that have no live successor, the oldest first. `is_alive` looks
    /// for a root with a protocol and a name.
    pub fn failed(&self, is_alive: &dyn Fn(TypeId, &str) -> bool) -> Vec<FailedRoot> {
        let mut found = Vec::new();
        for roots in lock(&self.0).iter() {
            for failed in &roots.failures {
                if failed.label.name().is_some() || roots.unnamed.is_none() {
                    found.push((roots.protocol, failed.clone()));
                }
            }
        }
        // Without our lock, since `is_alive` takes the registry's.
        let mut listed: Vec<FailedRoot> = Vec::new();
        for (protocol, failed) in found {
            let name = failed.label.name();
            if !name.is_some_and(|name| is_alive(protocol, name)) {
                let index = listed.partition_point(|earlier| earlier.at <= failed.at);
                listed.insert(index, failed);
            }
        }
        listed
    }
}
