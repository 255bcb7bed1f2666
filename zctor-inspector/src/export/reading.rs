//! The figures of a system at one moment.

use std::collections::BTreeMap;
use std::time::Duration;

use zctor::observe::Observe;
use zctor::observe::{ActorSnapshot, Snapshot, SystemMetrics};
use zctor::{CircuitState, Metrics, System};
use zctor_health::Report;

use crate::health::Health;
use crate::keys::Pass;
use crate::record::process::{self, Usage};
use crate::verdict::Verdict;

/// The input of all metrics.
pub(super) struct Reading {
    /// Without the idle keyed actors.
    pub snapshot: Snapshot,
    /// `None` if the system's metrics are off.
    pub metrics: Option<SystemMetrics>,
    /// By the name of the protocol.
    pub live: BTreeMap<&'static str, Live>,
    /// `None` if the system has no running inspector.
    pub health: Option<Health>,
    pub report: Report,
    /// `None` if the system's metrics are off, or the operating system does not report it.
    pub process: Option<Usage>,
}

/// Sums over the live actors of a protocol.
#[derive(Default)]
pub(super) struct Live {
    pub actors: u64,
    pub mail: u64,
    pub oldest_mail: Duration,
    pub open_breakers: u64,
}

impl Reading {
    pub fn of(system: &System) -> Reading {
        // An idle key adds nothing to a sum but itself, so it is only counted.
        let (mut pass, mut busy) = (Pass::begin(system), Vec::new());
        let mut live = BTreeMap::<_, Live>::new();
        while pass.step(system, |key| match key.is_idle() {
            true => live.entry(key.protocol()).or_default().actors += 1,
            false => busy.push(key.id()),
        }) {}
        let snapshot = system.snapshot_with_keys(&busy);
        let metrics = system.metrics();
        // A protocol whose actors have all ended reads 0: alerts cannot compare a missing series.
        for protocol in metrics.iter().flat_map(|metrics| &metrics.protocols) {
            live.entry(protocol.name).or_default();
        }
        for actor in &snapshot.actors {
            let sums = live.entry(actor.label.protocol()).or_default();
            sums.actors += 1;
            sums.mail += mail(actor);
            let oldest = actor
                .metrics
                .as_ref()
                .and_then(|metrics| metrics.oldest_mail);
            sums.oldest_mail = sums
                .oldest_mail
                .max(oldest.unwrap_or_default())
                .max(actor.oldest_outside);
            let open = actor
                .breakers
                .iter()
                .filter(|(_, state)| *state == CircuitState::Open);
            sums.open_breakers += open.count() as u64;
        }
        let report = zctor_health::collect(system);
        Reading {
            process: metrics.as_ref().and_then(|_| process::read()),
            snapshot,
            metrics,
            live,
            health: Verdict::of(system).map(|verdict| verdict.health_with(report.is_starting)),
            report,
        }
    }

    pub fn is_sampled(&self) -> bool {
        self.metrics
            .as_ref()
            .is_some_and(|metrics| matches!(metrics.mode, Metrics::Sampled))
    }

    /// Returns the mode of the metrics as the value of a label.
    pub fn mode(&self) -> &'static str {
        match self.metrics {
            None => "off",
            Some(_) if self.is_sampled() => "sampled",
            Some(_) => "exact",
        }
    }
}

/// Returns the number of messages that wait for an actor.
pub(super) fn mail(actor: &ActorSnapshot) -> u64 {
    match &actor.metrics {
        Some(metrics) => {
            actor.collected
                + actor.outside
                + metrics.mail.iter().map(|(_, count)| count).sum::<u64>()
        }
        None => actor.stats.queued(),
    }
}
