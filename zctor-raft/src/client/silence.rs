//! The check `majority` as a client sees it: the time for which its requests get no answer.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use zctor::System;
use zctor::extend::guard::lock;
use zctor::protocols::Protocol;
use zctor_cluster::Remote;
use zctor_health::{Problem, Registration};

use super::lane::Lane;
use crate::health::{MAJORITY, add_symptom, subject};
use crate::network::wire::RaftEndpoint;

/// The silence that is a problem. A client does not know the election timeout of its group.
const PATIENCE: Duration = Duration::from_secs(10);
/// The time without a waiting request after which the client no longer knows whether the group
/// answers. A shorter gap continues a silence, because callers give up and try again.
const GAP: Duration = Duration::from_secs(5);

#[derive(Default)]
struct Silence {
    /// The time of the first request after the last answer.
    since: Option<Instant>,
    /// The time at which the last waiting request was withdrawn. None while one waits.
    idle_since: Option<Instant>,
    answered_at: Option<Instant>,
    /// True once a node has turned out to have a replica.
    has_found: bool,
}

impl Silence {
    fn update(&mut self, now: Instant, answered_at: Instant, is_waiting: bool) {
        let is_answered = self.answered_at.replace(answered_at) != Some(answered_at);
        if is_answered || self.is_outdated(now) {
            self.since = None;
        }
        if is_waiting {
            self.since.get_or_insert(now);
            self.idle_since = None;
        } else {
            self.idle_since.get_or_insert(now);
        }
    }

    fn is_outdated(&self, now: Instant) -> bool {
        self.idle_since.is_some_and(|idle| now >= idle + GAP)
    }

    fn problem(&self, group: &str, now: Instant) -> Option<Problem> {
        let lasted = (self.idle_since.unwrap_or(now)).saturating_duration_since(self.since?);
        if lasted < PATIENCE || self.is_outdated(now) {
            return None;
        }
        let advice = if self.has_found {
            "Check that a majority of its voters run, have working disks and reach one another."
        } else {
            "No replica was reached. Check the name of the group, and that its nodes are connected."
        };
        let problem = Problem::critical(format!("{}does not answer", subject(group)));
        let detail = format!(
            "No request was answered for {} s. {advice}",
            lasted.as_secs()
        );
        Some(problem.plural("groups do not answer").detail(detail))
    }
}

/// Reports the silence of a group for as long as its client runs.
pub(super) struct Monitor {
    silence: Arc<Mutex<Silence>>,
    _registration: Registration,
}

impl Monitor {
    pub(super) fn new<P: Remote>(system: &System, group: &str) -> Monitor {
        Monitor::start(system, group.to_owned(), P::NAME)
    }

    fn start(system: &System, group: String, protocol: &'static str) -> Monitor {
        let silence = Arc::<Mutex<Silence>>::default();
        let (stored, clock) = (Arc::clone(&silence), system.unowned());
        let registration = zctor_health::register(system, move |report| {
            report.check(MAJORITY);
            report.covers_own(RaftEndpoint::NAME);
            let now = clock.now();
            let problem = lock(&stored).problem(&group, now);
            if let Some(problem) = problem {
                add_symptom(report, &group, problem.explains(protocol));
            }
        });
        Monitor {
            silence,
            _registration: registration,
        }
    }

    pub(super) fn observe(&self, lanes: [&Lane; 2], now: Instant) {
        let is_waiting = lanes.iter().any(|lane| lane.window.oldest().is_some());
        let mut silence = lock(&self.silence);
        silence.has_found = lanes.iter().any(|lane| lane.has_found);
        let answered_at = lanes[0].answered_at.max(lanes[1].answered_at);
        silence.update(now, answered_at, is_waiting);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Takes the times at which a request waits for a second, and the time of the only answer.
    /// Returns the seconds in which there is a problem.
    fn alarms(requests: &[u64], answer: u64) -> Vec<u64> {
        let start = zctor::sim::Sim::new(0).system().now();
        let at = |second| start + Duration::from_secs(second);
        let mut silence = Silence::default();
        let has_problem = |&second: &u64| {
            let answered_at = at(if second >= answer { answer } else { 0 });
            silence.update(at(second), answered_at, requests.contains(&second));
            silence.problem("g", at(second)).is_some()
        };
        (0..30).filter(has_problem).collect()
    }

    #[test]
    fn callers_that_retry_continue_a_silence_until_an_answer_or_a_long_gap() {
        assert_eq!(alarms(&[0, 4, 8, 12], 14), [12, 13]);
        assert_eq!(alarms(&[0, 4, 8, 12], 99), [12, 13, 14, 15, 16, 17]);
        assert_eq!(alarms(&[0, 10, 20], 99), [0_u64; 0]);
    }
}
