//! The problems with their causes, the result of each check, and the worker threads.

use super::severity::Level;
use super::sheet::{PLAIN, Sheet, WARNING, WELL};
use crate::api::{Frame, Problem};
use crate::state::Link;
use crate::text::{count, time};

pub fn checks(sheet: &mut Sheet, frame: &Frame) {
    for found in &frame.health.problems {
        problem(sheet, frame, found);
    }
    sheet.heading("Checks");
    for check in &frame.health.checks {
        let (status, style) = match check.status.as_str() {
            "well" => ("well", WELL),
            "wrong" => {
                let level = Level::of_problem(check.severity);
                (level.word(), level.style())
            }
            _ => ("not checked", WARNING),
        };
        let reason = check.why_not.as_ref().unwrap_or(&check.rule);
        sheet.paragraph(
            &format!("{status:<12} {}: {reason}", check.title),
            style,
            None,
        );
    }
    if !frame.workers.is_empty() {
        sheet.heading(sheet.columns("Workers", &["busy", "steals"]));
    }
    for worker in &frame.workers {
        let busy = worker
            .busy
            .map_or_else(|| "-".to_owned(), |busy| format!("{:.0} %", busy * 100.0));
        sheet.entry(
            &format!("worker {}", worker.index),
            &[&busy, &count(worker.steals)],
            PLAIN,
            None,
        );
    }
    if let Some(wait) = &frame.totals.ready_wait {
        let sampled = if wait.sampled { " (sampled)" } else { "" };
        sheet.text(&format!(
            "99 % of ready actors get a worker within {}{sampled}",
            time(wait.p99)
        ));
    }
}

/// Returns the number of equal problems, their duration and their rule.
pub fn circumstances(frame: &Frame, problem: &Problem) -> String {
    let equal = (problem.count > 1).then(|| format!("{} equal problems, ", count(problem.count)));
    format!(
        "  {}for {}; rule: {}",
        equal.unwrap_or_default(),
        time(frame.at - problem.since),
        problem.rule
    )
}

fn problem(sheet: &mut Sheet, frame: &Frame, problem: &Problem) {
    let level = Level::of_problem(problem.severity);
    sheet.paragraph(
        &format!("{}{}", level.prefix(), problem.text),
        level.style(),
        problem.who.as_ref().map(|who| Link::Actor(who.id)),
    );
    sheet.paragraph(
        &format!("  {}", problem.detail),
        PLAIN,
        problem.event.map(Link::Event),
    );
    sheet.note(&circumstances(frame, problem));
    if !problem.hurts.is_empty() {
        let names: Vec<&str> = problem
            .hurts
            .iter()
            .map(|actor| actor.name.as_str())
            .collect();
        let more = if problem.hurt_count > names.len() as u64 {
            ", …"
        } else {
            ""
        };
        sheet.text(&format!(
            "  hurts {}: {}{more}",
            count(problem.hurt_count),
            names.join(", ")
        ));
    }
    for link in &problem.chain {
        let doing = match (&link.waits, &link.message) {
            (Some(kind), Some(message)) => format!("waits ({message}, {kind}) for"),
            (Some(kind), None) => format!("waits ({kind}) for"),
            (None, Some(message)) => format!("in {message}"),
            (None, None) => String::new(),
        };
        sheet.paragraph(
            &format!("  → {} {doing}", link.actor.name),
            PLAIN,
            Some(Link::Actor(link.actor.id)),
        );
    }
}
