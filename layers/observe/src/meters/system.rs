//! The meter of a system: the meters of its protocols, and the waits of its actors for a thread.

use std::any::{Any, TypeId};
use std::sync::{Arc, Mutex};

use zctor_executor::Executor;
use zctor_executor::load::Measuring;
use zctor_executor::util::lock::lock;
use zctor_executor::util::platform::Instant;
use zctor_runtime::ActorId;
use zctor_runtime::internals::{FailureKind, MakeObserver, Meter, SystemInner, SystemObserver};

use crate::meters::Metrics;
use crate::meters::actor::ActorMeter;
use crate::meters::clock::MeterClock;
use crate::meters::protocol::{ProtocolMeter, ProtocolMetrics};
use crate::meters::times::{SharedTimes, Times};

pub(crate) struct SystemMeter {
    pub(crate) mode: Metrics,
    clock: MeterClock,
    workers: usize,
    ready_wait: Arc<SharedTimes>,
    /// In the order of their first spawns.
    protocols: Mutex<Vec<(TypeId, Arc<ProtocolMeter>)>>,
}

impl MakeObserver for Metrics {
    fn measuring(&self) -> Measuring {
        Measuring {
            load: *self != Metrics::Off,
            coarse_clock: *self == Metrics::Sampled,
        }
    }

    fn observer(
        &self,
        executor: &Arc<dyn Executor>,
        began: Instant,
    ) -> Option<Box<dyn SystemObserver>> {
        if *self == Metrics::Off {
            return None;
        }
        let workers = executor.workers().len();
        Some(Box::new(SystemMeter {
            mode: *self,
            clock: MeterClock::new(executor, began),
            workers,
            ready_wait: Arc::new(SharedTimes::new(workers)),
            protocols: Mutex::default(),
        }))
    }
}

impl SystemObserver for SystemMeter {
    fn meter(
        &self,
        actor: ActorId,
        (id, name): (TypeId, &'static str),
        variants: &mut dyn Iterator<Item = &'static str>,
        evicts: bool,
    ) -> Arc<dyn Meter> {
        Arc::new(ActorMeter::new(
            self.protocol(id, name, variants),
            actor.get(),
            evicts,
        ))
    }

    /// Counts it if the protocol has ever had an actor. There is none that a text could name.
    fn refused(&self, protocol: TypeId, message: &str) {
        if let Some(meter) = self.find(protocol) {
            meter
                .outcomes(Some(message))
                .add_failures(FailureKind::Refused, 1, false);
        }
    }
}

impl SystemMeter {
    /// Returns the meter of a system that has metrics.
    pub(crate) fn of(system: &SystemInner) -> Option<&SystemMeter> {
        (system.observer.as_deref()? as &dyn Any).downcast_ref()
    }

    /// Returns the meter of a protocol, which is made for its first actor.
    fn protocol(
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
    fn find(&self, id: TypeId) -> Option<Arc<ProtocolMeter>> {
        let protocols = lock(&self.protocols);
        let found = protocols.iter().find(|(known, _)| *known == id);
        found.map(|(_, meter)| Arc::clone(meter))
    }

    pub(crate) fn protocols(&self) -> Vec<ProtocolMetrics> {
        // Read without the lock, which spawns need.
        let protocols = lock(&self.protocols).clone();
        protocols.iter().map(|(_, meter)| meter.read()).collect()
    }

    pub(crate) fn ready_wait(&self) -> Times {
        self.ready_wait.read()
    }
}
