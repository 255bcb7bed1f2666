//! The counts of messages between actors, for a graph of senders and receivers.

use std::fmt;

use zctor_runtime::System;
use zctor_runtime::internals::FlowCounts;

/// A reader of the counts of messages between actors, from [`System::flows`](crate::Observe::flows).
///
/// Messages are counted while a reader lives. A reader does not keep the system running.
pub struct Flows {
    system: System,
    #[cfg(feature = "tracing")]
    reader: u64,
    #[cfg(not(feature = "tracing"))]
    never: std::convert::Infallible,
}

#[cfg_attr(not(feature = "tracing"), expect(unused_variables))]
pub(crate) fn flows(system: &System) -> Option<Flows> {
    #[cfg(feature = "tracing")]
    return Some(Flows {
        system: System::of(system.inner()),
        reader: system.inner().flows.open(),
    });
    #[cfg(not(feature = "tracing"))]
    None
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
