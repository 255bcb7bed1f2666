//! The methods of [`System`] for the services that other kinds of actors need.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::{Arc, Mutex};

use zctor_executor::util::lock::lock;
use zctor_runtime::System;
use zctor_runtime::internals::{Extension, LogEntry, Sealed, ShutdownHook, ShutdownPhase};

/// The methods of [`System`] for services. With the feature `extend`, the prelude imports them.
pub trait Services: Sealed {
    /// Returns this system for a service of `zctor::extend`. The tasks and the blocking work
    /// that the result spawns never wait behind actors, and its clock runs even if a test has
    /// paused tokio's. Its [`is_shutting_down`](System::is_shutting_down) is true only once the
    /// supervision trees have stopped, because their open requests may need the service.
    ///
    /// The result does not keep the system running. Never give it to users' code, which could then
    /// delay all services.
    #[must_use]
    fn for_services(&self) -> System;

    /// Like [`for_services`](Services::for_services), for a service that only tests use and that
    /// waits for nothing outside the system. On a tokio runtime whose clock can be paused, it runs
    /// on that runtime and by that clock. `for_services` on the result changes nothing.
    #[doc(hidden)]
    #[must_use]
    fn for_test_services(&self) -> System;

    /// Makes a phase of the shutdown wait until the result is dropped, or until the phase times
    /// out. `work` completes the warning "the shutdown waits no longer for …".
    fn shutdown_hook(&self, phase: ShutdownPhase, work: String) -> ShutdownHook;

    /// Returns the system's [`shutdown_limit`](zctor_runtime::SystemBuilder::shutdown_limit). Once the services know of
    /// a shutdown, it returns the part that was left at that moment.
    fn shutdown_limit(&self) -> std::time::Duration;

    /// Writes a report to stderr, unless the system is quiet, and to `tracing` if that feature is
    /// on. The text is cut at 64 KiB, and its control characters are escaped.
    fn report(&self, entry: LogEntry<'_>, text: fmt::Arguments<'_>);

    /// Reserves `name` for a service until the result is dropped, for example so that a system has
    /// only one node of that name. Returns `None` if the name is reserved already. These names are
    /// separate from the names of actors.
    #[must_use]
    fn reserve_service_name(&self, name: &str) -> Option<ReservedName>;
}

impl Services for System {
    fn for_services(&self) -> System {
        self.as_service(false)
    }

    fn for_test_services(&self) -> System {
        self.as_service(true)
    }

    fn shutdown_hook(&self, phase: ShutdownPhase, work: String) -> ShutdownHook {
        self.inner().phases.hook(phase, work)
    }

    fn shutdown_limit(&self) -> std::time::Duration {
        self.inner().time_to_shut_down()
    }

    fn report(&self, entry: LogEntry<'_>, text: fmt::Arguments<'_>) {
        self.inner().report(entry, text);
    }

    fn reserve_service_name(&self, name: &str) -> Option<ReservedName> {
        let names = self.inner().extensions.get::<Names>();
        let is_free = lock(&names.0).insert(name.to_owned());
        is_free.then(|| ReservedName {
            names,
            name: name.to_owned(),
        })
    }
}

#[derive(Default)]
struct Names(Mutex<BTreeSet<String>>);

impl Extension for Names {}

/// A name from [`Services::reserve_service_name`]. Dropping it frees the name.
pub struct ReservedName {
    names: Arc<Names>,
    name: String,
}

impl Drop for ReservedName {
    fn drop(&mut self) {
        lock(&self.names.0).remove(&self.name);
    }
}

impl fmt::Debug for ReservedName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ReservedName").field(&self.name).finish()
    }
}
