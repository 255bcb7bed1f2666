//! The counts of messages between actors, for a graph of senders and receivers.

use std::fmt;
use std::sync::Arc;

use zctor_runtime::System;

use crate::traffic::Traffic;
use crate::traffic::records::FlowCounts;

/// A reader of the counts of messages between actors, from [`System::flows`](crate::Observe::flows).
///
/// Messages are counted while a reader lives. A reader does not keep the system running.
pub struct Flows {
    system: System,
    traffic: Arc<Traffic>,
    reader: u64,
}

pub(crate) fn flows(system: &System) -> Option<Flows> {
    let traffic = Traffic::of(system)?;
    Some(Flows {
        system: System::of(system.inner()),
        reader: traffic.flows.open(),
        traffic,
    })
}

impl Flows {
    /// Returns the counts since the last call, or since this reader was made. Other readers keep
    /// their counts.
    pub fn take(&mut self) -> FlowCounts {
        self.traffic.flows.take(self.reader)
    }
}

impl Drop for Flows {
    fn drop(&mut self) {
        self.traffic.flows.close(self.reader);
    }
}

impl fmt::Debug for Flows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Flows").field(&self.system.name()).finish()
    }
}
