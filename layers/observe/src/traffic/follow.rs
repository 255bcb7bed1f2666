//! Follows one message, and the messages that it causes, through the actors of a system.

use std::fmt;
use std::sync::Arc;

use zctor_runtime::System;

use crate::traffic::Traffic;
use crate::traffic::records::Followed;

/// The record of a followed message, from [`System::follow`](crate::Observe::follow).
///
/// Dropping it ends the recording. A `Follow` does not keep the system running.
pub struct Follow {
    system: System,
    traffic: Arc<Traffic>,
    log: u64,
}

pub(crate) fn follow(system: &System, protocol: &str, message: &str) -> Option<Follow> {
    let traffic = Traffic::of(system)?;
    Some(Follow {
        system: System::of(system.inner()),
        log: traffic.follows.open(protocol, message),
        traffic,
    })
}

impl Follow {
    /// Returns the steps so far, without waiting.
    #[must_use]
    pub fn read(&self) -> Followed {
        self.traffic.follows.read(self.log)
    }
}

impl Drop for Follow {
    fn drop(&mut self) {
        self.traffic.follows.close(self.log);
    }
}

impl fmt::Debug for Follow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Follow").field(&self.system.name()).finish()
    }
}
