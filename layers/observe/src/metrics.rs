//! The metrics of a whole system.

use std::time::Duration;

use zctor_executor::load::WorkerMetrics;
use zctor_runtime::System;

use crate::meters::Metrics;
use crate::meters::protocol::MessageMetrics;
use crate::meters::protocol::ProtocolMetrics;
use crate::meters::system::SystemMeter;
use crate::meters::times::Times;

/// The counts and times of a system since its start: see [`System::metrics`](crate::Observe::metrics).
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct SystemMetrics {
    /// Sampled or exact.
    pub mode: Metrics,
    /// The time since the start, on the system's clock.
    pub uptime: Duration,
    /// The number of live actors.
    pub actors: u64,
    /// Each protocol that has had an actor, in the order of the first spawns.
    pub protocols: Vec<ProtocolMetrics>,
    /// The workers that the system was built with. A simulation has none.
    pub workers: Vec<WorkerMetrics>,
    /// The number of workers that are blocked by a handler, and have been replaced by other
    /// threads.
    pub blocked_workers: usize,
    /// The scheduling delay: the time from waking an actor until a thread runs it. A long delay
    /// means that there are too few workers, or that they are blocked.
    pub ready_wait: Times,
}

impl SystemMetrics {
    /// Returns the metrics of a variant, given the names of the enum and the variant.
    #[must_use]
    pub fn message(&self, protocol: &str, message: &str) -> Option<&MessageMetrics> {
        let protocols = self.protocols.iter().filter(|it| it.name == protocol);
        let mut messages = protocols.flat_map(|it| &it.messages);
        messages.find(|it| it.name == message)
    }

    /// Returns the number of handled messages of all protocols.
    #[must_use]
    pub fn handled(&self) -> u64 {
        self.messages().map(|message| message.handled).sum()
    }

    /// Returns the combined run times of all handlers.
    #[must_use]
    pub fn handling(&self) -> Times {
        self.merged(|message| &message.handling)
    }

    /// Returns the combined times that messages have waited in their mailboxes.
    #[must_use]
    pub fn waiting(&self) -> Times {
        self.merged(|message| &message.waiting)
    }

    fn messages(&self) -> impl Iterator<Item = &MessageMetrics> {
        self.protocols.iter().flat_map(|it| &it.messages)
    }

    fn merged(&self, times: fn(&MessageMetrics) -> &Times) -> Times {
        let mut all = Times::default();
        self.messages().for_each(|it| all.merge(times(it)));
        all
    }
}

pub(crate) fn metrics(system: &System) -> Option<SystemMetrics> {
    let actors = system.actor_count() as u64;
    let system = system.inner();
    let meter = SystemMeter::of(system)?;
    Some(SystemMetrics {
        mode: meter.mode,
        actors,
        protocols: meter.protocols(),
        workers: system.executor.workers(),
        blocked_workers: system.executor.blocked_workers(),
        ready_wait: meter.ready_wait(),
        uptime: system.events.since_start(),
    })
}
