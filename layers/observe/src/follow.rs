//! Follows one message, and the messages that it causes, through the actors of a system.

use std::fmt;

use zctor_runtime::System;
use zctor_runtime::internals::Followed;

/// The record of a followed message, from [`System::follow`](crate::Observe::follow).
///
/// Dropping it ends the recording. A `Follow` does not keep the system running.
pub struct Follow {
    system: System,
    #[cfg(feature = "tracing")]
    log: u64,
    #[cfg(not(feature = "tracing"))]
    never: std::convert::Infallible,
}

#[cfg_attr(not(feature = "tracing"), expect(unused_variables))]
pub(crate) fn follow(system: &System, protocol: &str, message: &str) -> Option<Follow> {
    #[cfg(feature = "tracing")]
    return Some(Follow {
        system: System::of(system.inner()),
        log: system.inner().follows.open(protocol, message),
    });
    #[cfg(not(feature = "tracing"))]
    None
}

impl Follow {
    /// Returns the steps so far, without waiting.
    #[must_use]
    pub fn read(&self) -> Followed {
        #[cfg(feature = "tracing")]
        return self.system.inner().follows.read(self.log);
        #[cfg(not(feature = "tracing"))]
        match self.never {}
    }
}

impl Drop for Follow {
    fn drop(&mut self) {
        #[cfg(feature = "tracing")]
        self.system.inner().follows.close(self.log);
    }
}

impl fmt::Debug for Follow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Follow").field(&self.system.name()).finish()
    }
}
