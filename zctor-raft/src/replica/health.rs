//! The checks, series and row that a replica reports to zctor-health. [`Facts`] are read from the
//! replica's stored state, and all decisions are pure functions of them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use zctor::extend::guard::{lock, plain};
use zctor::protocols::Protocol;
use zctor_health::{Check, Panel, Problem, Registration, Report, Series};

use super::member::{Member, Topic};
use super::progress::Laggard;
use super::{ReplicaError, Role, Status};
use crate::health::{DISK, LAG, MAJORITY, add_cause, subject};
use crate::network::wire::RaftEndpoint;

const REPLICAS: Panel = Panel::new(
    "Replicas",
    &[
        "Group", "Role", "Leader", "Term", "Applied", "Voters", "Warnings",
    ],
);

const HAS_MAJORITY: Series = Series::gauge(
    "zctor_replica_has_majority",
    "1 if this replica has led a majority, or heard a leader, within two election timeouts.",
);
const IS_LEADER: Series = Series::gauge(
    "zctor_replica_is_leader",
    "1 if this replica leads its group, and a majority answers.",
);
const TERM: Series = Series::gauge(
    "zctor_replica_term",
    "The number of the last known election.",
);
const APPLIED: Series = Series::gauge(
    "zctor_replica_applied_index",
    "The index of the last log entry that the state of this replica includes.",
);
const LAG_ENTRIES: Series = Series::gauge(
    "zctor_replica_lag_entries",
    "Entries of the leader's log that a member is not known to have stored. Only on the leader.",
);
const DISK_FULL: Series = Series::gauge(
    "zctor_replica_disk_full",
    "1 while writes wait for space on the disk of this replica.",
);
const FAILED: Series = Series::gauge(
    "zctor_replica_failed",
    "1 if this replica has stopped with an error, and was not started again.",
);

#[derive(Default)]
struct Facts {
    group: String,
    protocol: &'static str,
    status: Status,
    warnings: BTreeMap<Topic, String>,
    has_lost_contact: bool,
    has_stalled: bool,
    has_no_heir: bool,
    is_unrepaired: bool,
    laggards: Vec<Laggard>,
    /// The error by which the replica has stopped.
    failure: Option<String>,
    /// True if it will be restarted after that error.
    restarts: bool,
}

impl Member {
    /// Reports this replica until the result is dropped, in place of an earlier one that failed.
    pub(super) fn register_health(self: &Arc<Self>) -> Registration {
        self.peers.cluster().keep_report(&self.name, None);
        let member = Arc::downgrade(self);
        zctor_health::register(self.system(), move |report| {
            if let Some(member) = member.upgrade() {
                member.facts().write(report);
            }
        })
    }

    /// Reports the failure of this replica until another one starts in its place, or the node
    /// leaves. Call it while this replica still has its name, so that no other can have started.
    pub(super) fn register_failure(&self, error: &ReplicaError, restarts: bool) {
        let mut facts = self.facts();
        (facts.failure, facts.restarts) = (Some(plain(error)), restarts);
        let status = &mut facts.status;
        (status.role, status.leader, status.has_majority) = (Role::Stopped, None, false);
        status.matched.clear();
        status.warnings.push(format!("stopped: {error}"));
        let report = zctor_health::register(self.system(), move |report| facts.write(report));
        self.peers.cluster().keep_report(&self.name, Some(report));
    }

    fn facts(&self) -> Facts {
        let status = self.status();
        let warnings = self.warnings().clone();
        let progress = lock(&self.progress);
        Facts {
            group: self.name.clone(),
            protocol: self.protocol,
            status,
            warnings,
            has_lost_contact: progress.has_lost_contact,
            has_stalled: progress.has_stalled,
            has_no_heir: self.has_no_heir.load(Relaxed),
            is_unrepaired: self.is_unrepaired.load(Relaxed),
            laggards: progress.laggards.clone(),
            failure: None,
            restarts: false,
        }
    }
}

impl Facts {
    fn write(&self, report: &mut Report) {
        for check in [MAJORITY, LAG, DISK] {
            report.check(check);
        }
        report.covers_own(RaftEndpoint::NAME);
        let problems = self.problems();
        let worst = problems.iter().map(|(_, problem)| problem.severity).max();
        for found in problems {
            add_cause(report, &self.group, found);
        }
        let status = &self.status;
        let cells = [
            plain(&self.group),
            format!("{:?}", status.role).to_lowercase(),
            (status.leader.clone().filter(|_| status.has_majority)).unwrap_or_default(),
            status.term.to_string(),
            status.applied.to_string(),
            plain(&status.voters.join(", ")),
            plain(&status.warnings.join("; ")),
        ];
        report.row(REPLICAS, worst.unwrap_or_default(), cells);
        self.write_samples(report);
    }

    fn write_samples(&self, report: &mut Report) {
        let (status, group) = (&self.status, ("group", self.group.as_str()));
        let leads = status.role == Role::Leader && status.has_majority;
        for (series, value) in [
            (HAS_MAJORITY, status.has_majority.into()),
            (IS_LEADER, leads.into()),
            (TERM, status.term),
            (APPLIED, status.applied),
            (DISK_FULL, status.disk_full.into()),
            (FAILED, self.failure.is_some().into()),
        ] {
            report.sample(series, &[group], value as f64);
        }
        for (member, matched) in status.matched.iter().filter(|_| leads) {
            let lag = status.last_index.saturating_sub(*matched);
            report.sample(LAG_ENTRIES, &[group, ("member", member)], lag as f64);
        }
    }

