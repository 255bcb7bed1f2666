//! Turns the report of other crates into panels and events.

use std::cmp::Reverse;
use std::time::Instant;

use zctor_health::Report;

use crate::model::event::{Event, Kind, Level};
use crate::model::frame::{Panel, PanelRow};
use crate::model::health::{Check, Health, Problem, Severity};
use crate::model::text::{NAME_BYTES, TEXT_BYTES, bounded};

/// The most rows of a panel.
const ROWS: usize = 100;

pub(super) fn panels(report: &Report) -> Vec<Panel> {
    let mut rows: Vec<_> = report.rows.iter().collect();
    let mut panels = Vec::<Panel>::new();
    for row in &rows {
        if !panels.iter().any(|panel| is_same(panel, &row.panel)) {
            panels.push(Panel {
                title: row.panel.title,
                columns: row.panel.columns,
                first_page: row.panel.is_on_first_page,
                note: note(&row.panel),
                ..Panel::default()
            });
        }
    }
    rows.sort_by_key(|row| Reverse(row.severity));
    for panel in &mut panels {
        let mut own = rows.iter().filter(|row| is_same(panel, &row.panel));
        let shown = own.by_ref().take(ROWS).map(|row| {
            let cells = row.cells.iter().map(|cell| bounded(cell, NAME_BYTES));
            PanelRow {
                severity: row.severity,
                cells: cells.collect(),
            }
        });
        (panel.rows, panel.left_out) = (shown.collect(), own.count());
    }
    panels
}

/// A user's panel may have the title of one on the first page, such as "Database".
fn is_same(panel: &Panel, reported: &zctor_health::Panel) -> bool {
    (panel.title, panel.first_page) == (reported.title, reported.is_on_first_page)
}

fn note(panel: &zctor_health::Panel) -> Option<&'static str> {
    (panel.is_on_first_page && panel.title == "Enums and workers").then_some(
        "Rate, latency, failures and watches are this node's. \
         Waiting, oldest and dead letters are the whole store's.",
    )
}

/// Returns an event for each problem of another crate that has begun or ended. The runtime has no
/// events for them, and the list of events is where an operator reads what happened.
pub(super) fn events(before: &Health, after: &Health, now: f64) -> Vec<Event> {
    fn only_in<'a>(health: &'a Health, other: &'a Health) -> impl Iterator<Item = &'a Problem> {
        health.problems.iter().filter(|problem| {
            let is_same = |old: &Problem| old.check == problem.check && old.text == problem.text;
            matches!(problem.check, Check::Added(_)) && !other.problems.iter().any(is_same)
        })
    }
    let event = |level, text| Event {
        level,
        ..Event::new(now, Kind::Reported, None, text)
    };
    // A problem whose count has changed has a new text, but has not ended.
    let ended = only_in(before, after).filter(|old| {
        let continues = |new: &Problem| new.check == old.check && new.since == old.since;
        !after.problems.iter().any(continues)
    });
    let ended = ended.map(|problem| event(Level::Info, format!("resolved: {}", problem.text)));
    let begun = only_in(after, before).map(|problem| match problem.severity {
        Severity::Critical => event(Level::Error, problem.text.clone()),
        _ => event(Level::Warning, problem.text.clone()),
    });
    ended.chain(begun).collect()
}

/// The events of the last report.
#[derive(Default)]
pub(super) struct ReportedEvents(Option<Vec<(Instant, String)>>);

impl ReportedEvents {
    /// Returns the new events of a report. The first report has only events from before the recording.
    pub(super) fn read(&mut self, report: &Report, now: f64) -> Vec<Event> {
        let Some(known) = self.0.replace(report.events.clone()) else {
            return Vec::new();
        };
        let new = report.events.iter().filter(|event| !known.contains(event));
        new.map(|(_, text)| Event::new(now, Kind::Reported, None, bounded(text, TEXT_BYTES)))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn event_that_reports_repeat_is_listed_once() {
        let (mut reader, mut report) = (ReportedEvents::default(), Report::default());
        let start = Instant::now();
        for (second, listed) in [(0, 0), (1, 1), (2, 1)] {
            report
                .events
                .push((start + Duration::from_secs(second), "a takeover".to_owned()));
            assert_eq!(reader.read(&report, 0.0).len(), listed);
            assert_eq!(reader.read(&report, 0.0), []);
        }
    }
}
