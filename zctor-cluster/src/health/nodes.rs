//! The check `nodes` and the series of a node, as pure functions of an [`Overview`].

use std::time::Duration;

use zctor::extend::guard::plain;
use zctor_health::{Check, Problem, Report, Series, Severity};

use crate::session::{Departure, Overview};

const NODES: Check = Check::new(
    "nodes",
    "Lost nodes",
    "a node is gone without notice, or this node cannot reach the others",
);
const CONNECTED: Series = Series::gauge(
    "zctor_cluster_nodes_connected",
    "Other nodes that this node is connected to.",
);
const LOST: Series = Series::gauge(
    "zctor_cluster_nodes_lost",
    "Nodes that were lost in the last hour, and have neither returned nor been replaced.",
);
const LOSSES: Series = Series::counter(
    "zctor_cluster_node_losses_total",
    "Connections to other nodes that have ended without a goodbye or a shutdown.",
);

/// The time for which a loss is critical. After that, the cluster may simply be smaller now. The
/// inspector still shows the warning as critical while requests fail because of the loss.
const CRITICAL_FOR: Duration = Duration::from_secs(300);
/// The time that the seeds have for their own start.
const SEED_TIME: Duration = Duration::from_secs(10);

pub(super) fn write(report: &mut Report, node: &str, overview: &Overview, is_running: bool) {
    let labels = [("cluster_node", node)];
    report.check(NODES);
    report.covers_own("NodeInspector");
    report.sample(CONNECTED, &labels, overview.connected as f64);
    report.sample(LOST, &labels, missed(overview).count() as f64);
    report.sample(LOSSES, &labels, overview.losses as f64);
    let problems = if overview.is_replaced {
        let text = format!("this node, `{node}`, has left the cluster: another node has its name");
        let detail = "Stop this process, or restart it with a name that no other node has.";
        vec![Problem::critical(text).detail(detail)]
    } else if is_running {
        let outdated = overview.outdated.iter().map(|(name, reason)| {
            Problem::warning(format!("node `{name}` is refused: {reason}"))
                .plural("nodes are refused, because their zctor is too old")
                .detail("The warning ends when that node is upgraded, or a minute after it has stopped.")
        });
        outdated.chain(problems(node, overview)).collect()
    } else {
        let text = format!("this node, `{node}`, has failed");
        vec![Problem::critical(text).detail("Its link has panicked. Join again, or restart.")]
    };
    for problem in problems {
        report.problem(NODES, problem.explains_unreachable());
    }
}

pub(crate) fn severity_of_loss(gone: &Departure) -> Severity {
    if !gone.is_missed {
        Severity::Ok
    } else if gone.ago < CRITICAL_FOR {
        Severity::Critical
    } else {
        Severity::Warning
    }
}

fn missed(overview: &Overview) -> impl Iterator<Item = &Departure> {
    overview.departed.iter().filter(|gone| gone.is_missed)
}

fn problems(node: &str, overview: &Overview) -> Vec<Problem> {
    let lost: Vec<_> = missed(overview).collect();
    match lost[..] {
        [] if overview.connected == 0 => Vec::from_iter(without_seeds(node, overview)),
        // If all others vanish, the fault is more likely here than on each of them.
        [_, .., last] if overview.connected == 0 => {
            let names: Vec<_> = lost.iter().map(|gone| format!("`{}`", gone.name)).collect();
            let text = format!("this node, `{node}`, is cut off from all other nodes");
            let detail = format!(
                "It has lost {}. The last was `{}`: {}",
                plain(&names.join(", ")),
                last.name,
                last.reason
            );
            vec![of_loss(last, text).detail(detail)]
        }
        _ => {
            let is_lost = |name: &str| lost.iter().any(|gone| gone.name == name);
            let is_outdated = |name: &str| overview.outdated.iter().any(|(it, _)| it == name);
            let unreached = overview.unreached.iter();
            let unreached = unreached.filter(|(name, _)| !is_lost(name) && !is_outdated(name));
            let unreached = unreached.map(|(name, error)| {
                Problem::warning(format!("node `{name}` is reached only by other nodes"))
                    .plural("nodes are reached only by other nodes")
                    .detail(format!(
                        "Check its advertised address and the network: {error}"
                    ))
            });
            let lost = lost.iter().map(|gone| lost_node(gone));
            lost.chain(unreached).collect()
        }
    }
}

fn lost_node(gone: &Departure) -> Problem {
    let Departure { name, reason, .. } = gone;
    let detail = format!(
        "`{name}` went without a goodbye or a shutdown. This ends when it returns, when a new node \
         joins, or after an hour."
    );
    of_loss(gone, format!("node `{name}` is lost: {reason}"))
        .plural("nodes are lost")
        .detail(detail)
}

fn of_loss(gone: &Departure, text: String) -> Problem {
    let mut problem = Problem::warning(text);
    problem.severity = severity_of_loss(gone);
    problem
}

/// Returns the problem of a node that is alone. It is only a warning, because the first pod of a
/// StatefulSet is alone until it is ready.
fn without_seeds(node: &str, overview: &Overview) -> Option<Problem> {
    if overview.failed_seeds.is_empty() || overview.age < SEED_TIME || overview.expects_restart {
        return None;
    }
    let seeds = overview.failed_seeds.iter();
    let errors: Vec<_> = seeds
        .map(|(seed, error)| format!("{seed}: {error}"))
        .collect();
    let text = format!("this node, `{node}`, is alone and reaches none of its seeds");
    Some(Problem::warning(text).detail(plain(&errors.join("; "))))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lost(name: &str, ago: Duration) -> Departure {
        Departure {
            name: name.to_owned(),
            ago,
            reason: "it was silent".to_owned(),
            is_missed: true,
        }
    }

    fn lines(overview: &Overview, is_running: bool) -> Vec<String> {
        let mut report = Report::default();
        write(&mut report, "a", overview, is_running);
        let problems = report.problems.iter().map(|(_, problem)| problem);
        problems
            .map(|problem| format!("{}: {}", problem.severity, problem.text))
            .collect()
    }

    #[test]
    fn losses_are_one_problem_each_unless_no_node_is_left() {
        let mut overview = Overview {
            connected: 1,
            departed: vec![lost("b", CRITICAL_FOR), lost("c", Duration::ZERO)],
            unreached: vec![("c".into(), String::new()), ("d".into(), String::new())],
            ..Overview::default()
        };
        assert_eq!(
            lines(&overview, true),
            [
                "warning: node `b` is lost: it was silent",
                "critical: node `c` is lost: it was silent",
                "warning: node `d` is reached only by other nodes",
            ]
        );
        overview.connected = 0;
        assert_eq!(
            lines(&overview, true),
            ["critical: this node, `a`, is cut off from all other nodes"]
        );
        assert_eq!(
            lines(&overview, false),
            ["critical: this node, `a`, has failed"]
        );
    }

    #[test]
    fn failing_seeds_matter_only_to_a_node_that_has_been_alone_for_a_while() {
        let count = |age, connected, expects_restart| {
            let overview = Overview {
                age,
                connected,
                expects_restart,
                failed_seeds: vec![("b".into(), "refused".into())],
                ..Overview::default()
            };
            lines(&overview, true).len()
        };
        assert_eq!(count(SEED_TIME, 0, false), 1);
        assert_eq!(count(SEED_TIME / 2, 0, false), 0);
        assert_eq!(count(SEED_TIME, 1, false), 0);
        assert_eq!(count(SEED_TIME, 0, true), 0);
    }
}
