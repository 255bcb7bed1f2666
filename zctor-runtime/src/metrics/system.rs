//! The meter of a system: those of its protocols, and the waits of its actors for a thread.

use std::any::TypeId;
use std::sync::{Arc, Mutex};

use crate::metrics::Metrics;
use crate::metrics::clock::MeterClock;
use crate::metrics::protocol::{ProtocolMeter, ProtocolMetrics};
use crate::metrics::times::{SharedTimes, Times};
use crate::util::lock::lock;

#[allow(missing_debug_implementations)]
pub struct SystemMeter {
    pub mode: Metrics,
    clock: MeterClock,
    workers: usize,
    ready_wait: Arc<SharedTimes>,
    /// In the order of their first spawns.
    protocols: Mutex<Vec<(TypeId, Arc<ProtocolMeter>)>>,
}

impl SystemMeter {
    pub(crate) fn new(mode: Metrics, clock: MeterClock, workers: usize) -> SystemMeter {
        SystemMeter {
            mode,
            clock,
            workers,
            ready_wait: Arc::new(SharedTimes::new(workers)),
            protocols: Mutex::default(),
        }
    }

    /// Returns the meter of a protocol, which is made for its first actor.
    pub(crate) fn protocol(
        &self,
        id: TypeId,
        name: &'static str,
        messages: &mut dyn Iterator<Item = &'static str>,
    ) -> Arc<ProtocolMeter> {
        let mut protocols = lock(&self.protocols);
        if let Some((_, meter)) = protocols.iter().find(|(known, _)| *known == id) {
            return Arc::clone(meter);
        }
        let (clock, ready_wait) = (self.clock.clone(), Arc::clone(&self.ready_wait));
        let meter = ProtocolMeter::new(name, messages, self.workers, clock, ready_wait);
        let meter = Arc::new(meter);
        protocols.push((id, Arc::clone(&meter)));
        meter
    }

    /// Returns the meter of a protocol that has had an actor.
    pub fn find(&self, id: TypeId) -> Option<Arc<ProtocolMeter>> {
        let protocols = lock(&self.protocols);
        let found = protocols.iter().find(|(known, _)| *known == id);
        found.map(|(_, meter)| Arc::clone(meter))
    }

    pub fn protocols(&self) -> Vec<ProtocolMetrics> {
        // Read without the lock, which spawns need.
        let protocols = lock(&self.protocols).clone();
        protocols.iter().map(|(_, meter)| meter.read()).collect()
    }

    pub fn ready_wait(&self) -> Times {
        self.ready_wait.read()
    }
}
