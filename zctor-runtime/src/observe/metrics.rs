//! The metrics of a whole system.

use std::time::Duration;

use crate::executor::load::WorkerMetrics;
use crate::metrics::Metrics;
use crate::metrics::protocol::{MessageMetrics, ProtocolMetrics};
use crate::metrics::times::Times;
use crate::system::System;

/// The counts and times of a system since its start: see [`System::metrics`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct SystemMetrics {
    /// Sampled or exact.
    pub mode: Metrics,
    /// The time since the start, on the system's clock.
    pub uptime: Duration,
    /// The number of actors that live.
    pub actors: u64,
    /// Each protocol that has had an actor, in the order of the first spawns.
    pub protocols: Vec<ProtocolMetrics>,
    /// The workers that the system was built with. A simulation has none.
    pub workers: Vec<WorkerMetrics>,
    /// The number of workers that a handler blocks, and that other threads replace.
    pub blocked_workers: usize,
    /// The time from the wake of an actor until a thread runs it. If it is long, the workers are
    /// too few or blocked.
    pub ready_wait: Times,
}

impl SystemMetrics {
    /// Returns the figures of a variant, by the names of enum and variant.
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

    /// Returns the times of all handlers.
    #[must_use]
    pub fn handling(&self) -> Times {
        self.merged(|message| &message.handling)
    }

    /// Returns the times of all messages in their mailboxes.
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

impl System {
    /// Returns the counts and times of each protocol and variant, and the load of the workers. None
    /// unless the system was built with [`metrics`](crate::SystemBuilder::metrics), or is a
    /// simulation. The cost does not depend on the number of actors.
    ///
    /// A message is counted before its handler is called, and timed after it: the time of an ask
    /// may be added a moment after its caller has the answer.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Counter { #[reply(i64)] Get }
    /// # struct Tally(i64);
    /// # #[handlers] impl CounterActor for Tally { fn get(&self) -> i64 { self.0 } }
    /// let system = System::builder().metrics(zctor::Metrics::Sampled).build()?;
    /// Counter::spawn(&system, Tally(0)).get().wait()?;
    ///
    /// let metrics = system.metrics().unwrap();
    /// assert_eq!(metrics.message("Counter", "Get").unwrap().handled, 1);
    /// println!("in the mailbox: {}", metrics.waiting());
    /// # Ok::<(), Failure>(())
    /// ```
    #[must_use]
    pub fn metrics(&self) -> Option<SystemMetrics> {
        let system = self.inner();
        let meter = system.meter.as_ref()?;
        Some(SystemMetrics {
            mode: meter.mode,
            actors: self.actor_count() as u64,
            protocols: meter.protocols(),
            workers: system.executor.workers(),
            blocked_workers: system.executor.blocked_workers(),
            ready_wait: meter.ready_wait(),
            uptime: system.events.since_start(),
        })
    }
}
