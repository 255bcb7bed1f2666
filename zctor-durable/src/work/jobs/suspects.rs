//! Jobs during which a process has ended. `poison/crashes.rs` has the rules.
//!
//! A suspect waits under a parked claim, without a slot. A job can run for hours, so its probe is alone only until
//! it has clearly outlived its earlier attempts. Then the next suspect starts beside it.

use std::sync::Arc;

use crate::backend::records::{Failure, RunningOn};
use crate::base::time::{Uptime, WallTime, to_duration};
use crate::engine::shared::Engine;
use crate::work::poison::crashes::{
    self, CRASHED, MAX_CRASHES, REFRESH, UPTIME_AFTER_UNRELATED_EXIT,
};
use crate::work::poison::isolation::{JOB_ALONE, Probe};

/// Returns the record that replaces a claim whose node has ended without releasing it.
pub(super) fn after_crash(claim: &Failure, now: WallTime) -> Failure {
    let mut record = released(claim, now);
    if matches!(claim.running_on, RunningOn::Parked(_)) {
        record.uptime = record.uptime.max(UPTIME_AFTER_UNRELATED_EXIT);
    } else {
        // The first exit counts for no message, because most have other causes.
        let is_repeated = *claim.error == *CRASHED;
        record.crashes = claim.crashes.saturating_add(is_repeated.into());
        record.error = CRASHED.into();
    }
    record
}

/// Returns the record of a job that any node may take from this time on.
pub(super) fn released(claim: &Failure, due: WallTime) -> Failure {
    Failure {
        due,
        running_on: RunningOn::Nowhere,
        ..claim.clone()
    }
}

pub(super) fn needs_probe(record: &Failure) -> bool {
    (1..MAX_CRASHES).contains(&record.crashes)
}

/// The probe of a running job.
pub(super) struct Trial {
    probe: Arc<Probe>,
    alone_until: Uptime,
    begun: Uptime,
}

impl Trial {
    pub(super) fn new(probe: Arc<Probe>, record: &Failure, now: Uptime) -> Trial {
        // The recorded uptime can be a fifth below the real one, because `watch` stores it at growing intervals.
        // The factor covers that.
        let outlived = record.uptime.clamp(0, 1 << 40) * 3 / 2;
        Trial {
            probe,
            alone_until: now + outlived.max(JOB_ALONE),
            begun: now,
        }
    }

    /// Never ends. Passes the job's record to `store` as its attempt gets longer.
    pub(super) async fn watch(self, engine: &Engine, record: &Failure, store: impl Fn(Failure)) {
        let lived = self.probe.uptime(self.begun);
        let mut probe = Some(self.probe);
        while !engine.system.has_ended() {
            let now = engine.uptime();
            let mut pause = REFRESH.max((now - self.begun) / 4);
            if probe.is_some() {
                pause = pause.min(self.alone_until - now);
            }
            engine.system.sleep(to_duration(pause)).await;
            let now = engine.uptime();
            let mut row = crashes::refreshed(record, lived + (now - self.begun));
            let has_passed = now >= self.alone_until;
            if has_passed {
                // Other suspects may now run beside this job, and cause the next crash. So that crash must not be
                // the one that makes this job a dead letter.
                row.crashes = row.crashes.min(MAX_CRASHES - 2);
            }
            // This precedes the claim of the next suspect.
            store(row);
            probe.take_if(|_| has_passed);
        }
        std::future::pending().await
    }
}
