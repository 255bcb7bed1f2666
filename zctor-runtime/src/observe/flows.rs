//! The counts of messages between actors, for a graph of senders and receivers.

use std::fmt;

use crate::system::System;
use crate::trace::records::FlowCounts;

/// A reader of the counts of messages between actors, from [`System::flows`].
///
/// Messages are counted while a reader lives. A reader does not keep the system running.
pub struct Flows {
    system: System,
    #[cfg(feature = "tracing")]
    reader: u64,
    #[cfg(not(feature = "tracing"))]
    never: std::convert::Infallible,
}

impl System {
    /// Begins to count messages by sender, receiver and variant. Returns None without the feature
    /// `tracing`. No `tracing` subscriber is needed.
    ///
    /// Under load the counts are [estimates](FlowCounts::sampled). Of the messages of one variant
    /// between two protocols, each thread counts the first 256 after a [`take`](Flows::take), then
    /// one in 64, and after 16,384 one in 512.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// if let Some(mut flows) = system.flows() {
    ///     Lamp::spawn(&system, LampState).on()?;
    ///     let flow = &flows.take().flows[0];
    ///     assert_eq!((flow.to.protocol(), flow.message, flow.count), ("Lamp", "On", 1));
    /// }
    /// # system.shutdown().wait() }
    /// ```
    #[must_use]
    pub fn flows(&self) -> Option<Flows> {
        #[cfg(feature = "tracing")]
        return Some(Flows {
            system: System::of(self.inner()),
            reader: self.inner().flows.open(),
        });
        #[cfg(not(feature = "tracing"))]
        None
    }
}

impl Flows {
    /// Returns the counts since the last call, or since this reader was made. Other readers keep
    /// their counts.
    pub fn take(&mut self) -> FlowCounts {
        #[cfg(feature = "tracing")]
        return self.system.inner().flows.take(self.reader);
        #[cfg(not(feature = "tracing"))]
        match self.never {}
    }
}

impl Drop for Flows {
    fn drop(&mut self) {
        #[cfg(feature = "tracing")]
        self.system.inner().flows.close(self.reader);
    }
}

impl fmt::Debug for Flows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Flows").field(&self.system.name()).finish()
    }
}
