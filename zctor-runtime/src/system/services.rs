//! The methods of [`System`] for the services that other kinds of actors need.

use std::fmt;
use std::sync::Arc;

use crate::system::inner::SystemInner;
use crate::system::log_entry::LogEntry;
use crate::system::phases::{ShutdownHook, ShutdownPhase};
use crate::system::{Role, System};
use crate::util::lock::lock;

impl System {
    /// Returns this system for a service of `zctor::extend`. The tasks and the blocking work
    /// that the result spawns never wait behind actors, and its clock runs even if a test has
    /// paused tokio's. Its [`is_shutting_down`](System::is_shutting_down) is true only once the
    /// supervision trees have stopped, because their open requests may need the service.
    ///
    /// The result does not keep the system running. Never give it to users' code, which could then
    /// delay all services.
    #[must_use]
    pub fn for_services(&self) -> System {
        let role = match self.role {
            Role::Actors => Role::Service,
            service => service,
        };
        System::in_role(&self.inner, role)
    }

    /// Like [`for_services`](System::for_services), for a service that only tests use and that
    /// waits for nothing outside the system. On a tokio runtime whose clock can be paused, it runs
    /// on that runtime and by that clock. `for_services` on the result changes nothing.
    #[doc(hidden)]
    #[must_use]
    pub fn for_test_services(&self) -> System {
        // Services share every other clock of a test with the actors.
        let SystemInner {
            executor, services, ..
        } = &*self.inner;
        let role = match executor.real_time().is_some() && services.real_time().is_none() {
            true => Role::ServiceOnTokio,
            false => Role::Service,
        };
        System::in_role(&self.inner, role)
    }

    /// Makes a phase of the shutdown wait until the result is dropped, or until the phase times
    /// out. `work` completes the warning "the shutdown waits no longer for …".
    pub fn shutdown_hook(&self, phase: ShutdownPhase, work: String) -> ShutdownHook {
        self.inner.phases.hook(phase, work)
    }

    /// Returns the system's [`shutdown_limit`](crate::SystemBuilder::shutdown_limit). Once the services know of
    /// a shutdown, it returns the part that was left at that moment.
    pub fn shutdown_limit(&self) -> std::time::Duration {
        self.inner.time_to_shut_down()
    }

    /// Writes a report to stderr, unless the system is quiet, and to `tracing` if that feature is
    /// on. The text is cut at 64 KiB, and its control characters are escaped.
    pub fn report(&self, entry: LogEntry<'_>, text: fmt::Arguments<'_>) {
        self.inner.report(entry, text);
    }

    /// Reserves `name` for a service until the result is dropped, for example so that a system has
    /// only one node of that name. Returns `None` if the name is reserved already. These names are
    /// separate from the names of actors.
    #[must_use]
    pub fn reserve_service_name(&self, name: &str) -> Option<ReservedName> {
        let is_free = lock(&self.inner.service_names).insert(name.to_owned());
        is_free.then(|| ReservedName {
            system: Arc::clone(&self.inner),
            name: name.to_owned(),
        })
    }
}

/// A name from [`System::reserve_service_name`]. Dropping it frees the name.
pub struct ReservedName {
    system: Arc<SystemInner>,
    name: String,
}

impl Drop for ReservedName {
    fn drop(&mut self) {
        lock(&self.system.service_names).remove(&self.name);
    }
}

impl fmt::Debug for ReservedName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ReservedName").field(&self.name).finish()
    }
}