    fn problems(&self) -> Vec<(Check, Problem)> {
        if let Some(error) = &self.failure {
            let problem = Problem::critical(format!("{} has stopped: {error}", self.replica()))
                .plural("replicas have stopped with an error")
                .detail(match self.restarts {
                    true => "It is restarted at least every 30 s, until it works. Check its disk.",
                    false => "It is not restarted. Remove the cause, and start it again.",
                });
            return vec![(DISK, problem.explains(self.protocol))];
        }
        let mut problems = Vec::from_iter(self.disk().map(|problem| (DISK, problem)));
        // A full disk is the cause of this replica's other troubles, and without a majority every
        // member is behind.
        if !self.status.disk_full {
            if let Some(problem) = self.majority() {
                problems.push((MAJORITY, problem.explains(self.protocol)));
            } else {
                problems.extend(self.laggards.iter().map(|member| (LAG, self.lag(member))));
            }
        }
        problems
    }

    fn majority(&self) -> Option<Problem> {
        let group = subject(&self.group);
        if let Some(reason) = self.warnings.get(&Topic::Group) {
            // Only a warning, because a StatefulSet starts the next voter when this pod is ready.
            let problem = Problem::warning(format!("{group}has not started on this node"));
            Some(
                problem
                    .plural("groups have not started on this node")
                    .detail(reason),
            )
        } else if self.has_lost_contact {
            let problem = Problem::critical(format!("{group}has no majority"));
            Some(
                problem
                    .plural("groups have no majority")
                    .detail(self.warning(Topic::Contact)),
            )
        } else if self.has_stalled && self.status.has_majority {
            let problem = Problem::critical(format!("{group}commits nothing"));
            let detail = "A majority answers, but does not store the entries. Check their disks.";
            Some(problem.plural("groups commit nothing").detail(detail))
        } else {
            None
        }
    }

    fn disk(&self) -> Option<Problem> {
        let replica = self.replica();
        if self.status.disk_full {
            let problem = if self.has_no_heir {
                let text = format!("{}refuses commands: the disk is full", subject(&self.group));
                Problem::critical(text).plural("groups refuse commands: the disk is full")
            } else {
                Problem::warning(format!("the disk of {replica} is full"))
                    .plural("replicas have a full disk")
            };
            let warnings = [Topic::Disk, Topic::Contact].iter();
            let texts: Vec<_> = warnings
                .filter_map(|topic| self.warnings.get(topic).cloned())
                .collect();
            Some(problem.detail(texts.join("; ")).explains(self.protocol))
        } else if self.is_unrepaired {
            let problem = Problem::warning(format!("the files of {replica} are damaged"));
            Some(
                problem
                    .plural("replicas have damaged files")
                    .detail(self.warning(Topic::Snapshot)),
            )
        } else {
            let error = self.warnings.get(&Topic::Snapshot)?;
            let problem = Problem::warning(format!("{replica} cannot save a snapshot"));
            Some(
                problem
                    .plural("replicas cannot save a snapshot")
                    .detail(plain(error)),
            )
        }
    }

    fn lag(&self, member: &Laggard) -> Problem {
        let Laggard { node, entries, .. } = member;
        let (verb, plural, topic) = if member.is_silent {
            ("does not answer", "replicas do not answer", Topic::Contact)
        } else {
            ("stays behind", "replicas stay behind", Topic::Lag)
        };
        let advice = self.warnings.get(&topic).map(String::as_str);
        let detail = format!(
            "Not up to date for {} s, and {entries} entries behind: {}",
            member.time.as_secs(),
            advice.unwrap_or("check its process, disk, link and handlers")
        );
        Problem::warning(format!("{} on node `{node}` {verb}", self.replica()))
            .plural(plural)
            .detail(detail)
    }

    fn replica(&self) -> String {
        format!("replica `{}`", plain(&self.group))
    }

    fn warning(&self, topic: Topic) -> String {
        self.warnings.get(&topic).map(plain).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn lines(facts: &Facts) -> Vec<String> {
        let line = |(check, problem): &(Check, Problem)| {
            format!("{} {}: {}", check.id, problem.severity, problem.text)
        };
        facts.problems().iter().map(line).collect()
    }

    #[test]
    fn each_deeper_cause_replaces_its_symptom() {
        let mut facts = Facts {
            group: "g".to_owned(),
            ..Facts::default()
        };
        assert!(lines(&facts).is_empty());
        facts.laggards.push(Laggard {
            node: "b".to_owned(),
            is_silent: false,
            entries: 7,
            time: Duration::ZERO,
        });
        assert_eq!(
            lines(&facts),
            ["lag warning: replica `g` on node `b` stays behind"]
        );
        (facts.has_stalled, facts.status.has_majority) = (true, true);
        assert_eq!(
            lines(&facts),
            ["majority critical: group `g` commits nothing"]
        );
        facts.has_lost_contact = true;
        assert_eq!(
            lines(&facts),
            ["majority critical: group `g` has no majority"]
        );
        facts.status.disk_full = true;
        assert_eq!(
            lines(&facts),
            ["disk warning: the disk of replica `g` is full"]
        );
        facts.has_no_heir = true;
        assert_eq!(
            lines(&facts),
            ["disk critical: group `g` refuses commands: the disk is full"]
        );
        facts.failure = Some("I/O error".to_owned());
        assert_eq!(
            lines(&facts),
            ["disk critical: replica `g` has stopped: I/O error"]
        );
    }

    #[test]
    fn failed_snapshot_is_a_warning_with_its_error_and_past_events_are_none() {
        let topics = [Topic::Voters, Topic::Recovery, Topic::Restore, Topic::Loss];
        let mut facts = Facts {
            warnings: topics.map(|topic| (topic, String::new())).into(),
            ..Facts::default()
        };
        assert!(lines(&facts).is_empty());
        facts
            .warnings
            .insert(Topic::Snapshot, "no space".to_owned());
        assert_eq!(facts.problems()[0].1.detail, "no space");
    }
}
