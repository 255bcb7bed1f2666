//! Follows one message, and the messages that it causes, through the actors of a system.

use std::fmt;

use crate::system::System;
use crate::trace::records::Followed;

/// The record of a followed message, from [`System::follow`].
///
/// Dropping it ends the recording. A `Follow` does not keep the system running.
pub struct Follow {
    system: System,
    #[cfg(feature = "tracing")]
    log: u64,
    #[cfg(not(feature = "tracing"))]
    never: std::convert::Infallible,
}

impl System {
    /// Follows the next message of the variant `message` that is sent to an actor of the enum
    /// `protocol`, and the messages that it causes. Returns None without the feature `tracing`. No
    /// `tracing` subscriber is needed.
    ///
    /// If that message is refused or dropped, the next one is followed. If no message matches the
    /// names, the record stays empty. Streams, repeating timers, timers of more than ten seconds
    /// and messages to other systems are not followed.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// let follow = system.follow("Lamp", "On");
    /// Lamp::spawn(&system, LampState).on()?;
    /// system.shutdown().wait()?;
    /// if let Some(followed) = follow.map(|follow| follow.read()) {
    ///     assert!(followed.done && followed.steps[0].message == "On");
    /// }
    /// # Ok(()) }
    /// ```
    #[must_use]
    #[cfg_attr(not(feature = "tracing"), expect(unused_variables))]
    pub fn follow(&self, protocol: &str, message: &str) -> Option<Follow> {
        #[cfg(feature = "tracing")]
        return Some(Follow {
            system: System::of(self.inner()),
            log: self.inner().follows.open(protocol, message),
        });
        #[cfg(not(feature = "tracing"))]
        None
    }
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
