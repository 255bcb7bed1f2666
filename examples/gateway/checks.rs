//! Checks of the results that must hold on a slow and busy machine, too.

use std::time::Duration;

use zctor::CircuitState;

use crate::report::{Phase, PhaseReport};
use crate::upstream::{BURST, RATE};

/// While the circuit is open, most answers are faster than this, since no request waits for the
/// upstream.
const PROMPT: Duration = Duration::from_millis(500);

/// Returns the errors that must not occur in any run.
pub(crate) fn always(reports: &[PhaseReport], clients: u64, lines: u64) -> Vec<String> {
    let mut wrong = Vec::new();
    let requests: usize = reports.iter().map(PhaseReport::requests).sum();
    let answers: usize = reports.iter().map(|it| it.answers().count()).sum();
    if answers != requests {
        wrong.push(format!("of {requests} requests {answers} were answered"));
    }
    if lines != answers as u64 {
        wrong.push(format!("the log has {lines} lines for {answers} answers"));
    }
    let is_sound = |report: &PhaseReport| report.answers().all(|answer| answer.is_sound);
    if !reports.iter().all(is_sound) {
        wrong.push("an answer has another page, or no `Retry-After`".to_owned());
    }
    for report in reports {
        let passed = report.answers().count() - report.count(429) - report.count(503);
        // Each client may have started a request just before the end of the phase.
        let most = f64::from(RATE) * report.length.as_secs_f64() + f64::from(BURST);
        if passed as f64 > most + clients as f64 {
            let phase = report.phase;
            wrong.push(format!("{phase:?}: the limit has let {passed} pass"));
        }
    }
    wrong
}

/// Returns the errors of a run with all phases.
pub(crate) fn in_the_end(reports: &[PhaseReport]) -> Vec<String> {
    let mut wrong = Vec::new();
    for report in reports {
        let changed = |state| report.changes().any(|change| change.to == state);
        let is_well = match report.phase {
            Phase::Healthy | Phase::Recovered => 2 * report.count(200) > report.requests(),
            Phase::Rush => report.count(200) > 0,
            Phase::Killed => {
                let median = report.latency_of(503).percentile(50);
                changed(CircuitState::Open) && report.count(503) > 0 && median < PROMPT
            }
            Phase::Restarted => changed(CircuitState::Closed),
        };
        if !is_well {
            wrong.push(format!("this should look better:\n{report}"));
        }
    }
    wrong
}
