//! The methods of [`System`] for zctor-cluster and zctor-raft, whose services keep a system alive.

use std::fmt;
use std::sync::Arc;

use crate::system::System;
use crate::system::log_entry::LogEntry;
use crate::system::phases::{Phase, ShutdownHook};
use crate::util::lock::lock;

impl System {
    /// Returns this system for a service: the tasks and the blocking work that it spawns never wait
    /// behind those of users, and its clock is not tokio's. It does not keep the system running.
    /// Never give it to a user's code.
    #[doc(hidden)]
    #[must_use]
    pub fn for_services(&self) -> System {
        System {
            serves: true,
            ..System::of(&self.inner)
        }
    }

    /// Makes a phase of the shutdown wait until the result is dropped. `work` completes the report
    /// "the shutdown waits no longer for …".
    #[doc(hidden)]
    pub fn shutdown_hook(&self, phase: Phase, work: String) -> ShutdownHook {
        self.inner.phases.hook(phase, work)
    }

    /// Writes a report to stderr, unless the system is quiet, and to `tracing`.
    #[doc(hidden)]
    pub fn report(&self, entry: LogEntry<'_>, text: fmt::Arguments<'_>) {
        self.inner.report(entry, text);
    }

    /// Reserves `name` for a node of zctor-cluster until the result is dropped. None if this system
    /// has such a node already.
    #[doc(hidden)]
    #[must_use]
    pub fn reserve_node_name(&self, name: &str) -> Option<Box<dyn Send>> {
        let (inner, name) = (Arc::clone(&self.inner), name.to_owned());
        let is_free = lock(&inner.node_names).insert(name.clone());
        let release = move |()| _ = lock(&inner.node_names).remove(&name);
        is_free.then(|| Box::new(scopeguard::guard((), release)) as _)
    }
}
