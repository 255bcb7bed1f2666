//! The findings of other crates.

use super::facts::Facts;
use super::finding::{Finding, Key, Ties};
use crate::model::health::{Check, Severity};
use crate::model::text::{TEXT_BYTES, bounded, first_line};

pub(super) fn findings(facts: &Facts<'_>) -> impl Iterator<Item = Finding> {
    let problems = facts.report.problems.iter();
    let problems = problems.filter(|(_, problem)| problem.severity > Severity::Ok);
    problems.map(|(check, problem)| {
        let text = bounded(&problem.text, TEXT_BYTES);
        let plural = problem.plural.as_ref();
        let plural = plural.map(|plural| bounded(plural, TEXT_BYTES));
        let key = Key::new(
            Check::Added(check.id),
            None,
            plural.as_ref().unwrap_or(&text),
        );
        let text = match &problem.cause {
            Some(cause) => format!("{text}: {}", first_line(cause)),
            None => text,
        };
        let detail = bounded(&problem.detail, TEXT_BYTES);
        Finding {
            severity: problem.severity,
            plural,
            ties: Ties {
                explains: problem.protocols.clone(),
                concerns: match problem.protocols[..] {
                    [only] => Some(only),
                    _ => None,
                },
                explains_unreachable: problem.explains_unreachable,
                ..Ties::default()
            },
            ..Finding::new(key, facts.clock.now, text, detail)
        }
    })
}
