//! The health of the newest frame, which any thread reads without the inspector's thread.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, Instant};

use hyper::body::Bytes;
use serde_json::json;
use zctor::System;
use zctor_health::Severity;

use crate::health::{Health, HealthProblem};
use crate::model::encode::encode;
use crate::model::health::Status;
use crate::record::{Recorder, Startup};

/// The time by which a frame may be late. After it the inspector's thread is considered hung.
const GRACE: Duration = Duration::from_secs(30);

/// The verdicts of this process, for the exporters, which are given only a system.
static ALL: Mutex<Vec<Weak<Verdict>>> = Mutex::new(Vec::new());

pub(crate) struct Verdict {
    system: System,
    /// `None` before the first frame, and after the inspector has stopped.
    newest: Mutex<Option<Arc<Newest>>>,
    /// The state in the last frame. It outlasts the frame, because a fault of the inspector must
    /// not make Kubernetes restart a service that works.
    was_live: AtomicBool,
    was_starting: AtomicBool,
    has_been_ready: AtomicBool,
}

struct Newest {
    health: Health,
    /// The body of `/api/health`.
    json: Bytes,
    startup: Startup,
    expires: Instant,
}

/// The reason why there is no current frame.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Stale {
    Ended,
    Stopped,
    Hung,
}

impl Stale {
    pub(crate) fn text(self) -> &'static str {
        match self {
            Stale::Ended => "the system has ended",
            Stale::Stopped => "the inspector has stopped",
            Stale::Hung => "the inspector hangs, perhaps in a function that a check registered",
        }
    }
}

impl Verdict {
    pub(crate) fn new(system: &System) -> Arc<Verdict> {
        let verdict = Arc::new(Verdict {
            system: system.unowned(),
            newest: Mutex::new(None),
            was_live: AtomicBool::new(true),
            was_starting: AtomicBool::new(false),
            has_been_ready: AtomicBool::new(false),
        });
        let mut all = ALL.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|other| other.strong_count() > 0);
        all.push(Arc::downgrade(&verdict));
        verdict
    }

    /// Returns the verdict of the inspector of `system`, if one is running.
    pub(crate) fn of(system: &System) -> Option<Arc<Verdict>> {
        let all = ALL.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let mut all = all.iter().filter_map(Weak::upgrade);
        all.find(|verdict| verdict.system.is_same(system) && verdict.lock().is_some())
    }

    /// Stores the health of the newest frame. The next frame is due after `pause`.
    pub(crate) fn publish(&self, recorder: &Recorder, pause: Duration) {
        let found = &recorder.frame.health;
        let problems = found.problems.iter().map(|problem| HealthProblem {
            check: problem.check.id(),
            severity: problem.severity,
            text: problem.text.clone(),
            detail: problem.detail.clone(),
            count: problem.count,
        });
        let checks = found.checks.iter();
        let checks = checks.filter(|outcome| outcome.status != Status::NotChecked);
        let json = json!({
            "severity": found.severity.name(),
            "text": found.text,
            "problems": found.problems,
            "checks": found.checks,
        });
        self.was_live.store(found.live, Relaxed);
        self.was_starting.store(found.starting, Relaxed);
        *self.lock() = Some(Arc::new(Newest {
            health: Health {
                severity: found.severity,
                text: found.text.clone(),
                problems: problems.collect(),
                is_live: found.live,
                is_ready: false,
                checks: checks
                    .map(|outcome| (outcome.check.id(), outcome.severity))
                    .collect(),
            },
            json: encode(&json).into(),
            startup: recorder.startup.clone(),
            expires: Instant::now() + pause * 2 + GRACE,
        }));
    }

    /// Discards the last frame, because no other will follow.
    pub(crate) fn close(&self) {
        *self.lock() = None;
    }

    /// Returns the health without calling the functions of other crates, whose locks the caller
    /// may hold.
    pub(crate) fn health(&self) -> Health {
        self.health_with(self.was_starting.load(Relaxed))
    }

    /// Like [`health`](Verdict::health), for a caller that has asked the other crates if they are
    /// starting.
    pub(crate) fn health_with(&self, others_start: bool) -> Health {
        self.read(|| others_start)
    }

    pub(crate) fn is_live(&self) -> bool {
        self.was_live.load(Relaxed) && !self.system.has_ended()
    }

    /// Asks the other crates until the system has been ready, because one that registered after the
    /// newest frame may be starting. Later probes must not run code that could block their threads.
    pub(crate) fn is_ready(&self) -> bool {
        let health = if self.has_been_ready.load(Relaxed) {
            self.health()
        } else {
            self.read(|| zctor_health::collect(&self.system).is_starting)
        };
        if health.is_ready && !self.has_been_ready.swap(true, Relaxed) {
            // The newest frame may be from before the end of the start.
            self.was_starting.store(false, Relaxed);
        }
        health.is_ready
    }

    /// Returns the severity, and the body of `/api/health`.
    pub(crate) fn json(&self) -> (Severity, Bytes) {
        match self.current() {
            Ok(newest) => (newest.health.severity, newest.json.clone()),
            Err(stale) => {
                let severity = Severity::Critical;
                let json = json!({
                    "severity": severity.name(),
                    "text": stale.text(),
                    "problems": [],
                    "checks": [],
                });
                (severity, encode(&json).into())
            }
        }
    }

    pub(crate) fn staleness(&self) -> Option<Stale> {
        self.current().err()
    }

    fn read(&self, others_start: impl FnOnce() -> bool) -> Health {
        match self.current() {
            Ok(newest) => Health {
                is_ready: newest.health.is_live
                    && !self.system.is_shutting_down()
                    && !newest.startup.is_starting(&self.system)
                    && !others_start(),
                ..newest.health.clone()
            },
            Err(stale) => Health {
                is_live: self.is_live(),
                is_ready: self.is_live()
                    && !self.system.is_shutting_down()
                    && !self.was_starting.load(Relaxed),
                ..Health::unknown(stale.text())
            },
        }
    }

    fn current(&self) -> Result<Arc<Newest>, Stale> {
        if self.system.has_ended() {
            return Err(Stale::Ended);
        }
        let newest = self.lock().clone().ok_or(Stale::Stopped)?;
        if Instant::now() > newest.expires {
            return Err(Stale::Hung);
        }
        Ok(newest)
    }

    fn lock(&self) -> MutexGuard<'_, Option<Arc<Newest>>> {
        self.newest.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::Settings;

    #[test]
    fn overdue_frame_is_critical_until_the_next_one() {
        let system = System::new().unwrap();
        let recorder = Recorder::start(&system, &Settings::default());
        let verdict = Verdict::new(&system);
        verdict.publish(&recorder, Duration::ZERO);
        Arc::get_mut(verdict.lock().as_mut().unwrap())
            .unwrap()
            .expires -= GRACE * 2;
        assert_eq!(verdict.health().text, Stale::Hung.text());
        assert_eq!(verdict.json().0, Severity::Critical);
        assert!(verdict.is_live() && verdict.is_ready());

        verdict.publish(&recorder, Duration::from_secs(3600));
        assert!(verdict.health().is_ready());
    }
}
