//! The checks that replicas and clients report to zctor-health: see `replica/health.rs` and
//! `client/silence.rs`.

use zctor::extend::guard::plain;
use zctor_health::{Check, Problem, Report};

pub(crate) const MAJORITY: Check = Check::new(
    "majority",
    "Groups without a majority",
    "a replicated actor has had no working majority for longer than an election takes",
);
pub(crate) const LAG: Check = Check::new(
    "lag",
    "Lagging replicas",
    "a member of a group stays behind, or does not answer, for ten election timeouts",
);
pub(crate) const DISK: Check = Check::new(
    "disk",
    "Disks of replicas",
    "the disk of a replica is full or fails, or a replica has stopped with an error",
);

/// Returns the first words of each headline about an outage of the whole group.
pub(crate) fn subject(group: &str) -> String {
    format!("group `{}` ", plain(group))
}

/// Adds the problem of a client, unless a replica or another client has reported that outage. A
/// process has one client for each call of `connect`, and one for each replica.
pub(crate) fn add_symptom(report: &mut Report, group: &str, problem: Problem) {
    let subject = subject(group);
    if !report
        .problems
        .iter()
        .any(|known| is_about(known, &subject))
    {
        report.problem(MAJORITY, problem);
    }
}

/// Adds the problem of a replica. An outage replaces what a client has reported about it, because
/// the replica knows the cause.
pub(crate) fn add_cause(report: &mut Report, group: &str, found: (Check, Problem)) {
    let subject = subject(group);
    if is_about(&found, &subject) {
        report.problems.retain(|known| !is_about(known, &subject));
    }
    report.problem(found.0, found.1);
}

fn is_about((check, problem): &(Check, Problem), subject: &str) -> bool {
    [MAJORITY, DISK].contains(check) && problem.text.starts_with(subject)
}
